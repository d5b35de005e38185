package port

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim/internal/net/netaddr"
	"github.com/swim-go/swim/internal/node/cause"
)

// Any host that can reach the port can open any number of streams and stay
// silent on them. So accepting a stream never waits, and a stream has to make
// progress: it has streamGrace to begin with, and more time for the bytes that
// it moves. Its life has two parts, each with a limit of its own:
//
//   - It arrives, until its request is complete. There is room for many, and a
//     new stream replaces the slowest: of the host with the most streams, the
//     stream that is closest to the end of its time. If even that stream is
//     young, many nodes join at once, and the new peer has to try again.
//   - It has one of a few slots, in which the request is processed and the
//     peer takes the response. A stream with a complete request waits for a
//     slot, and replaces a peer that does not read.
//
// Silent streams cannot keep out an honest stream, which has sent its request
// long before it is the slowest of all, and then no longer competes with them.
// A stream with messages goes on in kept.go.
const (
	// streamGrace is the time that a peer has to begin its request, or to
	// take the response.
	streamGrace = 2 * time.Second
	// minStreamRate is the number of bytes per second that a peer has to move
	// afterwards.
	minStreamRate = 16 << 10
	// minMemberRate is that number for the host of a member, whose link may carry
	// transfers to all other members at once.
	minMemberRate = 128
	// memberTimeouts times Limits.StreamTimeout is the time that the request of
	// such a host may take. By default, Send gives up after as long.
	memberTimeouts = 3
	// minArriveTime is the time for which a new stream is not replaced. It is
	// shorter than a flood at the rates of Limits needs to fill all room.
	minArriveTime = 100 * time.Millisecond
	// arrivingPerSlot times the number of slots is the maximum number of streams
	// that arrive or wait. The only such stream of a member's host can also use
	// the room of kept streams: all members may answer a question at once.
	arrivingPerSlot = 8
	// minSlotTime is the time for which a peer keeps its slot while it does not
	// read.
	minSlotTime = 100 * time.Millisecond
	// maxSlotWait is the maximum time that a request waits for a slot. A stream
	// takes milliseconds, so if a whole cluster joins through one seed at once,
	// all requests get a slot.
	maxSlotWait = time.Second
	// writeChunkBytes is the number of bytes that are written before the
	// time is checked again.
	writeChunkBytes = 32 << 10
)

// peerStreams has the streams that peers have opened.
type peerStreams struct {
	most     int // the number of slots
	mostKept int
	room     int           // for all streams without a slot, including the kept ones
	freed    chan struct{} // wakes a stream that waits for a slot
	replaced *atomic.Uint64

	mu      sync.Mutex
	open    map[*peerStream]struct{}
	inSlots int // the number of taken slots
	byHost  map[netaddr.Network]int
	kept    map[*peerStream]struct{} // not in open; see keep
}

// peerStream is a stream of a peer. One goroutine uses it.
type peerStream struct {
	*conn
	all     *peerStreams
	host    netaddr.Network
	member  bool          // the host has a member
	silence time.Duration // the longest time without a byte, if it is not 0
	gaveWay chan struct{} // closed when replaced is set
	watcher string        // the name of the peer if it watches this node: then the stream stays open
	kept    bool          // see keep
	brief   bool          // its sender is not told that it is kept, and so closes it soon

	// Guarded by all.mu.
	stage    stage
	began    time.Time // when the stage began
	moved    int       // bytes since then
	replaced bool
	idle     bool // it is kept, and between two messages
}

// stage is the part of its life that a stream is in.
type stage uint8

const (
	arriving   stage = iota // the peer sends its request
	waiting                 // the request waits for a slot
	processing              // this node prepares the response
	responding              // the peer takes the response
)

func newPeerStreams(most, mostKept, room int, replaced *atomic.Uint64) *peerStreams {
	return &peerStreams{
		most: most, mostKept: mostKept, room: room, replaced: replaced, freed: make(chan struct{}, 1),
		open: make(map[*peerStream]struct{}), byHost: make(map[netaddr.Network]int),
	}
}

// taken returns the number of open streams.
func (t *peerStreams) taken() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.open) + len(t.kept)
}

// admit adds a stream, which replaces another if there are too many. It returns
// nil if the others are young or have complete requests.
func (t *peerStreams) admit(conn *conn, member bool) *peerStream {
	s := &peerStream{
		conn: conn, all: t, host: netaddr.NetworkOf(conn.RemoteAddr().String()), member: member,
		gaveWay: make(chan struct{}), began: time.Now(),
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.hasRoom(s) {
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

func (t *peerStreams) hasRoom(s *peerStream) bool {
	arrivals := len(t.open) - t.inSlots
	if arrivals+len(t.kept) >= t.room {
		return false
	}
	return arrivals < arrivingPerSlot*t.most || s.member && t.byHost[s.host] == 0
}

// slowest returns the stream to replace among the streams in a stage, or nil.
func (t *peerStreams) slowest(in stage) (v *peerStream) {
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

func (t *peerStreams) replace(s *peerStream) {
	s.giveWay()
	t.remove(s)
	t.replaced.Add(1)
}

func (s *peerStream) giveWay() {
	if !s.replaced {
		s.replaced = true
		close(s.gaveWay)
	}
}

func (t *peerStreams) remove(s *peerStream) {
	if _, ok := t.open[s]; !ok {
		return
	}
	delete(t.open, s)
	if s.stage >= processing {
		t.inSlots--
	}
	if t.byHost[s.host]--; t.byHost[s.host] == 0 {
		delete(t.byHost, s.host)
	}
}

// wake wakes a stream that waits, if there is a slot for it.
func (t *peerStreams) wake() {
	if t.inSlots < t.most {
		select {
		case t.freed <- struct{}{}:
		default:
		}
	}
}

// takeSlot waits for a slot and returns whether s has got one.
func (s *peerStream) takeSlot(closing <-chan struct{}) bool {
	s.setStage(waiting)
	if s.wasReplaced() { // nothing would free its slot
		return false
	}
	if s.enter() == 0 {
		return true
	}
	giveUp := time.NewTimer(maxSlotWait)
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

// enter gives s a slot, which it may take from another stream, or returns the
// time after which to try again.
func (s *peerStream) enter() time.Duration {
	t := s.all
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.inSlots >= t.most {
		v := t.slowest(responding)
		if v == nil {
			return maxSlotWait
		}
		if age := time.Since(v.began); age < minSlotTime {
			return minSlotTime - age
		}
		t.replace(v)
		_ = v.Close() // which ends the goroutine that serves it
	}
	s.stage = processing
	t.inSlots++
	t.wake()
	return 0
}

// release ends the use of a stream.
func (s *peerStream) release() {
	s.all.mu.Lock()
	defer s.all.mu.Unlock()
	s.all.remove(s)
	s.all.wake()
	delete(s.all.kept, s)
	if len(s.all.kept) == 0 { // a map never shrinks
		s.all.kept = nil
	}
}

// setStage begins the next stage, other than processing.
func (s *peerStream) setStage(next stage) {
	s.all.mu.Lock()
	defer s.all.mu.Unlock()
	s.began, s.moved, s.stage = time.Now(), 0, next
}

// deadline returns the time until which the peer has to move more bytes.
func (s *peerStream) deadline() time.Time {
	if s.idle {
		return s.began.Add(s.silence)
	}
	rate := minStreamRate
	if s.member {
		rate = minMemberRate
	}
	return s.began.Add(streamGrace + timeFor(s.moved, rate))
}

// timeFor returns the time that bytes take at a rate per second.
func timeFor(bytes, rate int) time.Duration {
	return time.Duration(bytes) * time.Second / time.Duration(rate)
}

// interrupt ends the arrival of a request. The goroutine of the stream tells the
// peer.
func (s *peerStream) interrupt() {
	s.all.mu.Lock()
	defer s.all.mu.Unlock()
	s.giveWay()
	s.stopReading()
}

func (s *peerStream) stopReading() { _ = s.SetReadDeadline(longAgo) }

// extend gives the stream the peer's deadline. It holds all.mu, so that it
// cannot undo the deadline of stopReading.
func (s *peerStream) extend(set func(time.Time) error) error {
	s.all.mu.Lock()
	defer s.all.mu.Unlock()
	if s.replaced {
		return cause.ErrCrowded
	}
	deadline := s.deadline()
	if s.silence > 0 && time.Until(deadline) > s.silence {
		deadline = time.Now().Add(s.silence)
	}
	return set(deadline)
}

func (s *peerStream) addMoved(n int) {
	s.all.mu.Lock()
	defer s.all.mu.Unlock()
	s.moved += n
}

// wasReplaced reports whether another stream has replaced s.
func (s *peerStream) wasReplaced() bool {
	s.all.mu.Lock()
	defer s.all.mu.Unlock()
	return s.replaced
}

// Read reads from the stream until the peer's deadline.
func (s *peerStream) Read(p []byte) (int, error) {
	if err := s.extend(s.SetReadDeadline); err != nil {
		return 0, err
	}
	n, err := s.conn.Read(p)
	s.addMoved(n)
	if err != nil && s.wasReplaced() {
		err = cause.ErrCrowded
	}
	return n, err
}

// Write writes to the stream until the peer's deadline.
func (s *peerStream) Write(p []byte) (written int, err error) {
	for written < len(p) && err == nil {
		part := p[written:min(written+writeChunkBytes, len(p))]
		if s.member && written == 0 { // at its rate, a part takes longer than streamGrace
			s.addMoved(len(part))
		}
		if err = s.extend(s.SetWriteDeadline); err != nil {
			break
		}
		var n int
		n, err = s.conn.Write(part)
		written += n
		s.addMoved(n)
	}
	return written, err
}
