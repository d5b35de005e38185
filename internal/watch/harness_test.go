package watch_test

import (
	"fmt"
	"iter"
	"slices"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/watch"
	"github.com/swim-go/swim/wire"
)

// members is a membership that only the test changes. The first one is the local
// one.
type members struct {
	all     []wire.Member
	trips   map[string]time.Duration
	blocked bool
	scans   int // calls of Members
}

func (m *members) Local() wire.Member { return m.all[0] }

func (m *members) Peer(name string) (wire.Member, bool) {
	i := slices.IndexFunc(m.all, func(o wire.Member) bool { return o.Name == name })
	if i < 0 {
		return wire.Member{}, false
	}
	return m.all[i], true
}

func (m *members) Peers(dst []wire.Member, n int) []wire.Member {
	for _, o := range m.all[1:] {
		if protocol.Live(o.State) && n > 0 {
			dst = append(dst, o)
			n--
		}
	}
	return dst
}

func (m *members) Members() iter.Seq[wire.Member] {
	m.scans++
	return slices.Values(m.all)
}

func (m *members) RoundTrip(name string) (smoothed, deviation time.Duration, ok bool) {
	trip, ok := m.trips[name]
	return trip, 0, ok
}

func (m *members) BlocksPackets(string) bool { return m.blocked }

// bench drives one Machine, and plays the processes and hosts around it. All
// responses take a millisecond.
type bench struct {
	t       testing.TB
	m       *watch.Machine
	members members
	now     time.Duration
	later   []event
	log     []watch.Action // those that are no streams
	dials   int
	hang    time.Duration     // until a dial counts as Hung
	ids     map[string]uint32 // of the open watches

	// dial is the result of a stream to a member, and busy the time until it
	// answers a ping, or dead. The default is a process that lives.
	dial func(name string) (watch.Result, uint64)
	busy func(name string) time.Duration
	// finding is the result of the looks of other members, 0 for none.
	finding func(asked string) uint32
	// heard gets the packets that are no requests.
	heard func(to string, msg *wire.Message)
}

// event is something that happens later.
type event struct {
	at time.Duration
	do func()
}

const (
	trip = time.Millisecond
	// dead is the time until a process that has ended answers.
	dead = time.Hour
)

func newBench(t testing.TB, others int, options ...func(*watch.Config)) *bench {
	return newBenchWith(t, others, func(*bench) {}, options...)
}

// newBenchWith calls begin before anything happens.
func newBenchWith(t testing.TB, others int, begin func(*bench), options ...func(*watch.Config)) *bench {
	b := &bench{t: t, ids: make(map[string]uint32)}
	b.dial = func(string) (watch.Result, uint64) { return watch.Greeted, 1 }
	b.busy = func(string) time.Duration { return 0 }
	b.finding = func(string) uint32 { return 0 }
	b.heard = func(string, *wire.Message) {}
	b.members.all = []wire.Member{member("self", 0)}
	cfg := watch.Config{Members: &b.members}
	for _, option := range options {
		option(&cfg)
	}
	b.m = watch.New(cfg, 0)
	begin(b)
	for i := range others {
		b.change(member(fmt.Sprint("m", i+1), i+1))
	}
	b.pass(2 * time.Second)
	return b
}

// member returns a live member on a host of its own.
func member(name string, host int) wire.Member {
	return wire.Member{Name: name, Addr: fmt.Sprintf("10.0.0.%d:7946", host+1), Epoch: 1, State: wire.Alive}
}

// change adds or changes a member.
func (b *bench) change(after wire.Member) {
	var before wire.Member
	if i := slices.IndexFunc(b.members.all, func(o wire.Member) bool { return o.Name == after.Name }); i < 0 {
		b.members.all = append(b.members.all, after)
	} else {
		before, b.members.all[i] = b.members.all[i], after
	}
	b.m.MemberChanged(b.now, &before, &after)
}

func (b *bench) after(d time.Duration, do func()) { b.later = append(b.later, event{b.now + d, do}) }

// pass lets time pass.
func (b *bench) pass(d time.Duration) {
	b.t.Helper()
	end := b.now + d
	for range 100_000 {
		next := b.m.Deadline()
		i := -1
		for j := range b.later {
			if b.later[j].at < next || b.later[j].at == next && i < 0 {
				next, i = b.later[j].at, j
			}
		}
		if next > end {
			b.now = end
			return
		}
		b.now = max(b.now, next)
		if i >= 0 {
			do := b.later[i].do
			b.later = slices.Delete(b.later, i, i+1)
			do()
		} else {
			b.m.Tick(b.now)
			b.react()
		}
	}
	b.t.Fatalf("the Machine is busy for ever at %v", b.now)
}

// react plays those that the outputs of the last input concern.
func (b *bench) react() {
	for _, a := range slices.Clone(b.m.Actions()) {
		switch a.Kind {
		case watch.Dial, watch.Greet:
			b.dials++
			result, epoch := b.dial(a.Name)
			if result == watch.Greeted && a.Kind == watch.Dial {
				b.ids[a.Name] = a.ID
			}
			took := trip
			if result == watch.Hung {
				took += b.hang
			}
			b.after(took, func() {
				b.m.Dialed(b.now, a.ID, result, epoch)
				b.react()
			})
		case watch.Close:
		default:
			b.log = append(b.log, a)
		}
	}
	for _, p := range slices.Clone(b.m.Packets()) {
		to := b.nameAt(p.To)
		delay := trip
		response := wire.Message{Seq: p.Msg.Seq, Target: p.Msg.Target, Sender: wire.Sender{Name: to, Epoch: 1}}
		switch p.Msg.Kind {
		case protocol.Ping:
			delay += b.busy(to)
			response.Kind = protocol.Ack
		case protocol.Look:
			finding := b.finding(to)
			if finding == 0 {
				continue
			}
			response.Kind = protocol.Looked
			*protocol.Finding(&response) = finding
		default:
			b.heard(p.To, p.Msg)
			continue
		}
		b.after(delay, func() { b.receive(p.To, &response) })
	}
}

func (b *bench) receive(from string, msg *wire.Message) {
	b.m.Receive(b.now, step.Path{Addr: from}, msg)
	b.react()
}

func (b *bench) nameAt(addr string) string {
	i := slices.IndexFunc(b.members.all, func(o wire.Member) bool { return o.Addr == addr })
	return b.members.all[i].Name
}

// end ends the watch of a member.
func (b *bench) end(name string, by watch.End) {
	b.m.Ended(b.now, b.ids[name], by)
	b.react()
}

// victim returns a member that is watched.
func (b *bench) victim() string {
	b.t.Helper()
	if b.m.Stats().Watches == 0 {
		b.t.Fatal("no watches")
	}
	for _, o := range b.members.all {
		if b.ids[o.Name] != 0 {
			return o.Name
		}
	}
	return ""
}
