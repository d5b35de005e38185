package interop

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/effort"
	"github.com/swim-go/swim/internal/repeatable"
	"github.com/swim-go/swim/transport"
	"github.com/swim-go/swim/wire"
)

// unmarked are the sockets of a node that looks like one of memberlist to swim
// nodes: the name of the field is another one in all that it sends.
type unmarked struct{ *transport.Memory }

func rename(p []byte) []byte { return bytes.ReplaceAll(p, []byte(markField), []byte("Maws")) }

func (s unmarked) WritePacket(p []byte, to string) error { return s.Memory.WritePacket(rename(p), to) }

func (s unmarked) DialStream(ctx context.Context, to string) (net.Conn, error) {
	conn, err := s.Memory.DialStream(ctx, to)
	return unmarkedStream{conn}, err
}

func (s unmarked) AcceptStream() (net.Conn, error) {
	conn, err := s.Memory.AcceptStream()
	return unmarkedStream{conn}, err
}

type unmarkedStream struct{ net.Conn }

func (s unmarkedStream) Write(p []byte) (int, error) { return s.Conn.Write(rename(p)) }

// timings records the changes of the timing that a node logs.
type timings struct {
	mu   sync.Mutex
	told []string
}

func (l *timings) Debug(string, ...any) {}
func (l *timings) Warn(string, ...any)  {}
func (l *timings) Error(string, ...any) {}
func (l *timings) Info(msg string, _ ...any) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if of, ok := strings.CutPrefix(msg, "timing of "); ok {
		whose, _, _ := strings.Cut(of, ":")
		l.told = append(l.told, whose)
	}
}

func (l *timings) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Join(l.told, " ")
}

// troop is a cluster of swim nodes in virtual time that one of memberlist joins
// and leaves.
type troop struct {
	*testing.T
	network *transport.MemoryNetwork
	nodes   []*swim.Node
	logs    []*timings
}

func (c *troop) listen(i int) (*transport.Memory, string) {
	addr := fmt.Sprintf("10.0.0.%d:7946", i+1)
	m, err := c.network.Listen(addr)
	if err != nil {
		c.Fatal(err)
	}
	return m, addr
}

func (c *troop) start(name string, t *Transport) *swim.Node {
	log := new(timings)
	node, err := swim.Start(swim.Config{Name: name, Transport: t, Logger: log})
	if err != nil {
		c.Fatal(err)
	}
	if len(c.nodes) > 0 {
		if err := node.Join(c.Context(), c.nodes[0].Local().Addr); err != nil {
			c.Fatal(err)
		}
	}
	c.logs = append(c.logs, log)
	return node
}

// vanishes cuts the last node off, returns the time until another one declares it
// failed, and connects it again.
func (c *troop) vanishes() time.Duration {
	c.Helper()
	last := c.nodes[len(c.nodes)-1].Local()
	state := func(n *swim.Node) swim.State { m, _ := n.Member(last.Name); return m.State }
	c.network.Isolate(last.Addr)
	began := time.Now()
	for failed := false; !failed; time.Sleep(50 * time.Millisecond) {
		if time.Since(began) > time.Minute {
			c.Fatal("it is not declared failed within a minute")
		}
		for _, n := range c.nodes[:len(c.nodes)-1] {
			failed = failed || state(n) == swim.Failed
		}
	}
	took := time.Since(began)
	c.network.Heal()
	time.Sleep(40 * time.Second)
	for _, n := range c.nodes {
		if s := state(n); s != swim.Alive {
			c.Fatalf("%s is back, and %v for %s", last.Name, s, n.Local().Name)
		}
	}
	return took
}

func TestTimingFollowsTheMembers(t *testing.T) {
	effort.Long(t)
	// If there are two, none of them can have a second accuser.
	for size, most := range map[int]time.Duration{2: 8 * time.Second, 3: 5 * time.Second, 10: 5 * time.Second} {
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			repeatable.Test(t, func(t *testing.T) {
				c := &troop{T: t, network: transport.NewMemoryNetwork(1)}
				for i := range size {
					m, _ := c.listen(i)
					c.nodes = append(c.nodes, c.start(fmt.Sprint("n", i), listen(t, m, Config{})))
					defer c.nodes[i].Close()
				}
				time.Sleep(15 * time.Second)
				if took := c.vanishes(); took < time.Second || took > most {
					t.Errorf("among swim nodes it took %v, want 1s to %v", took, most)
				}

				// It never accuses a member itself.
				m, _ := c.listen(size)
				theirs := c.start("theirs", listen(t, unmarked{m}, Config{PlainStreams: true, SuspicionMult: 1000}))
				defer theirs.Close()
				time.Sleep(time.Second)
				if took := c.vanishes(); took < 4*time.Second {
					t.Errorf("beside a node of memberlist it took %v, want at least 4s", took)
				}

				if err := theirs.Leave(t.Context()); err != nil {
					t.Error(err)
				}
				_ = theirs.Close()
				time.Sleep(15 * time.Second)
				if took := c.vanishes(); took < time.Second || took > most {
					t.Errorf("among swim nodes again it took %v, want 1s to %v", took, most)
				}
				for i, log := range c.logs[:size] {
					if got := log.String(); got != "swim memberlist swim" {
						t.Errorf("n%d changed its timing to those of %s, want swim, memberlist, swim", i, got)
					}
				}
			})
		})
	}
}

// Swim nodes that join, change, leave and come back are known as such at once.
func TestTimingDoesNotFlap(t *testing.T) {
	effort.Long(t)
	repeatable.Test(t, func(t *testing.T) {
		c := &troop{T: t, network: transport.NewMemoryNetwork(1)}
		start := func(i int) {
			m, _ := c.listen(i)
			c.nodes = append(c.nodes, c.start(fmt.Sprint("n", i), listen(t, m, Config{})))
		}
		for i := range 12 {
			start(i)
			time.Sleep(4 * time.Second)
		}
		for i, n := range c.nodes {
			if err := n.SetMeta(fmt.Sprint("changed ", i)); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Second)
		}
		for i := 11; i > 8; i-- {
			if i%2 == 0 { // otherwise it crashes
				if err := c.nodes[i].Leave(t.Context()); err != nil {
					t.Error(err)
				}
			}
			_ = c.nodes[i].Close()
			c.nodes = c.nodes[:i]
			time.Sleep(time.Duration(i%4) * 10 * time.Second) // in turn at once, and after it was forgotten
		}
		for i := 9; i < 12; i++ {
			start(i)
		}
		time.Sleep(time.Minute)
		for i, log := range c.logs {
			if got := log.String(); got != "swim" {
				t.Errorf("node %d changed its timing to those of %q, want swim's once", i, got)
			}
		}
		for _, n := range c.nodes {
			if alive := len(n.Members(swim.Alive)); alive != 12 {
				t.Errorf("%s sees %d members, want 12", n.Local().Name, alive)
			}
			_ = n.Close()
		}
	})
}

// A process of memberlist takes the name of a swim node that has crashed, before
// anyone notices. Each node pings it within as many periods as there are members.
// But the first one that does so tells the others.
func TestAProcessIsReplacedInPlace(t *testing.T) {
	effort.Long(t)
	for size, most := range map[int]time.Duration{3: 3 * time.Second, 30: 8 * time.Second} {
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			repeatable.Test(t, func(t *testing.T) {
				c := &troop{T: t, network: transport.NewMemoryNetwork(1)}
				for i := range size {
					m, _ := c.listen(i)
					c.nodes = append(c.nodes, c.start(fmt.Sprint("n", i), listen(t, m, Config{})))
					defer c.nodes[i].Close()
				}
				time.Sleep(15 * time.Second)
				last := size - 1
				_ = c.nodes[last].Close()
				m, _ := c.listen(last)
				cfg := Config{PlainStreams: true, SuspicionMult: 1000}
				defer c.start(fmt.Sprint("n", last), listen(t, unmarked{m}, cfg)).Close()
				time.Sleep(most)
				for i, log := range c.logs[:last] {
					if got := log.String(); got != "swim memberlist" {
						t.Errorf("%d members: n%d changed its timing to those of %q, want swim and memberlist", size, i, got)
					}
				}
			})
		})
	}
}

// The transport learns from each message whether c is a swim node.
func TestRecognition(t *testing.T) {
	ping := func(name string) []byte { return appendPing(nil, 1, "b", name, home(3)) }
	alive := func(incarnation uint32) []byte { return appendAlive(nil, "c", "", incarnation, home(3), versionsOfB) }
	marked := func(b []byte) []byte { return mark(b, 1, 0) }
	for _, c := range []struct {
		name    string
		packets [][]byte
		want    bool
	}{
		{"announced by memberlist", [][]byte{alive(4)}, false},
		{"announced by swim", [][]byte{marked(alive(4))}, true},
		{"heard", [][]byte{alive(4), marked(ping("c"))}, true},
		{"replaced by a process of memberlist", [][]byte{marked(alive(4)), ping("c")}, false},
		{"replaced, and others do not know yet", [][]byte{marked(alive(4)), ping("c"), marked(alive(4))}, false},
		{"replaced and refuted", [][]byte{marked(alive(4)), alive(5)}, false},
		{"an old announcement", [][]byte{marked(alive(4)), alive(3)}, true},
		{"another member", [][]byte{alive(4), marked(ping("a"))}, false},
	} {
		b := newBench(t)
		for _, p := range c.packets {
			for _, m := range b.receives(p) {
				for _, u := range m.Updates {
					if known, ok := b.members["c"]; !ok || wire.Supersedes(&u.Member, &known) {
						b.members["c"] = u.Member
					}
				}
			}
		}
		m := b.members["c"]
		if got := !b.Foreign(&m); got != c.want {
			t.Errorf("%s: a swim node: %v, want %v", c.name, got, c.want)
		}
	}
}

// Names that are never used again must not fill the memory.
func TestKinForgets(t *testing.T) {
	var k kin
	for i := range 100_000 {
		k.set(fmt.Sprint(i), process{swim: true}, func(name string) bool { return name == "7" })
	}
	if !k.find("7").swim || len(k.members) > 2*minKin {
		t.Errorf("%d are known, want 7 and few others", len(k.members))
	}
}
