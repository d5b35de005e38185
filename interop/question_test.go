package interop

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/swim-go/swim/internal/guest"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/wire"
)

// asked returns the response of the transport to a question from a name.
func (b *bench) asked(name string, question []byte) []byte {
	b.Helper()
	out, err := b.peer.DialStream(b.Context(), ownAddr)
	if err != nil {
		b.Fatal(err)
	}
	defer out.Close()
	in, err := b.AcceptStream()
	if err != nil {
		b.Fatal(err)
	}
	go func() {
		_, _ = out.Write(appendAside(appendPing(nil, 5, "b", name, home(1)), aside{opQuestion, question}))
	}()
	go func() {
		defer in.Close()
		if n, _ := in.Read(make([]byte, 1)); n > 0 {
			b.Error("the node gets the question")
		}
	}()
	response, _ := io.ReadAll(out)
	if len(response) == 0 {
		return nil
	}
	return (&input{data: response, at: 1}).record().aside.data
}

func TestOnlyLiveMembersGetAnswers(t *testing.T) {
	b := newBench(t)
	b.members["gone"] = wire.Member{Name: "gone", Addr: "127.7.1.3:17946", State: wire.Failed}
	b.Questions().Answer(func(question []byte) ([]byte, error) {
		switch string(question) {
		case "busy":
			return nil, guest.ErrBusy
		case "long":
			return make([]byte, maxAnswerBytes+1), nil
		}
		return []byte("yes"), nil
	})
	for _, c := range []struct {
		name, question string
		want           []byte
	}{
		{"a", "well?", append([]byte{answered}, "yes"...)},
		{"a", "busy", []byte{tooBusy}},
		{"a", "long", []byte{tooBusy}},
		{"a", string(make([]byte, maxQuestionBytes+1)), nil},
		{"gone", "well?", []byte{askerUnknown}},
		{"other", "well?", []byte{askerUnknown}},
		{"", "well?", []byte{askerUnknown}},
		{"b", "well?", []byte{askerUnknown}},
	} {
		if got := b.asked(c.name, []byte(c.question)); !bytes.Equal(got, c.want) {
			t.Errorf("%q asks %.10q and gets %.10q, want %q", c.name, c.question, got, c.want)
		}
	}
	b.cfg.Callbacks.AliveFrom = func(string) error { return errRefused }
	if got := b.asked("a", nil); !bytes.Equal(got, []byte{askerUnknown}) {
		t.Errorf("a source that is not allowed gets %q", got)
	}
}

func TestWithoutAnAnswererAQuestionIsAPing(t *testing.T) {
	m, _ := newBench(t).exchange(appendAside(appendPing(nil, 5, "b", "a", home(1)), aside{op: opQuestion}))
	if m.Kind != protocol.Ping {
		t.Errorf("the node gets %+v", m)
	}
}

// asks returns the result of a question to which the peer sends a response. It
// reports whether a stream was opened.
func (b *bench) asks(response []byte) (answer []byte, opened bool, err error) {
	streams := make(chan net.Conn, 1)
	go func() {
		if conn, err := b.peer.AcceptStream(); err == nil {
			streams <- conn
			go func() { _, _ = io.Copy(io.Discard, conn) }()
			_, _ = conn.Write(response)
		}
	}()
	ctx, cancel := context.WithTimeout(b.Context(), time.Second)
	defer cancel()
	answer, err = b.Questions().Ask(ctx, "a", []byte("well?"))
	synctest.Wait()
	select {
	case conn := <-streams:
		_ = conn.Close()
		return answer, true, err
	default:
		return answer, false, err
	}
}

func TestResponsesToQuestions(t *testing.T) {
	ack := func(data ...byte) []byte {
		return appendAside(mark(appendAck(nil, questionSeq, nil), 1, takesAsides), aside{opQuestion, data})
	}
	for name, c := range map[string]struct {
		response []byte
		answer   string
		err      error
	}{
		"answer":     {ack(answered, 'y'), "y", nil},
		"busy":       {ack(tooBusy), "", guest.ErrBusy},
		"unknown":    {ack(askerUnknown), "", guest.ErrUnknown},
		"empty":      {ack(), "", errMalformed},
		"nack":       {appendNack(nil, questionSeq), "", errMalformed},
		"long":       {ack(make([]byte, 2*maxAnswerBytes)...), "", errMalformed},
		"compressed": {compress(ack(make([]byte, 2*maxAnswerBytes)...)), "", errQuestionSize},
		"none":       {nil, "", context.DeadlineExceeded},
	} {
		testenv.Virtual(t, func(t *testing.T) {
			if answer, _, err := newBench(t).asks(c.response); string(answer) != c.answer || !errors.Is(err, c.err) {
				t.Errorf("%s: %.10q, %v; want %q, %v", name, answer, err, c.answer, c.err)
			}
		})
	}
}

func TestAProcessOfMemberlistIsAskedOnce(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		b := newBench(t)
		for _, want := range []bool{true, false} {
			if _, opened, err := b.asks(appendAck(nil, questionSeq, nil)); opened != want || !errors.Is(err, guest.ErrMute) {
				t.Errorf("a stream was opened: %v, want %v; error %v", opened, want, err)
			}
		}
	})
}

func TestAMoveIsNoConflict(t *testing.T) {
	b := newBench(t)
	want := func(other string) {
		t.Helper()
		if got := b.Questions().Conflict("a"); got != other {
			t.Errorf("the conflict is %q, want %q", got, other)
		}
	}
	first, second := b.members["a"], wire.Member{Name: "a", Addr: "127.7.1.9:17946", State: wire.Alive}
	b.noteConflict(&first, &second)
	want(second.Addr)
	b.members["a"] = second
	want("")
	b.noteConflict(&second, &first) // late gossip
	want("")
}

// writtenConn is a connection that keeps all that is written.
type writtenConn struct {
	net.Conn
	written []byte
}

func (*writtenConn) RemoteAddr() net.Addr { return &net.TCPAddr{} }

func (r *writtenConn) Write(p []byte) (int, error) {
	r.written = append(r.written, p...)
	return len(p), nil
}

// FuzzQuestion responds to the fields of a ping. Only the member c may get an
// answer.
func FuzzQuestion(f *testing.F) {
	for _, name := range []string{"c", "d"} {
		f.Add(appendAside(appendPing(nil, 5, "b", name, home(1)), aside{opQuestion, []byte("well?")})[1:])
	}
	u := fuzzed(f, Config{PlainStreams: true})
	u.Questions().Answer(func(question []byte) ([]byte, error) { return question, nil })
	f.Fuzz(func(t *testing.T, data []byte) {
		in, conn := input{data: data}, new(writtenConn)
		r := in.record()
		if in.err != nil || len(r.aside.data) > maxQuestionBytes {
			return
		}
		_, _ = (&accepted{t: u, conn: &metered{Conn: conn}}).answerQuestion(&r, nil)
		want := []byte{askerUnknown}
		if r.sourceNode == "c" {
			want = append([]byte{answered}, r.aside.data...)
		}
		if ack := (&input{data: conn.written, at: 1}).record(); ack.seq != r.seq || !bytes.Equal(ack.aside.data, want) {
			t.Errorf("%+v gets %+v", r, ack)
		}
	})
}
