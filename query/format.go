package query

import (
	"bytes"
	"encoding/binary"
	"strings"
	"time"

	"github.com/swim-go/swim/internal/protocol"
)

// A question is a broadcast on a channel of its own, and a reply a message that
// begins with magic:
//
//	question: version, id (8 bytes), milliseconds, relays, name, 0 or 1 for named,
//	          number of names, names, number of tags, keys and values, payload
//	reply:    magic, version, id (8 bytes), status, asker, origin, payload
//
// Numbers are uvarints. A string follows its length, and a payload is the rest.
const (
	channel = protocol.QuestionChannel
	version = 1
	magic   = "\x00swim/query\x00"
)

// The limits. They are the same on all members.
const (
	// maxQuestions is the maximum number of questions that wait for
	// answers.
	maxQuestions = 256
	// maxSlots is the maximum number of questions that are answered at the
	// same time, and that of answers that are relayed. maxServing is the
	// maximum for one asker.
	maxSlots   = 256
	maxServing = 64
	maxRelays  = 8
	// maxRefusals is the maximum number of refusals that wait for a
	// confirmation. Further ones are sent as packets.
	maxRefusals = 4 * maxQuestions

	maxNameBytes    = 64
	maxPayloadBytes = 64 << 10
	maxErrorBytes   = 1 << 10
	// maxAnswerBytes leaves 1 KiB for the rest of a reply, so that it fits
	// into the default of Limits.PayloadBytes.
	maxAnswerBytes = 1<<20 - 1<<10
	// maxUnreadBytes is the maximum size of the unread answers to a
	// question.
	maxUnreadBytes = 16 << 20

	maxNames = 256
	maxTags  = 16
	// maxStringBytes is the maximum size of the name of a member, and of
	// the key and value of a tag.
	maxStringBytes = 1 << 10

	// defaultTimeout is the timeout of a question without a deadline.
	defaultTimeout = 15 * time.Second
	maxTimeout     = time.Hour
	// ackInterval is the time after which the first acknowledgement is
	// repeated. It doubles each time.
	ackInterval  = time.Second
	relayTimeout = 10 * time.Second
)

// The statuses of a reply.
const (
	received  = iota + 1 // an acknowledgement
	done                 // the payload is the answer
	failed               // the payload is the text of an error
	unhandled            // there is no function for the question
	busy                 // there is no slot for the asker
)

// retaggedText is the error of a member that is no longer selected. It is no
// status, because earlier versions drop a reply with an unknown status.
const retaggedText = "the member no longer has the tags that the question selects"

type question struct {
	selection
	id      uint64
	timeout time.Duration
	name    string
	payload []byte
}

// reply is a message from the member origin to the member asker.
type reply struct {
	id            uint64
	status        byte
	asker, origin string
	payload       []byte
}

// retagged reports whether r says that its origin is no longer selected.
func (r *reply) retagged() bool { return r.status == failed && string(r.payload) == retaggedText }

// fail makes r report err.
func (r *reply) fail(err error) {
	text := err.Error()
	r.status, r.payload = failed, []byte(strings.ToValidUTF8(text[:min(len(text), maxErrorBytes)], ""))
}

func (q *question) append(b []byte) []byte {
	b = append(b, version)
	b = binary.BigEndian.AppendUint64(b, q.id)
	b = binary.AppendUvarint(b, uint64(max(q.timeout.Milliseconds(), 1)))
	b = append(b, byte(q.relays))
	b = appendString(b, q.name)
	named := byte(0)
	if q.named {
		named = 1
	}
	b = append(b, named)
	b = binary.AppendUvarint(b, uint64(len(q.names)))
	for _, name := range q.names {
		b = appendString(b, name)
	}
	b = binary.AppendUvarint(b, uint64(len(q.tags)))
	for _, t := range q.tags {
		b = appendString(appendString(b, t.key), t.value)
	}
	return append(b, q.payload...)
}

// parseQuestion returns false if b is not a question, or exceeds a limit. The
// payload refers to b.
func parseQuestion(b []byte) (q question, ok bool) {
	in := input{rest: b}
	in.expect(version)
	q.id = in.id()
	q.timeout = time.Duration(in.number(uint64(maxTimeout/time.Millisecond))) * time.Millisecond
	q.relays = int(in.number(maxRelays))
	q.name = in.text(maxNameBytes)
	q.named = in.number(1) == 1
	for range in.number(maxNames) {
		if in.bad {
			break
		}
		q.names = append(q.names, in.text(maxStringBytes))
	}
	for range in.number(maxTags) {
		if in.bad {
			break
		}
		q.tags = append(q.tags, tag{in.text(maxStringBytes), in.text(maxStringBytes)})
	}
	q.payload = in.rest
	return q, !in.bad && q.name != "" && q.timeout > 0 && len(q.payload) <= maxPayloadBytes
}

func (r *reply) append(b []byte) []byte {
	b = append(append(b, magic...), version)
	b = binary.BigEndian.AppendUint64(b, r.id)
	b = append(b, r.status)
	b = appendString(appendString(b, r.asker), r.origin)
	return append(b, r.payload...)
}

func isReply(b []byte) bool { return bytes.HasPrefix(b, []byte(magic)) }

// parseReply returns false if b is not a reply, or exceeds a limit. The payload
// refers to b.
func parseReply(b []byte) (r reply, ok bool) {
	if !isReply(b) {
		return reply{}, false
	}
	in := input{rest: b[len(magic):]}
	in.expect(version)
	r.id = in.id()
	r.status = byte(in.number(busy))
	r.asker, r.origin = in.text(maxStringBytes), in.text(maxStringBytes)
	r.payload = in.rest
	limit := 0
	switch r.status {
	case done:
		limit = maxAnswerBytes
	case failed:
		limit = maxErrorBytes
	}
	return r, !in.bad && r.status >= received && r.asker != "" && r.origin != "" && len(r.payload) <= limit
}

func appendString(b []byte, s string) []byte {
	return append(binary.AppendUvarint(b, uint64(len(s))), s...)
}

// input reads values from the beginning of rest. After an error it is bad, and
// all further values are zero.
type input struct {
	rest []byte
	bad  bool
}

func (in *input) expect(first byte) {
	if in.bad = in.bad || len(in.rest) == 0 || in.rest[0] != first; !in.bad {
		in.rest = in.rest[1:]
	}
}

func (in *input) id() uint64 {
	if in.bad = in.bad || len(in.rest) < 8; in.bad {
		return 0
	}
	id := binary.BigEndian.Uint64(in.rest)
	in.rest = in.rest[8:]
	return id
}

// number reads a uvarint. One above limit is an error.
func (in *input) number(limit uint64) uint64 {
	n, width := binary.Uvarint(in.rest)
	if in.bad = in.bad || width <= 0 || n > limit; in.bad {
		return 0
	}
	in.rest = in.rest[width:]
	return n
}

func (in *input) text(limit int) string {
	n := int(in.number(uint64(limit)))
	if in.bad = in.bad || n > len(in.rest); in.bad {
		return ""
	}
	s := string(in.rest[:n])
	in.rest = in.rest[n:]
	return s
}
