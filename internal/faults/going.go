package faults

// leave lets members go, all at once.
func (s *story) leave(gone []*process) {
	s.log("%v %d members go: %v", s.now(), len(gone), s.How)
	stay := s.live()[:s.Members-s.Gone]
	for _, p := range gone {
		s.end(p)
	}
	if s.How == Left {
		s.callLeave(gone, false)
	}
	for _, p := range gone {
		addr := p.socket.Addr()
		var err error
		switch s.How {
		case HostGone, Moved:
			s.net.isolate(addr)
		case Stopped:
			err = p.socket.freeze()
		}
		_ = p.node.Close() // it may complain that its transport is closed
		switch {
		case s.How == Restarted:
			_, err = s.start(p.name, addr)
		case s.Network == NoRoute:
			s.net.remove(addr)
		}
		if err == nil && s.How == Moved {
			_, err = s.start(p.name, "new-"+addr, seeds(stay)...)
		}
		if err != nil {
			s.fail("%s goes: %v", p.name, err)
		}
	}
}

// maxSeeds is the number of seeds in a configuration.
const maxSeeds = 3

// seeds returns the addresses of the first members.
func seeds(of []*process) (addrs []string) {
	for _, p := range of[:min(len(of), maxSeeds)] {
		addrs = append(addrs, p.socket.Addr())
	}
	return addrs
}
