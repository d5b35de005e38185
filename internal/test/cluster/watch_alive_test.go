package cluster_test

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/transport"
)

// Living processes, of which a part of the network says otherwise. None may be
// declared failed. The tests here and elsewhere, in virtual time:
//
//	stopped for a second to a minute      TestStoppedProcessIsNoCrash
//	full accept queue, no descriptors,
//	streams reset, TCP rejected, TCP and
//	UDP rejected for some, proxy killed   TestLivingProcessIsNoCrash
//	all of these at random                TestRandomWallsAreNoCrash
//	restarted at once, half of 1,000 too  TestRestartAtOnceIsNoCrash
//	restarted after microseconds or more  TestRandomRestartsAreNoCrash
//	what one watcher sees, by the moment  TestSituations of package watch
//
// go run ./crash -run alive in benchmarks has the same with real processes and a
// real firewall.

// walled is the transport of a node behind firewalls and proxies.
type walled struct {
	*transport.Memory
	mu     sync.Mutex
	conns  []*walledConn
	dials  int
	closed map[string]bool // where streams are refused
	muted  map[string]bool // where packets do not arrive
	stuck  chan struct{}   // no stream is accepted until it is closed
}

// walledConn is a stream that something between the nodes can end.
type walledConn struct {
	net.Conn
	to    string
	ended chan struct{}
	by    error
}

func (w *walled) DialStream(ctx context.Context, to string) (net.Conn, error) {
	w.mu.Lock()
	w.dials++
	closed := w.closed[to]
	w.mu.Unlock()
	if closed {
		return nil, syscall.ECONNREFUSED
	}
	conn, err := w.Memory.DialStream(ctx, to)
	if err != nil {
		return nil, err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	c := &walledConn{conn, to, make(chan struct{}), nil}
	w.conns = append(w.conns, c)
	return c, nil
}

func (w *walled) AcceptStream() (net.Conn, error) {
	conn, err := w.Memory.AcceptStream()
	w.mu.Lock()
	stuck := w.stuck
	w.mu.Unlock()
	if stuck != nil {
		<-stuck
	}
	return conn, err
}

func (w *walled) WritePacket(p []byte, to string) error {
	w.mu.Lock()
	muted := w.muted[to]
	w.mu.Unlock()
	if muted {
		return nil
	}
	return w.Memory.WritePacket(p, to)
}

func (c *walledConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	select {
	case <-c.ended:
		return 0, c.by
	default:
		return n, err
	}
}

// end ends the streams to a member, as a proxy does with io.EOF, and a firewall
// with an error.
func (w *walled) end(to string, by error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.conns = slices.DeleteFunc(w.conns, func(c *walledConn) bool {
		if c.to != to {
			return false
		}
		c.by = by
		close(c.ended)
		_ = c.SetReadDeadline(time.Unix(1, 0))
		return true
	})
}

// wall lets streams or packets to a member pass or not.
func (w *walled) wall(to string, closed, muted bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.closed[to], w.muted[to] = closed, muted
}

func (w *walled) stick(stuck chan struct{}) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.stuck = stuck
}

func (w *walled) dialed() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.dials
}

// town is a cluster in which there is a wall before each node.
type town struct {
	network
	nodes []*swim.Node
	walls []*walled
	heard []*recording
}

func (n network) town(size int) *town {
	c := &town{network: n}
	for i := range size {
		w := &walled{Memory: n.listen(fmt.Sprint("n", i)), closed: make(map[string]bool), muted: make(map[string]bool)}
		node := n.start(fmt.Sprint("m", i), func(c *swim.Config) { c.Transport, c.Logger = w, slog.New(slog.DiscardHandler) })
		c.nodes, c.walls = append(c.nodes, node), append(c.walls, w)
		if i > 0 {
			n.join(node, "n0")
		}
	}
	for _, node := range c.nodes {
		n.waitLive(node, size)
	}
	n.pass(5 * time.Second)
	for _, node := range c.nodes {
		c.heard = append(c.heard, record(node, n.Context(), ""))
	}
	return c
}

func (c *town) dials() (sum int) {
	for _, w := range c.walls {
		sum += w.dialed()
	}
	return sum
}

// between lets streams or packets between two members pass or not.
func (c *town) between(i, j int, closed, muted bool) {
	c.walls[i].wall(fmt.Sprint("n", j), closed, muted)
	c.walls[j].wall(fmt.Sprint("n", i), closed, muted)
}

// wantAllAlive reports the members that were declared failed.
func (c *town) wantAllAlive() {
	c.Helper()
	for i, node := range c.nodes {
		for _, e := range c.heard[i].all() {
			if e.Kind == swim.EventFailed || e.Kind == swim.EventIsolated {
				c.Errorf("%s at %v: %+v", node.Local().Name, e.at, e.Event)
			}
		}
		if got := len(node.Members()); got != len(c.nodes) {
			c.Errorf("%s sees %d members", node.Local().Name, got)
		}
	}
}

func TestLivingProcessIsNoCrash(t *testing.T) {
	testenv.Long(t)
	const victim = "n3"
	for name, happen := range map[string]func(c *town){
		"proxy restarts": func(c *town) {
			for _, w := range c.walls {
				w.end(victim, io.EOF)
			}
		},
		"proxy is gone, packets pass": func(c *town) {
			for _, w := range c.walls {
				w.wall(victim, true, false)
				w.end(victim, io.EOF)
			}
			c.pass(time.Minute)
		},
		"firewall resets idle streams": func(c *town) {
			for range 10 {
				for _, w := range c.walls {
					w.end(victim, syscall.ECONNRESET)
				}
				c.pass(10 * time.Second)
			}
		},
		"firewall rejects streams, packets pass": func(c *town) {
			for _, w := range c.walls {
				w.wall(victim, true, false)
				w.end(victim, syscall.ECONNRESET)
			}
			c.pass(time.Minute)
		},
		"firewall rejects all for a second": func(c *town) {
			for _, w := range c.walls {
				w.wall(victim, true, true)
				w.end(victim, syscall.ECONNRESET)
			}
			c.pass(time.Second)
			for _, w := range c.walls {
				w.wall(victim, false, false)
			}
		},
		"firewall rejects all from some members": func(c *town) {
			for _, w := range c.walls[4:] {
				w.wall(victim, true, true)
				w.end(victim, syscall.ECONNRESET)
			}
			c.pass(time.Minute)
		},
		"no descriptors or no place in the queue": func(c *town) {
			stuck := make(chan struct{})
			c.walls[3].stick(stuck)
			for _, w := range c.walls {
				w.end(victim, io.EOF)
			}
			c.pass(time.Minute)
			close(stuck)
			c.walls[3].stick(nil)
		},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, n network) {
				c := n.town(8)
				happen(c)
				n.pass(20 * time.Second)
				c.wantAllAlive()
			})
		})
	}
}

// If a proxy ends the streams of a node, all watchers look at living processes.
// They accuse none, and do not take each other's watches away.
func TestRestartedProxyIsCheap(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		c := n.town(6)
		before := c.dials()
		n.pass(10 * time.Second)
		quiet := c.dials() - before
		before = c.dials()
		for i := range c.nodes {
			c.walls[0].end(fmt.Sprint("n", i), io.EOF)
		}
		n.pass(10 * time.Second)
		// Each of three looks costs a connection, as do those of up to three
		// other watchers, and the new watch.
		if got := c.dials() - before - quiet; got > 3*(1+3+1)+3 {
			t.Errorf("%d connections", got)
		}
		for _, node := range c.nodes {
			if s := node.Stats().Protocol; s.Suspicions != 0 {
				t.Errorf("%s raised %d suspicions", node.Local().Name, s.Suspicions)
			}
		}
		c.wantAllAlive()
	})
}

// Firewalls and proxies come and go at random, but either packets or streams reach
// each member from most of the others. At twice the loss, ordinary probes declare a
// living member failed once in some hundred runs, as without watches.
func TestRandomWallsAreNoCrash(t *testing.T) {
	testenv.Long(t)
	for _, seed := range testenv.Seeds(10, 1000) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			bubble(t, func(t *testing.T, n network) {
				rng := rand.New(rand.NewPCG(seed, 7))
				size := 2 + rng.IntN(10)
				delay := time.Millisecond << rng.IntN(7)
				n.SetFaults(transport.Faults{MinDelay: delay / 2, MaxDelay: delay, Loss: 0.1 * rng.Float64()})
				c := n.town(size)
				for range 100 {
					i, j := rng.IntN(size), rng.IntN(size)
					switch rng.IntN(7) {
					case 0: // all that reach it, as a proxy before it does
						for _, w := range c.walls {
							w.end(fmt.Sprint("n", i), io.EOF)
						}
					case 1:
						c.walls[j].end(fmt.Sprint("n", i), syscall.ECONNRESET)
					case 2: // a proxy is gone for a while
						for j, w := range c.walls {
							c.between(i, j, true, false)
							w.end(fmt.Sprint("n", i), io.EOF)
						}
					case 3:
						c.between(i, j, true, false)
					case 4: // only streams pass
						c.between(i, j, false, true)
					default:
						for j := range c.walls {
							c.between(i, j, false, false)
						}
					}
					n.pass(time.Duration(rng.Int64N(int64(3*time.Second))) >> rng.IntN(12))
				}
				for i := range size {
					for j := range size {
						c.between(i, j, false, false)
					}
				}
				n.pass(10 * time.Second)
				c.wantAllAlive()
			})
		})
	}
}
