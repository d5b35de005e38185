package cluster_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
)

var unreachedSizes = []int{2, 3, 5, 10, 32}

// A member announces an address at which no other reaches it. Join returns nil and
// logs that. The others declare the member failed once, and take it back when they
// reach it.
func TestUnreachedMember(t *testing.T) {
	for _, size := range testenv.Sample(unreachedSizes) {
		translate(t, fmt.Sprint("joins last of ", size), fromNone, func(t *testing.T, x *translator) {
			others := x.startOthers(size-1, "")
			time.Sleep(10 * time.Second)
			if err := x.start("x").Join(t.Context(), "n0"); err != nil {
				t.Fatal(err)
			}
			synctest.Wait()
			if text := x.log.String(); !strings.Contains(text, "announced="+announcedAddr) || !strings.Contains(text, "seen=x") {
				t.Error("Join logs no warning with both addresses")
			}
			judgeUnreached(x, others)
		})
		translate(t, fmt.Sprint("starts first of ", size), fromNone, func(_ *testing.T, x *translator) {
			x.start("x")
			judgeUnreached(x, x.startOthers(size-1, "x"))
		})
	}
}

func judgeUnreached(x *translator, others []*swim.Node) {
	x.t.Helper()
	time.Sleep(3 * time.Minute)
	x.wantFailed(others, 0)
	x.mu.Lock()
	told := x.counts["x"][swim.EventDeclaredFailed]
	x.mu.Unlock()
	if told != 1 {
		x.t.Errorf("it was told %d times that it was declared failed, want 1", told)
	}
	x.pass(fromAll)
	time.Sleep(time.Minute)
	x.wantBack(others)
}

// The announced address stops to work, and works again later.
func TestBecomesUnreached(t *testing.T) {
	for _, size := range testenv.Sample(unreachedSizes) {
		translate(t, fmt.Sprint(size, " members"), fromAll, func(_ *testing.T, x *translator) {
			x.start("x")
			others := x.startOthers(size-1, "x")
			time.Sleep(20 * time.Second)
			x.pass(fromNone)
			time.Sleep(3 * time.Minute)
			// It refutes for a period after the last ping, and then until its
			// address check has ended: under two seconds.
			x.wantFailed(others, 4)
			x.pass(fromAll)
			time.Sleep(time.Minute)
			x.wantBack(others)
		})
	}
}

// Some members reach the announced address, and others do not, such as those on
// other hosts. The member is neither declared failed nor suspected all the time.
func TestPartlyReached(t *testing.T) {
	// How soon all know a witness is chance: 1 to 5 suspicions in 300 seeds of
	// the hardest case. Without witnesses there are about 70.
	for _, c := range testenv.Sample([]struct{ size, reach, most int }{
		{3, 1, 3}, {5, 1, 3}, {10, 8, 3}, {10, 4, 3}, {10, 1, 10}, {32, 15, 6}, {32, 3, 10},
	}) {
		reaches := func(from string) bool {
			var i int
			_, err := fmt.Sscanf(from, "n%d", &i)
			return err == nil && i >= c.size-1-c.reach // the seed does not
		}
		translate(t, fmt.Sprintf("%d of %d others reach it", c.reach, c.size-1), reaches, func(t *testing.T, x *translator) {
			x.start("x")
			others := x.startOthers(c.size-1, "x")
			time.Sleep(3 * time.Minute)
			for _, n := range others {
				if failed, suspected := x.count(n, swim.EventFailed), x.count(n, swim.EventSuspected); failed > 0 || suspected > c.most {
					t.Errorf("on %s it failed %d times and was suspected %d times, want 0 and at most %d", n.Local().Name, failed, suspected, c.most)
				}
			}
		})
	}
}

// An unreached member costs the others hardly any traffic. It is forgotten after
// a while, and does not appear again.
func TestUnreachedMemberIsQuiet(t *testing.T) {
	testenv.Slow(t)
	const size = 6
	var sent [2]uint64
	for i := range sent {
		translate(t, fmt.Sprint(i, " unreached"), fromNone, func(t *testing.T, x *translator) {
			others := x.startOthers(size, "")
			var node *swim.Node
			if i > 0 {
				node = x.start("x")
				if err := node.Join(t.Context(), "n0"); err != nil {
					t.Fatal(err)
				}
			}
			time.Sleep(time.Minute)
			count := func() (sum uint64) {
				for _, n := range others {
					sum += n.Stats().PacketsOut
				}
				return sum
			}
			before := count()
			time.Sleep(10 * time.Minute)
			sent[i] = count() - before
			if i == 0 {
				return
			}
			if got := node.Stats().Protocol.Differences; got > 10 {
				t.Errorf("it compares member lists %d times because it is missing in the others", got)
			}
			time.Sleep(80 * time.Minute)
			x.wantFailed(others, 0)
			x.pass(fromAll)
			time.Sleep(time.Minute)
			x.wantBack(others)
		})
	}
	if sent[1] > sent[0]*5/4 {
		t.Errorf("the others send %d packets in ten minutes, and %d without the unreached member", sent[1], sent[0])
	}
}
