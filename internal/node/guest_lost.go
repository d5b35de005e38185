package node

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

const (
	// maxLost is the maximum number of failed members that a guest remembers.
	maxLost = 1024
	// likelyLost is the number of them that a search takes from the top of each
	// ranking, and maxSearched the number that it takes in all.
	likelyLost  = 8
	maxSearched = 32
	// maxBack is the maximum number of returns in a step that are followed up.
	maxBack = 8
)

// lostMembers has the failed members of a guest. Its Machine cannot keep them:
// a restarted process begins with the lowest incarnation, and a tombstone would
// keep it out. All times are those of Env.Elapsed.
type lostMembers struct {
	mu    sync.Mutex
	since map[string]time.Duration // when each live member appeared
	all   []*lostMember            // in the order of their failure
	back  []wire.Member            // up to maxBack that have just returned

	abandoned map[string]time.Duration // until when the failure of a live member is ignored
	ranking   int                      // of the last pickOne
}

type lostMember struct {
	wire.Member
	life, failedAt time.Duration
	pingedAt       time.Duration
	// After a join in vain, it is left alone for pause, until retryAt.
	pause, retryAt time.Duration
}

// note records the change of a member.
func (l *lostMembers) note(now time.Duration, before, after *wire.Member) {
	was, is := protocol.Live(before.State), protocol.Live(after.State)
	if was && is && before.Addr == after.Addr || after.State == 0 {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.since == nil {
		l.since, l.abandoned = make(map[string]time.Duration), make(map[string]time.Duration)
	}
	if after.State != wire.Failed {
		l.all = slices.DeleteFunc(l.all, func(m *lostMember) bool {
			if is && m.Name == after.Name && m.Addr == after.Addr && len(l.back) < maxBack {
				l.back = append(l.back, *after)
			}
			return m.Name == after.Name || is && m.Addr == after.Addr
		})
	} else if was && now >= l.abandoned[after.Name] {
		l.add(&lostMember{Member: *after, life: now - l.since[after.Name], failedAt: now})
	}
	delete(l.abandoned, after.Name)
	if delete(l.since, after.Name); is {
		l.since[after.Name] = now
	}
}

// add adds a member. In a full list it replaces one that is low in both
// rankings of pick.
func (l *lostMembers) add(m *lostMember) {
	m.Meta, m.Token = "", ""
	if len(l.all) == maxLost {
		shortest := slices.MinFunc(l.all[:maxLost/2], func(a, b *lostMember) int { return cmp.Compare(a.life, b.life) })
		i := slices.Index(l.all, shortest)
		l.all = slices.Delete(l.all, i, i+1)
	}
	l.all = append(l.all, m)
}

// abandonTime is the time for which abandon applies to a member that has not
// failed yet. If it lives on, it has objected.
const abandonTime = time.Minute

// abandon ends the search for a member.
func (l *lostMembers) abandon(now time.Duration, name string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.all = slices.DeleteFunc(l.all, func(m *lostMember) bool { return m.Name == name })
	if _, live := l.since[name]; live {
		l.abandoned[name] = now + abandonTime
	}
}

// renew starts another life of a live member if the present one has an age, and
// reports whether it has.
func (l *lostMembers) renew(now time.Duration, name string, age time.Duration) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	since, live := l.since[name]
	if !live || now-since < age {
		return false
	}
	l.since[name] = now
	return true
}

// takeBack returns the members that have returned since the last call.
func (l *lostMembers) takeBack() (back []wire.Member) {
	l.mu.Lock()
	defer l.mu.Unlock()
	back, l.back = l.back, nil
	return back
}

// expire forgets the members that failed before a time, and reports whether
// nothing is left to do.
func (l *lostMembers) expire(before time.Duration) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.all = slices.DeleteFunc(l.all, func(m *lostMember) bool { return m.failedAt < before })
	return len(l.all) == 0 && len(l.back) == 0
}

// pick returns up to most members that have failed since a time.
//
// Under autoscaling, most are gone for good. Those from before a partition have
// failed earlier than its other side, and those that came during it had a
// shorter life. So the latest failures and the longest lives come first, and
// the others in turn.
func (l *lostMembers) pick(now, since time.Duration, most int, random *rand.Rand) []wire.Member {
	l.mu.Lock()
	defer l.mu.Unlock()
	rest := slices.DeleteFunc(slices.Clone(l.all), func(m *lostMember) bool { return m.failedAt < since || now < m.retryAt })
	var picked []wire.Member
	take := func(count int, rank func(*lostMember) time.Duration) {
		sortLost(rest, rank, random)
		count = min(count, len(rest), most-len(picked))
		for _, m := range rest[:count] {
			m.pingedAt = now
			picked = append(picked, m.Member)
		}
		rest = rest[count:]
	}
	take(min(likelyLost, most/2), latestFailure)
	take(min(likelyLost, most/4), longestLife)
	take(most, longestWait)
	return picked
}

// pickOne returns one member, from each ranking of pick in turn: among its first
// few, the member that has waited longest for a ping. More searchers cover more.
func (l *lostMembers) pickOne(now time.Duration, searchers int, random *rand.Rand) (wire.Member, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	rest := slices.DeleteFunc(slices.Clone(l.all), func(m *lostMember) bool { return now < m.retryAt })
	if len(rest) == 0 {
		return wire.Member{}, false
	}
	l.ranking = (l.ranking + 1) % len(rankings)
	sortLost(rest, rankings[l.ranking], random)
	rest = rest[:min(max(searchers, 2), likelyLost, len(rest))]
	sortLost(rest, longestWait, random)
	rest[0].pingedAt = now
	return rest[0].Member, true
}

func latestFailure(m *lostMember) time.Duration { return m.failedAt }
func longestLife(m *lostMember) time.Duration   { return m.life }
func longestWait(m *lostMember) time.Duration   { return -m.pingedAt }

var rankings = [...]func(*lostMember) time.Duration{latestFailure, longestLife, longestWait}

// sortLost puts the highest rank first. Nodes differ in ties.
func sortLost(all []*lostMember, rank func(*lostMember) time.Duration, random *rand.Rand) {
	random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	slices.SortFunc(all, func(a, b *lostMember) int { return cmp.Compare(rank(b), rank(a)) })
}

func (l *lostMembers) count() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.all)
}

// has reports whether a member is still lost.
func (l *lostMembers) has(name string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.ContainsFunc(l.all, func(m *lostMember) bool { return m.Name == name })
}

// paused reports whether a member has to be left alone.
func (l *lostMembers) paused(now time.Duration, name string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.ContainsFunc(l.all, func(m *lostMember) bool { return m.Name == name && now < m.retryAt })
}

// backOff leaves members alone for twice as long as before, within limits.
func (l *lostMembers) backOff(now time.Duration, names map[string]bool, least, most time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, m := range l.all {
		if names[m.Name] {
			m.pause = min(max(2*m.pause, least), most)
			m.retryAt = now + m.pause
		}
	}
}
