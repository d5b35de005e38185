package send

import (
	"slices"

	"github.com/swim-go/swim/wire"
)

// failureNotices has the failure declarations that members may not have heard,
// although they have returned. One that was paused briefly refutes the
// suspicion first, and one that could not receive returns with any change. Then
// no member holds it for failed any more. Programs drop leases and caches when
// they were declared failed, so each ping repeats the declaration until one is
// answered, and some of those members get a ping in each period.
type failureNotices []failureNotice

type failureNotice struct {
	ref         wire.Ref
	incarnation uint32
	seq         uint32 // of the last ping that had it
}

// maxNotices is the maximum number of pending failure notices. More members
// return together after a partition, and hear of it from many.
const maxNotices = 64

// noticeShare is the number of pending notices for each ping in a period. All
// have to be out within 20 periods (traffic-idles). A member would take a much
// later one for another failure.
const noticeShare = 6

func (u failureNotices) find(ref wire.Ref) int {
	return slices.IndexFunc(u, func(v failureNotice) bool { return v.ref == ref })
}

func (u *failureNotices) remove(ref wire.Ref) {
	if i := u.find(ref); i >= 0 {
		*u = slices.Delete(*u, i, i+1)
	}
}

// QueueNotice notes that a member was failed here in an incarnation. urgent
// tells it at once.
func (sn *Sender) QueueNotice(ref wire.Ref, incarnation uint32, urgent bool) {
	v := failureNotice{ref: ref, incarnation: incarnation}
	sn.notices.remove(ref)
	if len(sn.notices) < maxNotices {
		sn.notices = append(sn.notices, v)
	}
	if urgent {
		sn.SendUpdate(ref, sn.noticeUpdate(v))
	}
}

func (sn *Sender) noticeUpdate(v failureNotice) wire.Update {
	u := wire.Update{Member: sn.table.Member(v.ref), From: sn.Cfg.Name}
	u.State, u.Incarnation = wire.Failed, v.incarnation
	return u
}

// SendNotices pings the members that have waited longest for a failure notice.
func (sn *Sender) SendNotices() {
	if sn.health.Isolated() {
		return
	}
	for range (len(sn.notices) + noticeShare - 1) / noticeShare {
		v := sn.notices[0]
		sn.notices = append(slices.Delete(sn.notices, 0, 1), v)
		if !sn.router.Avoids(v.ref) {
			sn.NewPing(v.ref, sn.Requests.Next(), sn.router.BlocksPackets(v.ref))
		}
	}
}

// addNotice adds the target's pending failure notice to a ping.
func (sn *Sender) addNotice(ping *wire.Message, ref wire.Ref) {
	if i := sn.notices.find(ref); i >= 0 {
		sn.notices[i].seq = ping.Seq
		if !sn.out.AddUpdate(ping, sn.noticeUpdate(sn.notices[i])) {
			sn.notices.remove(ref) // it never fits
		}
	}
}

// NoteAck ends the failure notice of a member that acks a ping which had it.
func (sn *Sender) NoteAck(seq uint32) {
	if i := sn.notices.find(sn.In.From); i >= 0 && sn.notices[i].seq == seq {
		sn.notices.remove(sn.In.From)
	}
}
