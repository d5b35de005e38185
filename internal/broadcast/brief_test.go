package broadcast_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/test/testenv"
)

// A process joins, broadcasts and leaves within a moment. Most members have not heard
// of it when it sends its broadcast.
func TestWordsOfABriefMember(t *testing.T) {
	testenv.Exhaustive(t)
	for _, size := range []int{2, 6, 20, 60} {
		for _, bytes := range []int{10, 30_000} {
			for seed := range uint64(testenv.Rounds(8, 20)) {
				l := newLedger(t, seed)
				l.Net.Streams = true
				l.Net.Delay = func(rng *rand.Rand) time.Duration { return time.Duration(rng.Int64N(int64(100 * time.Millisecond))) }
				l.cluster(size)
				brief := l.start("brief")
				l.RunUntil(l.Now()+time.Second, func() bool { return brief.M.Len() > 1 })
				l.say(brief, bytes)
				l.RunUntil(l.Now()+800*time.Millisecond, func() bool { return brief.B.Settled(l.Now()) })
				l.Leave(brief)
				l.Run(l.Now() + time.Millisecond)
				l.Crash(brief)
				heard := func() (n int) {
					for _, other := range l.Nodes()[:size] {
						a := l.account(other, processOf(brief))
						n += min(a.last+a.missed, 1)
					}
					return n
				}
				if !l.RunUntil(l.Now()+9*time.Second, func() bool { return heard() == size }) {
					t.Errorf("seed %d: %d of %d have the last %d bytes, or were told that they are missing", seed, heard(), size, bytes)
				}
			}
		}
	}
}
