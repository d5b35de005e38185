package interop

import (
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim/internal/guest"
	"github.com/swim-go/swim/wire"
)

// The reasons why a message cannot be used. Programs of the module memberlist get
// these texts too, so a remedy names the settings of both interfaces.
var (
	errMalformed = mismatch("not a message of memberlist",
		"look for another program that uses this address and port, or a member with other keys")
	errSealed = mismatch("the cluster is encrypted, and this node has no key", keyRemedy)
	errKey    = mismatch("no key of this node opens the message", keyRemedy)
	errPlain  = mismatch("the message is not encrypted",
		keyRemedy+"; for a transition, set interop.Config.AcceptPlain "+
			"or clear memberlist's GossipVerifyIncoming")
	errLabel = mismatch("the message does not have the label of this node",
		"set the same Label on all members, unless the source belongs to another cluster")
	errLabelLeft = mismatch("the message has a label, and this node expects none",
		"let the Transport remove the label, or see the documentation of memberlist's SkipInboundLabelCheck "+
			"or of interop.Config.LabelRemoved")
	errOtherName = mismatch("the ping is for another name",
		"if that member had this address before, wait until it is forgotten; otherwise correct its address")
	errAnnouncement = mismatch("an announcement has no valid name, address, incarnation or versions",
		"check the program and the version of memberlist at the source")
	errChecksum = mismatch("a packet has a wrong checksum",
		"look for a proxy or a device that changes or cuts packets")
	errLayers   = mismatch("a packet has too many layers", "check the program at the source")
	errUnpacked = mismatch("a compressed packet has more than 64 KiB in it",
		"send such messages over a stream, or increase interop.Config.PacketBytes or memberlist's UDPBufferSize")
	errBudget = mismatch("too many large messages arrive at the same time", sizeRemedy)
)

const (
	keyRemedy  = "give all members the same keys, in memberlist's SecretKey or Keyring, or in interop.Config.Keys"
	sizeRemedy = "increase the environment variable SWIM_STATE_BYTES for the module memberlist, " +
		"or interop.Config.StateBytes"
	anyLabelRemedy = "to accept any label with memberlist's SkipInboundLabelCheck, set the environment variable " +
		"SWIM_ANY_LABEL=on; in interop.Config, set AnyLabel instead of LabelRemoved"
)

func mismatch(problem, remedy string) error {
	return &guest.Mismatch{Problem: problem, Remedy: remedy}
}

func unknownCompression(algorithm uint64) error {
	return mismatch(fmt.Sprintf("unknown compression algorithm %d", algorithm),
		"set the sender to LZW, which is algorithm 0, or turn its EnableCompression off")
}

// Any host can cause a warning. So each is logged once in warnInterval, and at
// most maxWarnings different ones.
const (
	warnInterval = 10 * time.Second
	maxWarnings  = 16
)

// warnings has those that were logged in the present interval.
type warnings struct {
	mu     sync.Mutex
	ends   time.Time
	logged map[warning]bool

	anyLabel atomic.Bool // anyLabelRemedy was logged
}

type warning struct{ event, problem string }

func (w *warnings) allow(one warning) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if now := time.Now(); !now.Before(w.ends) {
		w.ends, w.logged = now.Add(warnInterval), make(map[warning]bool)
	}
	if w.logged[one] || len(w.logged) == maxWarnings {
		return false
	}
	w.logged[one] = true
	return true
}

// warn logs why a message from a source was not used.
func (t *Transport) warn(event, from string, err error) {
	if t.host.Warn == nil {
		return
	}
	if t.cfg.LabelRemoved && errors.Is(err, errLabel) {
		err = errLabelLeft // this node drops its own label too
	}
	m, known := errors.AsType[*guest.Mismatch](err)
	switch {
	case known && t.warnings.allow(warning{event, m.Problem}):
		t.host.Warn(event, "from", from, "error", m.Problem, "remedy", t.remedy(m))
	case !known && t.warnings.allow(warning{event: event}):
		t.host.Warn(event, "from", from, "error", err)
	}
}

// remedy returns the remedy for a warning. It offers anyLabelRemedy only once,
// since that also admits other clusters.
func (t *Transport) remedy(m *guest.Mismatch) string {
	if m == errLabelLeft && !t.warnings.anyLabel.Swap(true) {
		return anyLabelRemedy
	}
	return m.Remedy
}

// warnOfStream logs an error in the content of a stream. Streams that end early
// are common, and the node counts them.
func (t *Transport) warnOfStream(conn net.Conn, err error) {
	if _, ok := errors.AsType[*guest.Mismatch](err); ok {
		t.warn("dropped a stream", fmt.Sprint(conn.RemoteAddr()), err)
	}
}

// explainTime is the maximum time to write an error response. The peer may still
// be writing its request.
const explainTime = 100 * time.Millisecond

// receiveOrExplain is receive, and tells the peer if its request cannot be opened
// or unpacked, so that its Join has the reason. As in memberlist, other clusters
// and other programs get no response.
func (a *accepted) receiveOrExplain() (*wire.Message, error) {
	request, err := a.receive()
	if m, ok := errors.AsType[*guest.Mismatch](err); ok && m != errLabel && m != errMalformed && m != errOtherName {
		_ = a.conn.SetWriteDeadline(time.Now().Add(explainTime))
		_, _ = a.conn.Write(a.t.wrapStream(appendError(nil, m.Error()), false))
	}
	return request, err
}
