package peer

import (
	"bytes"
	"context"
	"errors"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"
)

const memberlistModule = "github.com/hashicorp/memberlist"

// Memberlist is github.com/hashicorp/memberlist with its DefaultLANConfig, and its
// log discarded.
type Memberlist struct {
	Encrypted    bool // by AES-256-GCM
	Uncompressed bool // by default it compresses packets and streams
	// Variant describes the fields in words.
	Variant string
}

// Name implements Library.
func (l *Memberlist) Name() string {
	return named("memberlist", memberlistModule, l.Variant)
}

// Start implements Library.
func (l *Memberlist) Start(ctx context.Context, name string, n *Network, w Watcher) (Node, error) {
	if err := errors.Join(ctx.Err(), listening()); err != nil {
		return nil, err
	}
	d := &memberlistDelegate{watch: w, seen: make(map[string]bool)}
	cfg := memberlist.DefaultLANConfig()
	cfg.Name, cfg.BindAddr, cfg.BindPort = name, "127.0.0.1", 0
	cfg.Delegate, cfg.Events, cfg.LogOutput = d, d, io.Discard
	cfg.EnableCompression = !l.Uncompressed
	if l.Encrypted {
		cfg.SecretKey = bytes.Repeat([]byte{1}, 32)
	}
	var lent *fabric
	if n.memory != nil {
		m, err := n.listen()
		if err != nil {
			return nil, err
		}
		lent = newFabric(m)
		cfg.Transport = lent
	}
	d.queue = memberlist.TransmitLimitedQueue{
		RetransmitMult: cfg.RetransmitMult,
		NumNodes:       func() int { return int(d.live.Load()) },
	}
	list, err := memberlist.Create(cfg)
	if err != nil {
		if lent != nil {
			err = errors.Join(err, lent.Shutdown())
		}
		return nil, err
	}
	return &memberlistNode{list, d}, nil
}

// Count implements Library. memberlist counts in the metrics of the whole
// process.
func (l *Memberlist) Count([]Node) Counts {
	return Counts{
		Packets: counted.packets.Load(), Bytes: counted.bytes.Load(), Suspicions: counted.suspicions.Load(),
	}
}

// memberlistNode is a node of memberlist.
type memberlistNode struct {
	list     *memberlist.Memberlist
	delegate *memberlistDelegate
}

func (n *memberlistNode) Addr() string { return n.list.LocalNode().Address() }

// Join is limited by memberlist's TCPTimeout of 10 s, not by ctx.
func (n *memberlistNode) Join(ctx context.Context, addr string) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	_, err := n.list.Join([]string{addr})
	return err
}

func (n *memberlistNode) SetMeta(ctx context.Context, meta string) error {
	n.delegate.meta.Store(&meta)
	timeout := time.Minute
	if by, ok := ctx.Deadline(); ok {
		timeout = max(time.Until(by), time.Millisecond)
	}
	return n.list.UpdateNode(timeout)
}

func (n *memberlistNode) Broadcast(_ context.Context, payload []byte) error {
	n.delegate.first(payload)
	return nil
}

func (n *memberlistNode) Kill() error { return n.list.Shutdown() }

// memberlistDelegate passes events to a Watcher, and forwards broadcasts.
// memberlist sends the broadcasts of a node only to the peers that this node
// gossips with. To reach all members, each node has to queue every broadcast
// that is new to it, as serf does.
type memberlistDelegate struct {
	watch Watcher
	meta  atomic.Pointer[string]
	queue memberlist.TransmitLimitedQueue
	live  atomic.Int32 // members, this one included

	mu   sync.Mutex
	seen map[string]bool // payloads
}

// maxSeen is the maximum number of payloads in seen. An experiment sends fewer.
const maxSeen = 4096

// first queues a payload, and reports whether it is new to this node.
func (d *memberlistDelegate) first(payload []byte) bool {
	d.mu.Lock()
	had := d.seen[string(payload)]
	if !had {
		if len(d.seen) == maxSeen {
			clear(d.seen)
		}
		d.seen[string(payload)] = true
	}
	d.mu.Unlock()
	if !had {
		d.queue.QueueBroadcast(broadcast(append([]byte(nil), payload...)))
	}
	return !had
}

// NodeMeta and the methods below implement memberlist.Delegate and
// EventDelegate.
func (d *memberlistDelegate) NodeMeta(int) []byte {
	if m := d.meta.Load(); m != nil {
		return []byte(*m)
	}
	return nil
}

func (d *memberlistDelegate) NotifyMsg(payload []byte) {
	if d.first(payload) {
		d.watch(Event{Kind: Heard, Text: string(payload)})
	}
}

func (d *memberlistDelegate) GetBroadcasts(overhead, limit int) [][]byte {
	return d.queue.GetBroadcasts(overhead, limit)
}

func (d *memberlistDelegate) LocalState(bool) []byte { return nil }

func (d *memberlistDelegate) MergeRemoteState([]byte, bool) {}

func (d *memberlistDelegate) NotifyJoin(n *memberlist.Node) {
	d.live.Add(1)
	d.watch(Event{Kind: Joined, Subject: n.Name, Text: string(n.Meta)})
}

func (d *memberlistDelegate) NotifyLeave(n *memberlist.Node) {
	d.live.Add(-1)
	d.watch(Event{Kind: Failed, Subject: n.Name})
}

func (d *memberlistDelegate) NotifyUpdate(n *memberlist.Node) {
	d.watch(Event{Kind: Updated, Subject: n.Name, Text: string(n.Meta)})
}

// broadcast is a payload in a queue of memberlist.
type broadcast []byte

var _ memberlist.UniqueBroadcast = broadcast(nil)

func (b broadcast) Invalidates(memberlist.Broadcast) bool { return false }
func (b broadcast) Message() []byte                       { return b }
func (b broadcast) Finished()                             {}
func (b broadcast) UniqueBroadcast()                      {}
