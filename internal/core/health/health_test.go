package health_test

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core/health"
	"github.com/swim-go/swim/wire"
)

const (
	ms = time.Millisecond
	s  = time.Second
)

// start returns the health of a node that has heard member 1 at 10 s.
func start() *health.Local {
	h := health.New(health.Config{Period: s, Timeout: 500 * ms, MaxScore: 3}, 10*s)
	h.NoteMessage(1, false)
	return &h
}

func TestScoreExtendsTimeoutsWithinItsLimits(t *testing.T) {
	h := start()
	for i, want := range []time.Duration{2 * s, 3 * s, 4 * s, 4 * s} {
		if h.NoteSlow(); h.Patience(s) != want {
			t.Errorf("after %d signs: %v, want %v", i+1, h.Patience(s), want)
		}
	}
	for range 5 {
		h.NoteAck()
	}
	if h.Score() != 0 {
		t.Errorf("score %d after more acks than signs", h.Score())
	}
}

func TestIsolationSuspendsTheScoreAndAnAnswerResetsIt(t *testing.T) {
	h := start()
	h.NoteSlow()
	if h.NoteIsolated(); h.Patience(s) != s {
		t.Errorf("an isolated node waits %v", h.Patience(s))
	}
	if h.NoteMessage(2, false); !h.Isolated() || h.LastSender() != 2 {
		t.Errorf("after a message: %+v", h)
	}
	if h.NoteAnswer(); h.Isolated() || h.Score() != 0 {
		t.Errorf("after an answer: %+v", h)
	}
}

func TestLateTimerIsAPauseAndNoSilence(t *testing.T) {
	h := start()
	if h.Advance(11*s+124*ms, 11*s); h.Lagging() {
		t.Error("less than a quarter of the timeout is a pause")
	}
	h.Advance(15*s, 12*s)
	if !h.Lagging() || h.Silence() != 2*s {
		t.Errorf("after a pause of 3 s in 5 s: silence %v in %+v", h.Silence(), h)
	}
	if h.Advance(16*s, 16*s); h.Lagging() {
		t.Error("it still lags a period later")
	}
}

func TestMuteNodeIsStuckOnlyIfItHearsNothing(t *testing.T) {
	for _, hears := range []bool{false, true} {
		h := start()
		h.SetMute(true)
		for now := 10 * s; now <= 12*s; now += 100 * ms {
			if h.Advance(now, now); hears {
				h.NoteMessage(1, false)
			}
		}
		if h.StuckSince(11*s) == hears || h.Unanswered()-h.Ignored() != 2*s {
			t.Errorf("hears=%v: stuck=%v, unanswered for %v", hears, h.StuckSince(11*s), h.Ignored())
		}
	}
}

func TestOnlyAPacketUnblocksPackets(t *testing.T) {
	h := start()
	if h.NoteStreamAck(); h.PacketsBlocked() {
		t.Error("blocked after one probe")
	}
	h.NoteStreamAck()
	if h.NoteMessage(1, true); !h.PacketsBlocked() {
		t.Error("not blocked after two probes and a stream")
	}
	if h.NoteMessage(1, false); h.PacketsBlocked() {
		t.Error("blocked after a packet")
	}
}

func TestCongestionTakesTwoLateMembers(t *testing.T) {
	for _, test := range []struct {
		name   string
		second wire.Ref
		want   bool
	}{
		{"two members", 2, true},
		{"the same member", 1, false},
		{"no member", wire.Self, false},
	} {
		h := start()
		h.NoteLate()
		h.NoteMessage(test.second, false)
		if h.NoteLate(); h.Congested() != test.want {
			t.Errorf("%s: congested=%v", test.name, h.Congested())
		}
	}
}

func TestOnlyRepeatedPausesDelayResponses(t *testing.T) {
	h := start()
	if h.NotePause(time.Minute); !h.Congested() || h.Patience(s) != s {
		t.Errorf("after one pause: congested=%v, patience %v", h.Congested(), h.Patience(s))
	}
	h.NotePause(time.Minute)
	if until, delay := h.Congestion(); until != 29*s || delay != 2*s || h.Patience(s) != 3*s {
		t.Errorf("after two: until %v, delay %v, patience %v", until, delay, h.Patience(s))
	}
	if h.Advance(29*s, 29*s); h.Congested() || h.Patience(s) != s {
		t.Error("it does not end")
	}
}

func TestBudgetFollowsCongestion(t *testing.T) {
	h, now := start(), 10*s
	pass := func(periods int) {
		for range periods {
			now += s
			h.Advance(now, now)
		}
	}
	want := func(when string, questions int, overloaded bool) {
		t.Helper()
		if h.Budget() != questions || h.Overloaded() != overloaded {
			t.Errorf("%s: %d questions, overloaded %v; want %d, %v", when, h.Budget(), h.Overloaded(), questions, overloaded)
		}
	}
	h.NoteExtraProbe()
	h.NoteExtraProbe()
	h.NoteExtraAck()
	want("with one question open", 127, false)
	pass(1)
	h.NotePause(time.Minute)
	want("after one pause", 128, false)
	h.NotePause(s)
	h.NoteExtraProbe()
	h.NoteExtraAck()
	want("after a second one, when answers cost too", 13, true)
	h.NotePause(s)
	pass(11)
	want("at the end of the congestion", 3, true)
	pass(10)
	want("ten periods later, without any answer", 33, false)
	pass(60)
	want("in the end", 128, false)
}
