package micro

import (
	"bytes"
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"time"

	msgpack "github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/memberlist"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/protocol/envelope"
	"github.com/swim-go/swim/wire"
)

// claim is a claim about a member, which each library gets in its own format.
type claim struct {
	name        string
	addr        netip.AddrPort
	meta        string
	incarnation uint32
}

// claimAbout returns the claim about the i-th invented member. Names and
// metadata are similar but different, as in real clusters, and have the same
// length: memberlist sends large claims first, and would send longer ones far
// more often where claims never run out.
func claimAbout(i int) claim {
	return claim{
		name: fmt.Sprintf("web-%05d.eu-west-%d", i, i%3),
		addr: netip.AddrPortFrom(netip.AddrFrom4([4]byte{10, byte(1 + i>>16), byte(i >> 8), byte(i)}), memberlistPortNumber),
		meta: fmt.Sprintf("zone=eu-west-%d;role=web;build=%08x", i%3, 40961*i), incarnation: firstIncarnation,
	}
}

// withMeta returns the claim with metadata of a length.
func (c claim) withMeta(sizeBytes int) claim {
	c.meta += strings.Repeat(".", max(sizeBytes-len(c.meta), 0))
	return c
}

// birth is an epoch with the length of real ones.
const birth = 1_790_000_000_000_000_000

func (c claim) update() wire.Update {
	return wire.Update{Member: wire.Member{
		Name: c.name, Addr: c.addr.String(), Meta: c.meta, Epoch: birth, Incarnation: c.incarnation, State: wire.Alive,
	}}
}

// aliveFields are the fields of memberlist's message "alive".
type aliveFields struct {
	Incarnation uint32
	Node        string
	Addr        []byte
	Port        uint16
	Meta        []byte
	Vsn         []uint8
}

func (c claim) fields() *aliveFields {
	return &aliveFields{c.incarnation, c.name, c.addr.Addr().AsSlice(), c.addr.Port(), []byte(c.meta), []byte{1, 5, 2, 0, 0, 0}}
}

func (c claim) alive() ([]byte, error) { return memberlistMessage(memberlistAlive, c.fields()) }

// memberlistMessage encodes a message of memberlist, without compression or
// encryption.
func memberlistMessage(kind byte, fields any) ([]byte, error) {
	buf := bytes.NewBuffer([]byte{kind})
	handle := msgpack.MsgpackHandle{}
	handle.TimeNotBuiltin = true
	err := msgpack.NewEncoder(buf, &handle).Encode(fields)
	return buf.Bytes(), err
}

// swimPacket encodes a packet of a node without a Sealer.
func swimPacket(m *wire.Message) ([]byte, error) {
	message, err := codec.Msgpack{}.Append(nil, m)
	if err != nil {
		return nil, err
	}
	return envelope.New("", nil).Seal(nil, message)
}

// fillPerPacket is the number of claims in each packet that fills a table.
const fillPerPacket = 8

// fillSwim tells a node of invented members.
func fillSwim(n *swim.Node, port *swimPort, members int) error {
	if members == 0 {
		return nil
	}
	end := time.After(patience)
	// An answer: the node would ping members that it has only heard of in gossip.
	m := wire.Message{Kind: protocol.SyncReply, Seq: 1, Sender: wire.Sender{Name: "teller", Epoch: birth}}
	for i := 0; i < members; i += len(m.Updates) {
		m.Updates = m.Updates[:0]
		for j := i; j < min(i+fillPerPacket, members); j++ {
			m.Updates = append(m.Updates, claimAbout(j).update())
		}
		packet, err := swimPacket(&m)
		if err == nil {
			err = port.push(packet, "10.99.0.1:7946", end)
		}
		if err != nil {
			return err
		}
	}
	return eventually("swim knows all members", func() bool {
		_, ok := n.Member(claimAbout(members - 1).name)
		return ok && len(n.Members()) > members
	})
}

// fillMemberlist tells a node of invented members, a few at a time, since its
// queue holds at most 1024 claims.
func fillMemberlist(m *memberlist.Memberlist, port *memberlistPort, members int) error {
	end, before := time.After(patience), m.NumMembers()
	for i := range members {
		message, err := claimAbout(i).alive()
		if err == nil {
			err = port.push(&memberlist.Packet{Buf: message, From: port.addr(), Timestamp: time.Now()}, end)
		}
		if err != nil {
			return err
		}
		if i%512 == 511 || i == members-1 {
			if err := eventually("memberlist knows all members", func() bool { return m.NumMembers() == before+i+1 }); err != nil {
				return err
			}
		}
	}
	return nil
}

// patience is the limit for waits that usually take milliseconds.
const patience = 30 * time.Second

// eventually waits until ok returns true.
func eventually(what string, ok func() bool) error {
	for end := time.Now().Add(patience); !ok(); time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			return errors.New("it does not come about that " + what)
		}
	}
	return nil
}
