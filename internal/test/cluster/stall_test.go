package cluster_test

import (
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/internal/node"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/transport"
	"github.com/swim-go/swim/wire"
)

// stoppable is a transport of a process that can be stopped: then nothing is
// read, and everything waits in the socket.
type stoppable struct {
	*transport.Memory
	running chan struct{} // holds a token while it runs
}

func (s *stoppable) ReadPacket(p []byte) (int, string, error) {
	n, from, err := s.Memory.ReadPacket(p)
	<-s.running
	s.running <- struct{}{}
	return n, from, err
}

func (n network) startStoppable(name string) (*swim.Node, *stoppable) {
	s := &stoppable{running: make(chan struct{}, 1)}
	s.running <- struct{}{}
	return n.start(name, func(c *swim.Config) { s.Memory, c.Transport = c.Transport.(*transport.Memory), s }), s
}

// A process that is paused while it probes, and continued when the response has
// long been waiting in its socket, must read the socket before it looks at the
// clock. With either half of that rule missing, it asks relays about a
// member that has responded: settle covers the packets in the socket, drain
// those in the inbox.
func TestStalledProcessLooksAtItsInboxFirst(t *testing.T) {
	testenv.Long(t)
	for _, test := range testenv.Sample([]struct {
		name      string
		stop      time.Duration // a probe has 500 ms
		readerToo bool
		stalls    uint64 // that must be noticed
	}{
		{"a little late", 510 * time.Millisecond, false, 0},
		{"far too late", 700 * time.Millisecond, true, 20},
	}) {
		t.Run(test.name, func(t *testing.T) {
			bubble(t, func(t *testing.T, n network) {
				n.SetFaults(transport.Faults{MinDelay: time.Millisecond})
				a, own := n.startStoppable("a")
				n.cluster("b", "c")
				n.join(a, "b", "c")
				for range 50 {
					stopWhileProbing(a, own, test.stop, test.readerToo)
					time.Sleep(4 * time.Second) // pauses in a row would extend the timeouts
				}
				s := a.Stats()
				if s.Stalls < test.stalls {
					t.Errorf("%d stalls noticed, want %d of 50", s.Stalls, test.stalls)
				}
				// Without a half of the rule there are dozens. One may remain: the reader may
				// run after the time that settle waits.
				if p := s.Protocol; p.RelaysAsked > 2 || p.Unanswered != 0 || p.Suspicions != 0 {
					t.Errorf("relays were asked %d times, %d probes failed, %d suspicions raised",
						p.RelaysAsked, p.Unanswered, p.Suspicions)
				}
			})
		})
	}
}

// stopWhileProbing stops the loop, and with it the reader, between a ping and
// its ack, for longer than the probe may take.
func stopWhileProbing(n *swim.Node, tr *stoppable, stop time.Duration, readerToo bool) {
	probes := func() uint64 { return n.Stats().Protocol.Probes }
	for before := probes(); probes() == before; {
		time.Sleep(time.Millisecond / 2)
	}
	if readerToo {
		<-tr.running
	}
	resume, _ := node.Of(n).Pause()
	time.Sleep(stop)
	resume()
	if readerToo {
		time.Sleep(time.Millisecond) // the loop may run before the reader does
		tr.running <- struct{}{}
	}
	time.Sleep(300 * time.Millisecond)
}

// A process that is stopped keeps its connections. So it is left to the probes,
// and no other member is blamed.
func TestStoppedProcessIsNoCrash(t *testing.T) {
	testenv.Long(t)
	for _, stop := range []time.Duration{time.Second, 2 * time.Second, 5 * time.Second, 20 * time.Second, time.Minute} {
		t.Run(stop.String(), func(t *testing.T) {
			bubble(t, func(t *testing.T, n network) {
				others := n.cluster("a", "b", "c", "d")
				e, stopped := n.startStoppable("e")
				n.join(e, "a")
				time.Sleep(5 * time.Second)
				<-stopped.running
				resume, _ := node.Of(e).Pause()
				time.AfterFunc(stop, func() {
					resume()
					stopped.running <- struct{}{}
				})
				for range (stop + 30*time.Second) / (100 * time.Millisecond) {
					time.Sleep(100 * time.Millisecond)
					wantRunning(t, others, stop > 2*time.Second)
				}
				wantRunning(t, append(others, e), false)
			})
		})
	}
}

// wantRunning reports members that are not alive, except e if it may have failed,
// and processes that are said to have ended.
func wantRunning(t *testing.T, nodes []*swim.Node, exceptE bool) {
	t.Helper()
	for _, n := range nodes {
		for _, m := range n.Members(swim.Failed, swim.Left) {
			if m.Name != "e" || !exceptE {
				t.Errorf("%s lists %s as %v", n.Local().Name, m.Name, m.State)
			}
		}
		if crashed := n.Stats().Protocol.Crashes; crashed > 0 {
			t.Errorf("%s found %d processes ended", n.Local().Name, crashed)
		}
	}
}

// pausingCodec lets the node pause while it sends messages of a kind, once for
// each function in the channel.
type pausingCodec struct {
	codec.Msgpack
	kind  uint8
	pause chan func()
}

func (c pausingCodec) Append(dst []byte, m *wire.Message) ([]byte, error) {
	if m.Kind == c.kind {
		select {
		case pause := <-c.pause:
			pause()
		default:
		}
	}
	return c.Msgpack.Append(dst, m)
}

// On a busy host, a pause often begins while the node catches up on the last one.
func TestPauseWhileCatchingUpEndsMajority(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		n.SetFaults(transport.Faults{MinDelay: time.Millisecond})
		own, pause := &stoppable{running: make(chan struct{}, 1)}, make(chan func(), 1)
		own.running <- struct{}{}
		a := n.start("a", func(c *swim.Config) {
			own.Memory, c.Transport, c.Codec = c.Transport.(*transport.Memory), own, pausingCodec{kind: protocol.Ack, pause: pause}
		})
		n.cluster("b", "c")
		n.join(a, "b", "c")
		time.Sleep(10 * time.Second)

		<-own.running
		resume, _ := node.Of(a).Pause()
		time.Sleep(2 * time.Second)
		resume()
		time.Sleep(time.Millisecond)
		pause <- func() {
			n.Isolate("a")
			time.Sleep(40 * time.Second)
		}
		own.running <- struct{}{}
		time.Sleep(40 * time.Second)
		for range 100 {
			time.Sleep(10 * time.Millisecond)
			if a.Majority(3) {
				t.Fatal("it has a majority, although no member has answered since the pause")
			}
		}
		n.Heal()
		time.Sleep(10 * time.Second)
		if !a.Majority(3) {
			t.Error("it has no majority after the repair")
		}
	})
}

// A slow layer looks like a pause. The pings after a pause must not cause the
// next one, and so keep the node from all other work.
func TestSlowPingsDoNotStarveCalls(t *testing.T) {
	testenv.Long(t)
	bubble(t, func(t *testing.T, n network) {
		n.SetFaults(transport.Faults{MinDelay: time.Millisecond})
		pause := make(chan func(), 300)
		a := n.start("a", func(c *swim.Config) { c.Codec = pausingCodec{kind: protocol.Ping, pause: pause} })
		n.cluster("b", "c", "d", "e")
		n.join(a, "b")
		time.Sleep(10 * time.Second)
		for range cap(pause) {
			pause <- func() { time.Sleep(1250 * time.Millisecond) }
		}
		for len(pause) > 0 {
			before := len(pause)
			a.Stats()
			if pings := before - len(pause); pings > cap(pause)/2 {
				t.Errorf("Stats waited for %d pings", pings)
			}
			time.Sleep(time.Second)
		}
	})
}
