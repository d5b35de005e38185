package cause

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/swim-go/swim/internal/node/support"
	"github.com/swim-go/swim/internal/protocol/envelope"
)

// If a node cannot use the request on a stream, it responds with a rejection: a
// frame with the cause as a number. Neither side could open an ordinary message
// of the other. So a rejection is neither sealed nor checked, and only makes an
// error message better.

// known is one cause for which two nodes cannot talk to each other. Its number
// in a rejection is its index in causes.
type known struct {
	err error // of the node that has received a message
	// text describes the cause, from the view of either node. In remedy, $cluster
	// and $name stand for the settings of this node.
	text, remedy string
}

// The errors for which a node rejects a request, apart from the errors of
// package envelope.
var (
	ErrCodec         = errors.New("swim: malformed message")
	ErrRate          = errors.New("swim: the peer exceeds its rate")
	ErrNamesake      = errors.New("swim: request of another process with the name of this node")
	ErrCrowded       = errors.New("swim: too many streams or bytes arrive at the same time")
	ErrSlowDelegate  = errors.New("swim: the queue of messages is full")
	ErrDelegateLate  = errors.New("swim: the Delegate has not returned from a callback")
	ErrDelegateBusy  = errors.New("swim: too many exchanges wait for the StateDelegate")
	ErrStateCallback = fmt.Errorf("swim: a callback of the StateDelegate has not returned: %w", support.ErrNotReturned)
	ErrWatch         = errors.New("swim: watch by an unknown member") // or meant for another node
	ErrStateless     = errors.New("swim: this node has no StateDelegate")
	ErrStateSize     = errors.New("swim: a state exceeds Limits.PayloadBytes")
)

// causes are in the order in which they are checked. Their order is part of the
// protocol: add new causes at the end.
var causes = []known{
	{envelope.ErrCorrupt, "data was damaged on the way", "look for a proxy or another program that changes it"},
	{envelope.ErrVersion, "the other node has another version of the protocol", "update the older one"},
	{envelope.ErrCluster, "it belongs to another cluster", "this node has Config.Cluster $cluster; set the same on both, or use the address of a member of that cluster"},
	{envelope.ErrSealed, "only one of the two nodes has a Config.Sealer", "set it on both, with the same keys"},
	{envelope.ErrPlain, "only one of the two nodes seals its packets", "set Config.Sealer on both, with the same keys and the same stage"},
	{envelope.ErrKey, "the two nodes have different keys", "give both the same keyring"},
	{envelope.ErrForged, "the two nodes have different keys or algorithms", "set the same Config.Sealer on both, with the same keys"},
	{envelope.ErrSkew, "the clocks of the two nodes differ by too much", "set them, for example with NTP, or increase KeyedSealer.SetMaxSkew"},
	{envelope.ErrOpen, "the Sealer of one node rejects the packets of the other", "set the same Config.Sealer on both, with the same keys"},
	{ErrCodec, "the two nodes have different codecs", "set the same Config.Codec on both"},
	{ErrRate, "it has received too many requests from this host", "join again later, or increase Limits.StreamRate there"},
	{ErrNamesake, "it has the name of this node, $name", "set another Config.Name"},
	{ErrCrowded, "it is too busy", "join again later, or increase Limits.Streams there"},
	{ErrSlowDelegate, "its Delegate is too slow, and its queue of messages is full", "send less, or return from its callbacks sooner"},
	{ErrDelegateLate, "its Delegate has not returned from a callback in time", "return sooner there, or increase Limits.StreamTimeout"},
	{ErrDelegateBusy, "its StateDelegate is too slow for all members that ask", "join again later"},
	{ErrStateCallback, "a callback of its StateDelegate has panicked or ended its goroutine", "look at the log there"},
	{ErrWatch, "it does not know this node", "join it"},
	{ErrStateless, "it has no StateDelegate", "set one on all nodes"},
	{ErrStateSize, "the state of a StateDelegate exceeds Limits.PayloadBytes", "make it smaller, or increase that limit on all nodes"},
}

// peerRejection is the error of a request that the peer has rejected.
type peerRejection struct{ *known }

func (r peerRejection) Error() string { return "swim: " + r.text }
func (r peerRejection) Unwrap() error { return ErrRejected }

// Number returns the number of the rejection for err, if it has any. A replay
// is an attack, and gets no rejection.
func Number(err error) (number byte, ok bool) {
	i := index(err)
	return byte(i), i >= 0 && !errors.Is(err, envelope.ErrReplay)
}

// index returns the index of err in causes, or -1.
func index(err error) int {
	return slices.IndexFunc(causes, func(c known) bool { return errors.Is(err, c.err) })
}

// FromNumber returns the error for the rejection with that number.
func FromNumber(number byte) error {
	if int(number) >= len(causes) { // of a later version
		return ErrRejected
	}
	return peerRejection{&causes[number]}
}

// find returns the cause of a failed request, which either node may have found,
// or nil if it is not known.
func find(err error) *known {
	if r, ok := errors.AsType[peerRejection](err); ok {
		return r.known
	}
	if i := index(err); i >= 0 {
		return &causes[i]
	}
	return nil
}

// Of returns the error in the table of rejections that has caused err, at
// either node, or nil.
func Of(err error) error {
	if c := find(err); c != nil {
		return c.err
	}
	return nil
}

// explained is a known cause in words.
type explained struct {
	error
	*known
}

// Explain returns an error with the cause of err and its remedy, for a node with
// that cluster and name. It returns nil if the cause is not known.
func Explain(err error, cluster, name string) error {
	c := find(err)
	if c == nil {
		return nil
	}
	settings := strings.NewReplacer("$cluster", strconv.Quote(cluster), "$name", strconv.Quote(name))
	return explained{errors.New(settings.Replace(c.text + "; " + c.remedy)), c}
}
