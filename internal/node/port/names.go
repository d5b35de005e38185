package port

import (
	"fmt"
	"net"
	"slices"

	"github.com/swim-go/swim/internal/layer/idcache"
	"github.com/swim-go/swim/internal/layer/unwrap"
	"github.com/swim-go/swim/internal/node/cause"
	"github.com/swim-go/swim/transport"
)

// The port finds the verified name behind each packet and stream. The Transport
// tells it, or else the identity caches of the transports that it wraps.

const (
	// unidentified is the identity of a stream that fails checkIdentity. No
	// member has this name.
	unidentified = "\x00"

	passOnPackets = "give the Transport a method ReadPacketIdentity"
	passOnStreams = "give the streams of the Transport a method PeerIdentity or Unwrap"
)

// findNames chooses the source of the verified names of peers.
func (l *Layers) findNames(t Transport) {
	if t, ok := t.(identifier); ok {
		l.readPacket, l.tellsNames, l.Identifies = t.ReadPacketIdentity, true, true
	}
	if own := idcache.Of(t); own != nil && l.tellsNames { // there is no wrapper
		own[0].Discard()
		return
	}
	if isShipped(t) || l.Guest != nil { // the messages of a guest name no sender
		return
	}
	held := slices.Collect(unwrap.Held(t))
	l.idCaches, l.Identifies = idcache.Of(held...), l.tellsNames || TracesNames(t)
	// If each wrapper passes on names, an empty name is meant.
	l.traces = l.idCaches == nil || slices.ContainsFunc(held, func(t Transport) bool { _, ok := t.(identifier); return !ok })
	// A plain transport may have the address of an unrelated transport, in memory
	// or with another protocol.
	if l.idCaches == nil && !slices.ContainsFunc(held, isShipped) {
		l.idCaches = idcache.At(t.Addr())
	}
}

// TracesNames reports whether a wrapper shows a transport with an identity cache, and no
// other source of packets.
func TracesNames(t Transport) bool {
	held := slices.Collect(unwrap.Held(t))
	return idcache.Of(held...) != nil && !slices.ContainsFunc(held, unwrap.Mixes)
}

func isShipped(t Transport) bool {
	switch t.(type) {
	case *transport.UDP, *transport.TCP, *transport.TLS, *transport.Memory:
		return true
	}
	return false
}

// wrapsNames reports whether an identity cache is known to be behind the Transport.
func (p *Port) wrapsNames() bool { return p.layers.idCaches != nil || p.tracedName.Load() }

// tracePacket returns the name of the sender of a packet for which the Transport
// has told none. A packet of unknown origin passes: only the wrapper can cause
// that, and to drop it would end a cluster that runs.
func (p *Port) tracePacket(packet []byte, from string) string {
	name, traced := p.layers.idCaches.Packet(packet, from)
	if traced {
		p.tracedName.Store(true)
	} else if p.wrapsNames() && !p.warnedOfPackets.Swap(true) {
		p.Log.Warn("names are not checked: a wrapper returns packets of unknown origin", "from", from, "remedy", passOnPackets)
	}
	return name
}

// traceStream finds the origin of a new stream, which may be a wrapper.
func (p *Port) traceStream(c *conn) *conn {
	if p.layers.idCaches == nil && !p.layers.traces {
		return c
	}
	if _, tells := unwrap.Find[peerIdentifier](c.Conn); tells {
		return c
	}
	c.name, c.traced = p.layers.idCaches.Stream(c.RemoteAddr().String())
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

// checkIdentity returns an error if the Transport promises the name of a peer,
// and a stream cannot tell it.
func (p *Port) checkIdentity(c *conn) error {
	if _, tells := fact[peerIdentifier](c); tells || c.traced || !p.layers.tellsNames {
		return nil
	}
	if !p.warnedOfStreams.Swap(true) {
		p.Log.Warn("streams are rejected", "stream", fmt.Sprintf("%T", c.Conn), "error", cause.ErrUnidentified)
	}
	return cause.ErrUnidentified
}

// identity returns the name that the transport has verified for the peer of a
// stream, or "" if the name is not to be checked.
func (p *Port) identity(c *conn) string {
	switch id, tells := fact[peerIdentifier](c); {
	case tells:
		name := id.PeerIdentity()
		if name != "" && !p.layers.tellsNames && !p.wrapsNames() && !p.warnedOfPackets.Swap(true) {
			p.Log.Warn("names are checked on streams, but not in packets", "remedy", passOnPackets)
		}
		return name
	case c.traced:
		return c.name
	case p.checkIdentity(c) != nil:
		return unidentified
	case p.wrapsNames() && !p.warnedOfStreams.Swap(true):
		p.Log.Warn("names are not checked: a wrapper returns streams of unknown origin", "stream", fmt.Sprintf("%T", c.Conn), "remedy", passOnStreams)
	}
	return ""
}

// logMisnamed logs a message in another's name, which the Machine will drop. A
// stream without a verified name was logged already.
func (p *Port) logMisnamed(in *Inbound) {
	if in.From.Allows(in.Msg.Sender.Name) || in.From.Identity == unidentified {
		return
	}
	p.NoteRefusal(p.sourceOf(&in.From, in.From.Addr), cause.OtherCertificate)
	if p.MayWarn() {
		p.Log.Warn("a node has the certificate of another one", "from", in.From.Addr, "error", misnamed(in))
	}
}
