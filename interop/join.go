package interop

import (
	"sync"
	"time"
)

// joins has the joins of the node that are under way, by address.
type joins struct {
	mu    sync.Mutex
	calls map[string]*joinCalls
	// held are the messages that arrived since a member list was requested.
	// They wait for the state of the other member, which may be about earlier
	// ones, but only until holdEnds.
	held     []func()
	holdEnds time.Time
}

const (
	// holdTime is the maximum time for which a join delays messages, and
	// maxHeld the maximum number of these.
	holdTime = 250 * time.Millisecond
	maxHeld  = 1024
)

type joinCalls struct {
	count int
	// merge merges the state of the other member. That has to wait until the
	// node knows the members that the state is about.
	merge func()
}

// Join is called by the node.
func (t *Transport) Join(to string) (end func()) {
	j := &t.joins
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.calls == nil {
		j.calls = make(map[string]*joinCalls)
	}
	if j.calls[to] == nil {
		j.calls[to] = new(joinCalls)
	}
	j.calls[to].count++
	return func() {
		for merge := j.end(to); merge != nil; merge = j.end(to) {
			merge()
		}
		j.release()
	}
}

// end returns a merge that is left to do, or else ends one join. So messages are
// held until the merge has returned.
func (j *joins) end(to string) (merge func()) {
	j.mu.Lock()
	defer j.mu.Unlock()
	calls := j.calls[to]
	if merge, calls.merge = calls.merge, nil; merge != nil {
		return merge
	}
	if calls.count--; calls.count == 0 {
		delete(j.calls, to)
	}
	return nil
}

// setMerge returns false if the join has ended by now.
func (j *joins) setMerge(to string, merge func()) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	calls := j.calls[to]
	if calls != nil {
		calls.merge = merge
	}
	return calls != nil
}

func (j *joins) pending(to string) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.calls[to] != nil
}

// startHold delays messages until the pending joins have ended.
func (j *joins) startHold() {
	j.mu.Lock()
	defer j.mu.Unlock()
	if len(j.calls) > 0 {
		j.holdEnds = time.Now().Add(holdTime)
		time.AfterFunc(holdTime, j.release)
	}
}

// pass calls f, now or after the pending joins.
func (j *joins) pass(f func()) {
	j.mu.Lock()
	if len(j.held) < maxHeld && len(j.calls) > 0 && time.Now().Before(j.holdEnds) {
		j.held = append(j.held, f)
		j.mu.Unlock()
		return
	}
	j.mu.Unlock()
	f()
}

// release passes on the messages that were delayed, if no join is pending any
// more or they have waited for long enough.
func (j *joins) release() {
	j.mu.Lock()
	if len(j.calls) > 0 && time.Now().Before(j.holdEnds) {
		j.mu.Unlock()
		return
	}
	held := j.held
	j.held = nil
	j.mu.Unlock()
	for _, f := range held {
		f()
	}
}
