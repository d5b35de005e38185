package sim

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// traceFaults are the faults that faults.strike lacks.
var traceFaults = []traceAction{
	(*tracer).blockPackets, (*tracer).cutOff, (*tracer).flap, (*tracer).mute, (*tracer).failSends,
	(*tracer).connect, (*tracer).slowDown, (*tracer).stutter, (*tracer).crashMany,
	(*tracer).replace, (*tracer).startOdd, (*tracer).inventMembers,
	func(t *tracer, n *Node) { t.host(n.Name).noStreams = t.end() },
	func(t *tracer, n *Node) { t.host(n.Name).busy = t.end() },
	func(t *tracer, n *Node) { t.s.Vanish(n) },
	func(t *tracer, n *Node) {
		t.s.Freeze(n)
		t.s.At(t.end(), func() { t.s.Release(n) })
	},
}

// end returns the end of a fault that begins now.
func (t *tracer) end() time.Duration {
	return t.s.now + t.upTo(oneOf(t, 3*time.Second, 15*time.Second, 80*time.Second))
}

func (t *tracer) blockPackets(n *Node) {
	hosts, end := []*Node{n}, t.end()
	if t.oneIn(4) {
		hosts = t.s.nodes
	}
	for _, n := range hosts {
		h := t.host(n.Name)
		h.noPacketsIn, h.noPacketsOut = oneOf(t, end, end, 0), oneOf(t, end, end, 0)
	}
}

func (t *tracer) cutOff(n *Node) { t.cutUntil(n, t.end()) }

func (t *tracer) cutUntil(n *Node, end time.Duration) {
	h := t.host(n.Name)
	h.noPacketsIn, h.noPacketsOut, h.noStreams = end, end, end
}

// flap lets a node fail several times, which puts it on probation.
func (t *tracer) flap(n *Node) {
	for i := range time.Duration(4) {
		t.s.At(t.s.now+i*16*time.Second, func() { t.cutUntil(n, t.s.now+6*time.Second+t.upTo(4*time.Second)) })
	}
}

// mute cuts a node off and tells it that it cannot send, for a time of its own.
func (t *tracer) mute(n *Node) {
	t.cutOff(n)
	n.tellBlocked(true)
	t.soon(n, 40*time.Second, func() { n.tellBlocked(false) })
}

func (t *tracer) failSends(n *Node) {
	h := t.host(n.Name)
	h.failing, h.cause = t.end(), oneOf(t, causes...)
	switch t.rng.IntN(4) {
	case 0:
		t.cutUntil(n, h.failing)
	case 1:
		h.noPacketsIn, h.noPacketsOut = h.failing, h.failing
	case 2:
		t.cutUntil(oneOf(t, t.s.nodes...), h.failing)
	}
}

// connect makes the packets to a node wait for a connection.
func (t *tracer) connect(n *Node) {
	t.cutOff(n)
	t.later(4*time.Second, func() { t.host(n.Name).connecting = t.end() })
}

// slowDown delays all packets, so that responses come late.
func (t *tracer) slowDown(*Node) {
	most := oneOf(t, 50*time.Millisecond, 600*time.Millisecond, 3*time.Second)
	t.s.Net.Delay = func(rng *rand.Rand) time.Duration { return time.Duration(rng.Int64N(int64(most))) }
	t.later(30*time.Second, func() { t.s.Net.Delay = nil })
}

// stutter pauses a process again and again, as a CPU quota does.
func (t *tracer) stutter(n *Node) {
	for at, end := t.s.now, t.end(); at < end; at += t.upTo(200 * time.Millisecond) {
		t.s.At(at, func() { t.s.Freeze(n) })
		at += t.upTo(700 * time.Millisecond)
		t.s.At(at, func() { t.s.Release(n) })
	}
}

// crashMany ends half of the other processes, or all. n may have watched them.
func (t *tracer) crashMany(n *Node) {
	share, stop, watched := oneOf(t, 1, 2), oneOf(t, t.s.Crash, t.s.Vanish), t.oneIn(3)
	for _, other := range t.s.nodes {
		if other != n && t.oneIn(share) {
			if stop(other); watched {
				t.reportWatch(n, other, 0)
			}
		}
	}
}

// replace lets a node leave, and starts one with a new name.
func (t *tracer) replace(n *Node) {
	leaving := []*Node{n, oneOf(t, t.s.nodes...)}[:oneOf(t, 1, 1, 2)]
	for _, n := range leaving {
		if n.up {
			t.s.Leave(n)
			t.soon(n, 6*time.Second, func() { t.s.Crash(n) })
		}
	}
	t.startHost(&tracedHost{})
}

// startOdd starts a node with the name of n, a wrong address or a bad token.
func (t *tracer) startOdd(n *Node) {
	h := oneOf(t, tracedHost{name: n.Name}, tracedHost{addr: "10.0.2.15:7946"}, tracedHost{addr: n.Addr}, tracedHost{token: badToken})
	if t.oneIn(3) {
		h.noPacketsIn = t.end()
	}
	t.startHost(&h)
}

// startHost starts one more node, up to a limit that keeps the run short.
func (t *tracer) startHost(h *tracedHost) {
	if len(t.s.nodes) < len(t.names)+5 {
		name := fmt.Sprint("n", len(t.s.nodes))
		t.hosts[name] = h
		t.start(name)
	}
}

// inventMembers tells a node of many members that do not run. That makes lists
// long without the cost of more Machines.
func (t *tracer) inventMembers(n *Node) {
	if t.invented > 100 || len(t.names) > 5 {
		return
	}
	msg := t.message(oneOf(t, t.s.nodes...), oneOf(t, protocol.Sync, protocol.SyncReply))
	state, count := oneOf(t, wire.Alive, wire.Failed, wire.Left), oneOf(t, 6, 40, 300)
	if state == wire.Alive {
		count = min(count, 40)
	}
	for range count {
		t.invented++
		msg.Updates = append(msg.Updates, wire.Update{Member: wire.Member{
			Name: fmt.Sprint("x", t.invented), Addr: fmt.Sprintf("10.8.0.%d:%d", t.invented%7, t.invented),
			Epoch: oneOf(t, 1, uint64(t.s.now)), State: state,
		}})
	}
	t.s.Inject(n, step.Path{Addr: t.anyAddr(), Stream: true}, msg)
}

// message returns an empty message in the name of a node.
func (t *tracer) message(from *Node, kind uint8) *wire.Message {
	l := from.M.Local()
	return &wire.Message{Kind: kind, Seq: 1 + t.rng.Uint32N(9), Sender: wire.Sender{Name: l.Name, Epoch: l.Epoch, Incarnation: l.Incarnation}}
}

// request passes a Visit or a UserState from n to a member. A Node makes these
// requests without its Machine.
func (t *tracer) request(n *Node, kind uint8, name string) {
	to := t.s.byName[name]
	if to == nil || !to.up || to.stall != running {
		return
	}
	msg := t.message(n, kind)
	if kind == protocol.UserState {
		msg.Target, msg.Payload, *protocol.StateDigest(msg) = name, t.payload(), t.rng.Uint64()
	} else {
		msg.Updates = []wire.Update{{Member: n.M.Local()}}
		if t.oneIn(2) {
			msg.Sender.Name, msg.Updates[0].Name = "visitor", "visitor"
		}
	}
	t.s.Inject(to, step.Path{Addr: n.Addr, Identity: msg.Sender.Name, Stream: true}, msg)
}

// forge passes a message that no Machine has made, of any kind.
func (t *tracer) forge(n *Node) {
	from := oneOf(t, t.s.nodes...)
	msg := t.message(from, 1+uint8(t.rng.IntN(int(protocol.Visit))))
	msg.Target, msg.Payload = oneOf(t, n.Name, t.anyName(), ""), oneOf(t, nil, t.payload())
	for range t.rng.IntN(3) {
		msg.Updates = append(msg.Updates, t.forgeUpdate())
	}
	path := step.Path{Addr: oneOf(t, from.Addr, t.anyAddr()), Identity: from.Name, Stream: t.s.Net.Streams && t.oneIn(3)}
	for range oneOf(t, 1, 1, 1, 1, 1, 1, 1, 8) {
		t.s.Inject(n, path, msg)
	}
}

func (t *tracer) forgeUpdate() wire.Update {
	u := wire.Update{Member: oneOf(t, t.s.nodes...).M.Local()}
	u.State = oneOf(t, wire.Alive, wire.Suspect, wire.Failed, wire.Left)
	if u.State == wire.Suspect || u.State == wire.Failed {
		u.From = oneOf(t, t.anyName(), "")
	}
	if !protocol.Live(u.State) {
		u.Age = oneOf[uint32](t, 0, 0, 10, 5000)
	}
	switch t.rng.IntN(12) {
	case 0:
		u.Incarnation = math.MaxUint32 - t.rng.Uint32N(4)
	case 1:
		u.Incarnation += 1 << t.rng.IntN(32)
	case 2:
		u.Epoch = oneOf(t, u.Epoch+1, u.Epoch-1, math.MaxUint64)
	case 3:
		u.Addr = oneOf(t, t.anyAddr(), "")
	case 4:
		u.Name = oneOf(t, "", "unknown")
	case 5:
		u.Token, u.Incarnation = badToken, u.Incarnation+1
	}
	return u
}

// garble returns msg with one field changed. Unlike a forged message, it may
// still match a pending request.
func (t *tracer) garble(msg wire.Message) *wire.Message {
	switch t.rng.IntN(8) {
	case 0:
		msg.Seq = oneOf(t, 0, msg.Seq-1, msg.Seq+1)
	case 1:
		msg.Cursor = oneOf[uint32](t, 0, 1, 2, 1000, protocol.Later)
	case 2:
		msg.Target = t.anyName()
	case 3:
		msg.Payload = oneOf(t, msg.Payload[:len(msg.Payload)/2], t.payload())
	case 4:
		msg.Sender.Name = t.anyName()
	case 5:
		msg.Sender.Epoch = oneOf(t, msg.Sender.Epoch-1, msg.Sender.Epoch+1, math.MaxUint64)
	case 6:
		msg.Updates = oneOf(t, nil, append(slices.Clone(msg.Updates), t.forgeUpdate()))
	case 7:
		msg.Kind = 1 + uint8(t.rng.IntN(int(protocol.Visit)))
	}
	return &msg
}
