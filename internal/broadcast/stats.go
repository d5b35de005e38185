package broadcast

// Stats counts the broadcasts of a Machine.
type Stats struct {
	// Waiting broadcasts are queued to be sent, with QueueBytes. Kept ones
	// are available for other members, with KeptBytes. Held ones wait for an
	// earlier one that is missing.
	Waiting, QueueBytes, Kept, KeptBytes, Held int
	// Sent are those of this node. Received came from others, each counted
	// once, and Duplicates are the repetitions. Delivered were passed to the
	// user.
	Sent, Received, Duplicates, Delivered uint64
	// Replaced were replaced by a later one with the same key. Missed were
	// given up.
	Replaced, Missed uint64
	// Passed is the number of times that broadcasts were sent. Shed were
	// dropped because a limit was reached.
	Passed, Shed uint64
	// Compared is the number of comparisons that this node started, and
	// Repaired that of the broadcasts sent because a member lacked them.
	Compared, Repaired uint64
	// Fetched came over a stream, and FetchesFailed did not.
	Fetched, FetchesFailed uint64
	// Refused come from no member or exceed a limit. Invalid are malformed.
	Refused, Invalid uint64
}

// Stats returns the counters.
func (m *Machine) Stats() Stats {
	s := m.stats
	s.Waiting, s.QueueBytes = m.queue.len, m.queue.bytes
	s.Kept, s.KeptBytes = m.kept.len, m.kept.bytes
	for _, o := range m.origins {
		s.Held += o.held
	}
	return s
}
