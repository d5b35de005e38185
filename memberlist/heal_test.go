package memberlist

// The original does not pass these tests: its halves stay apart.

import (
	"fmt"
	"net"
	"net/netip"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// healTime is the time in which a partition has to heal.
const healTime = 15 * time.Second

// skipWithRace skips a test that simulates hours of idle nodes. With the race
// detector those take most of the time, and shorter tests run the same code.
func skipWithRace(t *testing.T) {
	if info, ok := debug.ReadBuildInfo(); ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"}) {
		t.Skip("runs without the race detector")
	}
}

// split is a cluster whose network can be cut into sides.
type split struct {
	*cluster
	all     []*member
	sides   sync.Map // int by address; 0 if there is none
	started int
	// nameless counts the packets and streams for an address without a name.
	nameless atomic.Int64
}

// sided is a host that reaches only its own side.
type sided struct {
	*host
	split *split
}

func (h sided) reaches(a Address) bool {
	if a.Name == "" {
		h.split.nameless.Add(1)
	}
	here, _ := h.split.sides.Load(h.addr.String())
	there, _ := h.split.sides.Load(a.Addr)
	return here == there
}

func (h sided) WriteToAddress(b []byte, a Address) (time.Time, error) {
	if !h.reaches(a) {
		a.Addr = "cut off"
	}
	return h.host.WriteToAddress(b, a)
}

func (h sided) DialAddressTimeout(a Address, timeout time.Duration) (net.Conn, error) {
	if !h.reaches(a) {
		a.Addr = "cut off"
	}
	return h.host.DialAddressTimeout(a, timeout)
}

// newSplit starts a cluster, and waits until all know all.
func newSplit(c *cluster, size int, options ...func(*member)) *split {
	s := &split{cluster: c}
	for range size {
		s.all = append(s.all, s.add(0, options...))
		time.Sleep(130 * time.Millisecond)
	}
	s.awaitAll(5*time.Minute, s.all)
	time.Sleep(10 * time.Second)
	return s
}

// add starts a member on a side, which joins the first member.
func (s *split) add(side int, options ...func(*member)) *member {
	s.started++
	addr := netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 1, byte(s.started >> 8), byte(s.started)}), 7946)
	s.sides.Store(addr.String(), side)
	m := s.startAt(fmt.Sprint("n", s.started), addr, options...)
	if len(s.all) > 0 {
		_, err := m.Join([]string{s.all[0].config.Name + "/" + s.all[0].addr.String()})
		s.check(err)
	}
	return m
}

func (s *split) startAt(name string, addr netip.AddrPort, options ...func(*member)) *member {
	return s.start(name, append([]func(*member){func(m *member) {
		m.addr, m.source, m.config.Transport = addr, net.UDPAddrFromAddrPort(addr), sided{m.host, s}
	}}, options...)...)
}

// restart starts another process in the place of a member. It joins no other.
func (s *split) restart(i int, options ...func(*member)) *member {
	s.all[i] = s.startAt(s.all[i].config.Name, s.all[i].addr, options...)
	return s.all[i]
}

// cut cuts the members into sides that begin at these indexes. Without any, it
// ends the cut.
func (s *split) cut(starts ...int) {
	for i, m := range s.all {
		side, _ := slices.BinarySearch(starts, i+1)
		s.sides.Store(m.addr.String(), side)
	}
}

// awaitAll waits until each of the members lists exactly these.
func (s *split) awaitAll(most time.Duration, members []*member) {
	s.Helper()
	s.until(most, "all list all", func() bool {
		return !slices.ContainsFunc(members, func(m *member) bool { return m.NumMembers() != len(members) })
	})
}

func (s *split) forgetCalls() {
	for _, m := range s.members {
		m.mu.Lock()
		m.calls = nil
		m.mu.Unlock()
	}
}

// heal ends the cut. All have to return in time, and none may leave.
func (s *split) heal() {
	s.Helper()
	s.forgetCalls()
	s.cut()
	began := time.Now()
	s.awaitAll(healTime, s.all)
	s.Logf("healed after %v", time.Since(began))
	time.Sleep(time.Minute)
	for _, m := range s.all {
		s.never("leave", m)
		if joins := m.recorded("join"); len(joins) >= len(s.all) {
			s.Errorf("%s has %d joins", m.config.Name, len(joins))
		}
	}
}

func (s *split) traffic() (writes, dials int64) {
	for _, m := range s.members {
		writes, dials = writes+m.writes.Load(), dials+m.dials.Load()
	}
	return writes, dials
}

// staysApart fails if a member and the others hear of each other.
func (s *split) staysApart(d time.Duration) {
	s.Helper()
	s.forgetCalls()
	time.Sleep(d)
	for _, call := range []string{"join", "message"} {
		s.never(call, s.all...)
	}
}

func TestLongPartitionsHeal(t *testing.T) {
	skipWithRace(t)
	for _, p := range []struct {
		size   int
		starts []int
		lasts  time.Duration
	}{
		{2, []int{1}, 20 * time.Second},
		{2, []int{1}, 40 * time.Second},
		{2, []int{1}, 50 * time.Minute},
		{6, []int{3}, 40 * time.Second},
		{6, []int{3}, 2 * time.Minute},
		{6, []int{3}, 10 * time.Minute},
		{6, []int{5}, 2 * time.Minute},
		{6, []int{1, 2, 3, 4, 5}, 2 * time.Minute},
		{12, []int{2, 6}, 40 * time.Second},
	} {
		t.Run(fmt.Sprint(p), func(t *testing.T) {
			simulate(t, func(c *cluster) {
				s := newSplit(c, p.size, func(m *member) { m.config.RequireNodeNames = true })
				s.cut(p.starts...)
				time.Sleep(p.lasts)
				s.nameless.Store(0)
				if s.heal(); s.nameless.Load() > 0 {
					c.Errorf("the transport got %d addresses without a name", s.nameless.Load())
				}
			})
		})
	}
}

func TestAPartitionHealsWithLongNamesAndLargeStates(t *testing.T) {
	simulate(t, func(c *cluster) {
		s := newSplit(c, 4, noSync, func(m *member) {
			m.config.Name += strings.Repeat("n", 300)
			m.config.EnableCompression, m.state = false, strings.Repeat("s", 100_000)
		})
		s.cut(2)
		time.Sleep(2 * time.Minute)
		s.heal()
		if len(s.all[0].recorded("state"))+len(s.all[1].recorded("state")) == 0 {
			c.Error("the sides have not exchanged their states")
		}
	})
}

func TestAPartitionHealsWithoutPackets(t *testing.T) {
	simulate(t, func(c *cluster) {
		s := newSplit(c, 2, func(m *member) { m.deaf.Store(true) })
		s.cut(1)
		time.Sleep(2 * time.Minute)
		s.heal()
	})
}

func TestAShortPartitionHealsWithoutStreams(t *testing.T) {
	simulate(t, func(c *cluster) {
		var blocked atomic.Bool
		s := newSplit(c, 4, func(m *member) { m.config.Transport = streamless{m.config.Transport.(sided), &blocked} })
		blocked.Store(true)
		s.cut(2)
		s.awaitAll(time.Minute, s.all[:2])
		s.cut()
		s.awaitAll(healTime, s.all)
	})
}

type streamless struct {
	sided
	blocked *atomic.Bool
}

func (h streamless) DialAddressTimeout(a Address, timeout time.Duration) (net.Conn, error) {
	if h.blocked.Load() {
		return nil, os.ErrPermission
	}
	return h.sided.DialAddressTimeout(a, timeout)
}

func TestAPartitionHealsAmongMembersThatAreGone(t *testing.T) {
	skipWithRace(t)
	simulate(t, func(c *cluster) {
		s := newSplit(c, 4)
		churn := func() {
			for range 40 {
				pair := []*member{s.add(0), s.add(0)}
				time.Sleep(time.Second)
				_, _ = pair[0].Shutdown(), pair[1].Shutdown()
				time.Sleep(5 * time.Second)
			}
			time.Sleep(time.Minute)
		}
		churn()
		s.cut(2)
		time.Sleep(time.Minute)
		churn()
		s.heal()
	})
}

// It must not tell of members that have gone while it was cut off.
func TestALoneMemberBringsNoOtherBack(t *testing.T) {
	simulate(t, func(c *cluster) {
		s := newSplit(c, 5)
		s.cut(1)
		time.Sleep(time.Minute)
		c.check(s.all[4].Leave(time.Second))
		_ = s.all[4].Shutdown()
		s.all = s.all[:4]
		time.Sleep(time.Minute)
		s.heal()
	})
}

func TestARestartedSeedIsFound(t *testing.T) {
	for _, size := range []int{2, 8} {
		for _, down := range []time.Duration{10 * time.Second, 30 * time.Second, 3 * time.Minute} {
			t.Run(fmt.Sprint(size, down), func(t *testing.T) {
				simulate(t, func(c *cluster) {
					s := newSplit(c, size)
					c.check(s.all[0].update("raises the incarnation"))
					_ = s.all[0].Shutdown()
					time.Sleep(down)
					seed := s.restart(0)
					s.awaitAll(8*time.Second, s.all)
					c.until(time.Second, "the seed has a state", func() bool { return len(seed.recorded("state")) > 0 })
				})
			})
		}
	}
}

// A process with the name and the address of a failed member may be a cluster of
// its own. One side is enough to keep the two apart.
func TestARefusalKeepsClustersApart(t *testing.T) {
	skipWithRace(t)
	var armed atomic.Bool
	refuse := func(call string) func(*member) {
		return on(call, func(*member) error {
			if armed.Load() {
				return os.ErrPermission
			}
			return nil
		})
	}
	only := func(cidr string) func(*member) {
		return func(m *member) { m.config.CIDRsAllowed, _ = ParseCIDRs([]string{cidr}) }
	}
	none := func(*member) {}
	for name, options := range map[string][2]func(*member){
		"our MergeDelegate":   {refuse("merge"), none},
		"their MergeDelegate": {none, refuse("merge")},
		"our AliveDelegate":   {refuse("alive n3"), none},
		"their AliveDelegate": {none, func(m *member) { refuse("alive n1")(m); refuse("alive n2")(m) }},
		"their networks":      {none, only("127.1.0.3/32")},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(c *cluster) {
				armed.Store(false)
				s := newSplit(c, 3, options[0])
				_ = s.all[2].Shutdown()
				time.Sleep(2 * time.Minute)
				armed.Store(true)
				other := s.restart(2, options[1])
				other.queue.QueueBroadcast(text("private"))
				s.staysApart(10 * time.Minute)
				// Each of two members tries after 0, 1, 3 and 7 minutes.
				if n := len(other.recorded("local")); n == 0 || n > 2*4*3 {
					c.Errorf("there were %d exchanges", n)
				}
			})
		})
	}
}

func TestWhichMembersAreLookedFor(t *testing.T) {
	skipWithRace(t)
	for name, end := range map[string]func(*split){
		"it has left": func(s *split) {
			s.check(s.all[2].Leave(time.Second))
			_ = s.all[2].Shutdown()
			time.Sleep(time.Minute)
			s.restart(2)
		},
		"another name has its address": func(s *split) {
			_ = s.all[2].Shutdown()
			time.Sleep(time.Minute)
			s.restart(2, named("other"))
		},
		"an hour has passed": func(s *split) {
			_ = s.all[2].Shutdown()
			time.Sleep(61 * time.Minute)
			s.restart(2)
		},
		"the others have left": func(s *split) {
			_ = s.all[2].Shutdown()
			time.Sleep(time.Minute)
			s.check(s.all[0].Leave(time.Second))
			s.check(s.all[1].Leave(time.Second))
			time.Sleep(5 * time.Second)
			s.restart(2)
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(c *cluster) {
				s := newSplit(c, 3)
				end(s)
				s.staysApart(time.Minute)
				c.never("local", s.all[2])
			})
		})
	}
}

func TestTheSearchCanBeTurnedOff(t *testing.T) {
	t.Setenv("SWIM_HEAL", "off")
	simulate(t, func(c *cluster) {
		s := newSplit(c, 4)
		s.cut(2)
		time.Sleep(20 * time.Second)
		s.heal()
		s.cut(2)
		time.Sleep(2 * time.Minute)
		s.cut()
		s.staysApart(time.Minute)
	})
	t.Setenv("SWIM_HEAL", "no")
	conf := DefaultLANConfig()
	conf.Transport = new(MockNetwork).NewTransport("a")
	if _, err := Create(conf); err == nil || !strings.Contains(err.Error(), "use on or off") {
		t.Errorf("an invalid value gives the error %v", err)
	}
}

func TestTheSearchDoesNotGrowWithTheCluster(t *testing.T) {
	skipWithRace(t)
	simulate(t, func(c *cluster) {
		s := newSplit(c, 20, noSync)
		minute := func() (int64, int64) {
			writes, dials := s.traffic()
			time.Sleep(time.Minute)
			after, afterDials := s.traffic()
			return after - writes, afterDials - dials
		}
		for _, m := range s.all[16:] {
			_ = m.Shutdown()
		}
		time.Sleep(2 * time.Minute)
		// Probes take two packets for each member and second. Four of the members
		// dial a failed one in 5 s.
		writes, dials := minute()
		if search := writes - 16*2*60; search > 16*2 || dials > 4*14 {
			c.Errorf("the search takes %d packets and %d streams in a minute", search, dials)
		}
	})
}
