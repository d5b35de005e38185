package peer

import (
	"context"
	"sync"
	"sync/atomic"
	"time"
)

// memberlistNode is a node of memberlist or of its interface over swim. The
// modules have the same names but no type in common, so N and B are the types
// Node and Broadcast of either.
//
// As the delegate of its list, it passes events to a Watcher and forwards
// broadcasts. memberlist sends the broadcasts of a node only to the peers that
// this node gossips with. To reach all members, each node has to queue every
// broadcast that is new to it, as serf does.
type memberlistNode[N, B any] struct {
	list interface {
		Join(addrs []string) (int, error)
		UpdateNode(timeout time.Duration) error
		Leave(timeout time.Duration) error
		Shutdown() error
	}
	addr     string
	watch    Watcher
	receive  func(payload []byte) // may be nil
	queue    queue[B]
	describe func(*N) (name string, meta []byte)
	meta     atomic.Pointer[string]
	live     atomic.Int32 // members, this one included

	mu   sync.Mutex
	seen map[string]bool // payloads
}

// queue is the TransmitLimitedQueue of either module.
type queue[B any] interface {
	QueueBroadcast(B)
	GetBroadcasts(overhead, limit int) [][]byte
}

// newMemberlistNode returns a node whose list and addr have yet to be set.
func newMemberlistNode[N, B any](w Watcher, q queue[B], describe func(*N) (string, []byte)) *memberlistNode[N, B] {
	return &memberlistNode[N, B]{watch: w, queue: q, describe: describe, seen: make(map[string]bool)}
}

func (n *memberlistNode[N, B]) Addr() string { return n.addr }

func (n *memberlistNode[N, B]) members() int { return int(n.live.Load()) }

// Join is limited by memberlist's TCPTimeout of 10 s, not by ctx.
func (n *memberlistNode[N, B]) Join(ctx context.Context, addr string) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	_, err := n.list.Join([]string{addr})
	return err
}

func (n *memberlistNode[N, B]) SetMeta(ctx context.Context, meta string) error {
	n.meta.Store(&meta)
	return n.list.UpdateNode(timeout(ctx))
}

func (n *memberlistNode[N, B]) Leave(ctx context.Context) error { return n.list.Leave(timeout(ctx)) }

// timeout returns the time until ctx ends, or a minute if it has no deadline.
func timeout(ctx context.Context) time.Duration {
	if by, ok := ctx.Deadline(); ok {
		return max(time.Until(by), time.Millisecond)
	}
	return time.Minute
}

func (n *memberlistNode[N, B]) Broadcast(_ context.Context, payload []byte) error {
	n.first(payload)
	return nil
}

func (n *memberlistNode[N, B]) Kill() error { return n.list.Shutdown() }

// maxSeen is the maximum number of payloads in seen. An experiment sends fewer.
const maxSeen = 4096

// first queues a payload, and reports whether it is new to this node.
func (n *memberlistNode[N, B]) first(payload []byte) bool {
	n.mu.Lock()
	had := n.seen[string(payload)]
	if !had {
		if len(n.seen) == maxSeen {
			clear(n.seen)
		}
		n.seen[string(payload)] = true
	}
	n.mu.Unlock()
	if !had {
		n.queue.QueueBroadcast(any(broadcast[B](append([]byte(nil), payload...))).(B))
	}
	return !had
}

// NodeMeta and the methods below implement memberlist.Delegate and
// EventDelegate.
func (n *memberlistNode[N, B]) NodeMeta(int) []byte {
	if m := n.meta.Load(); m != nil {
		return []byte(*m)
	}
	return nil
}

func (n *memberlistNode[N, B]) NotifyMsg(payload []byte) {
	if n.receive != nil {
		n.receive(payload)
	} else if n.first(payload) {
		n.watch(Event{Kind: Heard, Text: string(payload)})
	}
}

func (n *memberlistNode[N, B]) GetBroadcasts(overhead, limit int) [][]byte {
	return n.queue.GetBroadcasts(overhead, limit)
}

func (n *memberlistNode[N, B]) LocalState(bool) []byte { return nil }

func (n *memberlistNode[N, B]) MergeRemoteState([]byte, bool) {}

func (n *memberlistNode[N, B]) NotifyJoin(member *N) {
	n.live.Add(1)
	n.tell(Joined, member)
}

func (n *memberlistNode[N, B]) NotifyLeave(member *N) {
	n.live.Add(-1)
	n.tell(Failed, member)
}

func (n *memberlistNode[N, B]) NotifyUpdate(member *N) { n.tell(Updated, member) }

func (n *memberlistNode[N, B]) tell(k Kind, member *N) {
	name, meta := n.describe(member)
	n.watch(Event{Kind: k, Subject: name, Text: string(meta)})
}

// broadcast is a payload in a queue. It implements B.
type broadcast[B any] []byte

func (b broadcast[B]) Invalidates(B) bool { return false }
func (b broadcast[B]) Message() []byte    { return b }
func (b broadcast[B]) Finished()          {}
func (b broadcast[B]) UniqueBroadcast()   {}
