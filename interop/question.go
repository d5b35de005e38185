package interop

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim/internal/guest"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// A question of package ops/status is a ping over a stream with opQuestion. The
// data of its ack is one of these bytes, and after the first one the answer.
const (
	answered byte = iota
	tooBusy
	askerUnknown
)

const (
	// maxQuestionBytes and maxAnswerBytes are the maximum sizes of the two.
	maxQuestionBytes, maxAnswerBytes = 4 << 10, 256 << 10
	// maxAckBytes is the maximum size of an answer with the layers around it.
	maxAckBytes = maxAnswerBytes + 1<<10
	// questionSeq is the number of each question. Its stream tells it apart.
	questionSeq = 1
)

var errQuestionSize = errors.New("swim: a question or its answer is too long")

// Questions is called by package ops/status.
func (t *Transport) Questions() guest.Questions { return questioner{t} }

// questions is the state of a questioner.
type questions struct {
	answerer atomic.Pointer[guest.Answerer]

	mu        sync.Mutex
	conflicts []conflict // the latest last
}

// questioner keeps the methods of guest.Questions out of the Transport's.
type questioner struct{ t *Transport }

func (q questioner) Answer(a guest.Answerer) { q.t.questions.answerer.Store(&a) }

// Ask also asks a member of which nothing is known yet. A process of memberlist
// takes that for a ping.
func (q questioner) Ask(ctx context.Context, name string, question []byte) ([]byte, error) {
	m, ok := q.t.host.Member(name)
	switch {
	case !ok:
		return nil, errGone
	case q.t.kin.lacks(&m, takesAsides):
		return nil, guest.ErrMute
	case len(question) > maxQuestionBytes:
		return nil, errQuestionSize
	}
	ack, err := q.t.pingOverStream(ctx, &m, questionSeq, aside{opQuestion, question})
	if err != nil {
		return nil, err
	}
	q.t.noteHeard(name, &ack)
	switch data := ack.aside.data; {
	case ack.aside.op != opQuestion:
		return nil, guest.ErrMute
	case len(data) == 0:
		return nil, errMalformed
	case len(data) > 1+maxAnswerBytes:
		return nil, errQuestionSize
	case data[0] == answered:
		return data[1:], nil
	case data[0] == askerUnknown:
		return nil, guest.ErrUnknown
	}
	return nil, guest.ErrBusy
}

// Check sends an empty question, which any process takes for a ping at least.
func (q questioner) Check(ctx context.Context, name, addr string) error {
	t := q.t
	ping, err := t.newPing(questionSeq, name)
	if err != nil {
		return err
	}
	return t.roundTrip(ctx, addr, appendAside(ping, aside{op: opQuestion}), func(conn *metered) error {
		all := t.streamInput(conn)
		all.most = maxAckBytes
		switch kind, _, err := t.readInput(all, false); {
		case err != nil && len(all.data) == 0:
			return errors.Join(guest.ErrHungUp, err)
		case isKeyError(err), kind == typeError && t.sealingKey() != nil: // a process without keys cannot open it
			return guest.ErrKey
		case kind != typeAck:
			return cmp.Or(err, errMalformed)
		}
		return nil
	})
}

// isKeyError reports whether an error shows that two nodes have no key in common.
func isKeyError(err error) bool {
	return errors.Is(err, errKey) || errors.Is(err, errPlain) || errors.Is(err, errSealed)
}

// answerQuestion responds to a ping with opQuestion, and ends the stream. If
// this node is mute, it returns the ping for the node.
func (a *accepted) answerQuestion(r *record, ping *wire.Message) (*wire.Message, error) {
	t := a.t
	answerer := t.questions.answerer.Load()
	if answerer == nil {
		return ping, nil
	}
	if len(r.aside.data) > maxQuestionBytes {
		return nil, errQuestionSize
	}
	data := []byte{tooBusy}
	if !t.mayAsk(r.sourceNode, a.conn.RemoteAddr().String()) {
		data[0] = askerUnknown
	} else if answer, err := (*answerer)(r.aside.data); err == nil && len(answer) <= maxAnswerBytes {
		data = append([]byte{answered}, answer...)
	}
	ack := appendAside(t.markOwn(appendAck(nil, r.seq, nil)), aside{opQuestion, data})
	_, err := a.conn.Write(t.wrapStream(ack, false))
	return nil, cmp.Or(err, io.EOF)
}

// mayAsk reports whether a question or a watch is from another live member. The
// source is not compared with its address: streams may leave a host by another
// interface.
func (t *Transport) mayAsk(name, source string) bool {
	if m, _ := t.host.Member(name); !protocol.Live(m.State) || name == t.host.Name {
		return false
	}
	check := t.cfg.Callbacks.AliveFrom
	return check == nil || check(source) == nil
}

// noteRejected tells the node of a member with another key or label, or with too
// large a state. Other sources are left out: a port scanner causes the same errors.
func (t *Transport) noteRejected(from string, err error) {
	switch {
	case t.host.Refuse == nil || t.sources.name(from) == "":
	case isKeyError(err):
		t.host.Refuse(from, "UnknownKey")
	case errors.Is(err, t.limits.exceeded):
		t.host.Refuse(from, "StatesOversized")
	case errors.Is(err, errLabel):
		t.host.Refuse(from, "OtherCluster")
	}
}

// conflict is the announcement of a live member's name with another address.
type conflict struct {
	name, addr, other string
	at                time.Time
}

const (
	// maxConflicts is the maximum number of conflicts that are kept, for
	// conflictTime.
	maxConflicts = 8
	conflictTime = time.Minute
)

// noteConflict keeps a conflict for the status. It ignores an address that the
// member had before, which late gossip still announces.
func (t *Transport) noteConflict(existing, other *wire.Member) {
	if t.sources.name(other.Addr) == other.Name {
		return
	}
	q := &t.questions
	q.mu.Lock()
	defer q.mu.Unlock()
	q.conflicts = slices.DeleteFunc(q.conflicts, func(c conflict) bool { return c.name == other.Name })
	q.conflicts = append(q.conflicts, conflict{other.Name, existing.Addr, other.Addr, time.Now()})
	q.conflicts = slices.Delete(q.conflicts, 0, max(len(q.conflicts)-maxConflicts, 0))
}

// Conflict returns "" once the first process has gone: the other was its
// successor then.
func (q questioner) Conflict(name string) string {
	m, _ := q.t.host.Member(name)
	q.t.questions.mu.Lock()
	defer q.t.questions.mu.Unlock()
	for _, c := range q.t.questions.conflicts {
		if c.name == name && c.addr == m.Addr && protocol.Live(m.State) && time.Since(c.at) < conflictTime {
			return c.other
		}
	}
	return ""
}
