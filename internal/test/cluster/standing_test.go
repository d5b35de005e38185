package cluster_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim"
)

// A silent peer may only be cut off, until the user dismisses it.
func TestSurvivorIsReady(t *testing.T) {
	for _, proven := range []bool{true, false} {
		bubble(t, func(t *testing.T, n network) {
			a := n.start("a")
			b := n.start("b", seeded("a"), func(c *swim.Config) { c.MinMembers = 1 })
			n.pass(10 * time.Second)
			if !proven {
				n.Isolate("a")
			}
			_ = a.Close()
			n.pass(20 * time.Second)
			if !proven {
				if err := n.ready(b, time.Second); err == nil || !strings.Contains(err.Error(), "dismiss") || b.Majority(1) {
					t.Errorf("beside a silent peer, Ready returns %v, and Majority(1) is %v", err, b.Majority(1))
				}
				if err := b.Dismiss(t.Context(), "a"); err != nil {
					t.Fatal(err)
				}
			}
			if err := n.ready(b, time.Millisecond); err != nil || !b.Majority(1) || b.Majority(2) {
				t.Errorf("proven %v: Ready returns %v; the majority of one: %v, of two: %v", proven, err, b.Majority(1), b.Majority(2))
			}
		})
	}
}

func TestStoppedNodeHasNoMajority(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		n.cluster("b", "c")
		var endpoint swim.Transport
		a := n.start("a", seeded("b"), func(c *swim.Config) { endpoint = c.Transport })
		n.pass(time.Second)
		if !a.Majority(3) {
			t.Fatal("no majority while it runs")
		}
		_ = endpoint.Close()
		<-a.Done()
		if a.Majority(3) || a.Majority(1) {
			t.Error("it has the majority after Done")
		}
	})
}

func rejectsNew(c *swim.Config) {
	c.Admit = func(m swim.Member, _ string) error {
		if m.Meta == "new" {
			return errors.New("unknown version")
		}
		return nil
	}
}

// It has the majority at no moment, and Ready says why.
func TestRejectedReturn(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		a := n.start("a", rejectsNew)
		n.start("b", rejectsNew, seeded("a"))
		n.start("c", rejectsNew, seeded("a"))
		n.pass(5 * time.Second)
		_ = a.SetMeta("new")
		n.pass(5 * time.Second)
		if err := n.ready(a, time.Second); err != nil || !a.Majority(3) {
			t.Fatalf("while it is listed with its old metadata, Ready returns %v, and Majority is %v", err, a.Majority(3))
		}
		n.Isolate("a")
		n.pass(15 * time.Second)
		n.Heal()
		for range 3000 {
			time.Sleep(5 * time.Millisecond)
			if a.Majority(3) {
				t.Fatal("it has the majority")
			}
		}
		if err := n.ready(a, time.Second); err == nil || !strings.Contains(err.Error(), "unknown version") {
			t.Errorf("Ready returns %v", err)
		}
		_ = a.SetMeta("old")
		if err := n.ready(a, 2*time.Second); err != nil || !a.Majority(3) {
			t.Errorf("with admitted metadata, Ready returns %v, and Majority is %v", err, a.Majority(3))
		}
	})
}
