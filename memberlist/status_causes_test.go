package memberlist

import (
	"encoding/json"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim/ops/status"
)

// wantVerdict is wantFindings, and also checks whether swim doctor succeeds.
func (c *cluster) wantVerdict(m *member, ok bool, want ...string) {
	c.Helper()
	c.wantFindings(m, want...)
	var r status.Report
	c.check(json.Unmarshal(getStatus(m.StatusHandler(), "/v1/cluster").Body.Bytes(), &r))
	if r.OK() != ok {
		c.Errorf("%s: OK is %v with %v", m.config.Name, r.OK(), r.Findings)
	}
}

func secured(label, key string) func(*member) {
	return func(m *member) { m.config.Label, m.config.SecretKey = label, []byte(strings.Repeat(key, 16)) }
}

func TestBothSidesNameAWrongKeyOrLabel(t *testing.T) {
	const key = " c at 127.0.0.99:7946: it has another key"
	for name, test := range map[string]struct {
		others, restarted func(*member)
		want              string
	}{
		"another key":   {secured("l", "1"), secured("l", "2"), key},
		"no key":        {secured("l", "1"), secured("l", ""), key},
		"the only key":  {secured("", ""), secured("", "2"), key},
		"another label": {secured("l", "1"), secured("m", "1"), "Config.Label"},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(c *cluster) {
				all := c.grow(3, test.others)
				c.wantVerdict(all[0], true, "3 members")
				c.check(all[2].Shutdown())
				again := c.start("c", test.restarted)
				if again.join(all[0]) == nil {
					c.Fatal("it has joined")
				}
				for _, pause := range []time.Duration{20 * time.Second, time.Minute} { // failed, and forgotten
					time.Sleep(pause)
					c.wantVerdict(all[0], false, "2 members", test.want)
					c.wantVerdict(again, false, "1 member", "ALONE c has not joined a cluster: ")
				}
			})
		})
	}
}

func TestManyWrongLabelsAreNoOutage(t *testing.T) {
	simulate(t, func(c *cluster) {
		all := c.grow(5, secured("l", ""))
		all[0].StatusHandler()
		for _, m := range all[2:] {
			c.check(m.Shutdown())
			c.start(m.config.Name, secured("m", ""))
		}
		time.Sleep(time.Minute)
		c.wantVerdict(all[0], false, "2 members", "Config.Label", "Config.Label", "Config.Label")
	})
}

func TestAFailedJoinIsForgottenWithTheFirstMember(t *testing.T) {
	simulate(t, func(c *cluster) {
		a := c.start("a")
		_, _ = a.Join([]string{"127.0.0.98:7946"})
		c.wantVerdict(a, false, "1 member", "ALONE")
		b := c.start("b")
		c.check(b.join(a))
		time.Sleep(time.Second)
		c.check(b.Leave(time.Second))
		c.check(b.Shutdown())
		time.Sleep(2 * time.Minute)
		c.wantVerdict(a, true, "1 member")
	})
}

func TestAScannerIsNoFinding(t *testing.T) {
	simulate(t, func(c *cluster) {
		a, scanner := c.start("a", secured("", "1")), c.start("x")
		for first := range 256 {
			junk := []byte(string([]byte{byte(first)}) + strings.Repeat("\xff", 64))
			_, _ = scanner.WriteTo(junk, a.addr.String())
			conn, err := scanner.DialTimeout(a.addr.String(), time.Second)
			c.check(err)
			_ = conn.SetDeadline(time.Now().Add(100 * time.Millisecond))
			_, _ = conn.Write(junk)
			_ = conn.Close()
		}
		c.wantVerdict(a, true, "1 member")
	})
}

func TestRefusedStatesAreAProblem(t *testing.T) {
	simulate(t, func(c *cluster) {
		c.Setenv(stateVariable, "1000")
		a := c.start("a")
		c.Setenv(stateVariable, "")
		large := &growing{}
		b := c.start("b", func(m *member) { large.member, m.config.Delegate = m, large })
		c.check(b.join(a))
		large.size.Store(5000)
		time.Sleep(time.Minute)
		for range 6 { // also between two exchanges
			time.Sleep(6 * time.Second)
			c.wantVerdict(b, false, "2 members", "STATE a refuses the state of b: it is too large; increase SWIM_STATE_BYTES")
		}
		large.size.Store(10)
		time.Sleep(2 * time.Minute)
		c.wantVerdict(b, true, "2 members")
	})
}

// growing is a Delegate with a state of any size.
type growing struct {
	*member
	size atomic.Int64
}

func (g *growing) LocalState(bool) []byte { return make([]byte, g.size.Load()) }

func TestAKilledMemberIsNotCalledStopped(t *testing.T) {
	t.Setenv("SWIM_WATCH", "off")
	simulate(t, func(c *cluster) {
		all := c.grow(3, func(m *member) { m.refuses, m.config.SuspicionMult = true, 20 })
		c.check(all[2].Shutdown())
		for range 2 { // alive, and suspect
			c.wantVerdict(all[0], false, "2 members", "its port refuses connections; the host is up, but the process is not running")
			time.Sleep(6 * time.Second)
		}
	})
}

func TestAForgottenFailureIsANoteUnlessItLooksLikeAPartition(t *testing.T) {
	skipWithRace(t)
	for name, test := range map[string]struct {
		members, failed int
		refuses, ok     bool
	}{
		"one host":          {3, 1, false, true},
		"two hosts":         {4, 2, false, false},
		"three processes":   {5, 3, true, true},
		"the other host":    {2, 1, false, false},
		"the other process": {2, 1, true, true},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(c *cluster) {
				all := c.grow(test.members, func(m *member) { m.refuses = test.refuses })
				all[0].StatusHandler()
				want := []string{"answered"}
				if test.members == 2 && !test.refuses {
					want = append(want, "ISOLATED")
				}
				for _, m := range all[test.members-test.failed:] {
					c.check(m.Shutdown())
					want = append(want, "FAILED "+m.config.Name)
				}
				if test.failed == 1 {
					time.Sleep(20 * time.Second)
					c.wantVerdict(all[0], false, want...)
				}
				time.Sleep(3 * time.Minute)
				c.wantVerdict(all[0], test.ok, want...)
				if test.members == 2 {
					time.Sleep(time.Hour)
					c.wantVerdict(all[0], test.ok, want...)
				}
			})
		})
	}
}
