package swim

import (
	"reflect"

	"github.com/swim-go/swim/internal/guest"
	"github.com/swim-go/swim/internal/layer/unwrap"
	"github.com/swim-go/swim/internal/node"
	"github.com/swim-go/swim/internal/node/port"
	"github.com/swim-go/swim/selector"
)

// Wrapper is a layer or a stream with another one in it, such as a Transport
// that counts the packets of the default one. Give every wrapper the method
// Unwrap, so that the node finds the optional methods of the inner layer.
//
// The simplest wrapper embeds the concrete type, such as *transport.UDP, and so
// has its optional methods. A wrapper that embeds an interface, or keeps the
// layer in a named field, does not have them. What the node does then depends on
// the method:
//
//   - It still finds the methods that state a fact. It follows Unwrap inwards,
//     and uses the first such method that it meets. These are Validate;
//     Connecting, FromAnyPort, OnRejection and the methods of an
//     interop.Transport; PeerIdentity, Expires and SetKeepAliveConfig of a
//     stream; Neighbours and NeighbourGossip of a selector; and Renew.
//   - It does not look for methods that carry data, since the data would bypass
//     the wrapper. Define them on the wrapper, and pass the calls on. These are
//     DialStream, AcceptStream, ReadPacketIdentity, CloseWrite, Plain, and the
//     methods of a [StateDelegate] or [PingDelegate].
//
// Start logs a warning for each method that a wrapper of a layer hides. It cannot
// warn of a wrapper of streams, since no stream exists yet.
//
// Prompt is an exception to all this. The node ignores a Prompt that comes from an
// inner layer, even by embedding, because the wrapper may wait where that layer
// does not. Declare Prompt on the wrapper itself if it is true. There is no
// warning for it.
//
// # Wrappers of TLS and QUIC
//
// The node checks the names in certificates behind a wrapper too, whatever Unwrap
// returns; docs/layers.md has the limits. The same holds for an
// [IdentifyingTransport] of your own if it calls transport.TrackIdentities.
// Around any other IdentifyingTransport, the wrapper has to define
// ReadPacketIdentity. That method has two traps:
//
//   - If a wrapper has it, even by embedding, the node never calls the wrapper's
//     ReadPacket.
//   - A wrapper must not have it if the inner Transport verifies no names. The
//     node would reject all streams, since they lack PeerIdentity.
//
// # Wrappers without Unwrap
//
// A struct that embeds exactly one layer counts as a wrapper of that layer.
// If it also holds a second transport, it does not inherit FromAnyPort.
// For its warnings, Start also searches the fields that have the type of a layer.
// This search of fields is deprecated: it keeps working, but will recognize no
// further shapes of wrappers.
type Wrapper interface {
	// Unwrap returns the layer or stream in this one, or nil if there is
	// none. A wrapper that hides methods on purpose returns nil too.
	Unwrap() any
}

// The optional methods without a public interface.
type (
	validator       interface{ Validate() error }
	anyPorter       interface{ FromAnyPort() bool }
	rejecter        interface{ OnRejection(func(string, error)) }
	stager          interface{ Plain() (accept, send bool) }
	renewer         interface{ Renew() }
	neighbourProber interface{ Neighbours() bool }
	neighbourTeller interface{ NeighbourGossip() bool }
)

const (
	passOn        = "give the wrapper that method, or embed a type that has it"
	sayWrapped    = "give the wrapper a method Unwrap() any that returns the layer in it, or nil if it wraps none"
	sayNeighbours = "give the wrapper that method; it returns true, or false if the selector has to choose each member"
)

// hidden returns the optional methods that have no effect because of a wrapper.
// Start only warns of them: an error would break programs that run.
func (c *Config) hidden(t Transport) (all []node.Hidden) {
	note := func(hidden bool, layer, method, effect, remedy string) {
		if hidden {
			all = append(all, node.Hidden{Layer: layer, Method: method, Effect: effect, Remedy: remedy})
		}
	}
	if !node.IsGuest(t) { // its sockets are no wrapped layer
		nameless := hides[IdentifyingTransport](t) && !port.TracesNames(t)
		note(nameless, "Transport", "ReadPacketIdentity",
			"a member may be able to use the name of another one in packets", passOn)
		note(hides[StreamTransport](t), "Transport", "DialStream",
			"a crash takes seconds to detect, and payloads have to fit into a packet", passOn)
		note(loses[ConnectingTransport](t), "Transport", "Connecting", "the restart of a proxy can fail a living member", sayWrapped)
		_, hasPorts := unwrap.FindOfPackets[anyPorter](t)
		note(!hasPorts && unwrap.Holds[anyPorter](t), "Transport", "FromAnyPort", "members can get the rate limits of unknown sources",
			"give the wrapper a method FromAnyPort() bool that is true if its packets are those of the layer in it")
		note(!nameless && loses[rejecter](t), "Transport", "OnRejection", "rejected credentials are not logged", sayWrapped)
		note(loses[guest.Transport](t), "Transport", "Meet", "the node cannot join a cluster of memberlist", sayWrapped)
	}
	note(bypassesReadPacket(t), "Transport", "ReadPacket", "it is never called, since an embedded type has ReadPacketIdentity",
		"give the wrapper a method ReadPacketIdentity too")
	note(hides[stager](c.Sealer), "Sealer", "Plain", "stages have no effect, and only sealed packets pass", passOn)
	note(loses[renewer](c.Sealer), "Sealer", "Renew", "nonces can repeat after a virtual machine is rolled back", sayWrapped)
	note(hides[StateDelegate](c.Delegate), "Delegate", "LocalState", "no state is exchanged", passOn)
	note(hides[PingDelegate](c.Delegate), "Delegate", "NotifyPing", "it is never called", passOn)
	probes, news := losesNeighbours(c.Selector)
	note(probes, "Selector", "Neighbours", "a member can wait many intervals for a probe", sayNeighbours)
	note(news, "Selector", "NeighbourGossip", "news takes longer to reach the last member", sayNeighbours)
	const unchecked = "its settings are not checked"
	note(loses[validator](t), "Transport", "Validate", unchecked, sayWrapped)
	note(loses[validator](c.Codec), "Codec", "Validate", unchecked, sayWrapped)
	note(loses[validator](c.Selector), "Selector", "Validate", unchecked, sayWrapped)
	note(loses[validator](c.Disseminator), "Disseminator", "Validate", unchecked, sayWrapped)
	note(loses[validator](c.Sealer), "Sealer", "Validate", unchecked, sayWrapped)
	return all
}

// hides reports whether a layer has a T in it, but is none.
func hides[T, L any](layer L) bool {
	_, is := any(layer).(T)
	return !is && unwrap.Holds[T](layer)
}

// loses reports whether a layer has a T in it, but not where it would inherit
// from it.
func loses[T, L any](layer L) bool {
	_, inherits := unwrap.Find[T](layer)
	return !inherits && unwrap.Holds[T](layer)
}

// bypassesReadPacket reports whether the node would read packets past a wrapper
// that has a ReadPacket of its own.
func bypassesReadPacket(t Transport) bool {
	for l := range unwrap.Chain(t) {
		_, identifies := l.(IdentifyingTransport)
		switch {
		case !identifies, unwrap.Declares(l, func(t reflect.Type) (reflect.Method, bool) { return t.MethodByName("ReadPacketIdentity") }):
			return false
		case unwrap.Declares(l, func(t reflect.Type) (reflect.Method, bool) { return t.MethodByName("ReadPacket") }):
			return true
		}
	}
	return false
}

// neighbours reports whether probes and news go to the neighbour on the ring.
// Our selectors have no methods that say so: a type that embeds one would get
// them, and may rely on choosing each member.
func neighbours(s MemberSelector) (probes, news bool) {
	switch s.(type) {
	case *selector.RoundRobin:
		return true, true
	case *selector.Zoned: // the ring would cross zones
		return true, false
	}
	p, hasProbes := unwrap.Find[neighbourProber](s)
	g, hasNews := unwrap.Find[neighbourTeller](s)
	return hasProbes && p.Neighbours(), hasNews && g.NeighbourGossip()
}

// losesNeighbours reports for probes and for news whether s wraps a selector
// that has neighbours, and does not say whether it wants them.
func losesNeighbours(s MemberSelector) (probes, news bool) {
	switch s.(type) {
	case *selector.RoundRobin, *selector.Zoned:
		return false, false
	}
	_, saysProbes := unwrap.Find[neighbourProber](s)
	_, saysNews := unwrap.Find[neighbourTeller](s)
	zoned := unwrap.Holds[*selector.Zoned](s)
	roundRobin := !zoned && unwrap.Holds[*selector.RoundRobin](s) // a Zoned has one
	return !saysProbes && (roundRobin || zoned || unwrap.Holds[neighbourProber](s)),
		!saysNews && (roundRobin || unwrap.Holds[neighbourTeller](s))
}
