package protocol

import (
	"math/rand/v2"
	"slices"

	"github.com/swim-go/swim/wire"
)

// Credential returns the index of the sender's update about itself, if the rest
// of a message counts only when Config.Admit accepts that update. Otherwise it
// returns -1. known is the member with the sender's name, or zero.
//
// The Machine applies this rule to each message. A node applies it earlier too,
// so that the member list of a rejected sender reaches no callback.
func Credential(msg *wire.Message, known *wire.Member) int {
	i := slices.IndexFunc(msg.Updates, func(u wire.Update) bool { return u.Name == msg.Sender.Name })
	if i < 0 {
		return -1
	}
	own, listed := &msg.Updates[i], known.State != 0
	newProcess, needed := !listed || known.Epoch != msg.Sender.Epoch, false
	switch msg.Kind {
	case Sync, SyncReply:
		// Two clusters would merge through the other members in its list.
		needed = newProcess
	case PingReq:
		// The ack to the ping of an address check brings members too.
		needed = newProcess && msg.Target == own.Name
	case Gossip:
		// The Machine would repeat its accusation, and the sender this
		// refutation, without end.
		changed := known.Addr != own.Addr || known.Meta != own.Meta || known.Token != own.Token
		needed = listed && known.State != wire.Alive && (newProcess || changed)
	}
	if !needed || CheckUpdate(own) != nil {
		return -1
	}
	return i
}

// Undescribed is the reason in a [Refusal] to a sender that is unknown, and has
// sent no update about itself.
const Undescribed = "nothing is known of it"

// KnockDigests is the payload of a knock. A response has at most three times
// the size of its request, so this leaves room for the longest name.
var KnockDigests = Padding(128)

// padding is read-only, and does not compress.
var padding = func() []byte {
	bytes := make([]byte, 1<<15)
	_, _ = rand.NewChaCha8([32]byte{}).Read(bytes) // it never fails
	return bytes
}()

// Padding returns up to n read-only bytes, with which a request makes room for
// a longer response.
func Padding(n int) []byte { return padding[:min(n, len(padding))] }
