package main

import (
	"slices"
	"sync"

	"github.com/swim-go/swim/internal/control"
)

const (
	// maxReaders is the maximum number of programs that follow broadcasts.
	maxReaders = 64
	// maxUnread and maxUnreadBytes limit the broadcasts that wait for each
	// reader; a single one may be larger.
	maxUnread      = 16384
	maxUnreadBytes = 8 << 20
	// maxFeedBytes is the maximum memory for the lines of all readers.
	maxFeedBytes = 12 << 20
	// maxGaps is the number of senders and channels whose lost broadcasts
	// are counted apart.
	maxGaps = 256
)

// Why a reader has missed broadcasts.
const (
	readerWasSlow = "this reader was too slow"
	agentWasAway  = "the agent was cut off, paused or too slow"
)

// feed passes broadcasts to the readers of the socket. It never waits for one.
type feed struct {
	maxBytes int // maxUnreadBytes, unless a test lowers it

	mu      sync.Mutex // also guards the readers and their lines
	readers []*reader
	bytes   int // the memory of the lines that readers hold
}

// feedLine is a broadcast or a gap that readers share.
type feedLine struct {
	*control.Received
	holders int
}

func (l *feedLine) memory() int {
	const fields = 256
	return l.Len() + fields
}

// reader has what one program has yet to read. If that is too much, the oldest
// broadcasts become gaps.
type reader struct {
	channels   []string
	more       chan struct{} // has a token after a new line
	disconnect func()

	writing *feedLine
	gaps    []*control.Received // before all of unread
	unread  []*feedLine
	bytes   int // of the payloads in unread
}

func (f *feed) publish(b *control.Received) {
	f.mu.Lock()
	defer f.mu.Unlock()
	var l *feedLine
	for _, r := range f.readers {
		// The channel of a missed broadcast is not known.
		if len(r.channels) > 0 && b.Missed == 0 && !slices.Contains(r.channels, b.Channel) {
			continue
		}
		if l == nil {
			l = &feedLine{Received: b}
			f.makeRoom(l.memory())
			f.bytes += l.memory()
		}
		l.holders++
		r.unread, r.bytes = append(r.unread, l), r.bytes+l.Len()
		for len(r.unread) > maxUnread || r.bytes > f.maxBytes && len(r.unread) > 1 {
			f.dropOldest(r)
		}
		select {
		case r.more <- struct{}{}:
		default:
		}
	}
}

// makeRoom drops lines of the readers that are furthest behind, until a new line
// fits or is the only one. A line that is half written can only be dropped with
// its connection, so those go last.
func (f *feed) makeRoom(bytes int) {
	for f.bytes > 0 && f.bytes+bytes > maxFeedBytes {
		var behind, stalled *reader
		for _, r := range f.readers {
			if len(r.unread) > 0 && (behind == nil || r.unread[0].At.Before(behind.unread[0].At)) {
				behind = r
			}
			if r.writing != nil && (stalled == nil || r.writing.At.Before(stalled.writing.At)) {
				stalled = r
			}
		}
		if behind != nil {
			f.dropOldest(behind)
		} else {
			stalled.disconnect()
			f.endWrite(stalled)
		}
	}
}

func (f *feed) dropOldest(r *reader) {
	l := r.shift()
	r.lose(l.Received)
	f.release(l)
}

func (f *feed) endWrite(r *reader) {
	if r.writing != nil {
		f.release(r.writing)
		r.writing = nil
	}
}

func (f *feed) release(l *feedLine) {
	if l.holders--; l.holders == 0 {
		f.bytes -= l.memory()
	}
}

// next returns the next line for r, or nil if there is none now. The previous
// line must have been written.
func (f *feed) next(r *reader) (line *control.Received) {
	f.mu.Lock()
	defer f.mu.Unlock()
	switch f.endWrite(r); {
	case len(r.gaps) > 0:
		line, r.gaps = r.gaps[0], r.gaps[1:]
	case len(r.unread) > 0:
		r.writing = r.shift()
		line = r.writing.Received
	}
	return line
}

// subscribe returns a reader of the given channels, or of all. disconnect makes
// its writes fail.
func (f *feed) subscribe(channels []string, disconnect func()) (*reader, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.readers) == maxReaders {
		return nil, control.Busy("%d programs follow the broadcasts, which is the limit; end one", maxReaders)
	}
	r := &reader{channels: channels, more: make(chan struct{}, 1), disconnect: disconnect}
	f.readers = append(f.readers, r)
	return r, nil
}

func (f *feed) unsubscribe(r *reader) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.readers = slices.DeleteFunc(f.readers, func(other *reader) bool { return other == r })
	f.endWrite(r)
	for _, l := range r.unread {
		f.release(l)
	}
}

func (r *reader) shift() *feedLine {
	l := r.unread[0]
	r.unread[0] = nil
	r.unread, r.bytes = r.unread[1:], r.bytes-l.Len()
	return l
}

// lose counts b in the gap of its sender and channel.
func (r *reader) lose(b *control.Received) {
	lost := control.Received{At: b.At, From: b.From, Channel: b.Channel, Missed: 1, Reason: readerWasSlow}
	if b.Missed > 0 {
		lost = *b
	}
	same := func(gap *control.Received) bool { return gap.From == lost.From && gap.Channel == lost.Channel }
	i := slices.IndexFunc(r.gaps, same)
	if i < 0 && len(r.gaps) >= maxGaps {
		lost.From, lost.Channel, lost.Reason = "", "", readerWasSlow
		i = slices.IndexFunc(r.gaps, same)
	}
	if i < 0 {
		r.gaps = append(r.gaps, new(lost))
	} else {
		r.gaps[i].Missed += lost.Missed
	}
}
