package control

import "sync/atomic"

const (
	// freeBytes is the memory that a header or a body may take outside of a
	// budget, so that large requests never keep out the usual small ones.
	freeBytes = 8 << 10
	// entryBytes is about the memory for a line of a header or a value of
	// JSON, however short its text is.
	entryBytes = 128
)

// budget is memory that concurrent requests share. A limit for each request is
// not enough: it has to allow for the largest request, and there are hundreds.
type budget struct {
	limit int64
	used  atomic.Int64
}

// share is the part of a budget that one request holds.
type share struct {
	of    *budget
	bytes int64 // including freeBytes
}

// grow adds bytes to s, and reports whether the budget has room for them.
func (s *share) grow(bytes int) bool {
	more := max(s.bytes+int64(bytes), freeBytes) - max(s.bytes, freeBytes)
	if more > 0 && s.of.used.Add(more) > s.of.limit {
		s.of.used.Add(-more)
		return false
	}
	s.bytes += int64(bytes)
	return true
}

func (s *share) release() {
	s.of.used.Add(-max(s.bytes-freeBytes, 0))
	s.bytes = 0
}
