package broadcast

// Channels returns the number of channels that take turns.
func (m *Machine) Channels() int { return len(m.queue.channels) }

// Slots returns the number of places for broadcasts in all origins.
func (m *Machine) Slots() (n int) {
	for _, o := range m.origins {
		n += len(o.items)
	}
	return n
}

// Neglected returns what waits for a sweep or a push that does not come in time, or "".
func (m *Machine) Neglected() string {
	late := m.nextSweep > m.now+m.cfg.Interval
	for _, o := range m.origins {
		if o.waits() && late {
			return "a missing broadcast"
		}
	}
	for _, f := range m.fetches {
		if f.it.missing && late {
			return "a fetch"
		}
	}
	switch {
	case m.kept.len > 0 && late && m.nextSweep > m.kept.oldest.came+m.intervals(keepFor):
		return "an old broadcast"
	case m.changes.byName != nil && m.nextSweep > m.changes.since+m.intervals(keepFor):
		return "an old change"
	case m.queue.len > 0 && m.nextPush == noDeadline:
		return "the queue"
	}
	return ""
}
