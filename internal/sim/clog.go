package sim

// clog holds back all messages on a path.
type clog struct {
	path    link // an empty name means any node
	waiting []*load
}

// maxClogged is the maximum number of messages that wait at a clog; newer ones are
// lost, as in a router with a full buffer.
const maxClogged = 1 << 16

// Clog holds back all messages from one node to another from now on, until
// [Sim.Unclog] delivers them. An empty name means any node. Streams need both
// directions, so they wait if either is clogged. A second Clog of a path has no
// effect.
func (s *Sim) Clog(from, to string) {
	for _, c := range s.clogs {
		if c.path == (link{from, to}) {
			return
		}
	}
	s.clogs = append(s.clogs, &clog{path: link{from, to}})
}

// Unclog delivers the messages that a Clog with the same names held back, in the order
// in which they were sent. Another clog on their way holds them back again.
func (s *Sim) Unclog(from, to string) {
	for i, c := range s.clogs {
		if c.path == (link{from, to}) {
			s.clogs = append(s.clogs[:i:i], s.clogs[i+1:]...)
			s.flow(c)
			return
		}
	}
}

// UnclogAll ends all clogs.
func (s *Sim) UnclogAll() {
	clogs := s.clogs
	s.clogs = nil
	for _, c := range clogs {
		s.flow(c)
	}
}

// flow sends on the messages that a clog held back. All have the same delay, which
// keeps their order.
func (s *Sim) flow(c *clog) {
	delay := s.Net.delay(s.rng)
	for _, l := range c.waiting {
		if s.clogged(l) {
			continue
		}
		s.due.push(s.now+delay, deliver, l.number)
	}
}

// clogged reports whether the path of a load is clogged, and keeps the load if so.
func (s *Sim) clogged(l *load) bool {
	for _, c := range s.clogs {
		if !c.holds(l.from.Name, l.to.Name) && (l.stream == nil || !c.holds(l.to.Name, l.from.Name)) {
			continue
		}
		if len(c.waiting) == maxClogged {
			s.ClogsShed++
			s.recycle(l)
		} else {
			c.waiting, l.held = append(c.waiting, l), true
		}
		return true
	}
	return false
}

func (c *clog) holds(from, to string) bool {
	return (c.path.from == "" || c.path.from == from) && (c.path.to == "" || c.path.to == to)
}
