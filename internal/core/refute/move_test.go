package refute_test

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/wire"
)

// inTrial returns a node that b does not reach, and that has just asked b for a
// ping to the address "other".
func inTrial(t *testing.T) *coretest.Bench {
	b := coretest.New(t, coretest.NoProbes)
	b.Meet("b")
	b.M.CheckAddress(b.Now, coretest.Addr("b"))
	b.Collect()
	seq := b.Only(protocol.PingReq).Msg.Seq
	for range 3 {
		b.Receive("b", wire.Message{Kind: protocol.Nack, Seq: seq, Target: "self"})
	}
	b.M.SetOtherAddrs(b.Now, []string{"other"})
	b.Collect()
	return b
}

// A probe has a digest, and shows that the announced address works again. Only the
// ping of the check is for the address that is being tried.
func TestOnlyItsOwnPingEndsATrial(t *testing.T) {
	for digest, want := range map[uint32]string{0: "other", 77: coretest.Addr("self")} {
		b := inTrial(t)
		ping := wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self"}
		*protocol.ViewDigest(&ping) = digest
		if b.Receive("b", ping); b.M.Local().Addr != want {
			t.Errorf("after a ping with the digest %d it announces %s, want %s", digest, b.M.Local().Addr, want)
		}
	}
}

func TestTrialOutlastsAnAccusation(t *testing.T) {
	b := inTrial(t)
	accuse(b)
	b.Receive("b", wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self"})
	if self := b.M.Local(); self.Addr != "other" || self.Incarnation == 0 {
		t.Errorf("it announces %s with the incarnation %d, want a refutation with the other address", self.Addr, self.Incarnation)
	}
}

func TestAccusationIsCheckedAfterAFailedTrial(t *testing.T) {
	b := inTrial(t)
	accuse(b)
	requests := make(map[string]int)
	for _, p := range b.Until(b.Now + 1500*time.Millisecond) {
		if protocol.IsAddressCheck(p.Msg) {
			requests[p.Msg.Updates[0].Addr]++
		}
	}
	if requests["other"] != 2 || requests[coretest.Addr("self")] != 8 {
		t.Errorf("it requests pings to %v, want the 2 others of the trial, and 8 to the announced address", requests)
	}
}

func accuse(b *coretest.Bench) {
	b.Answer("b", wire.Update{Member: wire.Member{Name: "self", Addr: coretest.Addr("self"), Epoch: b.M.Local().Epoch, State: wire.Suspect}, From: "b"})
}
