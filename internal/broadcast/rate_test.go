package broadcast_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/broadcast"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/wire"
)

// memberRate is the default of Limits.MemberRate.
const memberRate = 5000

// One member sends 2000 broadcasts of 1000 bytes a second, also if it offers
// more. No member gets more packets from another one than it accepts.
func TestTwoThousandLargeOnesASecond(t *testing.T) {
	testenv.Slow(t)
	testenv.Sequential(t)
	const seconds = 4
	for _, c := range []struct{ size, offered int }{{8, 2000}, {8, 10_000}, {2, 10_000}, {3, 10_000}, {32, 2000}}[:testenv.Rounds(3, 5)] {
		l := newLedger(t, 1)
		l.cluster(c.size)
		packets := map[[2]string]int{}
		l.OnPacket = func(from *sim.Node, p *step.Packet) { packets[[2]string{from.Name, p.To}]++ }
		n, begin := l.Node("n0"), l.Now()
		p := processOf(n)
		for ms := 1; ms <= 1000*seconds; ms++ {
			for len(l.said[p]) < ms*c.offered/1000 {
				text := fmt.Appendf(nil, "%-1000s", fmt.Sprintf("%s %d %d ", p.name, p.life, len(l.said[p])+1))
				if l.Broadcast(n, "chat", "", text) != broadcast.Queued {
					break
				}
				l.said[p] = append(l.said[p], l.Now())
			}
			l.Run(begin + time.Duration(ms)*time.Millisecond)
		}
		for link, count := range packets {
			if count > memberRate*seconds {
				t.Errorf("%+v: %d packets a second from %s to %s", c, count/seconds, link[0], link[1])
			}
		}
		if l.await(3 * time.Second); len(l.said[p]) < 2000*seconds || l.missed > 0 {
			t.Errorf("%+v: %d a second were accepted, %d missed", c, len(l.said[p])/seconds, l.missed)
		}
	}
}

// flood offers broadcasts of a packet each for a time, and returns the number of
// those that were accepted.
func (b *bench) flood(d time.Duration) (accepted int) {
	payload := make([]byte, 1000)
	for end := b.now + d; b.now < end; b.now += time.Millisecond {
		for b.m.Broadcast(b.now, "chat", "", payload) == broadcast.Queued {
			accepted++
		}
		b.m.Tick(b.now)
	}
	return accepted
}

// A sender slows down while a member lacks more than a comparison repairs, and
// only then.
func TestSenderYieldsToAMemberThatLags(t *testing.T) {
	b := newBench(t)
	b.meet("b", "c", "d", "e", "f")
	b.flood(time.Second)
	second := func(next uint64) (accepted int) {
		for range 5 {
			b.receive("b", wire.Message{Kind: protocol.Fetch, Broadcasts: []wire.Broadcast{know("self", min(next, b.m.Stats().Sent), 0)}})
			accepted += b.flood(200 * time.Millisecond)
		}
		return accepted
	}
	const latest = 1 << 40
	if got := second(latest); got < 2000 {
		t.Errorf("%d a second while the member keeps up, want 2000 or more", got)
	}
	second(1)
	second(1)
	if got := second(1); got < 300 || got > 500 {
		t.Errorf("%d a second while the member lags, want about 400", got)
	}
	second(latest)
	if got := second(latest); got < 2000 {
		t.Errorf("%d a second after the member has caught up, want 2000 or more", got)
	}
}

// Several lists at once must not cause a burst that overflows a socket, of
// repairs or of further broadcasts.
func TestRepairsAreBounded(t *testing.T) {
	b := newBench(t)
	b.meet("b")
	for range 100 {
		b.broadcast("chat", "", make([]byte, 1000))
	}
	b.until(time.Second)
	var got []int
	for range 5 {
		b.receive("b", wire.Message{Kind: protocol.Fetch, Broadcasts: []wire.Broadcast{know("self", 1, 0)}})
		got = append(got, len(of(protocol.Fetched, b.packets)))
	}
	if want := "[32 32 32 8 8]"; fmt.Sprint(got) != want {
		t.Errorf("packets in response to each list: %v, want %s", got, want)
	}
	if got := b.flood(time.Millisecond); got > 64 {
		t.Errorf("a burst of %d follows while the member lags", got)
	}
}

// The rest of a burst is on its way, however long it has waited for its first
// push. A member that lacks it does not lag.
func TestBurstIsNotRepaired(t *testing.T) {
	b := newBench(t)
	b.meet("b", "c", "d", "e", "f")
	b.flood(300 * time.Millisecond)
	b.receive("b", wire.Message{Kind: protocol.Fetch, Broadcasts: []wire.Broadcast{know("self", 600, 0)}})
	if got := len(of(protocol.Fetched, b.packets)); got > 0 {
		t.Errorf("%d packets of repairs", got)
	}
}

// A tick that is late does not lower the rate, and causes no burst.
func TestBusyRoundsCatchUp(t *testing.T) {
	b := newBench(t)
	b.meet("b", "c", "d", "e", "f")
	b.flood(50 * time.Millisecond)
	for late, want := range map[time.Duration]time.Duration{0: 4, 2: 2, 10: 1} { // in milliseconds
		b.now = b.m.Deadline() + late*time.Millisecond
		b.m.Tick(b.now)
		if got := b.m.Deadline() - b.now; got != want*time.Millisecond {
			t.Errorf("a round is %d ms late, and the next is due after %v, want %d ms", late, got, want)
		}
	}
}
