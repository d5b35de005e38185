package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/transport"
	"github.com/swim-go/swim/wire"
)

var errRefused = errors.New("not allowed")

// named returns a Config.Admit that accepts the names that a function does.
func named(admits func(name string) bool) func(swim.Member, string) error {
	return func(m swim.Member, _ string) error {
		if admits(m.Name) {
			return nil
		}
		return fmt.Errorf("%w: no %q here", errRefused, m.Name)
	}
}

func TestRefusedNodesAreToldWhy(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		a := n.start("a", func(c *swim.Config) { c.Admit = named(func(name string) bool { return name != "mallory" }) })
		err := n.start("mallory").Join(t.Context(), "a")
		var refused *swim.RefusedError
		if !errors.As(err, &refused) || refused.By != "a" || !strings.Contains(refused.Reason, `no "mallory" here`) {
			t.Errorf("Join: %v", err)
		}
		n.join(n.start("b"), "a")
		if s := a.Stats(); s.Alive != 2 || s.Drops.Refused == 0 {
			t.Errorf("%d alive, %d claims refused", s.Alive, s.Drops.Refused)
		}
	})
}

// Whichever side joins, a rejected node brings no members with it.
func TestRejectedJoinMergesNothing(t *testing.T) {
	for _, c := range []struct{ outgoing, packets, slow bool }{
		{}, {packets: true}, {outgoing: true}, {outgoing: true, packets: true}, {outgoing: true, slow: true},
	} {
		bubble(t, func(t *testing.T, n network) {
			start := func(name, denied string) *swim.Node {
				return n.start(name, func(cfg *swim.Config) {
					if denied != "" {
						cfg.Admit = named(func(name string) bool { return name != denied })
					}
					if c.packets {
						cfg.Transport = struct{ swim.Transport }{cfg.Transport}
					}
				})
			}
			a, x := start("a", "x"), start("x", "")
			n.join(start("b", "x"), "a")
			n.join(start("y", ""), "x")
			from, to := x, "a"
			if c.outgoing {
				from, to = a, "x"
			}
			if c.slow {
				slow := transport.Faults{MinDelay: 300 * time.Millisecond, MaxDelay: 300 * time.Millisecond}
				n.SetLinkFaults("a", "x", slow)
				n.SetLinkFaults("x", "a", slow)
			}
			err := from.Join(t.Context(), to)
			if e, ok := errors.AsType[*swim.RefusedError](err); !ok || e.By != "a" || !strings.Contains(e.Reason, `no "x"`) {
				t.Errorf("%+v: %v", c, err)
			}
			if c.outgoing && c.packets { // the request was the first page of the list
				if n.pass(time.Minute); slices.ContainsFunc(a.Members(), func(m swim.Member) bool { return m.Name == "x" }) {
					t.Errorf("%+v: a lists x", c)
				}
				return
			}
			if n.pass(time.Minute); len(a.Members()) != 2 || len(x.Members()) != 2 {
				t.Errorf("%+v: a lists %v, and x %v", c, a.Members(), x.Members())
			}
		})
	}
}

func rejectBadMeta(cfg *swim.Config) {
	cfg.Admit = func(m swim.Member, _ string) error {
		if m.Meta == "bad" {
			return errRefused
		}
		return nil
	}
}

// A process that takes the name and address of a member before that is missed
// must not live on its admission. Without seeds, the others have to find it.
func TestRestartNeedsAdmission(t *testing.T) {
	for _, c := range []struct {
		meta  string
		seeds []string
		want  swim.State
	}{{"bad", []string{"a"}, swim.Failed}, {"bad", nil, swim.Failed}, {"good", []string{"a"}, swim.Alive}, {"good", nil, swim.Alive}} {
		bubble(t, func(t *testing.T, n network) {
			var messages atomic.Int64
			guard := func(cfg *swim.Config) {
				cfg.Timing.DisableCrashDetection = true
				cfg.Delegate = swim.DelegateFuncs{Message: func(swim.Member, []byte) { messages.Add(1) }}
				rejectBadMeta(cfg)
			}
			a, old := n.start("a", guard), n.start("b", guard)
			n.join(n.start("c", guard), "a")
			n.join(old, "a")
			n.pass(10 * time.Second)
			_ = old.Close()
			b := n.start("b", func(cfg *swim.Config) { cfg.Meta, cfg.Seeds = c.meta, c.seeds })
			for range 100 {
				_ = b.SendPacket(t.Context(), "a", nil)
				n.pass(100 * time.Millisecond)
			}
			for range 60 {
				if m, _ := a.Member("b"); m.State != c.want {
					t.Fatalf("%+v: b is %v", c, m.State)
				}
				n.pass(time.Second)
			}
			if admitted := c.want == swim.Alive; admitted != (messages.Load() > 0) || admitted && a.Stats().Protocol.Suspicions > 0 {
				t.Errorf("%+v: %d messages, %+v", c, messages.Load(), a.Stats().Protocol)
			}
			if sent := a.Stats().PacketsOut; sent > 1000 {
				t.Errorf("%+v: a has sent %d packets", c, sent)
			}
		})
	}
}

func TestRestartedMemberConfirmsCalls(t *testing.T) {
	for name, call := range map[string]func(*swim.Node, context.Context) error{
		"Leave": (*swim.Node).Leave,
		"Ping":  func(a *swim.Node, ctx context.Context) error { _, err := a.Ping(ctx, "b"); return err },
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, n network) {
				a, old := n.start("a", rejectBadMeta), n.start("b")
				n.join(a, "b")
				n.pass(10 * time.Second)
				_ = old.Close()
				n.start("b")
				if err := call(a, t.Context()); err != nil {
					t.Errorf("%s: %v", name, err)
				}
			})
		})
	}
}

// The clock of its host is behind.
func TestRejectedProcessWithALowerEpochIsNotHeard(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		a := n.start("a", rejectBadMeta, func(cfg *swim.Config) {
			cfg.Delegate = swim.DelegateFuncs{Message: func(m swim.Member, _ []byte) { t.Errorf("a message from %v", m) }}
		})
		rejected := n.start("b2", func(cfg *swim.Config) { cfg.Name, cfg.Meta = "b", "bad" })
		n.pass(time.Second)
		old := n.start("b")
		n.join(old, "a")
		_ = old.Close()
		_ = rejected.Join(t.Context(), "a")
		_ = rejected.SendPacket(t.Context(), "a", nil)
		if n.pass(time.Minute); a.Stats().Alive != 1 {
			t.Errorf("a lists %v", a.Members())
		}
	})
}

// A member that is declared failed refutes that with its present metadata.
func TestRejectedRefutationGetsNoResponse(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		a := n.start("a", rejectBadMeta)
		n.join(n.start("c", rejectBadMeta), "a")
		b := n.start("b")
		n.join(b, "a")
		n.pass(10 * time.Second)
		n.Isolate("b")
		n.pass(time.Minute)
		if err := b.SetMeta("bad"); err != nil {
			t.Fatal(err)
		}
		n.Heal()
		n.pass(time.Minute)
		if s := a.Stats(); s.Failed != 1 || s.Drops.Refused == 0 || s.PacketsOut > 1000 {
			t.Errorf("%d failed, %d updates refused, %d packets sent", s.Failed, s.Drops.Refused, s.PacketsOut)
		}
	})
}

// muteStreams opens streams that carry no data, as with a wrong MTU.
type muteStreams struct{ *transport.Memory }

func (muteStreams) DialStream(context.Context, string) (net.Conn, error) {
	near, far := net.Pipe()
	go func() { _, _ = io.Copy(io.Discard, far) }()
	return near, nil
}

func TestJoinWithAdmitGoesOnInPackets(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		n.start("a")
		b := n.start("b2", func(c *swim.Config) {
			c.Name, c.Transport, c.Admit = "b", muteStreams{n.listen("b")}, named(func(string) bool { return true })
		})
		ctx, cancel := context.WithTimeout(t.Context(), 4*time.Second)
		defer cancel()
		if err := b.Join(ctx, "a"); err != nil {
			t.Error(err)
		}
	})
}

// A node that its own Admission refuses would be alone, and does not start.
func TestStartAsksOwnAdmission(t *testing.T) {
	_, err := swim.Start(swim.Config{
		Bind: "127.0.0.1:0", Name: "mallory", Admit: named(func(name string) bool { return name != "mallory" }),
	})
	var c *swim.ConfigError
	if !errors.As(err, &c) || c.Field != "Admit" || !errors.Is(err, errRefused) || !strings.Contains(err.Error(), `no "mallory" here`) {
		t.Errorf("Start: %v", err)
	}
}

// strangersFrame is a question for the table with so many claims.
func strangersFrame(t *testing.T, n int, name func(i int) string) []byte {
	t.Helper()
	m := wire.Message{Kind: protocol.Sync, Seq: 1, Sender: wire.Sender{Name: "evil", Epoch: 1}}
	for i := range n {
		m.Updates = append(m.Updates, wire.Update{Member: wire.Member{
			Name: name(i), Addr: "nowhere", Epoch: 1, State: wire.Alive,
		}})
	}
	message, err := codec.Msgpack{}.Append(nil, &m)
	if err != nil {
		t.Fatal(err)
	}
	return frame(enclose(t, "", message))
}

// To look at the credentials of a thousand strangers takes seconds here, during
// which the node goes on: it is the stream that waits for that.
func TestSlowAdmissionHoldsUpNobody(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		seen := make(chan string, 2000)
		known := make(map[string]bool) // as a verifier remembers signatures
		lock := make(chan struct{}, 1)
		a := n.start("a", func(c *swim.Config) {
			c.Admit = named(func(name string) bool {
				lock <- struct{}{}
				first := !known[name]
				known[name] = true
				<-lock
				if first && name != "a" {
					seen <- name
					pause(2 * time.Millisecond)
				}
				return true
			})
		})
		evil := n.attacker(a)
		conn := evil.dial()
		if _, err := conn.Write(strangersFrame(t, 1000, func(i int) string { return fmt.Sprintf("node-%05d", i) })); err != nil {
			t.Fatal(err)
		}
		done := make(chan error, 1)
		go func() {
			_, err := io.ReadAll(conn)
			done <- err
		}()
		n.pass(100 * time.Millisecond)
		if got := len(seen); got < 10 || got > 100 {
			t.Fatalf("%d looked at after 100 ms; the rest measures nothing", got)
		}
		start := time.Now()
		if a.Stats(); time.Since(start) != 0 {
			t.Errorf("the node was busy for %v", time.Since(start))
		}
		if err := <-done; err != nil {
			t.Fatal(err)
		}
		if took := time.Since(start); took < time.Second || a.Stats().Alive != 1001 {
			t.Errorf("%d alive after %v", a.Stats().Alive, took)
		}
	})
}

// A peer that sends only invalid credentials takes little time, whether they
// are said to be those of others or its own.
func TestRefusalsOfOneStreamAreBounded(t *testing.T) {
	const claims = 10_000
	for name, frame := range map[string][]byte{
		"of others": strangersFrame(t, claims, func(i int) string { return fmt.Sprintf("node-%05d", i) }),
		"its own":   strangersFrame(t, claims, func(int) string { return "evil" }),
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, n network) {
				var asked atomic.Int64
				a := n.start("a", func(c *swim.Config) {
					c.Admit = named(func(name string) bool {
						asked.Add(1)
						return name == "a"
					})
				})
				asked.Store(0)
				evil := n.attacker(a)
				conn := evil.dial()
				if _, err := conn.Write(frame); err != nil {
					t.Fatal(err)
				}
				_, _ = io.ReadAll(conn)
				s := a.Stats()
				least, most := int64(64), int64(70)
				if name == "its own" { // the first rejection disposes of the list
					least, most = 1, 4
				}
				if got := asked.Load(); got < least || got > most || s.Alive != 1 || s.Drops.Refused < claims {
					t.Errorf("%s: asked about %d claims of %d, refused %d, %d alive", name, got, claims, s.Drops.Refused, s.Alive)
				}
			})
		})
	}
}

// warnings is a Logger that passes warnings on.
type warnings struct {
	swim.Logger
	to chan string
}

func (w warnings) Warn(msg string, args ...any) { w.to <- fmt.Sprintln(append([]any{msg}, args...)...) }

// The log gives the address that a rejected node announces, rather than the
// port that its stream came from.
func TestLogHasAddressOfRejectedNode(t *testing.T) {
	log := warnings{slog.New(slog.DiscardHandler), make(chan string, 100)}
	a := start(t, swim.Config{Name: "a", Logger: log, Admit: named(func(name string) bool { return name != "mallory" })})
	mallory := start(t, swim.Config{Name: "mallory"})
	if err := mallory.Join(t.Context(), a.Local().Addr); err == nil {
		t.Fatal("mallory has joined")
	}
	if record := <-log.to; !strings.Contains(record, "rejected a node") || !strings.Contains(record, "addr "+mallory.Local().Addr+" ") {
		t.Errorf("logged %q, want the address %s", record, mallory.Local().Addr)
	}
}
