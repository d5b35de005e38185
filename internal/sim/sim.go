package sim

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/disseminator"
	"github.com/swim-go/swim/internal/broadcast"
	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/selector"
	"github.com/swim-go/swim/wire"
)

// Sim is a simulated cluster. One goroutine uses it.
type Sim struct {
	Net Network
	// Params are the parameters of nodes that start from now on.
	Params params.Params
	// PacketBytes is the maximum length of a message in a packet.
	PacketBytes int
	// NewSelector makes each node's MemberSelector; nil makes a RoundRobin.
	NewSelector func() step.Selector
	// Configure, if set, may change the Config of a node's Machine.
	Configure func(n *Node, cfg *core.Config)
	// NewMachine makes the Machine of a node that starts now; nil makes a
	// core.Machine.
	NewMachine func(cfg core.Config, now time.Duration) Machine
	// Bytes encodes messages and overwrites the bytes after their use, so that a
	// Machine that keeps a view of a packet fails the test.
	Bytes bool
	// TimersFirst runs the timers of a released process before it receives the
	// packets that wait in its socket.
	TimersFirst bool
	// SocketBytes is the size of the socket buffer in which packets wait for a
	// stalled process; more is lost. With 0 all is lost, as when a whole machine is
	// paused.
	SocketBytes int
	// ReceiveTime is the time that a process needs for each message it receives.
	// Messages that arrive meanwhile wait in its socket, and its timers wait for
	// them, except with TimersFirst.
	ReceiveTime time.Duration
	// Unnoticed lets a Machine's clock run on while its process is frozen, as when
	// a stall falls between two readings of the clock.
	Unnoticed bool
	// ClogsShed is the number of messages lost because a clog was full.
	ClogsShed uint64
	// Broadcasts are the limits for the broadcasts of nodes that start from now on.
	// Without them nodes have none.
	Broadcasts broadcast.Limits
	// OnBroadcast, if set, sees every broadcast and gap that a node delivers.
	OnBroadcast func(n *Node, d *broadcast.Delivery)
	// OnEvent, if set, sees every event of every Machine.
	OnEvent func(n *Node, e *step.Event)
	// OnPacket, if set, sees every packet that is sent.
	OnPacket func(from *Node, p *step.Packet)
	// OnInput, if set, sees every Machine after each of its inputs and before its
	// outputs are used. ticked reports whether the input was a Tick.
	OnInput func(n *Node, ticked bool)

	now    time.Duration
	rng    *rand.Rand
	seed   uint64
	due    queue
	nodes  []*Node
	byName map[string]*Node
	byAddr map[string]*Node
	shared map[step.Identity]*step.Identity
	events []step.Event // for a Machine that learns of many members
	codec  codec.Msgpack
	buffer []byte // of the message encoded last

	loads   []*load // by number
	spare   []*load
	streams slab[*stream] // that can time out
	serving *stream       // of the message that is being received
	backlog bool          // that message has waited at a clog
	calls   slab[func()]
	clogs   []*clog // the oldest first
}

// maxMembers is the maximum size of each node's table.
const maxMembers = 1 << 16

// New returns an empty cluster on a network without faults.
func New(seed uint64) *Sim {
	return &Sim{
		Net:         Network{Streams: true},
		Params:      params.LAN(),
		PacketBytes: 1390,
		SocketBytes: socketBytes,
		rng:         rand.New(rand.NewPCG(seed, 0x5157494d)),
		seed:        seed,
		byName:      make(map[string]*Node),
		byAddr:      make(map[string]*Node),
		shared:      make(map[step.Identity]*step.Identity),
	}
}

// Now returns the virtual time since New.
func (s *Sim) Now() time.Duration { return s.now }

// Rand returns the source of all random numbers of the run.
func (s *Sim) Rand() *rand.Rand { return s.rng }

// Nodes returns all nodes ever started, in that order.
func (s *Sim) Nodes() []*Node { return s.nodes }

// Node returns the node with a name, or nil.
func (s *Sim) Node(name string) *Node { return s.byName[name] }

// Start starts the process of a node. After a Crash it starts again, in a new epoch
// and with an empty table.
func (s *Sim) Start(name string) *Node {
	n := s.byName[name]
	if n == nil {
		n = &Node{number: int32(len(s.nodes)), Name: name, Addr: fmt.Sprintf("10.%d.%d.%d:7946", len(s.nodes)>>16, len(s.nodes)>>8&255, len(s.nodes)&255)}
		s.nodes = append(s.nodes, n)
		n.source = "translated " + n.Addr
		s.byName[name], s.byAddr[n.Addr], s.byAddr[n.source] = n, n, n
	}
	if n.up {
		panic("sim: " + name + " runs already")
	}
	n.life++
	n.up, n.vanished, n.leaving = true, false, false
	n.slept, n.stall, n.held = 0, running, nil
	s.discard(n)
	n.Machine = s.newMachine(n)
	n.M, _ = n.Machine.(*core.Machine)
	n.tickAt = -1
	s.settle(n)
	return n
}

func (s *Sim) newMachine(n *Node) Machine {
	cfg := s.config(n)
	n.B, n.gracious, n.identified = nil, cfg.PauseGrace > 0, cfg.Identified
	if s.NewMachine != nil {
		return s.NewMachine(cfg, s.now)
	}
	if s.Broadcasts.Origins == 0 {
		return core.New(cfg, s.now)
	}
	cfg.Mark = func() uint32 { return n.B.Mark() }
	n.M = core.New(cfg, s.now)
	s.withBroadcasts(n, cfg)
	return n.M
}

func (s *Sim) config(n *Node) core.Config {
	cfg := core.Config{
		Params: s.Params, Name: n.Name, Addr: n.Addr,
		Epoch:    uint64(s.now) + uint64(n.life),
		Seed:     s.rng.Uint64(),
		Selector: new(selector.RoundRobin), Neighbours: true, RingNews: true,
		MessageSize: s.codec.Size, UpdateSize: s.codec.UpdateSize,
		Disseminator: new(disseminator.Piggyback),
		PacketBytes:  s.PacketBytes, Streams: s.Net.Streams, MaxMembers: maxMembers,
		Intern: s.intern, EventSpace: s.eventSpace,
	}
	if s.NewSelector != nil {
		cfg.Selector = s.NewSelector()
	}
	if s.Configure != nil {
		s.Configure(n, &cfg)
	}
	if _, plain := cfg.Selector.(*selector.RoundRobin); !plain {
		cfg.RingNews = false
	}
	return cfg
}

// eventSpace returns the same space to all Machines. Each uses its events up before the
// next one has an input.
func (s *Sim) eventSpace(n int) []step.Event {
	s.events = slices.Grow(s.events[:0], n+1) // one more for the end of a join
	return s.events
}

func (s *Sim) intern(id step.Identity) *step.Identity {
	shared := s.shared[id]
	if shared == nil {
		// The strings can be views.
		shared = &step.Identity{
			Name: strings.Clone(id.Name), Addr: strings.Clone(id.Addr),
			Meta: strings.Clone(id.Meta), Token: strings.Clone(id.Token), Epoch: id.Epoch,
		}
		s.shared[*shared] = shared
	}
	return shared
}

// Crash stops a process at once. Its host refuses streams to it.
func (s *Sim) Crash(n *Node) {
	n.up = false
	s.resetStreams(n)
}

// Vanish stops a process and its host, so that streams to it get no response.
func (s *Sim) Vanish(n *Node) { n.up, n.vanished = false, true }

// Ended tells n that the process of another node has ended.
func (s *Sim) Ended(n, other *Node) {
	n.M.Ended(n.clock(s.now), other.Name, other.M.Local().Epoch)
	s.settle(n)
}

// Join exchanges tables between n and the node named seed. It returns the number of
// the request.
func (s *Sim) Join(n *Node, seed string) uint32 {
	seq := n.Machine.Join(n.clock(s.now), s.byName[seed].Addr)
	s.settle(n)
	return seq
}

// Leave announces the departure of n.
func (s *Sim) Leave(n *Node) {
	n.leaving = true
	n.Machine.Leave(n.clock(s.now))
	s.settle(n)
}

// SetMeta changes the metadata of n.
func (s *Sim) SetMeta(n *Node, meta string) {
	n.Machine.SetMeta(n.clock(s.now), meta)
	s.settle(n)
}

// Inject gives a message to n as if it came from an address.
func (s *Sim) Inject(n *Node, from step.Path, msg *wire.Message) {
	s.input(n, from, msg)
}

// At calls fn at a time, or now if that is past.
func (s *Sim) At(at time.Duration, fn func()) {
	s.due.push(max(at, s.now), call, s.calls.put(fn))
}

// Run handles all events until the given time, which becomes Now.
func (s *Sim) Run(until time.Duration) {
	for len(s.due.items) > 0 && s.due.items[0].at <= until {
		s.step()
	}
	s.now = max(s.now, until)
}

// RunUntil handles events until done returns true, and reports whether it did before
// the given time. It calls done after each event.
func (s *Sim) RunUntil(until time.Duration, done func() bool) bool {
	for !done() {
		if len(s.due.items) == 0 || s.due.items[0].at > until {
			s.now = max(s.now, until)
			return false
		}
		s.step()
	}
	return true
}

func (s *Sim) step() {
	it := s.due.pop()
	s.now = it.at
	switch it.kind {
	case tick:
		s.tick(s.nodes[it.ref], it.at)
	case deliver:
		s.hand(s.loads[it.ref])
	case drain:
		s.drain(s.nodes[it.ref])
	case turn:
		s.turn(s.nodes[it.ref].Host)
	case expire:
		s.expire(s.streams.take(it.ref))
	case call:
		s.calls.take(it.ref)()
	}
}

func (s *Sim) tick(n *Node, at time.Duration) {
	if at != n.tickAt {
		return // an earlier tick was scheduled since, or the process restarted
	}
	n.tickAt = -1
	if !n.up {
		return
	}
	if s.awaitTurn(n); n.stall == frozen || n.stall == queued {
		return
	}
	if s.putOff(n); s.timersWait(n) {
		return
	}
	s.runTimers(n)
}

// settle uses the outputs of a Machine's last input, once, and schedules its next
// tick. It follows every input but a Tick.
func (s *Sim) settle(n *Node) { s.finish(n, false) }

func (s *Sim) finish(n *Node, ticked bool) {
	if s.OnInput != nil {
		s.OnInput(n, ticked)
	}
	events, packets := n.Machine.Events(), n.Machine.Packets()
	for i := range events {
		s.noteChange(n, &events[i])
	}
	if s.OnEvent != nil {
		for i := range events {
			s.OnEvent(n, &events[i])
		}
	}
	for i := range packets {
		s.send(n, &packets[i])
	}
	s.arm(n)
}

// arm schedules the next tick, unless there is one that is early enough, or timers
// have to wait for the inbox.
func (s *Sim) arm(n *Node) {
	if s.timersWait(n) {
		return
	}
	if at := max(n.wall(n.deadline()), s.now); n.tickAt < 0 || at < n.tickAt {
		n.tickAt = at
		s.due.push(at, tick, n.number)
	}
}
