package security

// windowMessages is the number of counters that a window covers. A sender
// counts all its messages together, to whichever receiver. At 10,000 messages a
// second, the window covers 0.4 s, which is more than networks reorder by, and
// more than TCP waits before it repeats a lost segment. At the few dozen a
// second of a quiet node, it covers minutes.
const windowMessages = 4096

// windowWords is one more than needed, because the word of the newest counter
// is rarely full.
const windowWords = windowMessages/64 + 1

// window remembers which of the last counters of a session have arrived, as in
// RFC 6479: the bits are in a ring of words, and whole words are cleared when
// the newest counter advances, so nothing is ever shifted.
//
// Most senders in a large cluster are heard once in a while, so the bits exist
// only from the second counter after a close.
type window struct {
	newest uint64
	closed uint64 // counters up to this one are too old
	seen   *[windowWords]uint64
}

// add reports whether the counter is new. It returns false for counters that
// are too old to tell, and for 0, which no sender uses.
func (w *window) add(counter uint64) bool {
	if counter <= w.closed || counter == w.newest || w.passed(counter) {
		return false
	}
	if w.newest == w.closed {
		w.newest = counter
		return true
	}
	word, newest := counter/64, w.newest/64
	if w.seen == nil {
		w.seen = new([windowWords]uint64)
		w.seen[newest%windowWords] = 1 << (w.newest % 64)
	}
	for i := range min(max(word, newest)-newest, windowWords) {
		w.seen[(newest+1+i)%windowWords] = 0
	}
	w.newest = max(w.newest, counter)
	bit := uint64(1) << (counter % 64)
	at := &w.seen[word%windowWords]
	if *at&bit != 0 {
		return false
	}
	*at |= bit
	return true
}

// close frees the bits. Only counters above the newest are new after that.
func (w *window) close() { w.closed, w.seen = w.newest, nil }

// passed reports whether the counter is too old for the window.
func (w *window) passed(counter uint64) bool {
	return counter <= w.newest && w.newest-counter >= windowMessages
}
