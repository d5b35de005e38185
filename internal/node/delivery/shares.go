package delivery

// reserveShare is the limit of a queue divided by its reserve.
const reserveShare = 4

// shares limits a queue that several senders use. Any of them may fill it up to
// the limit. Beyond that is a reserve, and a sender has to leave a part of it
// free in proportion to the amount that it holds. So a flood is refused first
// and cannot keep other senders out. The owner of the queue guards it.
type shares struct {
	limit, used int
	held        map[string]int // by sender
	grown       bool           // held has had more than fewSenders
}

// fewSenders is the maximum number of senders for which an empty queue keeps
// memory.
const fewSenders = 8

// capacity returns the limit with the reserve.
func (s *shares) capacity() int { return s.limit + s.limit/reserveShare }

// fits reports whether a sender may add an amount. Any amount fits into an
// empty queue.
func (s *shares) fits(sender string, amount int) bool {
	return s.used == 0 || s.held[sender]+amount <= reserveShare*(s.capacity()-s.used-amount)
}

func (s *shares) add(sender string, amount int) {
	if amount == 0 {
		return
	}
	if s.held == nil {
		s.held = make(map[string]int)
	}
	s.used += amount
	s.held[sender] += amount
	s.grown = s.grown || len(s.held) > fewSenders
}

func (s *shares) remove(sender string, amount int) {
	s.used -= amount
	if rest := s.held[sender] - amount; rest > 0 {
		s.held[sender] = rest
	} else {
		delete(s.held, sender)
	}
	if s.used == 0 && s.grown { // a map never shrinks
		s.held, s.grown = nil, false
	}
}
