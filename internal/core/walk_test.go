package core_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/disseminator"
	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/selector"
	"github.com/swim-go/swim/wire"
)

var (
	walksFlag = flag.Uint64("walks", 300, "the number of random walks of TestWalks")
	walkFlag  = flag.Int64("walk", -1, "run only the random walk with this seed")
)

// Two to four Machines receive their inputs in random order: messages late, twice
// or not at all, ticks, and commands. Processes end and start again. Then the
// network is perfect, and all that can find each other have to agree.
func TestWalks(t *testing.T) {
	testenv.Long(t)
	first, count := testenv.FirstSeed(), *walksFlag
	if *walkFlag >= 0 {
		first, count = uint64(*walkFlag), 1
	}
	changes, failures := 0, 0
	for seed := first; seed < first+count; seed++ {
		w := newWalk(seed)
		w.run()
		changes += w.checker.Transitions
		if w.problem == "" {
			continue
		}
		t.Errorf("walk %d: %s\nreplay: go test ./internal/core -run TestWalks -v -walk %d", seed, w.problem, seed)
		if *walkFlag >= 0 {
			for _, line := range w.log {
				t.Log(line)
			}
		}
		if failures++; failures == 5 {
			break
		}
	}
	if failures == 0 && count > 10 && changes < int(count)*10 {
		t.Errorf("%d changes of members in %d walks: nothing happens", changes, count)
	}
}

// walk is one random walk.
type walk struct {
	rng      *rand.Rand
	now      time.Duration
	machines []*walker
	flight   []transit // messages under way
	streams  bool
	loss     float64  // the probability that a message is lost, or a stream fails
	haste    float64  // the probability that a message arrives before time goes on
	side     []bool   // of each machine, while the network is cut in two
	calm     bool     // the network is perfect
	leavers  []uint64 // the epochs of the processes that have begun to leave

	codec   codec.Msgpack
	checker *sim.Checker
	problem string
	log     []string
}

// walker is a process, or a process that has ended.
type walker struct {
	name    string
	m       *core.Machine
	life    int
	up      bool
	leaving bool
	left    bool                     // Leave has ended
	joins   map[uint32]time.Duration // those that have not ended, and their start
}

// transit is a message under way, or the failure of a stream.
type transit struct {
	from, to *walker
	life     int // of the process at the end of the stream, for responses
	data     []byte
	stream   bool
	response bool
	failed   bool
	kind     uint8 // of the request on the stream
	seq      uint32
}

func newWalk(seed uint64) *walk {
	w := &walk{rng: rand.New(rand.NewPCG(seed, 1))}
	w.checker = sim.NewChecker(func(problem string) { w.fail("%s", problem) })
	w.checker.MaxRate = 1000
	w.streams = w.rng.IntN(2) == 0
	w.loss = []float64{0, 0.1, 0.3}[w.rng.IntN(3)]
	w.haste = []float64{0.6, 0.9, 0.97}[w.rng.IntN(3)]
	for i := range 2 + w.rng.IntN(3) {
		w.machines = append(w.machines, &walker{name: string(rune('a' + i))})
	}
	return w
}

func (w *walk) fail(format string, args ...any) {
	if w.problem == "" {
		w.problem = fmt.Sprintf("at %v: ", w.now) + fmt.Sprintf(format, args...)
	}
}

func (w *walk) logf(format string, args ...any) {
	if *walkFlag >= 0 {
		w.log = append(w.log, fmt.Sprintf("%v ", w.now)+fmt.Sprintf(format, args...))
	}
}

func (w *walk) run() {
	for _, x := range w.machines {
		w.start(x)
	}
	for range 200 + w.rng.IntN(400) {
		switch {
		case w.problem != "":
			return
		case w.rng.IntN(40) == 0:
			w.command(w.machines[w.rng.IntN(len(w.machines))])
		case len(w.flight) > 0 && w.rng.Float64() < w.haste:
			w.deliver(w.rng.IntN(len(w.flight)))
		default:
			w.tick()
		}
	}
	w.settle()
}

// command is one thing that users and operators do.
func (w *walk) command(x *walker) {
	switch w.rng.IntN(8) {
	case 0:
		if x.up {
			w.stop(x)
		}
	case 1: // at once, before anything else happens
		if x.up {
			w.stop(x)
		}
		w.start(x)
	case 2, 3:
		if !x.up {
			w.start(x)
		} else if !x.leaving {
			w.join(x)
		}
	case 4:
		if x.up && !x.leaving && w.rng.IntN(2) == 0 {
			w.logf("%s leaves", x.name)
			x.leaving = true
			w.leavers = append(w.leavers, x.m.Local().Epoch)
			x.m.Leave(w.now)
			w.collect(x, false)
		}
	case 5:
		if x.up && !x.leaving {
			x.m.SetMeta(w.now, fmt.Sprint(w.rng.IntN(100)))
			w.collect(x, false)
		}
	case 6:
		w.side = make([]bool, len(w.machines))
		for i := range w.side {
			w.side[i] = w.rng.IntN(2) == 0
		}
		w.logf("cut: %v", w.side)
	case 7:
		w.side = nil
		w.logf("healed")
	}
}

// cut reports whether the network is cut between two processes.
func (w *walk) cut(x, y *walker) bool {
	return w.side != nil && w.side[slices.Index(w.machines, x)] != w.side[slices.Index(w.machines, y)]
}

func (w *walk) start(x *walker) {
	w.now++ // so that each life has an epoch of its own
	x.life++
	x.up, x.leaving, x.left, x.joins = true, false, false, make(map[uint32]time.Duration)
	w.logf("%s starts", x.name)
	x.m = core.New(core.Config{
		Params: params.LAN(), Name: x.name, Addr: coretest.Addr(x.name), Epoch: uint64(w.now), Seed: w.rng.Uint64(), Rollbacks: true,
		Selector: new(selector.RoundRobin), Disseminator: new(disseminator.Piggyback),
		MessageSize: w.codec.Size, UpdateSize: w.codec.UpdateSize,
		PacketBytes: coretest.Budget, Streams: w.streams, MaxMembers: 16,
	}, w.now)
	w.collect(x, false)
	if w.rng.IntN(4) > 0 {
		w.join(x)
	}
}

func (w *walk) stop(x *walker) {
	w.logf("%s ends", x.name)
	x.up = false
}

func (w *walk) join(x *walker) {
	seed := w.machines[w.rng.IntN(len(w.machines))]
	w.logf("%s joins %s", x.name, seed.name)
	x.joins[x.m.Join(w.now, coretest.Addr(seed.name))] = w.now
	w.collect(x, false)
}

// tick lets time go on until a Machine has something to do.
func (w *walk) tick() {
	var next *walker
	for _, x := range w.machines {
		if x.up && (next == nil || x.m.Deadline() < next.m.Deadline()) {
			next = x
		}
	}
	if next == nil || next.m.Deadline() > w.now+time.Second { // all have left
		w.now += time.Second
		return
	}
	w.now = max(w.now, next.m.Deadline())
	next.m.Tick(w.now)
	w.collect(next, true)
}

// deliver ends the way of a message, in one way or another.
func (w *walk) deliver(i int) {
	l := w.flight[i]
	if w.calm || l.stream || w.rng.IntN(10) > 0 { // otherwise it arrives again
		w.flight = slices.Delete(w.flight, i, i+1)
	}
	to := l.to
	switch {
	case l.failed:
		w.breakStream(l)
		return
	case !w.calm && w.rng.Float64() < w.loss, w.cut(l.from, to), !to.up, l.response && l.stream && to.life != l.life:
		if l.stream { // the process that opened it is told
			w.failStream(l)
		}
		return
	}
	var msg wire.Message
	if err := w.codec.Decode(&msg, slices.Clone(l.data)); err != nil {
		w.fail("%s sent what cannot be decoded: %v", l.from.name, err)
		return
	}
	w.logf("%s receives %v of %s", to.name, msg.Kind, l.from.name)
	before := len(w.flight)
	to.m.Receive(w.now, step.Path{Addr: coretest.Addr(l.from.name), Stream: l.stream, Bytes: len(l.data)}, &msg)
	w.collect(to, false)
	if l.stream && !l.response {
		w.answer(l, before)
	}
}

// answer makes the response to a request over a stream, if there is one, arrive
// on that stream.
func (w *walk) answer(request transit, from int) {
	for i := from; i < len(w.flight); i++ {
		if l := &w.flight[i]; l.stream && l.response && l.to == request.from {
			l.life, l.kind, l.seq = request.life, request.kind, request.seq
			return
		}
	}
	if hasResponse(request.kind) {
		w.failStream(request)
	}
}

func hasResponse(kind uint8) bool {
	return kind == protocol.Ping || kind == protocol.Sync || kind == protocol.Fetch || kind == protocol.User
}

// failStream sends word of a broken stream to the process that opened it.
func (w *walk) failStream(l transit) {
	opener := l.from
	if l.response {
		opener = l.to
	}
	w.flight = append(w.flight, transit{to: opener, life: l.life, failed: true, stream: true, kind: l.kind, seq: l.seq})
}

// breakStream tells a Machine that its stream failed, as a Node does.
func (w *walk) breakStream(l transit) {
	x := l.to
	if !x.up || x.life != l.life {
		return
	}
	if l.kind == protocol.Sync {
		delete(x.joins, l.seq)
		x.m.Abandon(w.now, l.seq)
	} else {
		x.m.Unsent(w.now, l.seq, step.Dropped)
	}
	w.collect(x, false)
}

// collect takes the outputs of a Machine's last input, and judges them.
func (w *walk) collect(x *walker, ticked bool) {
	w.checker.Local(x.name, x.life, x.leaving, x.m.Local())
	if ticked {
		w.checker.Tick(x.name, w.now, x.m.Deadline())
	}
	for _, e := range x.m.Events() {
		w.checker.Event(x.name, &e)
		switch e.Kind {
		case step.Changed:
			w.logf("%s: %s is %v and was %v", x.name, e.After.Name, e.After.State, e.Before.State)
		case step.Synced, step.Unanswered, step.Refused, step.Looped:
			delete(x.joins, e.Seq)
		case step.Departed:
			if x.left {
				w.fail("the departure of %s ended twice", x.name)
			}
			x.left = true
		}
	}
	for seq, began := range x.joins {
		if w.now-began > time.Minute {
			w.fail("join %d of %s has not ended after %v", seq, x.name, w.now-began)
		}
	}
	for _, p := range x.m.Packets() {
		w.checker.Rate(x.name, w.now)
		w.checker.Packet(x.name, &p, coretest.Budget, w.codec.Size(p.Msg))
		i := slices.IndexFunc(w.machines, func(to *walker) bool { return coretest.Addr(to.name) == p.To })
		data, err := w.codec.Append(nil, p.Msg)
		if i < 0 || err != nil {
			w.fail("%s sends %v to %q: %v", x.name, p.Msg.Kind, p.To, err)
			return
		}
		w.flight = append(w.flight, transit{
			from: x, to: w.machines[i], life: x.life, data: data,
			stream: p.Stream, response: p.Reply, kind: p.Msg.Kind, seq: p.Msg.Seq,
		})
	}
}

// Times of the calm at the end.
const (
	// meetLimit is the time until all agree. A failed member is contacted every
	// ten seconds, and there may be three.
	meetLimit = 2 * time.Minute
	// longestProbation is more than the longest wait of a member that was declared
	// failed again and again.
	longestProbation = 15 * time.Minute
	// leaveLimit is the time until a departure ends if others respond.
	leaveLimit = 10 * time.Second
)

// settle lets everything arrive from now on, and asks for agreement.
func (w *walk) settle() {
	w.calm, w.side = true, nil
	began := w.now
	w.logf("calm")
	groups := w.groups()
	for w.problem == "" {
		for len(w.flight) > 0 && w.problem == "" {
			w.deliver(0)
		}
		if w.now-began > leaveLimit {
			w.judgeDepartures()
		}
		problem := w.disagreement(groups)
		if problem == "" && w.now-began > leaveLimit {
			return
		}
		if took := w.now - began; took > meetLimit && !w.onProbation() || took > longestProbation {
			w.fail("after %v of calm, %s", took, problem)
		}
		for until := w.now + time.Second; w.now < until && w.problem == ""; {
			w.tick()
			if !slices.ContainsFunc(w.machines, func(x *walker) bool { return x.up }) {
				return
			}
			for len(w.flight) > 0 && w.problem == "" {
				w.deliver(0)
			}
		}
	}
}

// judgeDepartures fails if a departure has not ended although a member responds
// that is known to the one that leaves.
func (w *walk) judgeDepartures() {
	for _, x := range w.machines {
		if x.up && x.leaving && !x.left && slices.ContainsFunc(w.machines, func(y *walker) bool {
			m, _ := x.m.Member(y.name)
			return y.up && !y.leaving && protocol.Live(m.State)
		}) {
			w.fail("the departure of %s has not ended", x.name)
		}
	}
}

func (w *walk) onProbation() bool {
	return slices.ContainsFunc(w.machines, func(x *walker) bool { return x.up && x.m.OnProbation() })
}

// groups returns the number of each machine's group. Two machines that run are in
// one group if either lists the other, directly or through further machines.
// A process that has left does not count, even before the news has arrived,
// since it is not contacted afterwards.
func (w *walk) groups() []int {
	groups := make([]int, len(w.machines))
	for i := range groups {
		groups[i] = i
	}
	for i, x := range w.machines {
		for j, y := range w.machines {
			if !x.up || x.leaving || !y.up || y.leaving {
				continue
			}
			if m, known := x.m.Member(y.name); known && m.State != wire.Left && !slices.Contains(w.leavers, m.Epoch) {
				for k, group := range groups {
					if group == groups[j] {
						groups[k] = groups[i]
					}
				}
			}
		}
	}
	return groups
}

// disagreement returns one difference between the view of a machine and the
// truth, or "".
func (w *walk) disagreement(groups []int) string {
	for i, x := range w.machines {
		if !x.up || x.leaving {
			continue
		}
		for j, y := range w.machines {
			m, known := x.m.Member(y.name)
			switch alive := y.up && !y.leaving; {
			case alive && groups[i] == groups[j] && m != y.m.Local():
				return fmt.Sprintf("%s believes %+v, and %s is %+v", x.name, m, y.name, y.m.Local())
			case !alive && known && protocol.Live(m.State) && !x.m.Isolated():
				return fmt.Sprintf("%s believes %+v, which is gone", x.name, m)
			}
		}
	}
	return ""
}

// In this walk, a step of a tick leaves one other member, which has long been
// silent. The same tick has to give it up.
func TestTickLeavesNoPairOverdue(t *testing.T) {
	w := newWalk(840008173)
	if w.run(); w.problem != "" {
		t.Error(w.problem)
	}
}
