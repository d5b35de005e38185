package memberlist

// The tests with this harness use the exported names only, and run in virtual
// time. Each states a rule that the original follows too: "go run . rules" in the
// folder conformance runs them over it.
//
// They cannot be in a package memberlist_test. It would import this module by its
// own path, and "go mod tidy" of a program with the replace line would fail.

import (
	"fmt"
	"hash/crc32"
	"io"
	"log"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/cryptotest"
	"testing/synctest"
	"time"
)

// cluster is a simulated network with its members.
type cluster struct {
	*testing.T
	hosts   sync.Map // *host by address
	members []*member
}

// samples counts the calls of seedNodes in each test, also over -count.
var samples = make(map[string]int)

// seedNodes makes the choices of nodes follow from SWIM_SEED. These files are also
// built under other import paths, so they cannot use internal/test/testenv.
func seedNodes(t *testing.T) {
	samples[t.Name()]++
	seed := fmt.Sprintf("SWIM_SEED=%q, sample %d", os.Getenv("SWIM_SEED"), samples[t.Name()])
	t.Log(seed)
	cryptotest.SetGlobalRandom(t, uint64(crc32.ChecksumIEEE([]byte(t.Name()+seed))))
}

// simulate runs a test in virtual time.
func simulate(t *testing.T, test func(*cluster)) {
	seedNodes(t)
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{T: t}
		defer func() {
			for _, m := range c.members {
				_ = m.Shutdown()
			}
			time.Sleep(time.Hour) // pending dials and callbacks end
		}()
		test(c)
	})
}

// host is a Transport. After Shutdown it is silent, unless refuses is set.
type host struct {
	cluster *cluster
	addr    netip.AddrPort
	packets chan *Packet
	streams chan net.Conn

	source   net.Addr      // of its packets
	refuses  bool          // after Shutdown, writes and dials to it fail at once
	hangs    time.Duration // after Shutdown, writes to it take this long
	pace     time.Duration // the time to send 32 KiB over a stream
	stopping func()        // called by Shutdown

	down, deaf    atomic.Bool // deaf drops packets only
	writes, dials atomic.Int64
	names         sync.Map // that it was given, as keys
}

func (h *host) FinalAdvertiseAddr(string, int) (net.IP, int, error) {
	return h.addr.Addr().AsSlice(), int(h.addr.Port()), nil
}
func (h *host) PacketCh() <-chan *Packet  { return h.packets }
func (h *host) StreamCh() <-chan net.Conn { return h.streams }

func (h *host) Shutdown() error {
	h.down.Store(true)
	if h.stopping != nil {
		h.stopping()
	}
	return nil
}

func (h *host) find(a Address) (to *host, up bool) {
	h.names.Store(a.Name, true)
	found, ok := h.cluster.hosts.Load(a.Addr)
	if !ok {
		return new(host), false
	}
	to = found.(*host)
	return to, !to.down.Load() && !h.down.Load()
}

func (h *host) WriteTo(b []byte, addr string) (time.Time, error) {
	return h.WriteToAddress(b, Address{Addr: addr})
}

func (h *host) WriteToAddress(b []byte, a Address) (time.Time, error) {
	h.writes.Add(1)
	switch to, up := h.find(a); {
	case up && !to.deaf.Load():
		select {
		case to.packets <- &Packet{Buf: b, From: h.source, Timestamp: time.Now()}:
		default:
		}
	case !up && to.refuses:
		return time.Now(), &net.OpError{Op: "dial", Net: "tcp", Err: syscall.ECONNREFUSED}
	case !up:
		time.Sleep(to.hangs)
	}
	return time.Now(), nil
}

func (h *host) DialTimeout(addr string, timeout time.Duration) (net.Conn, error) {
	return h.DialAddressTimeout(Address{Addr: addr}, timeout)
}

func (h *host) DialAddressTimeout(a Address, timeout time.Duration) (net.Conn, error) {
	h.dials.Add(1)
	switch to, up := h.find(a); {
	case up:
		near, far := net.Pipe()
		to.streams <- pacedConn{far, to.pace}
		return pacedConn{near, h.pace}, nil
	case to.refuses:
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: syscall.ECONNREFUSED}
	}
	time.Sleep(timeout)
	return nil, os.ErrDeadlineExceeded
}

type pacedConn struct {
	net.Conn
	pace time.Duration
}

func (c pacedConn) Write(p []byte) (written int, err error) {
	for part := range slices.Chunk(p, 32<<10) {
		time.Sleep(c.pace)
		n, err := c.Conn.Write(part)
		if written += n; err != nil {
			return written, err
		}
	}
	return written, nil
}

// member is a node with delegates that record their calls.
type member struct {
	*Memberlist
	*host
	config *Config
	queue  TransmitLimitedQueue
	state  string
	hook   func(call string) error // called in each callback

	mu    sync.Mutex
	meta  string
	calls []string
}

// start starts a member. The first byte of its name gives it its address.
func (c *cluster) start(name string, options ...func(*member)) *member {
	c.Helper()
	m := &member{config: DefaultLANConfig(), state: "of " + name, host: &host{
		cluster: c, addr: netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, name[0]}), 7946),
		packets: make(chan *Packet, 1024), streams: make(chan net.Conn, 128),
	}}
	m.source = net.UDPAddrFromAddrPort(m.addr)
	m.queue.RetransmitMult, m.queue.NumNodes = 1, func() int { return 2 }
	conf := m.config
	conf.Name, conf.Transport, conf.Logger = name, m.host, log.New(io.Discard, name+" ", log.Lmicroseconds)
	conf.Delegate, conf.Events, conf.Merge, conf.Alive, conf.Conflict = m, m, m, m, m
	if os.Getenv("MEMBERLIST_LOG") != "" {
		conf.Logger.SetOutput(os.Stderr)
	}
	for _, option := range options {
		option(m)
	}
	var err error
	if m.Memberlist, err = Create(conf); err != nil {
		c.Fatal(err)
	}
	c.hosts.Store(m.addr.String(), m.host)
	c.members = append(c.members, m)
	return m
}

// grow starts n members named a, b and so on, and waits until the gossip ends.
func (c *cluster) grow(n int, options ...func(*member)) (all []*member) {
	c.Helper()
	for i := range n {
		all = append(all, c.start(string(rune('a'+i)), options...))
		for _, other := range all[:i] {
			c.check(all[i].join(other))
		}
	}
	time.Sleep(5 * time.Second)
	return all
}

func (c *cluster) pair(options ...func(*member)) (a, b *member) {
	c.Helper()
	all := c.grow(2, options...)
	return all[0], all[1]
}

func (c *cluster) check(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

// await waits until a member has had a callback.
func (c *cluster) await(most time.Duration, m *member, call string) {
	c.Helper()
	c.until(most, fmt.Sprintf("%s has the call %.40q", m.config.Name, call), func() bool {
		return slices.Contains(m.recorded(""), call)
	})
}

func (c *cluster) until(most time.Duration, goal string, done func() bool) {
	c.Helper()
	for end := time.Now().Add(most); ; time.Sleep(50 * time.Millisecond) {
		if synctest.Wait(); done() { // it may read Nodes, which events write to
			return
		}
		if !time.Now().Before(end) {
			c.Fatalf("not within %v: %s", most, goal)
		}
	}
}

// never fails if a member has had a callback with that prefix.
func (c *cluster) never(prefix string, members ...*member) {
	c.Helper()
	synctest.Wait()
	for _, m := range members {
		if calls := m.recorded(prefix); len(calls) > 0 {
			c.Errorf("%s has the calls %.40q", m.config.Name, calls)
		}
	}
}

// within fails if f fails or takes longer than most.
func (c *cluster) within(most time.Duration, f func() error) {
	c.Helper()
	began := time.Now()
	c.check(f())
	if took := time.Since(began); took > most {
		c.Errorf("the call took %v, want at most %v", took, most)
	}
}

func (m *member) Shutdown() error { return m.Memberlist.Shutdown() }

func (m *member) join(other *member) error {
	_, err := m.Join([]string{other.addr.String()})
	return err
}

func (m *member) sees(name string) Node {
	for _, n := range m.Members() {
		if n.Name == name {
			return *n
		}
	}
	return Node{}
}

func (m *member) record(words ...string) error {
	call := strings.Join(words, " ")
	m.mu.Lock()
	m.calls = append(m.calls, call)
	m.mu.Unlock()
	if m.hook != nil {
		return m.hook(call)
	}
	return nil
}

func (m *member) recorded(prefix string) []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(m.calls), func(call string) bool { return !strings.HasPrefix(call, prefix) })
}

func (m *member) update(meta string) error {
	m.mu.Lock()
	m.meta = meta
	m.mu.Unlock()
	return m.UpdateNode(5 * time.Second)
}

func (m *member) NodeMeta(int) []byte {
	m.mu.Lock()
	defer m.mu.Unlock()
	return []byte(m.meta)
}

func (m *member) LocalState(join bool) []byte {
	_ = m.record("local", fmt.Sprint(join))
	return []byte(m.state)
}

func (m *member) NotifyMerge(peers []*Node) error {
	var names []string
	for _, p := range peers {
		names = append(names, p.Name)
	}
	slices.Sort(names)
	return m.record("merge", strings.Join(names, " "))
}

func (m *member) GetBroadcasts(each, limit int) [][]byte { return m.queue.GetBroadcasts(each, limit) }
func (m *member) MergeRemoteState(p []byte, _ bool)      { _ = m.record("state", string(p)) }
func (m *member) NotifyMsg(p []byte)                     { _ = m.record("message", string(p)) }
func (m *member) NotifyJoin(n *Node)                     { _ = m.record("join", n.Name) }
func (m *member) NotifyLeave(n *Node)                    { _ = m.record("leave", n.Name) }
func (m *member) NotifyUpdate(n *Node)                   { _ = m.record("update", n.Name, string(n.Meta)) }
func (m *member) NotifyAlive(n *Node) error              { return m.record("alive", n.Name) }
func (m *member) NotifyConflict(_, n *Node)              { _ = m.record("conflict", n.Name) }
func (m *member) AckPayload() []byte                     { return []byte(m.state) }

func (m *member) NotifyPingComplete(_ *Node, _ time.Duration, p []byte) {
	_ = m.record("ping", string(p))
}

// on returns an option that runs f in each callback with a prefix.
func on(prefix string, f func(*member) error) func(*member) {
	return func(m *member) {
		before := m.hook
		m.hook = func(call string) error {
			if strings.HasPrefix(call, prefix) {
				return f(m)
			}
			if before != nil {
				return before(call)
			}
			return nil
		}
	}
}

func slow(prefix string, d time.Duration) func(*member) {
	return on(prefix, func(*member) error { time.Sleep(d); return nil })
}

func reject(prefix string) func(*member) {
	return on(prefix, func(*member) error { return os.ErrPermission })
}

func named(name string) func(*member) { return func(m *member) { m.config.Name = name } }

func noSync(m *member) { m.config.PushPullInterval = 0 }

// text is a Broadcast.
type text string

func (text) Invalidates(Broadcast) bool { return false }
func (t text) Message() []byte          { return []byte(t) }
func (text) Finished()                  {}
