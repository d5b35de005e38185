package memberlist

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/interop"
)

// Memberlist is a node of a cluster. [Create] returns one. Its methods can be
// called concurrently.
type Memberlist struct {
	config  *Config
	log     logger
	metrics meter
	sockets *sockets
	wire    *interop.Transport
	node    *swim.Node
	status  nodeStatus

	last       broadcasts
	background sync.WaitGroup
	started    chan struct{} // closed when node is set
	stop       chan struct{}
	hidden     bool // the AliveDelegate refuses this node itself, which is then no member of its own list

	local    local
	roster   roster
	inbox    inbox
	barriers barriers
	ring     ringInUse

	calling    chan struct{} // has a token while the EventDelegate runs; see pauseEvents
	told       atomic.Uint64 // see awaitTold
	delivering atomic.Bool   // events wait for another callback, which may read the list

	left, shut atomic.Bool
	departed   chan struct{} // closed when the first Leave has made its announcement
}

// Join joins the clusters of the given nodes: host, host:port, or name/host:port.
// It returns the number of nodes that have accepted this one, and an error if that
// is 0. By then, the callbacks for their members and their states have returned.
func (m *Memberlist) Join(existing []string) (int, error) {
	if err := m.announceAssigned(); err != nil {
		return 0, err
	}
	joined := 0
	var failed problems
	for _, text := range existing {
		addrs, err := m.resolve(text)
		if err != nil {
			failed = append(failed, fmt.Errorf("failed to resolve %s: %w", text, err))
			continue
		}
		for _, a := range addrs {
			if err := m.join(a); err != nil {
				m.log.Printf("[DEBUG] memberlist: failed to join %s: %v", a.Addr, err)
				failed = append(failed, fmt.Errorf("failed to join %s: %w", a.Addr, err))
				continue
			}
			joined++
		}
	}
	if joined > 0 {
		m.awaitEvents()
		return joined, nil
	}
	return 0, failed.orNil()
}

// joinTime is the least time for a join. On a busy host, TCPTimeout may be too
// short for the exchange of lists, though long enough for each packet.
const joinTime = 2 * time.Second

func (m *Memberlist) join(a Address) error {
	if a.Addr == m.sockets.addr {
		return m.joinSelf()
	}
	defer m.sockets.use(a)()
	defer m.metrics.since(time.Now(), "pushPullNode")
	ctx, cancel := context.WithTimeout(context.Background(), max(2*m.config.TCPTimeout, joinTime))
	defer cancel()
	return m.node.Join(ctx, a.Addr)
}

// joinSelf makes the callbacks of a join. The first node of a cluster is often
// its own seed, and its program may wait for MergeRemoteState.
func (m *Memberlist) joinSelf() error {
	if m.left.Load() || m.shut.Load() {
		return swim.ErrClosed
	}
	state := bytes.Clone(m.localState(true))
	if d := m.config.Merge; d != nil {
		var peers []*Node
		for member := range m.node.All() {
			peers = append(peers, nodeOf(m.peerOf(member)))
		}
		if err := d.NotifyMerge(peers); err != nil {
			return err
		}
	}
	if len(state) > 0 {
		m.mergeState(state, true)
	}
	return nil
}

// resolve returns all addresses that a text stands for.
func (m *Memberlist) resolve(text string) ([]Address, error) {
	name, host, named := strings.Cut(text, "/")
	if !named {
		name, host = "", text
	}
	if name == "" && (named || m.config.RequireNodeNames) {
		return nil, errors.New("the address needs the name of the node: use name/host:port")
	}
	port := strconv.Itoa(m.config.BindPort)
	if h, p, err := net.SplitHostPort(host); err == nil {
		host, port = h, p
	}
	host = strings.Trim(host, "[]")
	if net.ParseIP(host) != nil {
		return []Address{{net.JoinHostPort(host, port), name}}, nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), max(m.config.TCPTimeout, joinTime))
	defer cancel()
	ips, err := net.DefaultResolver.LookupIPAddr(ctx, host)
	if err != nil {
		return nil, err
	}
	var addrs []Address
	for _, ip := range ips {
		addrs = append(addrs, Address{net.JoinHostPort(ip.String(), port), name})
	}
	return addrs, nil
}

// LocalNode returns this node, always as the same Node. Metadata that a program
// assigns to it is announced with the next join or exchange of lists, or when
// gossip about this node arrives, as after a join. UpdateNode overwrites it.
func (m *Memberlist) LocalNode() *Node { return m.local.node }

// Members returns the members that take part, this node included.
func (m *Memberlist) Members() []*Node {
	members := m.node.Members()
	nodes, sum := make([]*Node, 0, len(members)), uint64(0)
	for i := range members {
		if !m.hidden || members[i].Name != m.local.name {
			nodes = append(nodes, m.nodeOf(members[i]))
			sum += hashName(members[i].Name)
		}
	}
	m.awaitTold(sum)
	return nodes
}

// NumMembers returns the number of members that take part.
func (m *Memberlist) NumMembers() (alive int) {
	var sum uint64
	for member := range m.node.All() {
		if !m.hidden || member.Name != m.local.name {
			alive++
			sum += hashName(member.Name)
		}
	}
	m.awaitTold(sum)
	return alive
}

// UpdateNode announces the metadata that the Delegate returns now. It returns when
// some members have received it, or after the timeout or ProbeTimeout. Gossip
// brings it to the others. The error reports a timeout below GossipInterval that
// has passed without a confirmation.
func (m *Memberlist) UpdateNode(timeout time.Duration) error {
	meta, err := m.meta()
	if err != nil {
		return err
	}
	if err := m.setMeta(meta); err != nil {
		return err
	}
	ctx, cancel := bounded(timeout, m.config.timing().ProbeTimeout)
	defer cancel()
	confirmed := m.announce(ctx)
	m.awaitEvents()
	if !confirmed && m.tooShort(timeout) {
		return errors.New("timeout waiting for update broadcast")
	}
	return nil
}

// tooShort reports whether the original fails with a timeout. It waits for its
// gossip to be sent, so it succeeds with a longer one even if no member responds.
func (m *Memberlist) tooShort(timeout time.Duration) bool {
	return 0 < timeout && timeout < m.config.broadcastInterval()
}

// bounded returns a context that ends after most, or after a shorter timeout. A
// timeout of 0 is none.
func bounded(timeout, most time.Duration) (context.Context, context.CancelFunc) {
	if timeout > 0 {
		most = min(most, timeout)
	}
	return context.WithTimeout(context.Background(), most)
}

// Leave announces that this node leaves, after the broadcasts that are queued. It
// returns a moment after other members have confirmed that, or after the timeout
// or two probe timeouts, at least a second. A missing confirmation is an error
// only if the timeout is below GossipInterval. The node responds until Shutdown is
// called, and cannot join again. A further call waits for the first.
func (m *Memberlist) Leave(timeout time.Duration) error {
	if m.shut.Load() {
		return errors.New("leave after shutdown")
	}
	confirmTime := max(2*m.config.ProbeTimeout, time.Second)
	if m.left.Swap(true) { // a Shutdown that follows would cut the first call short
		ctx, cancel := bounded(timeout, maxLastTime+confirmTime)
		defer cancel()
		select {
		case <-m.departed:
		case <-ctx.Done():
		}
		return nil
	}
	spent := m.awaitLastBroadcasts(timeout - timeout/2)
	ctx, cancel := bounded(timeout-min(spent, timeout/2), confirmTime)
	defer cancel()
	err := m.node.Leave(ctx)
	close(m.departed)
	m.awaitEvents()
	if err == nil && !m.alone() {
		// Members confirm before they call NotifyLeave. Programs rely on the time
		// that the original spends on its gossip.
		linger, cancel := context.WithTimeout(ctx, min(m.config.broadcastInterval(), maxLastPause))
		defer cancel()
		<-linger.Done()
	}
	switch {
	case !errors.Is(err, swim.ErrUnconfirmed):
		return err
	case m.tooShort(timeout):
		return errors.New("timeout waiting for leave broadcast")
	}
	m.log.Printf("[WARN] memberlist: departure not confirmed: %v", err)
	return nil
}

// Shutdown stops the node. Without a [Memberlist.Leave] before, other members see
// a failure. Each call returns when the Transport has ended.
func (m *Memberlist) Shutdown() error {
	if m.shut.Swap(true) {
		<-m.sockets.closed
		return nil
	}
	close(m.stop)
	m.status.close()
	m.releaseRing()
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_ = m.node.Close()
		m.background.Wait()
		<-m.log.ended
	}()
	<-m.sockets.closed
	select {
	case <-ended:
	case <-time.After(barrierTime): // the caller may be a callback, or hold a lock that one needs
	}
	return m.sockets.err
}

// SendBestEffort sends a message in one packet, which may get lost.
func (m *Memberlist) SendBestEffort(to *Node, msg []byte) error {
	return m.SendToAddress(to.FullAddress(), msg)
}

// SendToAddress sends a message in one packet, which may get lost.
func (m *Memberlist) SendToAddress(a Address, msg []byte) error {
	if a.Name == "" && m.config.RequireNodeNames {
		return errors.New("memberlist: node names are required, but the address has none")
	}
	defer m.sockets.use(a)()
	return m.wire.Gossip(a.Addr, msg)
}

// SendReliable sends a message over a stream. Memberlist v0.7.0 accepts up to
// 20 MiB, and this module 32 MiB or SWIM_STATE_BYTES.
func (m *Memberlist) SendReliable(to *Node, msg []byte) error {
	ctx, cancel := context.WithTimeout(context.Background(), max(m.config.TCPTimeout, joinTime))
	defer cancel()
	defer m.sockets.use(to.FullAddress())()
	return m.wire.Send(ctx, to.Address(), msg)
}

// SendTo sends a message in one packet.
//
// Deprecated: use SendBestEffort or SendToAddress.
func (m *Memberlist) SendTo(to net.Addr, msg []byte) error {
	return m.SendToAddress(Address{Addr: to.String()}, msg)
}

// SendToUDP sends a message in one packet.
//
// Deprecated: use SendBestEffort.
func (m *Memberlist) SendToUDP(to *Node, msg []byte) error { return m.SendBestEffort(to, msg) }

// SendToTCP sends a message over a stream.
//
// Deprecated: use SendReliable.
func (m *Memberlist) SendToTCP(to *Node, msg []byte) error { return m.SendReliable(to, msg) }

// Ping measures the round trip to the node with a name at an address. The error is
// a [NoPingResponseError] if it does not respond within ProbeTimeout.
func (m *Memberlist) Ping(node string, addr net.Addr) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(context.Background(), m.config.ProbeTimeout)
	defer cancel()
	defer m.sockets.use(Address{addr.String(), node})()
	rtt, _, err := m.wire.Ping(ctx, node, addr.String())
	if errors.Is(err, context.DeadlineExceeded) {
		return 0, NoPingResponseError{node}
	}
	return rtt, err
}

// GetHealthScore returns 0 if this node works normally, and more while it is slow
// or receives little, up to AwarenessMaxMultiplier - 1.
func (m *Memberlist) GetHealthScore() int {
	return min(m.node.Stats().Health, max(m.config.AwarenessMaxMultiplier-1, 0))
}

// ProtocolVersion returns the version of the protocol that this node announces.
func (m *Memberlist) ProtocolVersion() uint8 { return m.config.ProtocolVersion }
