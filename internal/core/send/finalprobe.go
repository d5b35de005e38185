package send

import (
	"time"

	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/core/request"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// FinalProbe sends the suspicion to the suspect again, and a request to a relay;
// suspicion/finalprobe.go says why. If no relay has responded to the last final
// probe, it tries several. streamedAt is the time of the last stream from a
// member, and contact the member that answered last.
func (sn *Sender) FinalProbe(ref wire.Ref, streamedAt time.Duration, contact wire.Ref) {
	if !sn.FewPackets {
		sn.NotifySuspect(ref)
		// After an outage, packets may wait in a connection that has yet to recover.
		afterOutage := sn.OutageGrace > 0 && sn.Cfg.Streams
		if afterOutage || sn.router.TriesStreams() || sn.suspicions.SeeksCause(ref) {
			sn.PingStream(ref, sn.suspicions.NextStream(ref))
		}
	}
	seq, first, missed := sn.suspicions.StartFinalProbe(ref, streamedAt, contact)
	count := 1
	if missed > 0 {
		count = max(min(sn.IndirectProbes, params.MaxIndirect), 1)
	}
	relays := sn.router.PickRelays(count, ref)
	// This node may reach only few members, and none of those relays.
	if missed%2 == 1 {
		sn.router.Prefer(relays, contact, ref)
	}
	for _, relay := range relays {
		msg := sn.newRelayRequest(relay, ref, seq)
		// Gossip may have missed the relay, which can be the second accuser.
		// But if no relay has responded, this node may have been cut off.
		if missed == 0 {
			sn.out.AddUpdate(msg, sn.Update(ref))
		}
	}
	if sn.FewPackets && first { // last, since it delays the packets after it
		sn.NewPing(ref, sn.Requests.Next(), sn.router.BlocksPackets(ref))
	}
}

// newRelayRequest starts the request of a final probe: a ping-req, or a ping to
// the relay itself where there can be no ping-req.
func (sn *Sender) newRelayRequest(relay, suspect wire.Ref, seq uint32) *wire.Message {
	if stream := sn.router.BlocksPackets(relay); stream || sn.FewPackets || sn.IndirectProbes == 0 {
		sn.Requests.Await(seq, request.Request{Purpose: request.FinalProbe, Member: sn.table.Name(suspect)})
		return sn.NewPing(relay, seq, stream)
	}
	msg := sn.out.NewPacketFor(relay, protocol.PingReq)
	msg.Seq, msg.Target = seq, sn.table.Name(suspect)
	return msg
}
