package directory

import (
	"fmt"
	"strings"
	"testing"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// member returns a Member from state, epoch and metadata; state 0 is none.
func member(state wire.State, epoch uint64, meta string) wire.Member {
	if state == 0 {
		return wire.Member{Name: "m"}
	}
	return wire.Member{Name: "m", Addr: "m:1", State: state, Epoch: epoch, Meta: meta}
}

// TestDiffTruthTable goes through every pair of states, in one life and across
// two, with the metadata changed and not.
func TestDiffTruthTable(t *testing.T) {
	// Rows are before, columns are after, a letter per event: Joined,
	// Updated, Suspected, Recovered, Failed, Left.
	same := map[wire.State][]string{
		//        none   alive suspect failed left
		0:            {"", "J", "JS", "", ""},
		wire.Alive:   {"F", "", "S", "F", "L"},
		wire.Suspect: {"F", "R", "", "F", "L"},
		wire.Failed:  {"", "J", "JS", "", ""},
		wire.Left:    {"", "J", "JS", "", ""},
	}
	restarted := map[wire.State][]string{
		0:            {"", "J", "JS", "", ""},
		wire.Alive:   {"F", "FJ", "FJS", "F", "L"},
		wire.Suspect: {"F", "FJ", "FJS", "F", "L"},
		wire.Failed:  {"", "J", "JS", "", ""},
		wire.Left:    {"", "J", "JS", "", ""},
	}
	letters := map[EventKind]string{
		EventJoined: "J", EventUpdated: "U", EventSuspected: "S", EventRecovered: "R", EventFailed: "F", EventLeft: "L",
	}
	for before, columns := range same {
		for i, after := range []wire.State{0, wire.Alive, wire.Suspect, wire.Failed, wire.Left} {
			for _, epoch := range []uint64{1, 2} {
				for _, meta := range []string{"old", "new"} {
					want := columns[i]
					switch {
					case epoch == 2:
						want = restarted[before][i]
					case meta == "new" && protocol.Live(before) && protocol.Live(after):
						want = "U" + want
					}
					var got strings.Builder
					c := Change{before: member(before, 1, "old"), after: member(after, epoch, meta), reason: protocol.Accused, by: "x"}
					for _, e := range c.Events() {
						got.WriteString(letters[e.Kind])
					}
					if got.String() != want {
						t.Errorf("%v -> %v, epoch 1 -> %d, meta %s: %q, want %q", before, after, epoch, meta, got.String(), want)
					}
				}
			}
		}
	}
}

func TestDiffTellsWhy(t *testing.T) {
	for _, test := range []struct {
		before, after wire.Member
		reason        protocol.Reason
		want          string
	}{
		{member(0, 0, ""), member(wire.Alive, 1, ""), protocol.Announced, "joined( alive 1)"},
		{member(0, 0, ""), member(wire.Suspect, 1, ""), protocol.Accused, "joined( suspect 1) suspected(reported by another member by x suspect 1)"},
		{member(wire.Failed, 1, ""), member(wire.Alive, 1, ""), protocol.Refuted, "joined(refuted the suspicion alive 1)"},
		{member(wire.Failed, 1, ""), member(wire.Alive, 2, ""), protocol.Announced, "joined(restarted alive 2 new process)"},
		{member(wire.Left, 1, ""), member(wire.Suspect, 2, ""), protocol.Accused, "joined(restarted suspect 2 new process) suspected(reported by another member by x suspect 2)"},
		{member(wire.Suspect, 1, ""), member(wire.Alive, 1, ""), protocol.Refuted, "recovered(refuted the suspicion by x alive 1)"},
		{member(wire.Alive, 1, ""), member(wire.Suspect, 1, "m"), protocol.ProbeFailed, "updated( suspect 1) suspected(no response to probes by x suspect 1)"},
		{member(wire.Suspect, 1, ""), member(wire.Failed, 1, ""), protocol.Expired, "failed(no response to the suspicion by x failed 1)"},
		{member(wire.Alive, 1, ""), member(wire.Left, 1, ""), protocol.Announced, "left( by x left 1)"},
		{member(wire.Suspect, 1, ""), member(wire.Alive, 2, ""), protocol.Announced, "failed(restarted failed 1 new process) joined(restarted alive 2 new process)"},
	} {
		var got []string
		for _, e := range (&Change{before: test.before, after: test.after, reason: test.reason, by: "x"}).Events() {
			by := ""
			if e.By != "" {
				by = " by " + e.By
			}
			restarted := ""
			if e.Restarted {
				restarted = " new process"
			}
			got = append(got, fmt.Sprintf("%v(%s%s %v %d%s)", e.Kind, e.Reason, by, e.Member.State, e.Member.Epoch, restarted))
		}
		if s := strings.Join(got, " "); s != test.want {
			t.Errorf("%+v -> %+v: %s\nwant %s", test.before, test.after, s, test.want)
		}
	}
}

func TestDiffSeesNewAddress(t *testing.T) {
	before, after := member(wire.Alive, 1, ""), member(wire.Alive, 1, "")
	after.Addr = "elsewhere:1"
	events := (&Change{before: before, after: after, reason: protocol.Announced}).Events()
	if len(events) != 1 || events[0].Kind != EventUpdated || events[0].Member.Addr != "elsewhere:1" {
		t.Errorf("a new address gives %+v", events)
	}
}

func TestEventKindsHaveNames(t *testing.T) {
	for _, k := range []EventKind{EventJoined, EventUpdated, EventSuspected, EventRecovered, EventFailed, EventLeft, EventIsolated, EventReconnected, EventDeclaredFailed, EventConflict} {
		if s := k.String(); strings.HasPrefix(s, "EventKind(") || s == "" {
			t.Errorf("kind %d is called %q", k, s)
		}
	}
	if s := EventKind(0).String(); s != "EventKind(0)" {
		t.Errorf("the invalid kind is called %q", s)
	}
}
