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
