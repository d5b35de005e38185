package sim

import (
	"bytes"
	"fmt"
	"strings"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// tracedMachine notes the inputs that come from the simulator.
type tracedMachine struct {
	*core.Machine
	t    *tracer
	n    *Node
	seen observed
}

// maxTraceInputs ends a run that would never end by itself.
const maxTraceInputs = 1 << 20

func (m *tracedMachine) record() {
	s := m.t.s
	if m.t.inputs > maxTraceInputs {
		panic(fmt.Sprintf("more than %d inputs at %v: messages or timers multiply", maxTraceInputs, s.now))
	}
	subject := s.nodes[m.seen.inputs%len(s.nodes)].Name
	m.t.outputs(m.n.Name, m.Machine, &m.seen, m.n.clock(s.now), subject)
}

func (m *tracedMachine) Receive(now time.Duration, from step.Path, msg *wire.Message) {
	t := m.t
	if t.garbling > 0 && t.oneIn(t.garbling) {
		msg = t.garble(*msg)
	}
	if t.limited && !from.Stream {
		from.Bytes = t.codec.Size(msg)
	}
	if t.input("Receive"); t.steps != nil {
		t.input("Receive", fmt.Sprintf("%+v", from), describeMessage(msg))
	}
	m.Machine.Receive(now, from, msg)
}

func (m *tracedMachine) Tick(now time.Duration) {
	m.t.input("Tick")
	m.Machine.Tick(now)
}

func (m *tracedMachine) Join(now time.Duration, addr string) uint32 {
	m.t.input("Join", addr)
	seq := m.Machine.Join(now, addr)
	m.t.result(seq)
	return seq
}

func (m *tracedMachine) Leave(now time.Duration) {
	m.t.input("Leave")
	m.Machine.Leave(now)
}

func (m *tracedMachine) SetMeta(now time.Duration, meta string) {
	m.t.input("SetMeta", meta)
	m.Machine.SetMeta(now, meta)
}

func (m *tracedMachine) SetBlocked(blocked bool) {
	m.ClearOutputs()
	m.t.input("SetBlocked", blocked)
	m.Machine.SetBlocked(blocked)
	m.record()
}

// Packets returns copies while Sim holds the packets back. Otherwise the trace
// would depend on the way in which a Machine reuses its memory.
func (m *tracedMachine) Packets() []step.Packet {
	if m.n.stall != blocked {
		return m.Machine.Packets()
	}
	var copies []step.Packet
	for _, p := range m.Machine.Packets() {
		m.t.s.sizeOf(p.Msg)
		p.To, p.Msg = strings.Clone(p.To), new(wire.Message)
		if err := m.t.codec.Decode(p.Msg, bytes.Clone(m.t.s.buffer)); err != nil {
			panic(err)
		}
		copies = append(copies, p)
	}
	return copies
}

// do gives the Machine of n one input, and uses its outputs. The input is
// made by call; method and args describe it.
func (t *tracer) do(n *Node, call func(m *core.Machine, now time.Duration), method string, args ...any) {
	t.used["ClearOutputs"] = true
	n.M.ClearOutputs() // not every input does that
	t.input(method, args...)
	call(n.M, n.clock(t.s.now))
	t.s.settle(n)
}

// doWith is do for a method with one argument and no result.
func doWith[T any](t *tracer, n *Node, call func(*core.Machine, time.Duration, T), method string, arg T) {
	t.do(n, func(m *core.Machine, now time.Duration) { call(m, now, arg) }, method, arg)
}

// ask is do for a method with one argument and one result.
func ask[T, R any](t *tracer, n *Node, call func(*core.Machine, time.Duration, T) R, method string, arg T) (result R) {
	t.do(n, func(m *core.Machine, now time.Duration) {
		result = call(m, now, arg)
		t.result(result)
	}, method, arg)
	return result
}

// soon calls fn within a time, if the same process of n runs then.
func (t *tracer) soon(n *Node, most time.Duration, fn func()) {
	life := n.life
	t.later(most, func() {
		if n.up && n.life == life && n.stall == running {
			fn()
		}
	})
}

// causes has all reasons for which a request is not sent. Their order is part
// of the trace.
var causes = []step.Cause{step.Dropped, step.Unrouted, step.Crowded, step.PortClosed, step.GivenUp}

// failSend reports the requests of a failing host as not sent, and some pings
// over streams as accepted.
func (t *tracer) failSend(n *Node, p *step.Packet) {
	h, kind, seq := t.host(n.Name), p.Msg.Kind, p.Msg.Seq
	if p.Stream && kind == protocol.Ping && t.oneIn(4) {
		t.soon(n, time.Millisecond, func() {
			t.do(n, func(m *core.Machine, now time.Duration) { m.Accepted(now, seq) }, "Accepted", seq)
		})
	}
	if t.s.now >= h.failing || p.Reply || seq == 0 || h.cause == step.PortClosed && !p.Stream || t.oneIn(8) {
		return
	}
	stream, cause := p.Stream, h.cause
	t.soon(n, time.Millisecond, func() {
		if stream && (kind == protocol.Sync || kind == protocol.Compare) && t.oneIn(2) {
			ask(t, n, (*core.Machine).StreamFailed, "StreamFailed", seq)
		} else {
			t.do(n, func(m *core.Machine, now time.Duration) { m.Unsent(now, seq, cause) }, "Unsent", seq, cause)
		}
	})
}

// react follows some events with a command that matters in the state after
// them, which is too short or too rare for a random time.
func (t *tracer) react(n *Node, e *step.Event) {
	switch {
	case e.Kind == step.Barred && t.oneIn(2), e.Kind == step.AddressChecked && n.M.Unreached() && t.oneIn(8):
		for range 1 + t.rng.IntN(3) {
			action := oneOf(t, (*tracer).move, (*tracer).move, (*tracer).setMeta, (*tracer).join, (*tracer).renew)
			t.soon(n, 5*time.Second, func() { action(t, n) })
		}
	case e.Kind == step.Changed && e.After.State == wire.Failed && t.oneIn(8):
		name := e.After.Name
		t.soon(n, 5*time.Second, func() { ask(t, n, (*core.Machine).Dismiss, "Dismiss", name) })
	case e.Kind == step.Changed && e.After.State >= wire.Failed && t.oneIn(8):
		name, epoch := e.After.Name, e.After.Epoch
		t.soon(n, 5*time.Second, func() {
			t.do(n, func(m *core.Machine, now time.Duration) { m.WriteOff(now, name, epoch) }, "WriteOff", name, epoch)
		})
	case e.Kind == step.StateDue && t.s.Net.Streams:
		name := e.After.Name
		t.soon(n, time.Millisecond, func() { t.request(n, protocol.UserState, name) })
	}
}

var traceCommands = []traceAction{
	(*tracer).send, (*tracer).sendReliable, (*tracer).ping, (*tracer).join, (*tracer).watch,
	(*tracer).move, (*tracer).setMeta, (*tracer).setToken,
	(*tracer).renew, (*tracer).checkAddress, (*tracer).share,
	func(t *tracer, n *Node) { ask(t, n, (*core.Machine).Knock, "Knock", t.anyAddr()) },
	func(t *tracer, n *Node) { t.request(n, protocol.Visit, t.anyName()) },
	func(t *tracer, n *Node) { doWith(t, n, (*core.Machine).SetAckPayload, "SetAckPayload", t.payload()) },
	func(t *tracer, n *Node) { doWith(t, n, (*core.Machine).Resumed, "Resumed", t.upTo(time.Second)) },
	func(t *tracer, n *Node) { doWith(t, n, (*core.Machine).NamesakeChecked, "NamesakeChecked", t.oneIn(2)) },
}

func (t *tracer) anyName() string { return oneOf(t, t.s.nodes...).Name }

func (t *tracer) anyAddr() string {
	if t.oneIn(10) {
		return "nowhere:7946"
	}
	return oneOf(t, t.s.nodes...).Addr
}

func (t *tracer) payload() []byte {
	return bytes.Repeat([]byte{byte(t.rng.Uint32())}, oneOf(t, 0, 5, 5, 200, 300, 2000))
}

func (t *tracer) send(n *Node) {
	name, payload := t.anyName(), t.payload()
	t.do(n, func(m *core.Machine, now time.Duration) { t.result(m.Send(now, name, payload)) }, "Send", name, len(payload))
}

func (t *tracer) sendReliable(n *Node) {
	for range oneOf(t, 1, 1, 5) {
		name, payload := t.anyName(), t.payload()
		t.do(n, func(m *core.Machine, now time.Duration) {
			seq := m.SendReliable(now, name, payload)
			if t.result(seq); t.oneIn(5) {
				t.soon(n, time.Second, func() { doWith(t, n, (*core.Machine).Recall, "Recall", seq) })
			}
		}, "SendReliable", name, len(payload))
	}
}

func (t *tracer) ping(n *Node) {
	for range oneOf(t, 1, 1, 1, 2*params.MaxPings) {
		name := t.anyName()
		t.do(n, func(m *core.Machine, now time.Duration) {
			seq, known := m.Ping(now, name)
			if t.result(seq, known); t.oneIn(5) {
				t.soon(n, 2*time.Millisecond, func() { doWith(t, n, (*core.Machine).StopPing, "StopPing", seq) })
			}
		}, "Ping", name)
	}
}

func (t *tracer) join(n *Node) {
	count := 1
	if t.oneIn(30) {
		count = 80
	}
	for range count {
		call, method := (*core.Machine).Rejoin, "Rejoin"
		if t.oneIn(3) {
			call, method = (*core.Machine).Join, "Join"
		}
		if seq := ask(t, n, call, method, t.anyAddr()); t.oneIn(5) {
			t.soon(n, time.Second, func() { doWith(t, n, (*core.Machine).Abandon, "Abandon", seq) })
		}
	}
}

// watch reports a result of package watch about a member, right or wrong.
func (t *tracer) watch(n *Node) { t.reportWatch(n, oneOf(t, t.s.nodes...), t.rng.IntN(4)) }

func (t *tracer) reportWatch(n, other *Node, finding int) {
	method := []string{"EndedUnseen", "Ended", "Probe", "Accuse"}[finding]
	call := []func(*core.Machine, time.Duration, string, uint64){
		(*core.Machine).EndedUnseen, (*core.Machine).Ended, (*core.Machine).Probe, (*core.Machine).Accuse,
	}[finding]
	name, epoch := other.Name, other.M.Local().Epoch
	t.do(n, func(m *core.Machine, now time.Duration) { call(m, now, name, epoch) }, method, name, epoch)
}

// move announces a new address, one that no packet reaches, or the real one.
func (t *tracer) move(n *Node) {
	t.invented++
	addr := fmt.Sprintf(oneOf(t, "10.9.0.%d:7946", "[fd00::%d]:7946", "host%d:7946"), t.invented%250)
	switch t.rng.IntN(3) {
	case 0:
		if t.oneIn(2) {
			delete(t.s.byAddr, n.Addr)
		}
		n.Addr, t.s.byAddr[addr] = addr, n
	case 1:
		addr = n.Addr
	}
	doWith(t, n, (*core.Machine).SetAddr, "SetAddr", addr)
}

func (t *tracer) checkAddress(n *Node) {
	if t.oneIn(4) {
		addrs := []string{t.anyAddr(), n.Addr}
		t.do(n, func(m *core.Machine, now time.Duration) { m.SetOtherAddrs(now, addrs) }, "SetOtherAddrs", addrs[0])
		t.do(n, func(m *core.Machine, now time.Duration) { m.PollAgreement(now, now) }, "PollAgreement")
	}
	if t.oneIn(2) {
		doWith(t, n, (*core.Machine).RequestPing, "RequestPing", t.anyAddr())
	} else {
		ask(t, n, (*core.Machine).CheckAddress, "CheckAddress", t.anyAddr())
	}
}

func (t *tracer) setMeta(n *Node) {
	t.s.SetMeta(n, strings.Repeat(fmt.Sprint(t.rng.IntN(10)), oneOf(t, 0, 3, 3, 150, 400)))
}

func (t *tracer) setToken(n *Node) {
	h := t.host(n.Name)
	h.token = oneOf(t, "", "good", badToken)
	doWith(t, n, (*core.Machine).SetToken, "SetToken", h.token)
}

func (t *tracer) renew(n *Node) { t.do(n, (*core.Machine).Renew, "Renew") }

// share calls the methods for the other protocols of a node. Peers is an
// input, since it draws random numbers.
func (t *tracer) share(n *Node) {
	t.do(n, func(m *core.Machine, _ time.Duration) { t.result(m.Peers(nil, 3)) }, "Peers")
	l := oneOf(t, t.s.nodes...).M.Local()
	id := step.Identity{Name: l.Name, Addr: l.Addr, Meta: l.Meta, Token: l.Token, Epoch: l.Epoch}
	t.do(n, func(m *core.Machine, _ time.Duration) {
		first, second := m.Share(id), m.Share(id)
		t.result(*first == id, first == second)
	}, "Share", id)
}
