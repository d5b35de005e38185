package core

import (
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// The digest of a table is the sum of a hash for each live member, of its
// identity and incarnation. So it does not depend on the order, and a change of
// one row costs one subtraction and one addition. Suspect and alive members
// have the same hash, because that difference is short and gossip settles it.
// Failed and departed members are left out, because nodes forget them at
// different times.

func (r *row) digest() uint64 {
	if !protocol.Live(r.state) {
		return 0
	}
	return mix(hash(r.identity.Name, 0) + mix(r.identity.Epoch) + uint64(r.incarnation))
}

// digest returns the digest of the live members, with or without the local
// one, as pings and acks have it. It is never 0 or [protocol.NoView]. Unsettled
// members are left out: a new member does not know them.
func (t *table) digest(withSelf bool) uint32 {
	sum := t.sum - t.unsettledSum
	if withSelf {
		sum += t.selfDigest
	}
	return onWire(sum)
}

// onWire shortens a digest, since each ping has one.
func onWire(digest uint64) uint32 { return max(uint32(digest^digest>>32), protocol.NoView+1) }

// compareAfter is the number of different digests in a row after which the
// lists are compared, and compareAfterNews the number while this node still has
// updates to send.
const (
	compareAfter     = 2
	compareAfterNews = 5
)

// difference counts the different digests in a row.
type difference struct {
	count  int
	nextAt time.Duration // the earliest time for another comparison
}

// noteDigest starts a comparison of the member lists if the digests from the
// pings and acks of members keep being different from the local one.
//
// While updates spread, all digests differ, so more of them are needed then.
// But waiting for the end of all updates would be wrong: in a cluster that
// changes all the time there is none, and a node that missed an update would
// lack it until the next sync.
func (a *antiEntropy) noteDigest(with wire.Ref, digest uint32) {
	if digest <= protocol.NoView || digest == a.detector.digest() {
		a.difference.count = 0
		return
	}
	a.difference.count++
	after := compareAfter
	if a.cfg.Disseminator.Len() > 0 {
		after = compareAfterNews
	}
	if a.difference.count < after || a.SyncInterval <= 0 || a.now < a.difference.nextAt || a.table.self().state != wire.Alive {
		return
	}
	a.difference.count = 0
	a.difference.nextAt = a.now + a.compareInterval()
	a.stats.Differences++
	a.startComparison(with, false)
}

// compareInterval returns the minimum time between two comparisons because of
// digests. It grows with the cluster, so that one that changes all the time
// does not compare all the time.
func (a *antiEntropy) compareInterval() time.Duration {
	return a.ProbeInterval * time.Duration(2+a.table.live/256)
}
