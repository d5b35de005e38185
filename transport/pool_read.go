package transport

import (
	"context"
	"errors"
	"os"
	"time"
)

var (
	// errIdle: no packet was sent in either direction for a long time.
	errIdle = errors.New("swim: idle connection")
	// errSilent: the peer does not respond.
	errSilent = errors.New("swim: the peer is silent")
)

// read reads packets until the session ends. reached reports whether the peer
// has sent its preamble.
func (s *session) read(c *carrier) (reached bool, err error) {
	in := newFrames(c)
	if s.dialed && !s.begun {
		_ = c.raw.SetReadDeadline(time.Now().Add(s.t.config.Timeout))
		if err := readAcceptance(in.r); err != nil {
			return false, err
		}
		s.t.counters.opened.Add(1)
		s.t.pool.reached(s.addr)
		s.markHeard(false)
	}
	for {
		if err := s.readFrame(in, c); err != nil {
			return true, err
		}
	}
}

// readFrame reads one frame and passes its packet to ReadPacket.
func (s *session) readFrame(in frames, c *carrier) error {
	if !in.whole() {
		if err := s.await(in, c); err != nil {
			return err
		}
		if !in.whole() {
			// The frame has begun: a slow peer must not keep the
			// session open.
			_ = c.raw.SetReadDeadline(time.Now().Add(s.t.config.Timeout))
		}
	}
	size, err := in.head()
	switch {
	case err != nil:
		return err
	case size == echoRequest || size == echoResponse:
		s.markHeard(false)
		if size == echoRequest {
			s.pushHead(echoResponse)
		}
		return nil
	}
	a, ok := s.t.room.Get().(*arrived)
	if !ok {
		a = new(arrived)
	}
	if a.data, err = in.body(a.data, int(size)); err != nil {
		return err
	}
	s.markHeard(true)
	a.from, a.identity = s.from, c.identity
	select {
	case s.t.packets <- a:
		return nil
	case <-s.ctx.Done():
		return context.Cause(s.ctx)
	}
}

// await waits for the next frame, for as long as the session may be idle.
//
// If this process was suspended, the deadline has passed, but the socket may
// have packets: among them the acks that show that other members are alive. So
// it looks once more before it ends the session.
func (s *session) await(in frames, c *carrier) error {
	last := false
	for {
		s.mu.Lock()
		s.arm(c, last)
		s.mu.Unlock()
		err := in.await()
		if err == nil || !errors.Is(err, os.ErrDeadlineExceeded) {
			return err
		}
		s.mu.Lock()
		err = s.overdue()
		s.mu.Unlock()
		if err != nil && last {
			return err
		}
		last = err != nil
	}
}

// lastLook is the time in which a frame that has arrived can be read.
const lastLook = 50 * time.Millisecond

// arm sets the deadline for the beginning of the next frame. Its caller holds
// s.mu.
func (s *session) arm(c *carrier, last bool) {
	due := s.nextCheck()
	if last {
		due = s.t.now() + lastLook
	}
	_ = c.raw.SetReadDeadline(s.t.born.Add(due))
}

// nextCheck returns the time at which the session may have to end. Its caller
// holds s.mu.
func (s *session) nextCheck() time.Duration {
	due := s.used + s.idleTimeout()
	if s.queued > 0 { // it is not idle, and the writer has its own deadline
		due = max(due, s.t.now()+min(s.t.config.Timeout, s.idleTimeout()))
	}
	if s.echoAt != 0 {
		due = min(due, s.echoAt+s.t.config.Timeout)
	}
	return due
}

// overdue returns the reason why the session has to end, or nil. Its caller
// holds s.mu.
func (s *session) overdue() error {
	now := s.t.now()
	switch {
	case s.echoAt != 0 && now >= s.echoAt+s.t.config.Timeout:
		return errSilent
	case s.queued == 0 && now >= s.used+s.idleTimeout():
		return errIdle
	}
	return nil
}

// idleTimeout returns the time for which the session may be idle.
func (s *session) idleTimeout() time.Duration {
	if s.dialed {
		return s.t.config.IdleTimeout
	}
	return 2 * s.t.config.IdleTimeout
}

// markHeard notes that the peer has sent a packet or another frame.
func (s *session) markHeard(packet bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.heard = s.t.now()
	s.measureTrip(packet)
	s.forgetUnanswered()
	s.echoAt = 0
	if packet {
		s.used, s.spoke = s.heard, true
	}
}

// requestEcho sends an echo request with a packet, if the peer has sent nothing
// for a while. A host that lost its power does not close its connections: the
// system would keep sending for 15 minutes, and the packets would be lost even
// after the host is back. Its caller holds s.mu.
func (s *session) requestEcho() {
	if s.carrier == nil || s.echoAt != 0 || s.used-s.heard < s.t.config.Timeout/2 {
		return
	}
	s.pending = appendHead(s.pending, echoRequest)
	s.echoAt = s.used
	s.arm(s.carrier, false)
}
