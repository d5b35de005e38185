package port

import (
	"reflect"

	"github.com/swim-go/swim/internal/guest"
	"github.com/swim-go/swim/internal/layer/idcache"
	"github.com/swim-go/swim/internal/layer/unwrap"
	"github.com/swim-go/swim/internal/protocol/envelope"
	"github.com/swim-go/swim/transport"
)

// Layers has the Transport and the Sealer, and the results of their optional
// methods. ReadLayers fills it once, and nothing changes it. No other file
// looks for an optional method of either; conn.go has the methods of streams.
//
// A wrapper inherits the methods that state a fact about the layer in it. It
// does not inherit the methods that carry data, which would bypass the wrapper.
type Layers struct {
	Transport Transport
	Envelope  *envelope.Envelope // has the Sealer, if there is one
	Streams   StreamTransport    // nil if the Transport has no streams
	Guest     guest.Transport    // nil unless the cluster has another protocol

	// readPacket reads the next packet. The identity of its sender is "" unless
	// tellsNames is set.
	readPacket func(p []byte) (n int, from, identity string, err error)
	// Connecting reports whether packets to an address wait for a connection.
	// It may be nil.
	Connecting func(to string) bool
	sealer     envelope.Sealer
	// RenewSeal gives the Sealer a new state. It may be nil.
	RenewSeal func()
	// onRejection registers a function for rejected credentials. It may be nil.
	onRejection func(func(peer string, err error))

	// idCaches has the names that the transports in a wrapper have verified.
	idCaches idcache.Set

	tellsNames bool // the Transport has a method ReadPacketIdentity
	traces     bool // an identity cache may have a name that readPacket lacks
	Identifies bool // the Transport, or the only one in it, verifies names
	Connected  bool // packets use connections, like streams
	AnyPort    bool // they also come from any port of a host
	prompt     bool // neither layer waits when a packet is sent
	inMemory   bool // no packet leaves the process
	OverMemory bool // the Transport holds a transport.Memory, and perhaps a network too
}

// The optional methods of a Transport or a Sealer. Their contracts are in
// layers.go of the root package.
type (
	identifier interface {
		ReadPacketIdentity(p []byte) (n int, from, identity string, err error)
	}
	rejecter interface {
		OnRejection(func(peer string, err error))
	}
	connector interface{ Connecting(to string) bool }
	anyPorter interface{ FromAnyPort() bool }
	renewer   interface{ Renew() }
	prompter  interface{ Prompt() bool }
)

// ReadLayers looks for the optional methods of a Transport and of a Sealer,
// which may be nil. The envelope looks for the Sealer's method Plain.
func ReadLayers(t Transport, sealer envelope.Sealer, cluster string) *Layers {
	l := &Layers{
		Transport: t,
		sealer:    sealer,
		Envelope:  envelope.New(cluster, sealer),
		prompt:    (sealer == nil || isPrompt(sealer)) && isPrompt(t),
		readPacket: func(p []byte) (n int, from, identity string, err error) {
			n, from, err = t.ReadPacket(p)
			return n, from, "", err
		},
	}
	l.Streams, _ = t.(StreamTransport)
	l.Guest, _ = unwrap.Find[guest.Transport](t)
	_, l.inMemory = t.(*transport.Memory)
	l.OverMemory = unwrap.Holds[*transport.Memory](t)
	l.findNames(t)
	if t, ok := unwrap.Find[rejecter](t); ok {
		l.onRejection = t.OnRejection
	}
	if s, ok := unwrap.Find[renewer](sealer); ok {
		l.RenewSeal = s.Renew
	}
	if t, ok := unwrap.Find[connector](t); ok {
		l.Connecting = t.Connecting
	}
	if t, ok := unwrap.FindOfPackets[anyPorter](t); ok {
		l.AnyPort = t.FromAnyPort()
	}
	l.Connected = l.AnyPort || l.Connecting != nil
	return l
}

// TrustsNetwork reports whether packets come from a network, and no layer
// authenticates them.
func (l *Layers) TrustsNetwork() bool {
	if l.Guest != nil {
		return l.Guest.TrustsNetwork()
	}
	return !l.inMemory && !l.Envelope.Sealed() && !l.Identifies
}

// isPrompt reports whether a layer never waits. A type that embeds such a layer
// may wait, so the method of an embedded field does not count.
func isPrompt(layer any) bool {
	switch l := layer.(type) {
	case *transport.UDP, *transport.TCP, *transport.TLS, *transport.Memory:
		return true
	case prompter:
		return unwrap.Declares(l, promptMethod) && l.Prompt()
	}
	return false
}

func promptMethod(t reflect.Type) (reflect.Method, bool) { return t.MethodByName("Prompt") }
