package core

// Agreement returns the number of members that have responded with the current
// local digest, the number that is enough, and the last member that has
// responded with another one, or "".
func (m *Machine) Agreement() (have, want int, differs string) {
	return m.antiEntropy.agreed()
}

// Agrees reports whether enough members have responded with the current local
// digest. It is true for a node without other members.
func (m *Machine) Agrees() bool {
	have, want, _ := m.Agreement()
	return have >= want
}

// Unreached reports whether members hear this node, but do not reach it at the
// address that it announces.
func (m *Machine) Unreached() bool { return m.refutation.reach.unreached }

// OnProbation reports whether this node is declared failed and waits before it
// refutes that.
func (m *Machine) OnProbation() bool { return m.refutation.probation.waiting }

// Confirmed returns the number of members that have acked the departure, and
// the number of those that needed to know of it.
func (m *Machine) Confirmed() (confirmed, members int) { return m.departure.confirmed() }
