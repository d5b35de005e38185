package broadcast_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/broadcast"
	"github.com/swim-go/swim/internal/test/testenv"
)

// TestBurst lets a member broadcast as fast as its queue allows. Its pushes go to
// different members in turn, so each member gets some early and the others late,
// from relays.
func TestBurst(t *testing.T) {
	testenv.Exhaustive(t)
	const count = 10_000
	for _, size := range []int{2, 3, 10} {
		for _, loss := range []float64{0, 0.1} {
			t.Run(fmt.Sprint(size, " members, loss ", loss), func(t *testing.T) {
				l := newLedger(t, 1)
				l.cluster(size)
				l.Net.Loss = loss
				n, begin := l.Node("n0"), l.Now()
				for i := 0; i < count; {
					p := processOf(n)
					text := fmt.Sprintf("%s %d %d ", p.name, p.life, i+1)
					if l.Broadcast(n, "chat", "", []byte(text)) != broadcast.Queued {
						l.Run(l.Now() + time.Millisecond)
						continue
					}
					l.said[p] = append(l.said[p], l.Now())
					i++
				}
				sent := l.Now() - begin
				l.await(5 * time.Second)
				t.Logf("sent in %v, worst delay %v, %d missed", sent, l.worst, l.missed)
				if l.missed > 0 {
					t.Errorf("%d missed", l.missed)
				}
			})
		}
	}
}

// A cluster of any size carries 1,000 broadcasts of 200 bytes a second.
func TestThousandASecond(t *testing.T) {
	testenv.Long(t)
	const count = 10_000
	for _, size := range testenv.Sample([]int{2, 3, 5}) {
		l := newLedger(t, 1)
		l.cluster(size)
		n, begin := l.Node("n0"), l.Now()
		for i := 0; i < count; l.Run(l.Now() + time.Millisecond) {
			for p := processOf(n); i < count && i <= int((l.Now()-begin)/time.Millisecond); i++ {
				text := fmt.Sprintf("%-200s", fmt.Sprintf("%s %d %d ", p.name, p.life, i+1))
				if l.Broadcast(n, "chat", "", []byte(text)) != broadcast.Queued {
					break
				}
				l.said[p] = append(l.said[p], l.Now())
			}
		}
		sent := l.Now() - begin
		if l.await(time.Second); sent > 11*time.Second || l.missed > 0 {
			t.Errorf("%d members: sent in %v, %d missed", size, sent, l.missed)
		}
	}
}
