package transport

import (
	"container/list"
	"fmt"
	"math/rand/v2"
	"strconv"
	"sync"

	"github.com/swim-go/swim/internal/net/address"
)

const (
	// memoryQueuePackets is the maximum number of packets that wait to be
	// read at a [Memory]. Further ones are dropped, as by a full socket
	// buffer.
	memoryQueuePackets = 2048
	// memoryFlightPackets is the maximum number of delayed packets in a
	// [MemoryNetwork]. Further ones are dropped.
	memoryFlightPackets = 1 << 16
	// memoryBacklog is the maximum number of streams that wait to be
	// accepted at a [Memory]. Further calls of DialStream wait.
	memoryBacklog = 128

	// maxMemoryAddressBytes is the maximum length of an address.
	maxMemoryAddressBytes = 255
)

// MemoryNetwork is a network within the process. It works in real time, and in
// virtual time within a bubble of testing/synctest; create it in the bubble.
// Its random decisions follow from the seed and the order in which packets are
// sent. The zero MemoryNetwork has no faults and the seed 0. Its methods can be
// called concurrently.
type MemoryNetwork struct {
	// mu guards the network, its endpoints and its streams. With one lock,
	// a cut is complete when the method returns, and locks cannot be taken
	// in the wrong order.
	mu        sync.Mutex
	rng       *rand.Rand
	endpoints map[string]*Memory
	unnamed   int // the number of addresses that Listen has chosen
	faults    faultTable
	flight    flight
	pipes     map[*pipe]struct{} // of streams that are open on either side
	dials     list.List          // the *sync.Cond of each DialStream that waits
	free      [][]byte           // buffers of bufferBytes
	stats     MemoryStats
}

// MemoryStats counts the packets of a [MemoryNetwork].
type MemoryStats struct {
	Sent       uint64
	Delivered  uint64 // queued at the receiver
	Lost       uint64 // because of faults, cuts, full queues and unused addresses
	Duplicated uint64 // additional copies, which also count as Delivered or Lost
}

// NewMemoryNetwork returns a network without faults.
func NewMemoryNetwork(seed uint64) *MemoryNetwork {
	n := new(MemoryNetwork)
	n.init(seed)
	return n
}

func (n *MemoryNetwork) init(seed uint64) {
	n.rng = rand.New(rand.NewPCG(seed, seed))
	n.endpoints = make(map[string]*Memory)
	n.pipes = make(map[*pipe]struct{})
}

// Listen returns an endpoint with the given address, or with a free one if addr
// is "". An address has up to 255 bytes in any form. Errors wrap [ErrInUse] if
// another endpoint has it.
func (n *MemoryNetwork) Listen(addr string) (*Memory, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.rng == nil {
		n.init(0)
	}
	if len(addr) > maxMemoryAddressBytes {
		return nil, fmt.Errorf("%w: %d bytes, want at most %d", address.ErrInvalid, len(addr), maxMemoryAddressBytes)
	}
	if n.endpoints[addr] != nil {
		return nil, fmt.Errorf("%w: %q: close the endpoint that has it, or listen on another", ErrInUse, addr)
	}
	for addr == "" || n.endpoints[addr] != nil {
		n.unnamed++
		addr = "memory:" + strconv.Itoa(n.unnamed)
	}
	m := &Memory{net: n, addr: addr}
	m.received.L = &n.mu
	m.dialed.L = &n.mu
	m.resumed.L = &n.mu
	n.endpoints[addr] = m
	n.wakeDials()
	return m, nil
}

// Stats returns the counters of the network.
func (n *MemoryNetwork) Stats() MemoryStats {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.stats
}

// Memory is an endpoint of a [MemoryNetwork]. Its methods can be called
// concurrently. Sending and receiving packets of up to 2 KiB does not allocate.
type Memory struct {
	net  *MemoryNetwork
	addr string

	// The rest is guarded by net.mu.
	closed   bool
	queue    queue
	received sync.Cond
	backlog  []*memoryConn
	dialed   sync.Cond
	paused   bool
	resumed  sync.Cond
	closing  []*memoryConn // the streams that were closed during the pause
}

// Addr returns the address of the endpoint.
func (m *Memory) Addr() string { return m.addr }

// ReadPacket reads the next packet into p and returns its length and the
// address of its sender. Packets larger than p are truncated. All errors wrap
// [net.ErrClosed].
func (m *Memory) ReadPacket(p []byte) (n int, from string, err error) {
	m.net.mu.Lock()
	defer m.net.mu.Unlock()
	for m.awake(); !m.closed && m.queue.n == 0; m.awake() {
		m.received.Wait()
	}
	if m.closed {
		return 0, "", errClosed
	}
	k := m.queue.pop()
	n = copy(p, k.data)
	m.net.release(k.data)
	return n, k.from, nil
}

// WritePacket sends p, of up to 65,507 bytes. It only blocks while m is paused.
// It is not an error if no endpoint has the address.
func (m *Memory) WritePacket(p []byte, to string) error {
	n := m.net
	n.mu.Lock()
	defer n.mu.Unlock()
	if m.awake(); m.closed {
		return errClosed
	}
	if to == "" {
		return fmt.Errorf("%w: it is empty", address.ErrInvalid)
	}
	if err := checkPacketSize(p); err != nil {
		return err
	}
	n.send(m, p, to)
	return nil
}

// Close closes m and frees its address. Blocked and later calls return an error
// that wraps [net.ErrClosed]. Packets that wait to be read are lost. Open
// streams stay open.
func (m *Memory) Close() error {
	n := m.net
	n.mu.Lock()
	defer n.mu.Unlock()
	if m.closed {
		return nil
	}
	m.closed = true
	m.resume()
	delete(n.endpoints, m.addr)
	for m.queue.n > 0 {
		n.release(m.queue.pop().data)
	}
	for _, c := range m.backlog {
		c.close()
	}
	m.backlog = nil
	m.received.Broadcast()
	m.dialed.Broadcast()
	n.wakeDials()
	return nil
}
