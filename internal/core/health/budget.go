package health

import "time"

// budget limits the extra probes of a node: the checks of a sweep, follow-up
// probes, and all other probes besides that of each period. Silence and pauses
// cause them, and an overload causes silence and pauses. So without a limit, an
// overloaded cluster would keep itself overloaded with probes that all get an
// answer, only late.
//
// Each sign of late responses divides the budget, the more the later they are.
// It grows again with the time after the congestion, and not with answers: a
// node that is cut off gets none. An answered probe then costs nothing, so a
// healthy node is limited only in its probes of silent members.
type budget struct {
	size, spent int
	since       time.Duration // the start of the period in which they were spent
}

const (
	// maxBudget has room for a sweep, and for a probe of each member in it.
	maxBudget = 128
	// minBudget lets a cluster that is always overloaded find failures, too.
	minBudget = 3
	// overloadBudget is the size below which a node counts as overloaded.
	overloadBudget = maxBudget / 4
	// delayWeight makes one sign with a delay of a period an overload. By the
	// time of three halvings, a storm has sent its sweeps.
	delayWeight = 8
	// budgetGain is the growth in each period. An overload outlasts its
	// congestion by up to ten periods, as that of other nodes may.
	budgetGain = 3
)

// advanceBudget begins another period of the budget, if that is due.
func (h *Local) advanceBudget() {
	b := &h.budget
	if h.now-b.since < h.cfg.Period {
		return
	}
	calm := max(h.now-max(b.since, h.congestion.until), 0)
	b.size = min(b.size+budgetGain*int(min(calm/h.cfg.Period, maxBudget)), maxBudget)
	b.since, b.spent = h.now-(h.now-b.since)%h.cfg.Period, 0
}

// shrinkBudget follows a sign that responses are late by delay. A single pause
// has none.
func (h *Local) shrinkBudget(delay time.Duration) {
	h.budget.size = max(h.budget.size/(1+int(delayWeight*delay/h.cfg.Period)), minBudget)
}

// Budget returns the number of extra probes that are left in this period.
func (h *Local) Budget() int { return max(h.budget.size-h.budget.spent, 0) }

// NoteExtraProbe charges an extra probe to the budget.
func (h *Local) NoteExtraProbe() { h.budget.spent++ }

// NoteExtraAck records the answer to an extra probe that still waited for it.
func (h *Local) NoteExtraAck() {
	if !h.Congested() {
		h.budget.spent = max(h.budget.spent-1, 0)
	}
}

// Overloaded reports whether signs of a congestion have taken most of the budget.
func (h *Local) Overloaded() bool { return h.budget.size < overloadBudget }
