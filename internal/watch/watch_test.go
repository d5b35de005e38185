package watch_test

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/watch"
)

// situation is what a watcher sees of a process, in milliseconds since the end
// of its stream.
type situation struct {
	end    watch.End
	dial   func(ms int) watch.Result
	epoch  uint64        // of the process that greets, 1 by default
	busy   time.Duration // until the process answers pings, or dead
	others int           // members that are neither self nor the victim, 4 by default
	found  uint32        // by the others

	config  func(*watch.Config)
	blocked bool // see Members.BlocksPackets
	mute    bool // it never responded to packets

	want     watch.ActionKind // 0 for none
	from, to int              // when it has to come
}

func always(r watch.Result) func(int) watch.Result { return func(int) watch.Result { return r } }

// first returns r until a time, and then next.
func first(r watch.Result, until int, next watch.Result) func(int) watch.Result {
	return func(ms int) watch.Result {
		if ms < until {
			return r
		}
		return next
	}
}

var refused = always(watch.Refused)

func oneWay(c *watch.Config) { c.OneWay = true }

// Only the end of a process is reported as one.
func TestSituations(t *testing.T) {
	const confirmed, lives = protocol.Gone, protocol.Living
	for name, s := range map[string]situation{
		"killed":                     {end: watch.FIN, dial: refused, busy: dead, found: confirmed, want: watch.Crashed, from: 50, to: 60},
		"killed with many files":     {end: watch.FIN, dial: first(watch.Dropped, 14, watch.Refused), busy: dead, found: confirmed, want: watch.Crashed, from: 60, to: 90},
		"pod deleted":                {end: watch.FIN, dial: first(watch.Refused, 2, watch.Silent), busy: dead, found: confirmed, want: watch.Crashed, from: 50, to: 60},
		"killed, others know better": {end: watch.FIN, dial: refused, busy: dead, found: lives, want: watch.Probe, from: 2000, to: 2100},
		"killed, others are silent":  {end: watch.FIN, dial: refused, busy: dead, want: watch.Suspect, from: 1000, to: 1000},
		"restarts slowly":            {end: watch.FIN, dial: first(watch.Refused, 70, watch.Hung), busy: dead, want: watch.Suspect, from: 750, to: 810},
		"restarted at once":          {end: watch.FIN, dial: first(watch.Refused, 10, watch.Greeted), epoch: 2, busy: dead, found: confirmed},
		"restarted before the FIN":   {end: watch.FIN, dial: always(watch.Greeted), epoch: 2, busy: dead, found: confirmed},
		"leaves":                     {end: watch.Goodbye, dial: refused, busy: dead, found: confirmed, want: watch.Probe, from: 2000, to: 2100},

		"firewall resets TCP":                     {end: watch.Reset, dial: refused, found: confirmed},
		"firewall rejects all":                    {end: watch.Reset, dial: refused, busy: dead, found: confirmed, want: watch.Probe, from: 50, to: 60},
		"no descriptors here":                     {end: watch.FIN, dial: always(watch.Unable), busy: dead, found: confirmed},
		"accept queue full":                       {end: watch.FIN, dial: always(watch.Silent), busy: dead, found: confirmed},
		"no descriptors there":                    {end: watch.FIN, dial: always(watch.Hung), found: confirmed},
		"proxy holds streams of a dead process":   {end: watch.FIN, dial: always(watch.Hung), busy: dead, found: confirmed, want: watch.Suspect, from: 750, to: 810},
		"proxy holds streams, process busy":       {end: watch.FIN, dial: always(watch.Hung), busy: 700 * time.Millisecond},
		"reset, then streams hang":                {end: watch.Reset, dial: always(watch.Hung), busy: dead, found: confirmed},
		"proxy closes the stream":                 {end: watch.FIN, dial: always(watch.Greeted), found: confirmed},
		"proxy before a dead process":             {end: watch.FIN, dial: always(watch.Dropped), busy: dead, found: confirmed, want: watch.Suspect, from: 750, to: 810},
		"proxy killed":                            {end: watch.FIN, dial: refused, found: confirmed},
		"proxy killed, process busy":              {end: watch.FIN, dial: refused, busy: 45 * time.Millisecond, found: confirmed},
		"proxy killed, process busy, unconfirmed": {end: watch.FIN, dial: refused, busy: 700 * time.Millisecond},

		"alone, killed":                     {others: -1, end: watch.FIN, dial: refused, busy: dead, want: watch.CrashedUnseen, from: 700, to: 760},
		"alone, proxy killed, process busy": {others: -1, end: watch.FIN, dial: refused, busy: 680 * time.Millisecond},

		"direct":              {config: oneWay, end: watch.DirectFIN, dial: refused, busy: dead, found: confirmed, want: watch.Crashed, from: 50, to: 60},
		"direct, ping lost":   {config: oneWay, mute: true, end: watch.DirectFIN, dial: refused, busy: dead, found: confirmed, want: watch.Crashed, from: 50, to: 60},
		"direct, alone":       {config: oneWay, others: -1, end: watch.DirectFIN, dial: refused, busy: dead, want: watch.CrashedUnseen, from: 700, to: 760},
		"direct, unconfirmed": {config: oneWay, end: watch.DirectFIN, dial: refused, busy: dead, want: watch.Suspect, from: 1000, to: 1000},
		"direct, greets":      {config: oneWay, end: watch.DirectFIN, dial: always(watch.Greeted), busy: dead, found: confirmed},
		"direct, acks":        {config: oneWay, end: watch.DirectFIN, dial: refused, found: confirmed},

		"streams only":       {config: oneWay, end: watch.FIN, dial: refused, busy: dead, found: confirmed, want: watch.Suspect, from: 50, to: 60},
		"packets blocked":    {blocked: true, end: watch.FIN, dial: refused, busy: dead, found: confirmed, want: watch.Suspect, from: 50, to: 60},
		"packets never came": {mute: true, end: watch.FIN, dial: refused, busy: dead, found: confirmed, want: watch.Suspect, from: 50, to: 60},
	} {
		t.Run(name, func(t *testing.T) { s.run(t) })
	}
}

func (s *situation) run(t *testing.T) {
	if s.others == 0 {
		s.others = 4
	}
	var options []func(*watch.Config)
	if s.config != nil {
		options = append(options, s.config)
	}
	b := newBenchWith(t, 1+max(s.others, 0), func(b *bench) {
		if s.mute {
			b.busy = func(string) time.Duration { return dead }
		}
	}, options...)
	b.members.blocked = s.blocked
	victim, began := b.victim(), b.now
	ms := func() int { return int((b.now - began) / time.Millisecond) }
	b.dial = func(name string) (watch.Result, uint64) {
		if name == victim {
			return s.dial(ms()), max(s.epoch, 1)
		}
		return watch.Greeted, 1
	}
	b.busy = func(name string) time.Duration {
		if name == victim {
			return max(began+s.busy-b.now, 0)
		}
		return 0
	}
	b.finding = func(string) uint32 { return s.found }
	b.end(victim, s.end)
	for range 2200 {
		if len(b.log) > 0 {
			break
		}
		b.pass(time.Millisecond)
	}
	switch {
	case s.want == 0 && len(b.log) > 0:
		t.Errorf("after %d ms: %+v, want nothing", ms(), b.log)
	case s.want == 0:
	case len(b.log) != 1 || b.log[0].Kind != s.want || b.log[0].Name != victim || b.log[0].Epoch != 1 || ms() < s.from || ms() > s.to:
		t.Errorf("after %d ms: %+v, want kind %d after %d to %d ms", ms(), b.log, s.want, s.from, s.to)
	}
}

// The port of an address that a member has given up is closed, and the member
// lives.
func TestMovedMemberIsNoCrash(t *testing.T) {
	b := newBench(t, 5)
	victim := b.victim()
	b.dial = func(string) (watch.Result, uint64) { return watch.Refused, 0 }
	b.busy = func(string) time.Duration { return dead }
	b.finding = func(string) uint32 { return protocol.Gone }
	b.end(victim, watch.FIN)
	b.pass(40 * time.Millisecond)
	moved, _ := b.members.Peer(victim)
	moved.Addr = "10.0.0.99:7946"
	moved.Incarnation++
	b.dial = func(string) (watch.Result, uint64) { return watch.Greeted, 1 }
	b.busy = func(string) time.Duration { return 0 }
	b.change(moved)
	b.pass(3 * time.Second)
	if len(b.log) > 0 {
		t.Errorf("%+v", b.log)
	}
}
