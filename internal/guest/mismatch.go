package guest

// Mismatch is the reason why a transport cannot use a message. It has its own
// remedy, so the node adds no guess about the network.
type Mismatch struct{ Problem, Remedy string }

func (m *Mismatch) Error() string {
	if m.Remedy == "" {
		return "swim: " + m.Problem
	}
	return "swim: " + m.Problem + "; " + m.Remedy
}
