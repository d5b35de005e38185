package core

import (
	"time"

	"github.com/swim-go/swim/wire"
)

// antiEntropy answers the question: do our member lists agree? Gossip is fast
// but loses updates, so it finds the differences and repairs them:
//
//	join.go, sync.go  whole lists, for a node that joins or lacks most rows
//	digest.go         four bytes in each ping and ack show a difference
//	agreement.go      counts the members with the same digest
//	compare.go        finds the rows that differ, at a cost that depends on those
//	restart.go        compares at once with a member that has restarted
//	userstate.go      does the same for the states of the users
//
// It only sends rows. The Machine applies those that arrive, as any update.
type antiEntropy struct {
	*env
	table    *table
	out      *outbox
	gossip   *gossip
	detector antiEntropyDetector

	nextSync, nextExchange time.Duration

	joins      joins
	comparison comparison
	displaced  comparison // with a restarted member; see welcomeAgain
	difference difference
	agreement  agreement
	responses  responses

	// Memory that is used again, so that a comparison allocates nothing.
	fingerprints []fingerprint // the rows of another member
	rows         []wire.Ref    // the rows for the next Sync or SyncReply
}

// antiEntropyDetector is the part of the failure detector that antiEntropy
// uses.
type antiEntropyDetector interface {
	picker
	claim(ref wire.Ref) wire.Update
	digest() uint32
	dismissalDigest() uint64
	routeTo(ref wire.Ref) route
}

func newAntiEntropy(e *env, t *table, out *outbox, g *gossip, d antiEntropyDetector) antiEntropy {
	a := antiEntropy{env: e, table: t, out: out, gossip: g, detector: d, nextSync: noDeadline, nextExchange: noDeadline}
	if e.SyncInterval > 0 {
		a.nextSync = e.now + e.SyncInterval/2 + e.jitter(e.SyncInterval)
		if e.cfg.MaxStateBytes > 0 {
			a.nextExchange = e.now + e.SyncInterval/2 + e.jitter(e.SyncInterval)
		}
	}
	return a
}

// tick does the periodic work. advanceJoins is apart from it, since Tick has
// probes between the two.
func (a *antiEntropy) tick() {
	a.startSync()
	a.repeatComparison()
	a.startStateExchange()
}

func (a *antiEntropy) deadline() time.Duration {
	return min(a.nextSync, a.nextExchange, a.comparison.deadline(), a.joins.deadline())
}

// stop ends the periodic work, because this node has left. It still responds.
func (a *antiEntropy) stop() { a.nextSync, a.nextExchange = noDeadline, noDeadline }

// maxResponses is the maximum number of comparisons that a node responds to in
// a protocol period, together with the syncs of known members. A thousand
// members that lack something at the same time must not keep it from its own
// work. Others have a number of their own: each request makes this node look at its
// whole table, and any host can send one.
const maxResponses = 32

// responses counts the responses since a time.
type responses struct {
	since              time.Duration
	members, newcomers int
}

// overloaded counts one more response, or returns true if the maximum is
// reached.
func (a *antiEntropy) overloaded() bool {
	r := &a.responses
	if a.now-r.since >= a.ProbeInterval {
		*r = responses{since: a.now}
	}
	count, most := &r.members, maxResponses
	if a.in.newcomer { // a comparison counts twice, and many may have restarted at once
		count, most = &r.newcomers, 4*maxResponses
	}
	if *count >= most {
		a.stats.Deferrals++
		return true
	}
	*count++
	return false
}
