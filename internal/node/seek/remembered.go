package seek

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/swim-go/swim/internal/core/bootstrap"
	"github.com/swim-go/swim/internal/node/cause"
	"github.com/swim-go/swim/internal/node/snapshot"
	"github.com/swim-go/swim/internal/node/support"
)

// SnapshotWait is the time from its start for which a node without other members
// waits for the live members of its snapshot. Its link may come up after it.
const SnapshotWait = 10 * time.Second

// awaited has the addresses of the snapshot's live members, while they are
// silent and no seed has accepted this node.
type awaited struct {
	mu    sync.Mutex
	addrs map[string]bool
}

// expect fills the set.
func (a *awaited) expect(members []snapshot.Member, isOwn func(addr string) bool) {
	addrs := make(map[string]bool)
	for _, m := range members {
		if !m.Former && !isOwn(m.Addr) {
			addrs[m.Addr] = true
		}
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.addrs = addrs
}

// note records the result of a join. A closed port or another process is a
// response too: the member does not run there.
func (a *awaited) note(r contacted) {
	a.mu.Lock()
	defer a.mu.Unlock()
	e, explained := errors.AsType[seedError](r.err)
	switch {
	case isListed(r.err):
		a.addrs = nil
	case explained && e.rank != silent, errors.Is(r.err, cause.ErrSelf):
		delete(a.addrs, r.seed.addr)
	}
}

// awaitsMembers reports whether a node without other members has to wait for
// those of its snapshot.
func (s *Seeker) awaitsMembers() bool {
	s.awaited.mu.Lock()
	defer s.awaited.mu.Unlock()
	return len(s.awaited.addrs) > 0 && s.Elapsed() < SnapshotWait
}

// retryAwaited contacts the members of the snapshot again and again while Ready
// waits for them. The growing pauses of the rounds would miss a late link.
func (s *Seeker) retryAwaited() {
	for s.awaitsMembers() && support.Sleep(bootstrap.MinSeedPause, s.Closing) && s.Node.Situation() == bootstrap.Alone {
		s.begin(func(r *round) {
			r.join(r.remembered(r.ctx, r.isPresent))
			r.logIfFirst()
		})
	}
}

// remembered returns the addresses from the snapshot that are not to be skipped,
// in random order.
func (s *Seeker) remembered(ctx context.Context, skip func(seed) bool) (found []seed) {
	ctx, cancel := context.WithTimeout(ctx, lookUpTimeout)
	defer cancel()
	sought := s.snapshot.Sought(s.ForgetAfter)
	members := slices.Concat(sought, earlierAddrs(s.unanswered.get(), sought))
	names := make(map[string]string)
	for _, m := range slices.Backward(members) { // live members are first, and win
		if !skip(seed{addr: m.Addr, member: m.Name}) {
			names[m.Addr] = cmp.Or(m.Name, m.Addr)
		}
	}
	for seeds := range s.resolve(ctx, s.sample(slices.Sorted(maps.Keys(names)))) {
		found = append(found, seeds...)
	}
	for i := range found {
		found[i].member = names[found[i].text]
	}
	return found
}

// earlierAddrs returns the members of an old snapshot that have another address
// in the latest one.
//
// The latest has what members announce, and a host that has just booted may
// announce a wrong address. If this node does so too, neither can tell the other
// of its correction, and only the earlier address still leads there.
func earlierAddrs(old, latest []snapshot.Member) (earlier []snapshot.Member) {
	if len(old) == 0 {
		return nil
	}
	addrs := make(map[string]string, len(latest))
	for _, m := range latest {
		addrs[m.Name] = m.Addr
	}
	for _, m := range old {
		addr, remembered := addrs[m.Name]
		if remembered && addr != m.Addr {
			earlier = append(earlier, m)
		}
	}
	return earlier
}

// likely returns the remembered members that are worth a stream: those that respond
// to a packet, or else one, since packets may be blocked. Most are gone for good.
func (s *Seeker) likely(ctx context.Context, absent []seed) (likely []seed) {
	if len(absent) <= 1 {
		return absent
	}
	responded := make(chan seed, crowd)
	for _, a := range absent[:min(len(absent), crowd)] {
		_ = s.Node.Knock(ctx, a.addr, func() { responded <- a }) // after an error, it does not respond
	}
	support.Sleep(Knocks*KnockInterval, ctx.Done())
	for len(responded) > 0 {
		likely = append(likely, <-responded)
	}
	if likely == nil {
		return absent[:1]
	}
	return likely
}
