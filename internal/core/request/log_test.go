package request

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/protocol"
)

// starts are first numbers far from the wrap, and just before it.
var starts = []uint32{1000, protocol.FirstWatchSeq - 3}

func TestOtherTrafficDisplacesNoRequest(t *testing.T) {
	for _, start := range starts {
		for kept := Probe; kept < closed; kept++ {
			l := NewLog(start)
			seq := l.Open(Request{Purpose: kept, Member: "slow"})
			most := 0
			for p := Probe; p < closed; p++ {
				most += limits[p]
				for range limits[p] + limits[closed] {
					if other := l.Open(Request{Purpose: p}); p == kept {
						l.Close(other)
					}
				}
			}
			if r := l.Find(seq); r.Purpose != kept || r.Member != "slow" {
				t.Errorf("the request with purpose %d has become %+v", kept, r)
			}
			if want := most - limits[kept] + 1 + limits[closed]; len(l.entries) != want {
				t.Errorf("%d entries, want %d", len(l.entries), want)
			}
		}
	}
}

func TestAgesOfARequest(t *testing.T) {
	for _, start := range starts {
		for period, recentFor := range map[time.Duration]int{time.Second: 4, 2 * time.Second: 2, 9 * time.Second: 2} {
			l := NewLog(start)
			l.NotePeriod(0, time.Second)
			seq := l.Next()
			for age := range 20 {
				got := [...]bool{l.Late(seq), l.Overdue(seq), l.Recent(seq), l.Knows(seq)}
				if want := [...]bool{age >= 2, age >= 2 && age < 16, age < recentFor, age < 16}; got != want {
					t.Errorf("from %d, after %d periods of %v: late, overdue, recent, known = %v, want %v", start, age, period, got, want)
				}
				if fresh := l.Next(); l.Overdue(fresh) || l.Knows(fresh+1) {
					t.Errorf("%d is overdue, or the next number is known", fresh)
				}
				l.NotePeriod(time.Duration(age+1)*period, time.Second)
			}
		}
	}
}

func TestRequestBeforeAPauseStaysStale(t *testing.T) {
	l := NewLog(1)
	before := l.Next()
	l.NotePause()
	after := l.Next()
	l.NotePeriod(time.Second, time.Second)
	if l.Recent(before) || !l.Recent(after) {
		t.Errorf("recent before the pause: %t, after it: %t", l.Recent(before), l.Recent(after))
	}
}

func TestOnlyOpenRequestsOutlastABurst(t *testing.T) {
	l := NewLog(1)
	probe := l.Open(Request{Purpose: Probe})
	for range 100 {
		l.Open(Request{Purpose: FinalProbe})
		l.Open(Request{Purpose: Agreement})
	}
	for range knownPeriods {
		l.NotePeriod(0, time.Second)
	}
	if l.Find(probe).Purpose != Probe || l.counts != [len(limits)]int{Probe: 1} || cap(l.entries) > keepEntries {
		t.Errorf("counts %v, capacity %d", l.counts, cap(l.entries))
	}
}
