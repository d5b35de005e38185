package seek

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/swim-go/swim/internal/node/snapshot"
	"github.com/swim-go/swim/internal/node/support"
)

// remembered returns the addresses from the snapshot that are neither among the
// given seeds nor present, in random order.
func (s *Seeker) remembered(ctx context.Context, given []seed, present func(seed) bool) []seed {
	latest := s.snapshot.Members()
	members := slices.Concat(latest, earlierAddrs(s.unanswered, latest))
	names := make(map[string]string)
	for _, m := range slices.Backward(members) { // live members are first, and win
		if !present(seed{addr: m.Addr, member: m.Name}) {
			names[m.Addr] = cmp.Or(m.Name, m.Addr)
		}
	}
	for _, g := range given {
		delete(names, g.addr)
	}
	found, _ := s.resolveSome(ctx, slices.Sorted(maps.Keys(names)))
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
