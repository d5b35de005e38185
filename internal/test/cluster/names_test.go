package cluster_test

import (
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/transport"
)

// reversing alters packets.
type reversing struct{ swim.Transport }

func (r reversing) ReadPacket(p []byte) (int, string, error) {
	n, from, err := r.Transport.ReadPacket(p)
	slices.Reverse(p[:n])
	return n, from, err
}

func (r reversing) WritePacket(p []byte, to string) error {
	p = slices.Clone(p)
	slices.Reverse(p)
	return r.Transport.WritePacket(p, to)
}

// renaming alters the sources of packets.
type renaming struct{ swim.Transport }

func (r renaming) ReadPacket(p []byte) (int, string, error) {
	n, from, err := r.Transport.ReadPacket(p)
	return n, "tls/" + from, err
}

func (r renaming) WritePacket(p []byte, to string) error {
	return r.Transport.WritePacket(p, strings.TrimPrefix(to, "tls/"))
}

// queueing reads ahead, and hides its transport.
type queueing struct {
	swim.Transport
	reads chan func([]byte) (int, string, error)
}

func newQueueing(t swim.Transport) swim.Transport {
	q := queueing{t, make(chan func([]byte) (int, string, error), 1024)}
	go func() {
		for {
			held := make([]byte, 2048)
			n, from, err := t.ReadPacket(held)
			q.reads <- func(p []byte) (int, string, error) { return copy(p, held[:n]), from, err }
			if err != nil {
				return
			}
		}
	}()
	return q
}

func (q queueing) ReadPacket(p []byte) (int, string, error) { return (<-q.reads)(p) }
func (queueing) Unwrap() any                                { return nil }

// readdressed has another address than its transport.
type readdressed struct{ swim.Transport }

func (r readdressed) Addr() string { return "tls/" + r.Transport.Addr() }

// passingOn would pass on names, if the wrapper in it had any.
type passingOn struct{ swim.Transport }

func (o passingOn) ReadPacketIdentity(p []byte) (int, string, string, error) {
	n, from, err := o.ReadPacket(p)
	return n, from, "", err
}

func TestWrappedTLSChecksNamesInPackets(t *testing.T) {
	t.Parallel() // its handshakes outlive it, and bubbles replace crypto/rand.Reader
	type packets struct{ swim.Transport }
	const rejected, unchecked = "certificate of another one", "names are not checked"
	ca := newAuthority(t)
	for name, test := range map[string]struct {
		wrap func(*transport.TLS) swim.Transport
		logs string
	}{
		"embedded":            {func(s *transport.TLS) swim.Transport { return packets{s} }, rejected},
		"nested fields":       {func(s *transport.TLS) swim.Transport { return &packets{forwarding{unwrapping{forwarding{s}}}} }, rejected},
		"altered":             {func(s *transport.TLS) swim.Transport { return reversing{s} }, rejected},
		"queued, altered":     {func(s *transport.TLS) swim.Transport { return newQueueing(reversing{s}) }, rejected},
		"queued, renamed":     {func(s *transport.TLS) swim.Transport { return newQueueing(renaming{s}) }, rejected},
		"hidden, readdressed": {func(s *transport.TLS) swim.Transport { return readdressed{newQueueing(renaming{s})} }, rejected},
		"names lost inside":   {func(s *transport.TLS) swim.Transport { return passingOn{packets{s}} }, rejected},
		"lost and hidden":     {func(s *transport.TLS) swim.Transport { return passingOn{newQueueing(s)} }, rejected},
		"beside another": {func(s *transport.TLS) swim.Transport {
			return struct {
				swim.Transport
				spare *transport.Memory
			}{newQueueing(s), new(transport.Memory)}
		}, rejected},
		"altered, renamed": {func(s *transport.TLS) swim.Transport { return renaming{reversing{s}} }, unchecked},
	} {
		t.Run(name, func(t *testing.T) {
			var out testenv.Log
			a := start(t, swim.Config{Name: "a", Transport: test.wrap(ca.listen("a")), Logger: slog.New(slog.NewTextHandler(&out, nil))})
			start(t, swim.Config{Name: "b", Transport: packets{test.wrap(ca.listen("mallory"))}, Seeds: []string{a.Local().Addr}})
			for end := time.Now().Add(patience); out.Count(test.logs) == 0; time.Sleep(time.Millisecond) {
				if time.Now().After(end) {
					t.Fatalf("the log lacks %q", test.logs)
				}
			}
			if err := start(t, swim.Config{Name: "c", Transport: packets{test.wrap(ca.listen("c"))}}).Join(t.Context(), a.Local().Addr); err != nil {
				t.Error(err)
			}
			if _, joined := a.Member("b"); test.logs == rejected && (joined || out.Count(unchecked) > 0) {
				t.Errorf("names are not checked; mallory has joined as b: %v", joined)
			}
		})
	}
}
