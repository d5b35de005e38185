package memberlist

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestUpdateNodeReturnsWhenTheUpdateIsSent(t *testing.T) {
	simulate(t, func(c *cluster) {
		a, b := c.pair()
		c.check(a.update("draining"))
		_ = a.Shutdown()
		c.await(0, b, "update a draining")
	})
}

func TestUpdateNodeReturnsAtOnceAlone(t *testing.T) {
	simulate(t, func(c *cluster) {
		a := c.start("a")
		c.within(0, func() error { return a.update("new") })
		c.await(0, a, "update a new")
	})
}

func TestADepartureIsReportedOnce(t *testing.T) {
	simulate(t, func(c *cluster) {
		all := c.grow(3)
		c.check(all[2].Leave(5 * time.Second))
		c.check(all[2].Leave(5 * time.Second))
		time.Sleep(5 * time.Second)
		_ = all[2].Shutdown()
		time.Sleep(2 * time.Minute)
		c.await(0, all[2], "leave c")
		for _, m := range all[:2] {
			if got := m.recorded("leave"); !slices.Equal(got, []string{"leave c"}) {
				c.Errorf("%s has the calls %q", m.config.Name, got)
			}
		}
	})
}

func TestLeaveSucceedsIfTheOthersHaveJustVanished(t *testing.T) {
	simulate(t, func(c *cluster) {
		a, b := c.pair()
		_ = b.Shutdown()
		c.within(1500*time.Millisecond, func() error { return a.Leave(5 * time.Second) })
	})
}

func TestShutdownDoesNotWaitForADial(t *testing.T) {
	simulate(t, func(c *cluster) {
		a, b := c.pair()
		_ = b.Shutdown()
		time.Sleep(3 * time.Second)
		c.within(0, a.Shutdown)
	})
}

// A transport may wait for its readers, which wait until their packets are taken.
func TestShutdownReceivesUntilTheTransportHasEnded(t *testing.T) {
	simulate(t, func(c *cluster) {
		a := c.start("a", func(m *member) {
			m.packets = make(chan *Packet)
			m.stopping = func() {
				for range 3 {
					time.Sleep(time.Millisecond)
					select {
					case m.packets <- &Packet{Buf: []byte{99}, From: m.source}:
					case <-time.After(time.Minute):
					}
				}
			}
		})
		c.within(time.Second, a.Shutdown)
	})
}

func TestACallbackCanShutDown(t *testing.T) {
	for _, call := range []string{"merge b", "alive b", "join b", "state"} {
		simulate(t, func(c *cluster) {
			a := c.start("a", on(call, func(m *member) error { return errors.Join(m.Shutdown(), m.record("down")) }))
			_ = c.start("b").join(a)
			c.await(2*time.Second, a, "down")
		})
	}
}

func TestARestartAnnouncesItsMetadata(t *testing.T) {
	for _, meta := range []string{"1", "3"} {
		simulate(t, func(c *cluster) {
			a, b := c.pair(func(m *member) { m.meta = "2" })
			_ = b.Shutdown()
			c.check(c.start("b", func(m *member) { m.meta = meta }).join(a))
			c.await(2*time.Second, a, "update b "+meta)
		})
	}
}

func TestARestartAnnouncesItsVersions(t *testing.T) {
	speaks := func(v uint8) func(*member) {
		return func(m *member) { m.config.DelegateProtocolMax, m.config.DelegateProtocolVersion = 5, v }
	}
	for _, version := range []uint8{1, 3} {
		simulate(t, func(c *cluster) {
			a, b := c.pair(speaks(2))
			_ = b.Shutdown()
			c.check(c.start("b", speaks(version)).join(a))
			c.until(2*time.Second, "a sees the version", func() bool { return a.sees("b").DCur == version })
		})
	}
}

func TestRestarts(t *testing.T) {
	simulate(t, func(c *cluster) {
		a, b := c.pair()
		for i := range 12 {
			if i%2 == 0 {
				c.check(b.Leave(5 * time.Second))
			}
			_ = b.Shutdown()
			time.Sleep([]time.Duration{0, 3 * time.Second, 20 * time.Second}[i%3])
			if b = c.start("b"); i < 6 {
				c.check(b.join(a))
			} else {
				c.check(a.join(b))
			}
			time.Sleep(3 * time.Second)
			if a.NumMembers() != 2 || b.NumMembers() != 2 {
				c.Fatalf("round %d: a knows %v and b %v", i, a.Members(), b.Members())
			}
		}
	})
}

func TestANameMovesAfterADeparture(t *testing.T) {
	simulate(t, func(c *cluster) {
		all := c.grow(3)
		c.check(all[2].Leave(5 * time.Second))
		_ = all[2].Shutdown()
		time.Sleep(5 * time.Second)
		moved := c.start("x", named("c"))
		c.check(moved.join(all[0]))
		c.check(all[1].join(all[0]))
		time.Sleep(2 * time.Minute)
		c.never("conflict", all[0], all[1], moved)
		if n := all[1].sees("c"); n.Address() != moved.addr.String() {
			c.Errorf("b sees c at %s", n.Address())
		}
	})
}

func TestFailuresAreDetected(t *testing.T) {
	for _, size := range [][2]int{{2, 1}, {3, 1}, {3, 2}, {5, 1}} {
		for _, refuses := range []bool{false, true} {
			t.Run(fmt.Sprintf("%d of %d, refusing %v", size[1], size[0], refuses), func(t *testing.T) {
				simulate(t, func(c *cluster) {
					all := c.grow(size[0], func(m *member) { m.refuses = refuses })
					live := all[size[1]:]
					for _, m := range all[:size[1]] {
						_ = m.Shutdown()
					}
					c.until(20*time.Second, "the failures are known", func() bool { return live[0].NumMembers() == len(live) })
					time.Sleep(2 * time.Minute)
					if got := live[0].recorded("leave"); len(got) != size[1] {
						c.Errorf("got the calls %q", got)
					}
				})
			})
		}
	}
}

func TestAPartitionHeals(t *testing.T) {
	simulate(t, func(c *cluster) {
		all := c.grow(4)
		all[3].down.Store(true)
		c.await(30*time.Second, all[0], "leave d")
		all[3].down.Store(false)
		c.until(2*time.Minute, "all see all", func() bool { return all[0].NumMembers() == 4 && all[3].NumMembers() == 4 })
	})
}

func TestAProbeIntervalOfZeroTurnsProbesOff(t *testing.T) {
	simulate(t, func(c *cluster) {
		a, b := c.pair(func(m *member) { m.config.ProbeInterval = 0 })
		_ = b.Shutdown()
		time.Sleep(10 * time.Second)
		c.never("leave", a)
		if n := a.writes.Load(); n > 50 {
			c.Errorf("%d packets were sent", n)
		}
	})
}

func TestExtremeSettingsAreValid(t *testing.T) {
	simulate(t, func(c *cluster) {
		c.pair(func(m *member) {
			m.config.ProbeInterval, m.config.PushPullInterval = 24*time.Hour, 1000*time.Hour
			m.config.GossipInterval, m.config.TCPTimeout = 2*time.Hour, 2*time.Hour
			m.config.Name, m.meta = strings.Repeat(m.config.Name, 128), noise(MetaMaxSize)
		})
	})
}

// Members a and b stay, while the others leave, crash, restart and change.
func TestChurnConverges(t *testing.T) {
	simulate(t, func(c *cluster) {
		all, random := c.grow(6), rand.New(rand.NewPCG(1, 2))
		for range 30 {
			i, meta := 2+random.IntN(4), fmt.Sprint(random.IntN(1000))
			switch m, step := all[i], random.IntN(3); {
			case m.down.Load():
				all[i] = c.start(m.config.Name, func(m *member) { m.meta = meta })
				c.check(all[i].join(all[step%2]))
			case step == 0:
				c.check(m.update(meta))
			case step == 1:
				_ = m.Leave(5 * time.Second)
				fallthrough
			default:
				_ = m.Shutdown()
			}
			time.Sleep(10 * time.Millisecond << random.IntN(11))
		}
		live := slices.DeleteFunc(slices.Clone(all), func(m *member) bool { return m.down.Load() })
		for _, m := range live {
			for _, other := range all {
				c.until(5*time.Minute, m.config.Name+" is right about "+other.config.Name, func() bool {
					n := m.sees(other.config.Name)
					return (n.Name == "") == other.down.Load() && (n.Name == "" || string(n.Meta) == other.meta)
				})
			}
		}
		c.never("leave a", live...)
		c.never("leave b", live...)
		c.never("conflict", live...)
	})
}

// A program that sees a change in the list expects that its callback has
// returned. This test has real time, because the original waits with a mutex.
func TestTheListIsNotAheadOfTheEvents(t *testing.T) {
	c, began := &cluster{T: t}, make(chan time.Time, 1)
	a, b := c.start("a", on("join b", func(m *member) error {
		began <- time.Now()
		<-time.After(10 * time.Millisecond)
		return m.record("returned")
	})), c.start("b")
	defer a.Shutdown()
	defer b.Shutdown()
	c.check(b.join(a))
	at := <-began
	if a.NumMembers() == 2 && len(a.recorded("returned")) == 0 && time.Since(at) < 100*time.Millisecond {
		t.Error("b is listed before NotifyJoin has returned")
	}
}

func TestAShortTimeoutIsAnError(t *testing.T) {
	simulate(t, func(c *cluster) {
		a, b := c.pair()
		_ = b.Shutdown()
		a.queue.QueueBroadcast(text("bye"))
		for _, call := range []func(time.Duration) error{a.UpdateNode, a.Leave} {
			began := time.Now()
			err := call(10 * time.Millisecond)
			if took := time.Since(began); err == nil || !strings.HasPrefix(err.Error(), "timeout") || took != 10*time.Millisecond {
				c.Errorf("got %v after %v", err, took)
			}
		}
	})
}

func TestTheNameOfAFailedMemberIsHeld(t *testing.T) {
	// The first time is DeadNodeReclaimTime. Members are forgotten after 30s.
	for _, times := range [][3]time.Duration{{5, 4, 6}, {3600, 28, 40}} {
		simulate(t, func(c *cluster) {
			a, b := c.pair(func(m *member) { m.config.DeadNodeReclaimTime = times[0] * time.Second })
			_ = b.Shutdown()
			c.await(time.Minute, a, "leave b")
			time.Sleep(times[1] * time.Second)
			moved := c.start("x", named("b"))
			c.check(moved.join(a))
			c.await(0, a, "conflict b")
			if a.NumMembers() != 1 {
				c.Errorf("%v: the name is free too early", times)
			}
			time.Sleep((times[2] - times[1]) * time.Second)
			c.check(moved.join(a))
			c.until(0, "the name has moved", func() bool { n := a.sees("b"); return n.Address() == moved.addr.String() })
		})
	}
}

func TestPingsOverTCPCanBeTurnedOff(t *testing.T) {
	for i, option := range []func(*member){
		func(m *member) { m.config.DisableTcpPings = true },
		func(m *member) { m.config.DisableTcpPingsForNode = func(name string) bool { return name != "x" } },
		func(m *member) { m.config.DisableTcpPingsForNode = func(name string) bool { return name == "x" } },
	} {
		simulate(t, func(c *cluster) {
			all := c.grow(3, noSync, option)
			all[2].deaf.Store(true)
			var dials int64 // before the failure, after which the search dials
			for range 600 {
				if time.Sleep(100 * time.Millisecond); all[0].NumMembers() == 3 {
					dials = all[0].dials.Load()
				}
			}
			if off, members := i < 2, all[0].NumMembers(); off != (dials == 0) || off != (members == 2) {
				c.Errorf("option %d: %d streams, %d members", i, dials, members)
			}
		})
	}
}

func TestAnyBytesAreAName(t *testing.T) {
	for _, suffix := range []string{"\n", "\x00\xff", strings.Repeat("x", 254), strings.Repeat("x", 500)} {
		simulate(t, func(c *cluster) {
			all := c.grow(3, noSync, func(m *member) {
				m.config.Name, m.meta, m.config.Ping = m.config.Name+suffix, noise(MetaMaxSize), m
			})
			a, b, last := all[0], all[1], all[2]
			c.await(5*time.Second, a, "ping of b")
			c.await(5*time.Second, b, "ping of a")
			c.check(a.update("new" + noise(500)))
			c.await(time.Second, b, "update a"+suffix+" new"+noise(500))
			_, err := a.Ping("b"+suffix, b.source)
			c.check(err)
			_ = last.Shutdown()
			c.await(time.Minute, a, "leave c"+suffix)
			c.await(time.Minute, b, "leave c"+suffix)
			c.check(b.Leave(5 * time.Second))
			c.await(time.Second, a, "leave b"+suffix)
			c.never("leave a", a, b)
			a.names.Range(func(name, _ any) bool {
				if s := name.(string); s != "" && s[1:] != suffix {
					c.Errorf("the transport got the name %q", s)
				}
				return true
			})
		})
	}
}

func TestLeaveReturnsAfterItsEvent(t *testing.T) {
	simulate(t, func(c *cluster) {
		a := c.start("a", on("leave a", func(m *member) error { time.Sleep(time.Millisecond); return m.record("returned") }))
		c.check(a.Leave(time.Second))
		c.await(0, a, "returned")
	})
}
