package status

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/node"
)

// blackHole drops everything from a to an agent, and counts the streams.
func (s *site) blackHole(id string) *atomic.Int32 {
	streams := new(atomic.Int32)
	s.drop(func(from, to string, bytes int) bool {
		dropped := from == addrOf("a") && to == addrOf(id)
		if dropped && bytes == 0 {
			streams.Add(1)
		}
		return dropped
	})
	return streams
}

func TestChecksEndWithTheNode(t *testing.T) {
	withSite(t, "UDP", 1, func(s *site) {
		streams, a := s.blackHole("x"), node.Of(s.agents["a"].Node)
		go a.Check(s.Context(), addrOf("x"))
		time.Sleep(100 * time.Millisecond)
		began := time.Now()
		s.kill("a")
		ctx, cancel := context.WithTimeout(s.Context(), time.Second)
		defer cancel()
		a.Check(ctx, addrOf("x"))
		if took := time.Since(began); took > 0 || streams.Load() != 1 {
			s.Errorf("%d streams in %v, want only the one before Close, and no delay", streams.Load(), took)
		}
	})
}

// The page needs no credentials, and the source of a packet can be forged.
func TestRequestsCauseFewChecks(t *testing.T) {
	withSite(t, "UDP", 1, func(s *site) {
		_ = s.start("x", func(c *setup) { wrongKey(c); c.Seeds = nil }).Join(s.Context(), siteSeed)
		time.Sleep(5 * time.Minute)
		var streams atomic.Int32
		s.drop(func(_, _ string, bytes int) bool {
			if bytes == 0 {
				streams.Add(1)
			}
			return false
		})
		page, responses := s.agents["a"].status.Handler(), make(chan string)
		for range 2 {
			for range 20 {
				go func() { responses <- request(page, "GET", "/v1/info", "").Body.String() }()
			}
			for range 20 {
				if body := <-responses; !strings.Contains(body, "has stopped sending") {
					s.Errorf("no finding in %s", body)
				}
			}
		}
		if streams.Load() != 1 {
			s.Errorf("40 requests have opened %d streams", streams.Load())
		}
		s.kill("x")
		time.Sleep(factsAge)
		if body := request(page, "GET", "/v1/info", "").Body.String(); strings.Contains(body, "has stopped sending") {
			s.Errorf("an old finding in %s", body)
		}
	})
}

// wantApart fails if an agent and the others know of each other.
func (s *site) wantApart(id string) {
	s.Helper()
	if _, known := s.agents["a"].Member(id); known || len(s.agents[id].Peers()) > 0 {
		s.Errorf("%s has met the cluster, and lists %v", id, s.agents[id].Peers())
	}
}

// takeOver starts y at the address of another agent, as a cluster of its own.
func (s *site) takeOver(id string) {
	s.kill(id)
	s.start("y", func(c *setup) { c.addr, c.Seeds = addrOf(id), nil })
}

func TestCheckOfAReusedAddressMergesNothing(t *testing.T) {
	for _, streams := range []bool{true, false} {
		withSite(t, "UDP", 3, func(s *site) {
			s.takeOver("c")
			time.Sleep(20 * time.Second)
			s.drop(func(_, to string, bytes int) bool { return !streams && bytes == 0 && to == addrOf("c") })
			s.await("a", time.Now(), says("FAILED c"), "FAILED")
			time.Sleep(10 * time.Second)
			s.wantApart("y")
		})
	}
}

func TestNoticeForANamesakeMergesNothing(t *testing.T) {
	for phase := range 5 {
		withSite(t, "UDP", 3, func(s *site) {
			s.start("x", namedB)
			time.Sleep(time.Duration(10+phase) * time.Second)
			s.takeOver("x")
			time.Sleep(20 * time.Second)
			s.wantApart("y")
		})
	}
}

// A member chooses its name and its address, and operators copy commands.
func TestCommandsAreSafeForAShell(t *testing.T) {
	for name, want := range map[string]string{
		"web-3.eu_1": "web-3.eu_1", "zürich": "zürich", "a;reboot": "NAME", "$(id)": "NAME", "`id`": "NAME", "a b": "NAME",
		"a'b": "NAME", "-socket": "NAME", "*": "NAME", "~": "NAME", "a,b": "NAME", "%PATH%": "NAME", "a\u3164b": "NAME",
	} {
		r := healthy()
		r.inFlags = strings.Clone // only an agent advises commands
		r.Members = append(r.Members, swim.Peer{Member: swim.Member{Name: name, Addr: "10.0.0.9:7946", State: swim.Failed}})
		if found := diagnose(r); len(found) != 1 || !strings.HasSuffix(found[0].Next, "swim dismiss "+want) {
			t.Errorf("%q: %v", name, found)
		}
		if text := lockedOut(name, swim.Failed).Error(); !strings.Contains(text, "-without "+want+", ") || !strings.HasSuffix(text, "dismiss "+want) {
			t.Errorf("%q: %s", name, text)
		}
	}
	for addr, want := range map[string]string{"10.0.0.9:7946": "10.0.0.9:7946", "[::1]:7946": `"[::1]:7946"`, "[$(id)]:7946": "ADDRESS"} {
		r := healthy()
		r.Members = append(r.Members, swim.Peer{Member: swim.Member{Name: "x", Addr: addr, State: swim.Failed}})
		r.inFlags = strings.Clone
		r.setPort("x", portResponds)
		if found := diagnose(r); len(found) != 1 || !strings.HasSuffix(found[0].Next, "swim join "+want) {
			t.Errorf("%q: %v", addr, found)
		}
	}
}
