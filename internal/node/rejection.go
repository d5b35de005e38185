package node

import (
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/swim-go/swim/internal/envelope"
)

// If a node cannot use the request on a stream, it responds with a rejection: a
// frame with the cause as a number. Neither side could open an ordinary message
// of the other. So a rejection is neither sealed nor checked, and only makes an
// error message better.

// rejectionHead begins a rejection. No packet begins with 0, which is no version
// of the envelope.
const rejectionHead = "\x00swim"

// cause is one cause for which two nodes cannot talk to each other. Its number
// in a rejection is its index in causes.
type cause struct {
	err error // of the node that has received a message
	// text describes it, from the view of either node. In remedy, $cluster
	// and $name stand for the settings of this node.
	text, remedy string
}

var (
	errCodec = errors.New("swim: malformed message")
	// errSlowDelegate reports a message that has no room in the queue for the
	// Delegate.
	errSlowDelegate = errors.New("swim: the queue of messages is full")
	errNamesake     = errors.New("swim: request of another process with the name of this node")
	// errWatch reports a watch by a member that this node does not know yet, or
	// of another node.
	errWatch = errors.New("swim: watch by an unknown member")
	// errStateless reports the state of a member to a node without a
	// StateDelegate.
	errStateless = errors.New("swim: this node has no StateDelegate")
)

// causes are in the order in which they are checked. Their order is part of the
// protocol: add others at the end.
var causes = []cause{
	{envelope.ErrCorrupt, "data was damaged on the way", "look for a proxy or another program that changes it"},
	{envelope.ErrVersion, "the other node has another version of the protocol", "update the older one"},
	{envelope.ErrCluster, "it belongs to another cluster", "this node has Config.Cluster $cluster; set the same on both, or use the address of a member of that cluster"},
	{envelope.ErrSealed, "only one of the two nodes has a Config.Sealer", "set it on both, with the same keys"},
	{envelope.ErrPlain, "only one of the two nodes seals its packets", "set Config.Sealer on both, with the same keys and the same stage"},
	{envelope.ErrKey, "the two nodes have different keys", "give both the same keyring"},
	{envelope.ErrForged, "the two nodes have different keys or algorithms", "set the same Config.Sealer on both, with the same keys"},
	{envelope.ErrSkew, "the clocks of the two nodes differ by too much", "set them, for example with NTP, or increase KeyedSealer.SetMaxSkew"},
	{envelope.ErrOpen, "the Sealer of one node rejects the packets of the other", "set the same Config.Sealer on both, with the same keys"},
	{errCodec, "the two nodes have different codecs", "set the same Config.Codec on both"},
	{errRate, "it has received too many requests from this host", "join again later, or increase Limits.StreamRate there"},
	{errNamesake, "it has the name of this node, $name", "set another Config.Name"},
	{errCrowded, "it is too busy", "join again later, or increase Limits.Streams there"},
	{errSlowDelegate, "its Delegate is too slow, and its queue of messages is full", "send less, or return from its callbacks sooner"},
	{errDelegateLate, "its Delegate has not returned from a callback in time", "return sooner there, or increase Limits.StreamTimeout"},
	{errDelegateBusy, "its StateDelegate is too slow for all members that ask", "join again later"},
	{errStateCallback, "a callback of its StateDelegate has panicked or ended its goroutine", "look at the log there"},
	{errWatch, "it does not know this node", "join it"},
	{errStateless, "it has no StateDelegate", "set one on all nodes"},
}

// peerRejection is the error of a request that the peer has rejected.
type peerRejection struct{ *cause }

func (r peerRejection) Error() string { return "swim: " + r.text }
func (r peerRejection) Unwrap() error { return errRejected }

// rejectTime is the maximum time to write a rejection. There is always room for
// it in the buffers of a new connection.
const rejectTime = 100 * time.Millisecond

// reject tells the peer of a stream why its request got no response, if err is
// one of causes. A replay is an attack, and gets none at all.
func (p *port) reject(conn net.Conn, err error) {
	if errors.Is(err, envelope.ErrReplay) {
		return
	}
	for i := range causes {
		if errors.Is(err, causes[i].err) {
			frame := append(append(beginFrame(len(rejectionHead)+1), rejectionHead...), byte(i))
			endFrame(frame)
			_ = conn.SetDeadline(time.Now().Add(rejectTime)) // a Write may read, for a handshake
			if _, err := conn.Write(frame); err == nil {
				p.counters.StreamBytesOut.Add(uint64(len(frame)))
			}
			return
		}
	}
}

// rejectionIn returns the error for a response that is a rejection, or nil.
func rejectionIn(frame []byte) error {
	number, ok := strings.CutPrefix(string(frame[:min(len(frame), len(rejectionHead)+1)]), rejectionHead)
	switch {
	case !ok || number == "":
		return nil
	case int(number[0]) >= len(causes): // of a later version
		return errRejected
	}
	return peerRejection{&causes[number[0]]}
}

// isBusy reports whether a request failed only because a node is too busy, this
// one or the other.
func isBusy(err error) bool {
	c := findCause(err)
	return errors.Is(err, errBusy) || c != nil && (c.err == errRate || c.err == errCrowded)
}

// findCause returns the cause of an error of a request, which either node may
// have found, or nil if it is not known.
func findCause(err error) *cause {
	if r, ok := errors.AsType[peerRejection](err); ok {
		return r.cause
	}
	for i := range causes {
		if errors.Is(err, causes[i].err) {
			return &causes[i]
		}
	}
	return nil
}

// explain returns the text and the remedy, with the cluster and the name of
// this node.
func (c *cause) explain(cluster, name string) string {
	return strings.NewReplacer("$cluster", fmt.Sprintf("%q", cluster), "$name", fmt.Sprintf("%q", name)).
		Replace(c.text + "; " + c.remedy)
}
