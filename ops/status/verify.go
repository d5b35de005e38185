package status

import (
	"context"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/node"
	"github.com/swim-go/swim/internal/node/cause"
)

// A view lists the sources that a member has refused of late. A misconfigured
// node tries only once in a SeedInterval, so the age of its last packet cannot
// tell whether it was repaired. The member that asks opens a stream to each
// source, and keeps the refusal unless the result disproves it. This works for
// the views of earlier versions too.

const (
	// freshTime is the age up to which a refusal outweighs a check that finds
	// no fault: the two members may have different keys.
	freshTime = 2 * time.Second
	// confirmedTime is the time for which a confirmed source is remembered.
	confirmedTime = 2 * time.Minute
)

// confirmations has the times at which checks last found a fault at an address.
// It has at most maxChecked.
type confirmations struct {
	mu sync.Mutex
	at map[string]time.Time
}

// addrs returns the addresses that are still remembered.
func (c *confirmations) addrs() (addrs []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for addr, at := range c.at {
		if time.Since(at) > confirmedTime {
			delete(c.at, addr)
		} else {
			addrs = append(addrs, addr)
		}
	}
	slices.Sort(addrs)
	return addrs
}

func (c *confirmations) add(addr string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.at == nil {
		c.at = make(map[string]time.Time)
	}
	if _, known := c.at[addr]; known || len(c.at) < maxChecked {
		c.at[addr] = time.Now()
	}
}

// checkAll checks up to maxChecked addresses at once.
func (s *Status) checkAll(ctx context.Context, addrs []string) map[string]node.Occupant {
	var (
		checks sync.WaitGroup
		mu     sync.Mutex
	)
	found, begun := make(map[string]node.Occupant), make(map[string]bool)
	for _, addr := range addrs {
		if begun[addr] || len(begun) == maxChecked {
			continue
		}
		begun[addr] = true
		checks.Go(func() {
			o := s.check(ctx, addr)
			mu.Lock()
			defer mu.Unlock()
			found[addr] = o
		})
	}
	checks.Wait()
	return found
}

func (s *Status) check(ctx context.Context, addr string) node.Occupant {
	if s.guest == nil {
		return node.Of(s.node).Check(ctx, addr)
	}
	// Only a process with that name would respond, but the key comes first.
	switch portStateOf(s.guest.Check(ctx, addr, addr)) {
	case portClosed:
		return node.Occupant{Closed: true}
	case portOtherKey:
		return node.Occupant{Reason: otherKey}
	}
	return node.Occupant{}
}

// verification is the work on the refusals of one report.
type verification struct {
	*Report
	anyPort   bool
	confirmed []string // by earlier reports
	found     map[string]node.Occupant
	addresses addressBook
	members   map[string]*swim.Peer
}

func newVerification(r *Report, anyPort bool, confirmed []string) *verification {
	return &verification{Report: r, anyPort: anyPort, confirmed: confirmed, addresses: newAddressBook(r.Members), members: r.membersByName()}
}

// verify removes the refusals and conflicts from the views that have ended, and
// checks the addresses of failed members.
func (s *Status) verify(ctx context.Context, r *Report) {
	if r.joinError != nil && cause.Mismatch(r.joinError) != "" {
		for _, v := range r.Views { // the sources are the seeds, and findAlone has the cause
			v.Refusals, v.Findings = nil, slices.DeleteFunc(v.Findings, func(f Finding) bool { return f.Kind == "KEY" })
		}
	}
	ctx, cancel := context.WithTimeout(ctx, max(checkTime, s.node.Timing().ProbeTimeout))
	defer cancel()
	w := newVerification(r, node.Of(s.node).AnyPort(), s.confirmed.addrs())
	var addrs []string
	for _, v := range r.Views {
		if v.Conflict != "" && v.Name != r.By && s.guest == nil {
			addrs = append(addrs, v.Conflict)
		}
		for i := range v.Refusals {
			addrs = append(addrs, w.candidates(&v.Refusals[i])...)
		}
	}
	var failed []*swim.Peer
	if s.guest == nil { // see checkPorts
		// If no other member has answered, all of them may refuse this one.
		failed = slices.DeleteFunc(r.toCheck(), func(m *swim.Peer) bool { return m.Name == r.By || m.State != swim.Failed && len(r.Views) > 1 })
		for _, m := range failed[:min(len(failed), maxFailedChecked)] {
			addrs = append(addrs, m.Addr)
		}
	}
	w.found = s.checkAll(ctx, addrs)
	for addr, o := range w.found {
		if o.Reason != "" {
			s.confirmed.add(addr)
		}
		r.expired = r.expired || o.Expired
	}
	w.verifyRefusals()
	r.addTested()
	for _, v := range r.Views {
		if o := w.found[v.Conflict]; v.Name != r.By && s.guest == nil && o != (node.Occupant{}) && o.Name != v.Name {
			v.Conflict = ""
		}
	}
	if s.guest == nil {
		w.notePorts(failed)
	}
}

// maxFailedChecked is the maximum number of failed members that a report
// checks, the latest ones.
const maxFailedChecked = 16

// candidates returns the addresses at which the source of a refusal may listen.
// Of a host, these are known ones, and that with the port of this node.
func (w *verification) candidates(r *swim.Refusal) (addrs []string) {
	if foreign[r.Reason].kind == "" || r.Reason == "OtherVersion" { // any program causes that one
		return nil
	}
	if w.anyPort && r.Reason != notAdmitted { // earlier versions give the port of the connection
		r.From = host(r.From)
	}
	if hasPort(r.From) {
		return []string{r.From}
	}
	if w.guest() {
		return nil
	}
	addrs = slices.DeleteFunc(slices.Clone(w.confirmed), func(addr string) bool { return host(addr) != r.From })
	if own := w.members[w.By]; own != nil {
		if _, port, err := net.SplitHostPort(own.Addr); err == nil {
			addrs = append(addrs, r.From+":"+port)
		}
	}
	for _, m := range w.addresses[r.From] {
		if m.State == swim.Failed {
			addrs = append(addrs, m.Addr)
		}
	}
	return addrs
}

// verifyRefusals leaves the refusals in the views that still hold.
func (w *verification) verifyRefusals() {
	located := make(map[source]bool)
	for _, v := range w.Views {
		for _, r := range v.Refusals {
			if host(r.From) != r.From {
				located[source{host(r.From), r.Reason}] = true
			}
		}
	}
	for _, v := range w.Views {
		var kept []swim.Refusal
		for _, r := range v.Refusals {
			if located[source{r.From, r.Reason}] { // the same node, over streams
				continue
			}
			same := func(k swim.Refusal) bool { return k.From == r.From && k.Reason == r.Reason }
			if w.holds(v, &r) && !slices.ContainsFunc(kept, same) {
				kept = append(kept, r)
			}
		}
		v.Refusals = kept
	}
}

// holds reports whether a refusal in a view is still true, and corrects its
// address and reason by the checks.
func (w *verification) holds(v *View, r *swim.Refusal) bool {
	if foreign[r.Reason].kind == "" {
		return true
	}
	age, addrs := v.Now.Sub(r.Last), w.candidates(r)
	for _, addr := range addrs {
		if reason := w.found[addr].Reason; foreign[reason].kind != "" {
			if r.From = addr; !w.guest() { // its check does not tell the reasons apart
				r.Reason = reason
			}
			return true
		}
	}
	// A source that could be checked before and is silent now has vanished.
	known := slices.ContainsFunc(addrs, func(addr string) bool { return slices.Contains(w.confirmed, addr) })
	isNew := func(m *swim.Peer) bool { return m != nil && m.State == swim.Alive && w.At.Sub(m.Since) <= age }
	joined := slices.ContainsFunc(w.addresses[r.From], isNew) || !hasPort(r.From) && isNew(w.members[v.Name])
	switch o := w.found[r.From]; {
	case o.Closed || joined:
		return false
	case r.Reason == notAdmitted: // a check does not ask Config.Admit
		return true
	case o.Name != "" || known:
		return age < freshTime
	}
	return true
}

// notePorts records the failed members whose addresses have a process again.
func (w *verification) notePorts(failed []*swim.Peer) {
	own := slices.IndexFunc(w.Views, func(v *View) bool { return v.Name == w.By })
	for _, m := range failed {
		switch o := w.found[m.Addr]; {
		case o.Name == m.Name:
			w.setPort(m.Name, portResponds)
		case serious(o.Reason) && own >= 0:
			w.setPort(m.Name, portOtherKey)
			w.Views[own].addRefusal(m.Addr, o.Reason)
		}
	}
}

func (r *Report) setPort(name string, state portState) {
	if r.ports == nil {
		r.ports = make(map[string]portState)
	}
	r.ports[name] = state
}

// addRefusal adds the result of a check, unless the view has it.
func (v *View) addRefusal(from, reason string) {
	if !slices.ContainsFunc(v.Refusals, func(r swim.Refusal) bool { return r.From == from && r.Reason == reason }) {
		v.Refusals = append(v.Refusals, swim.Refusal{From: from, Reason: reason, Count: 1, Last: time.Now()})
	}
}
