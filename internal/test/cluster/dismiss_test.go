package cluster_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim"
)

// The plans in scenario/testdata/dismissals.txt cover how a dismissal spreads.
func TestResultsOfDismiss(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		nodes := n.cluster("a", "b", "c")
		a := nodes[0]
		for name, want := range map[string]string{"a": "this node", "b": "is alive", "eva": "no member", "": "no member"} {
			err := a.Dismiss(t.Context(), name)
			if err == nil || !strings.Contains(err.Error(), want) || errors.Is(err, swim.ErrUnknownMember) != (want == "no member") {
				t.Errorf("%q: %v, want %q", name, err, want)
			}
		}
		n.pass(time.Second)
		for _, node := range nodes {
			if m, _ := node.Member("b"); m.State != swim.Alive {
				t.Errorf("after a refused dismissal, %s lists b as %v", node.Local().Name, m.State)
			}
		}

		_ = nodes[2].Close()
		n.waitState(a, "c", swim.Failed)
		for _, node := range nodes[:2] { // the second dismissal changes nothing
			if err := node.Dismiss(t.Context(), "c"); err != nil {
				t.Errorf("%s dismisses c: %v", node.Local().Name, err)
			}
			if p, _ := node.Peer("c"); p.State != swim.Left || p.Reason != "dismissed by a" {
				t.Errorf("%s lists c as %v (%q)", node.Local().Name, p.State, p.Reason)
			}
			n.waitState(nodes[1], "c", swim.Left)
		}

		_ = a.Leave(t.Context())
		if err := a.Dismiss(t.Context(), "b"); !errors.Is(err, swim.ErrClosed) {
			t.Errorf("after Leave: %v", err)
		}
	})
}
