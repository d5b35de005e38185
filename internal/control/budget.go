package control

import (
	"sync/atomic"
	"time"
)

const (
	// freeBytes is the memory that a header or a body may take outside of a
	// budget, so that large requests never keep out the usual small ones.
	freeBytes = 8 << 10
	// entryBytes is about the memory for a line of a header or a value of
	// JSON, however short its text is.
	entryBytes = 128
	// retryTime is the time between two attempts to get room.
	retryTime = 20 * time.Millisecond
)

// budget is memory that concurrent requests share. A limit for each request is
// not enough: it has to allow for the largest request, and there are hundreds.
type budget struct {
	limit    int64
	patience time.Duration // the maximum wait for room
	used     atomic.Int64
}

func (b *budget) take(bytes int64) bool {
	for used := b.used.Load(); used+bytes <= b.limit; used = b.used.Load() {
		if b.used.CompareAndSwap(used, used+bytes) {
			return true
		}
	}
	return false
}

// share is the part of a budget that one request holds.
type share struct {
	of    *budget
	bytes int64 // including freeBytes
}

// grow adds bytes to s, and reports whether the budget has room for them. A share
// that holds a part already does not wait, or shares would wait for each other.
func (s *share) grow(bytes int) bool {
	more := max(s.bytes+int64(bytes), freeBytes) - max(s.bytes, freeBytes)
	for waited := time.Duration(0); !s.of.take(more); waited += retryTime {
		if s.bytes > freeBytes || waited >= s.of.patience {
			return false
		}
		time.Sleep(retryTime)
	}
	s.bytes += int64(bytes)
	return true
}

func (s *share) release() {
	s.of.used.Add(-max(s.bytes-freeBytes, 0))
	s.bytes = 0
}
