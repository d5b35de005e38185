package node

import (
	"errors"
	"fmt"
	"net"

	"github.com/swim-go/swim/internal/ledger"
	"github.com/swim-go/swim/internal/unwrap"
)

// The port finds the verified name behind each packet and stream. The Transport
// tells it, or else the ledgers of the transports that it wraps.

// errUnidentified reports a Transport that verifies the names in packets only.
// Its streams fail, instead of accepting any name.
var errUnidentified = errors.New("swim: the Transport has a method ReadPacketIdentity, but its streams have no method " +
	"PeerIdentity; add that, or Unwrap() any to a wrapper of streams, or remove ReadPacketIdentity if it verifies no name")

const (
	passOnPackets = "give the Transport a method ReadPacketIdentity"
	passOnStreams = "give the streams of the Transport a method PeerIdentity or Unwrap"
)

// tracePacket returns the name of the sender of a packet for which the Transport
// has told none. Only the reader calls it.
func (p *port) tracePacket(packet []byte, from string) string {
	if p.layers.opaque && !p.searched {
		p.searched = true
		if p.packetLedgers = ledger.Behind(packet, from); p.packetLedgers != nil {
			p.log.warn("a wrapper hides a transport with certificates: streams without PeerIdentity are not checked",
				"remedy", "give the Transport a method Unwrap")
		}
	}
	if p.packetLedgers == nil {
		return ""
	}
	name, traced := p.packetLedgers.Packet(packet, from)
	if !traced && !p.warnedOfPackets.Swap(true) {
		p.log.warn("names are not checked: a wrapper returns packets of unknown origin", "from", from, "remedy", passOnPackets)
	}
	p.warnIfUnverified(name, from, passOnPackets)
	return name
}

// traceStream finds the origin of a new stream, which may be a wrapper.
func (p *port) traceStream(c *conn) *conn {
	if p.layers.ledgers == nil {
		return c
	}
	c.name, c.traced = p.layers.ledgers.Stream(c.RemoteAddr().String())
	if _, tells := unwrap.Find[peerIdentifier](c.Conn); tells {
		return c
	}
	var origins []net.Conn
	for held := range unwrap.Held(c.Conn) {
		if _, tells := held.(peerIdentifier); tells {
			origins = append(origins, held)
		}
	}
	if len(origins) == 1 {
		c.origin = origins[0]
	}
	return c
}

func (p *port) warnIfUnverified(name, from, remedy string) {
	if name == ledger.Unverified && !p.warnedOfUnverified.Swap(true) {
		p.log.warn("a message is dropped: a wrapper leaves its sender in doubt", "from", from, "remedy", remedy)
	}
}

// checkIdentity returns an error if the Transport promises the name of a peer,
// and a stream cannot tell it.
func (p *port) checkIdentity(c *conn) error {
	if _, tells := fact[peerIdentifier](c); tells || c.traced || !p.layers.tellsNames {
		return nil
	}
	if !p.warnedOfStreams.Swap(true) {
		p.log.warn("streams are rejected", "stream", fmt.Sprintf("%T", c.Conn), "error", errUnidentified)
	}
	return errUnidentified
}

// identity returns the name that the transport has verified for the peer of a
// stream, or "" if the name is not to be checked.
func (p *port) identity(c *conn) string {
	switch id, tells := fact[peerIdentifier](c); {
	case tells:
		name := id.PeerIdentity()
		if name != "" && !p.layers.tellsNames && !p.layers.traces && !p.warnedOfPackets.Swap(true) {
			p.log.warn("names are checked on streams, but not in packets", "remedy", passOnPackets)
		}
		return name
	case c.traced:
		p.warnIfUnverified(c.name, c.RemoteAddr().String(), passOnStreams)
		return c.name
	case p.checkIdentity(c) != nil:
		return ledger.Unverified
	case p.layers.traces && !p.warnedOfStreams.Swap(true):
		p.log.warn("names are not checked: a wrapper returns streams of unknown origin", "stream", fmt.Sprintf("%T", c.Conn), "remedy", passOnStreams)
	}
	return ""
}
