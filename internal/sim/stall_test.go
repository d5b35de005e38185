package sim

import (
	"slices"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// believed returns the state in which a node believes a member.
func believed(n *Node, name string) wire.State {
	m, _ := n.M.Member(name)
	return m.State
}

// A frozen process sends no packet and runs no timer, and messages wait for it. It receives
// them when it is released.
func TestFrozenProcessDoesNothing(t *testing.T) {
	s := New(1)
	gather(t, s, 5)
	n := s.Node("n2")
	inputs := 0
	s.OnInput = func(x *Node, _ bool) {
		if x == n {
			inputs++
		}
	}
	s.Freeze(n)
	sent, received := n.Sent.Packets, n.Received
	s.Run(s.Now() + 10*time.Second)
	if n.Sent.Packets != sent || n.Received != received || inputs > 0 {
		t.Errorf("frozen, it sends %d packets and takes %d inputs", n.Sent.Packets-sent, inputs)
	}
	if got := believed(s.Node("n0"), "n2"); got != wire.Failed {
		t.Errorf("frozen for 10 s it is held for %v", got)
	}
	waiting := len(n.inbox.loads)
	s.Release(n)
	if inputs <= waiting || waiting == 0 || !n.inbox.empty() {
		t.Errorf("%d packets waited, and on its release it has %d inputs", waiting, inputs)
	}
	if !s.RunUntil(s.Now()+time.Minute, func() bool { return Disagreement(s) == "" }) {
		t.Error(Disagreement(s))
	}
	if got := n.M.Stats().SuspicionsRaised; got > 0 {
		t.Errorf("it accuses %d members of its own silence", got)
	}
}

// With TimersFirst the first input after a freeze is a Tick. Otherwise it is the last.
func TestOrderAfterAFreeze(t *testing.T) {
	for _, timersFirst := range []bool{false, true} {
		s := New(1)
		s.TimersFirst = timersFirst
		gather(t, s, 5)
		n := s.Node("n2")
		s.Freeze(n)
		s.Run(s.Now() + 10*time.Second)
		received := n.Received
		var before []bool // for each input: no packet was received yet
		s.OnInput = func(x *Node, _ bool) {
			if x == n {
				before = append(before, x.Received == received)
			}
		}
		s.Release(n)
		if len(before) < 3 || before[1] != timersFirst { // after Resumed
			t.Errorf("timers first %v: of the inputs these came before any packet: %v", timersFirst, before)
		}
	}
}

// The clock of the Machine leaves a freeze out from its next timer on. With Unnoticed it
// runs on.
func TestClockLeavesFreezesOut(t *testing.T) {
	for _, unnoticed := range []bool{false, true} {
		s := New(1)
		s.Unnoticed = unnoticed
		gather(t, s, 3)
		n := s.Node("n1")
		began, due := n.clock(s.Now()), n.M.Deadline()
		s.Freeze(n)
		s.Run(s.Now() + time.Minute)
		s.Release(n)
		want := due
		if unnoticed {
			want = began + time.Minute
		}
		if got := n.clock(s.Now()); got != want {
			t.Errorf("unnoticed %v: the clock is at %v, want %v", unnoticed, got, want)
		}
	}
}

// The size of a socket buffer is limited.
func TestFrozenSocketOverflows(t *testing.T) {
	for _, limit := range []int{0, 300} {
		s := New(1)
		s.SocketBytes = limit
		gather(t, s, 8)
		n := s.Node("n2")
		s.Freeze(n)
		s.Run(s.Now() + 10*time.Second)
		bytes := 0
		for _, l := range n.inbox.loads {
			if l.stream == nil {
				bytes += s.sizeOf(&l.msg)
			}
		}
		if bytes > limit || (bytes > 0) != (limit > 0) {
			t.Errorf("%d bytes in packets wait, and %d fit", bytes, limit)
		}
	}
}

// A blocked process sends nothing and its timers run. When it is released, one packet
// of each activity is sent: Lifeguard's anomaly.
func TestBlockedProcess(t *testing.T) {
	s := New(1)
	gather(t, s, 8)
	n := s.Node("n2")
	ticks := 0
	s.OnInput = func(x *Node, ticked bool) {
		if x == n && ticked {
			ticks++
		}
	}
	s.Block(n)
	sent := n.Sent.Packets
	s.Run(s.Now() + time.Minute)
	if n.Sent.Packets != sent || ticks < 50 {
		t.Errorf("blocked, it sends %d packets and its timers run %d times", n.Sent.Packets-sent, ticks)
	}
	byActivity := map[uint8]int{}
	for _, h := range n.held {
		byActivity[activity(h.msg.Kind)]++
	}
	for kind, count := range byActivity {
		if count > 1 {
			t.Errorf("%d packets wait at one %v", count, protocol.KindName(kind))
		}
	}
	held := uint64(len(n.held))
	s.OnPacket = func(x *Node, p *step.Packet) {
		if x == n && held > 0 {
			held--
		}
	}
	s.Release(n)
	if len(byActivity) == 0 || held > 0 || n.held != nil {
		t.Errorf("%d of %v are not sent on release", held, byActivity)
	}
}

// blocker is a Machine that is told when it is blocked.
type blocker struct {
	Machine
	told []bool
}

func (b *blocker) SetBlocked(blocked bool) { b.told = append(b.told, blocked) }

// A node can run another Machine, which is told of blocks.
func TestNewMachine(t *testing.T) {
	s := New(1)
	s.NewMachine = func(cfg core.Config, now time.Duration) Machine { return &blocker{Machine: core.New(cfg, now)} }
	gather(t, s, 4)
	n := s.Node("n2")
	s.Block(n)
	s.Block(n)
	s.Run(s.Now() + time.Second)
	s.Release(n)
	s.Freeze(n)
	s.Release(n)
	if got := n.Machine.(*blocker).told; !slices.Equal(got, []bool{true, false}) || n.M != nil {
		t.Errorf("it is told %v", got)
	}
}

// A blocked process receives nothing, so it declares no other failed within 30
// periods.
func TestBlockedProcessBuriesNobody(t *testing.T) {
	s := New(1)
	gather(t, s, 8)
	n := s.Node("n2")
	s.OnEvent = func(x *Node, e *step.Event) {
		if e.After.State == wire.Failed && e.After.Name != "n2" {
			t.Errorf("%s holds %s for failed", x.Name, e.After.Name)
		}
	}
	u := wire.Update{Member: s.Node("n5").M.Local(), From: "n4"}
	u.State = wire.Suspect
	sender := wire.Sender{Name: "n4", Epoch: s.Node("n4").M.Local().Epoch}
	s.Inject(n, step.Path{Addr: s.Node("n4").Addr}, &wire.Message{Kind: protocol.Gossip, Sender: sender, Updates: []wire.Update{u}})
	s.Block(n)
	s.Run(s.Now() + 25*time.Second)
	if n.M.Stats().VerdictsPostponed == 0 {
		t.Error("no verdict is postponed")
	}
	s.Release(n)
	if !s.RunUntil(s.Now()+time.Minute, func() bool { return Disagreement(s) == "" }) {
		t.Error(Disagreement(s))
	}
}

// A process that crashes during a stall stays down after its release. If it is started
// again, its inbox is empty.
func TestCrashWhileStalled(t *testing.T) {
	s := New(1)
	gather(t, s, 4)
	n := s.Node("n2")
	s.Freeze(n)
	s.Run(s.Now() + 2*time.Second)
	s.Crash(n)
	sent := n.Sent.Packets
	s.Release(n)
	s.Run(s.Now() + 10*time.Second)
	if n.Sent.Packets != sent || !n.inbox.empty() {
		t.Error("the dead send")
	}
	if got := believed(s.Node("n0"), "n2"); got != wire.Failed {
		t.Errorf("it is held for %v", got)
	}
	s.Start("n2")
	s.Join(n, "n0")
	if !s.RunUntil(s.Now()+10*time.Second, func() bool { return Disagreement(s) == "" }) {
		t.Error(Disagreement(s))
	}
}
