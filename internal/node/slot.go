package node

import (
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim/internal/netaddr"
)

// Any host that can reach the port can open any number of streams and stay
// silent on them. So accepting a stream never waits, and a stream has to make
// progress: it has streamGrace to begin with, and more time for the bytes that
// it moves. Its life has two parts, each with a limit of its own:
//
//   - It arrives, until its request is complete. There is room for many, and a
//     new one replaces the slowest: of the host with the most streams, the one
//     that is closest to the end of its time. If even that one is young, many
//     nodes join at once, and the new one has to try again.
//   - It has one of a few places, in which the request is processed and the
//     peer takes the response. A stream with a complete request waits for a
//     place, and replaces a peer that does not read.
//
// Silent streams cannot keep an honest one out, which has sent its request long
// before it is the slowest of all, and then no longer competes with them.
const (
	// streamGrace is the time that a peer has to begin its request, or to
	// take the response.
	streamGrace = 2 * time.Second
	// minStreamRate is the number of bytes per second that it has to move
	// afterwards.
	minStreamRate = 16 << 10
	// minArriveTime is the time for which a new stream is not replaced. It is
	// shorter than a flood at the rates of Limits needs to fill all room.
	minArriveTime = 100 * time.Millisecond
	// arrivingPerPlace is the number of streams without a place for each
	// place.
	arrivingPerPlace = 8
	// minPlaceTime is the time for which a peer keeps its place while it
	// does not read.
	minPlaceTime = 100 * time.Millisecond
	// maxPlaceWait is the maximum time that a request waits for a place. A
	// stream takes milliseconds, so if a whole cluster joins through one
	// seed at once, all of them get their turn.
	maxPlaceWait = time.Second
	// writeChunkBytes is the number of bytes that are written before the
	// time is checked again.
	writeChunkBytes = 32 << 10
)

// errCrowded reports a stream that had to make room for another, or got no
// place.
var errCrowded = errors.New("swim: too many streams or bytes arrive at the same time")

// streamSlots has the streams that peers have opened.
type streamSlots struct {
	most     int           // the number of places
	freed    chan struct{} // wakes a stream that waits for a place
	replaced *atomic.Uint64

	mu     sync.Mutex
	open   map[*slot]struct{}
	placed int // the number of taken places
	byHost map[netaddr.Network]int
}

// slot is a stream of a peer. One goroutine uses it.
type slot struct {
	*conn
	all     *streamSlots
	host    netaddr.Network
	watcher string // the name of the peer if it watches this node: then the stream stays open

	// Guarded by all.mu.
	stage    stage
	began    time.Time // when the peer's turn did
	moved    int64     // bytes since then
	replaced bool
}

// stage is the part of its life that a stream is in.
type stage uint8

const (
	arriving   stage = iota // the peer sends its request
	waiting                 // the request waits for a place
	processing              // this node prepares the response
	responding              // the peer takes the response
)

func newStreamSlots(most int, replaced *atomic.Uint64) *streamSlots {
	return &streamSlots{
		most: most, replaced: replaced, freed: make(chan struct{}, 1),
		open: make(map[*slot]struct{}), byHost: make(map[netaddr.Network]int),
	}
}

// taken returns the number of open streams.
func (t *streamSlots) taken() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.open)
}

// admit adds a stream, which replaces another if there are too many. It returns
// nil if the others are young or have complete requests.
func (t *streamSlots) admit(conn *conn) *slot {
	s := &slot{conn: conn, all: t, host: netaddr.NetworkOf(conn.RemoteAddr().String()), began: time.Now()}
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.open)-t.placed >= arrivingPerPlace*t.most {
		v := t.slowest(arriving)
		if v == nil || time.Since(v.began) < minArriveTime {
			return nil
		}
		t.replace(v)
		v.stopReading()
	}
	t.open[s] = struct{}{}
	t.byHost[s.host]++
	return s
}

// slowest returns the stream to replace out of those in a stage, or nil.
func (t *streamSlots) slowest(in stage) (v *slot) {
	for s := range t.open {
		switch {
		case s.stage != in:
		case v == nil, t.byHost[s.host] > t.byHost[v.host],
			t.byHost[s.host] == t.byHost[v.host] && s.deadline().Before(v.deadline()):
			v = s
		}
	}
	return v
}

func (t *streamSlots) replace(s *slot) {
	s.replaced = true
	t.remove(s)
	t.replaced.Add(1)
}

func (t *streamSlots) remove(s *slot) {
	if _, ok := t.open[s]; !ok {
		return
	}
	delete(t.open, s)
	if s.stage >= processing {
		t.placed--
	}
	if t.byHost[s.host]--; t.byHost[s.host] == 0 {
		delete(t.byHost, s.host)
	}
}

// wake wakes a stream that waits, if there is a place for it.
func (t *streamSlots) wake() {
	if t.placed < t.most {
		select {
		case t.freed <- struct{}{}:
		default:
		}
	}
}

// takePlace waits for a place and returns whether s has got one.
func (s *slot) takePlace(closing <-chan struct{}) bool {
	s.setStage(waiting)
	if s.enter() == 0 {
		return true
	}
	giveUp := time.NewTimer(maxPlaceWait)
	defer giveUp.Stop()
	for {
		wait := s.enter()
		if wait == 0 {
			return true
		}
		retry := time.NewTimer(wait)
		select {
		case <-s.all.freed:
		case <-retry.C:
		case <-giveUp.C:
			retry.Stop()
			return false
		case <-closing:
			retry.Stop()
			return false
		}
		retry.Stop()
	}
}

// enter gives s a place, that of another stream if necessary, or returns the
// time after which to try again.
func (s *slot) enter() time.Duration {
	t := s.all
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.placed >= t.most {
		v := t.slowest(responding)
		if v == nil {
			return maxPlaceWait
		}
		if age := time.Since(v.began); age < minPlaceTime {
			return minPlaceTime - age
		}
		t.replace(v)
		_ = v.Close() // which ends the goroutine that serves it
	}
	s.stage = processing
	t.placed++
	t.wake()
	return 0
}

// release ends the use of a stream.
func (s *slot) release() {
	s.all.mu.Lock()
	defer s.all.mu.Unlock()
	s.all.remove(s)
	s.all.wake()
}

// setStage begins the next stage, other than processing. After a response, the
// stream has no place until the next request.
func (s *slot) setStage(next stage) {
	s.all.mu.Lock()
	defer s.all.mu.Unlock()
	if _, open := s.all.open[s]; open && s.stage >= processing && next < processing {
		s.all.placed--
		s.all.wake()
	}
	s.began, s.moved, s.stage = time.Now(), 0, next
}

// deadline returns the time until which the peer has to move more bytes.
func (s *slot) deadline() time.Time {
	return s.began.Add(streamGrace + time.Duration(s.moved)*time.Second/minStreamRate)
}

// interrupt ends the arrival of a request. The goroutine of the stream tells the
// peer.
func (s *slot) interrupt() {
	s.all.mu.Lock()
	defer s.all.mu.Unlock()
	s.replaced = true
	s.stopReading()
}

func (s *slot) stopReading() { _ = s.SetReadDeadline(longAgo) }

// extend sets a deadline of the stream to that of the peer. Under the lock, it
// cannot undo that of stopReading.
func (s *slot) extend(set func(time.Time) error) error {
	s.all.mu.Lock()
	defer s.all.mu.Unlock()
	if s.replaced {
		return errCrowded
	}
	return set(s.deadline())
}

func (s *slot) addMoved(n int) {
	s.all.mu.Lock()
	defer s.all.mu.Unlock()
	s.moved += int64(n)
}

// wasReplaced reports whether another stream has got the room of this one.
func (s *slot) wasReplaced() bool {
	s.all.mu.Lock()
	defer s.all.mu.Unlock()
	return s.replaced
}

// Read reads from the stream until the peer's deadline.
func (s *slot) Read(p []byte) (int, error) {
	if err := s.extend(s.SetReadDeadline); err != nil {
		return 0, err
	}
	n, err := s.conn.Read(p)
	s.addMoved(n)
	if err != nil && s.wasReplaced() {
		err = errCrowded
	}
	return n, err
}

// Write writes to the stream until the peer's deadline.
func (s *slot) Write(p []byte) (written int, err error) {
	for written < len(p) && err == nil {
		if err = s.extend(s.SetWriteDeadline); err != nil {
			break
		}
		var n int
		n, err = s.conn.Write(p[written:min(written+writeChunkBytes, len(p))])
		written += n
		s.addMoved(n)
	}
	return written, err
}
