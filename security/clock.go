package security

import (
	"time"

	"github.com/swim-go/swim/internal/testhook"
)

// vouchedFor is the time for which a clock that peers agreed with is trusted
// more than the wall clock, after the wall clock was set back.
const vouchedFor = time.Hour

// clock returns the time of the machine in seconds, but does not always follow
// the wall clock when that is set back. If it is set back by less than the
// maximum skew, clock stands still until the wall clock has caught up. If it is
// set back by more, there are two cases:
//
//   - The time was wrong and has been corrected, as happens after a boot. Then
//     no peer ever agreed with the old time. The clock follows and begins a new
//     turn, in which this node sends in new sessions.
//   - The time was right and is wrong now. Receivers that do not know this
//     node's session would reject messages with the new time, and in a new
//     session all receivers would. The clock continues from the old time.
//
// But the peers that agreed with the old time may have had the same error. So in
// the second case the clock follows as soon as a peer agrees with the wall clock. It
// keeps its sessions then, since peers that were not corrected yet would reject new
// ones. Without such a peer, it follows after vouchedFor.
type clock struct {
	// read returns the wall clock and a monotonic clock. It is called with
	// the lock of the sessions held.
	read func() (unix int64, mono time.Duration)
	// vouched is set when a message of a peer has a time like this clock's.
	vouched bool

	last    reading
	began   bool
	setBack bool
	since   time.Duration // when the wall clock was set back, if setBack
	wall    int64         // its last reading
	hint    reading       // of the first unknown sender that has agreed with it since, or zero
	shows   bool          // the next message has its time
}

// reading is the state of a clock: the wall clock, the monotonic clock, and the
// number of turns.
type reading struct {
	unix int64
	mono time.Duration
	turn uint
}

// started is the zero of the monotonic clock of systemTime.
var started = time.Now()

func systemTime() func() (int64, time.Duration) {
	h := testhook.Next.Load()
	return func() (int64, time.Duration) {
		now := time.Now()
		return h.Wall(now).Unix(), now.Sub(started)
	}
}

// now reads the clock. While the clock continues from an old time, the
// monotonic time that it returns can be up to a second late.
func (c *clock) now(maxSkew time.Duration) reading {
	unix, mono := c.read()
	c.wall = unix
	ran := int64((mono - c.last.mono) / time.Second)
	ahead := unix - c.last.unix - ran
	if !c.began || ahead > seconds(maxSkew) {
		c.vouched = false // no peer has been compared with the new time
	}
	switch {
	case !c.began || ahead >= -seconds(maxSkew):
		c.began, c.setBack = true, false
		c.last.unix, c.last.mono = max(unix, c.last.unix), mono
		return c.last
	case !c.setBack:
		c.setBack, c.since, c.hint = true, mono, reading{}
	}
	if c.vouched && mono-c.since <= vouchedFor {
		c.last.unix += ran
		c.last.mono += time.Duration(ran) * time.Second
		return c.last
	}
	c.last = reading{unix, mono, c.last.turn + 1}
	c.setBack, c.vouched = false, false
	return c.last
}

// follow takes up the wall clock if that was set back and the time of a peer agrees
// with it, and reports that. An unknown sender has to agree in two different seconds: one
// message may have been on its way since that time was right.
func (c *clock) follow(stamp int64, unknown bool, maxSkew time.Duration) bool {
	if !c.setBack || max(stamp-c.wall, c.wall-stamp) > seconds(maxSkew) {
		return false
	}
	unix, mono := c.read()
	if unknown && c.hint == (reading{}) {
		c.hint = reading{unix: stamp, mono: mono}
	}
	if unknown && (stamp == c.hint.unix || mono-c.hint.mono < time.Second) {
		return false
	}
	c.last.unix, c.last.mono, c.setBack = unix, mono, false
	return true
}
