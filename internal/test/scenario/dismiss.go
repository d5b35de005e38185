package scenario

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/node"
)

// firstDismissingSeed is the first seed whose plan has dismissals. Those below
// it keep their plans, which are on record.
const firstDismissingSeed = 1_000_000

// dismissals adds impatient operators, which dismiss each failed member.
func (g *generator) dismissals() {
	for range 1 + g.IntN(3) {
		every := pick(g, 300*time.Millisecond, 2*time.Second, 10*time.Second)
		g.add(step{at: g.moment(), kind: dismiss, a: g.few(), every: every, lasts: g.between(time.Second, time.Minute)})
	}
}

// dismissGone dismisses the members that have failed or left. A repeated step
// first writes a failed member off, as a ring does.
func (r *run) dismissGone(p *process, repeated bool) {
	inspector := node.Of(p.node)
	writtenOff := inspector.WrittenOff()
	for _, m := range p.node.Members(swim.Failed, swim.Left) {
		if repeated && m.State == swim.Failed && !writtenOff[m.Name] {
			inspector.WriteOff(m.Name, m.Epoch)
			continue
		}
		c := r.begin(p, "Dismiss", 0)
		r.finish(c, p.node.Dismiss(context.Background(), m.Name))
	}
}

func isDismissal(reason string) bool { return strings.HasPrefix(reason, "dismissed by ") }

// missingAt returns the members that n searches for: failed and dismissed ones.
func missingAt(n *swim.Node) []swim.Peer {
	return slices.DeleteFunc(n.Peers(), func(m swim.Peer) bool { return m.State != swim.Failed && !isDismissal(m.Reason) })
}

// dismissalSpreads does not hold for nodes of the first release, which
// list a dismissed member as failed.
func dismissalSpreads(h *history) string {
	dismissed := make(map[string]*record)
	for _, p := range h.processes {
		for _, m := range p.missing {
			if m.State == swim.Left {
				dismissed[m.Name] = p
			}
		}
	}
	for _, p := range h.processes {
		for _, m := range p.missing {
			if at := dismissed[m.Name]; h.settled() && at != nil && m.State == swim.Failed {
				return fmt.Sprintf("in the end, %s is dismissed at %v, and failed at %v", m.Name, at, p)
			}
		}
	}
	return ""
}
