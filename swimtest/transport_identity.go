package swimtest

import (
	"errors"
	"net"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/layer/unwrap"
)

const (
	saysVerified = "IdentifyingTransport is a [Transport] that has verified the name of each sender, for example by its certificate."
	saysIdentity = "Streams must have a method PeerIdentity() string."
)

var identitySentences = guarded([]sentence[network]{
	{
		name:  "ReadPacketIdentity returns one name for each sender",
		says:  saysVerified,
		check: packetIdentities,
	},
	{
		name:  "Streams have the name of the peer",
		says:  saysIdentity,
		check: streamIdentities,
	},
	{
		name:  "PeerIdentity does not change",
		says:  saysIdentity,
		check: identityIsConstant,
	},
})

// identityOf returns the identity with which a packet from a arrives at b.
func identityOf(t testing.TB, a swim.Transport, b swim.IdentifyingTransport, text string) string {
	t.Helper()
	defer repeat(t, func() { _ = a.WritePacket([]byte(text), b.Addr()) })()
	type result struct {
		identity string
		err      error
	}
	got := ends(t, "ReadPacketIdentity", func() result {
		p := make([]byte, largest)
		for range maxErrors {
			n, _, identity, err := b.ReadPacketIdentity(p)
			if err == nil && string(p[:n]) == text || errors.Is(err, net.ErrClosed) {
				return result{identity, err}
			}
		}
		return result{"", errors.New("no packet arrived")}
	})
	if got.err != nil {
		t.Fatalf("ReadPacketIdentity: %v", got.err)
	}
	return got.identity
}

func packetIdentities(t testing.TB, listen network) {
	var all [3]swim.IdentifyingTransport
	for i := range all {
		all[i] = listen().(swim.IdentifyingTransport)
	}
	a, b, c := all[0], all[1], all[2]
	first := identityOf(t, a, c, "first of a")
	if first == "" {
		t.Errorf("ReadPacketIdentity returned no name; have listen return transports that verify names")
	}
	if other := identityOf(t, b, c, "first of b"); other == first {
		t.Errorf("ReadPacketIdentity returned %q for two senders", first)
	}
	if again := identityOf(t, a, c, "second of a"); again != first {
		t.Errorf("ReadPacketIdentity returned %q for a sender, and then %q", first, again)
	}
	if elsewhere := identityOf(t, a, b, "third of a"); elsewhere != first {
		t.Errorf("ReadPacketIdentity returned %q for a sender, and %q at another receiver", first, elsewhere)
	}
}

// identifiedConn is a stream of an IdentifyingTransport.
type identifiedConn struct {
	net.Conn
	peerNamer // the stream, or one that it wraps
}

type peerNamer interface{ PeerIdentity() string }

// identified opens a stream between two transports and returns both ends. It
// skips the sub-test if the transport has no streams.
func identified(t testing.TB, listen network) (a, b *streams, out, in identifiedConn) {
	t.Helper()
	probe := listen()
	_ = probe.Close()
	if _, ok := probe.(swim.StreamTransport); !ok {
		t.Skip("it has no streams")
	}
	a, b = openStreams(t, listen), openStreams(t, listen)
	there, here := a.dial(t, b)
	outName, dialed := unwrap.Find[peerNamer](there)
	inName, accepted := unwrap.Find[peerNamer](here)
	if !dialed || !accepted {
		t.Fatalf("a dialed stream has the method PeerIdentity: %v; an accepted one: %v", dialed, accepted)
	}
	return a, b, identifiedConn{there, outName}, identifiedConn{here, inName}
}

func streamIdentities(t testing.TB, listen network) {
	a, b, out, in := identified(t, listen)
	nameOfA := identityOf(t, a, b.StreamTransport.(swim.IdentifyingTransport), "of a")
	nameOfB := identityOf(t, b, a.StreamTransport.(swim.IdentifyingTransport), "of b")
	if got := out.PeerIdentity(); got != nameOfB {
		t.Errorf("PeerIdentity of a dialed stream is %q, but packets from that peer have %q", got, nameOfB)
	}
	if got := in.PeerIdentity(); got != nameOfA {
		t.Errorf("PeerIdentity of an accepted stream is %q, but packets from that peer have %q", got, nameOfA)
	}
}

func identityIsConstant(t testing.TB, listen network) {
	_, _, out, in := identified(t, listen)
	toB, toA := out.PeerIdentity(), in.PeerIdentity()
	check := func(when string) {
		t.Helper()
		if out.PeerIdentity() != toB || in.PeerIdentity() != toA {
			t.Errorf("PeerIdentity was %q and %q, and is %q and %q %s", toB, toA, out.PeerIdentity(), in.PeerIdentity(), when)
		}
	}
	check("in the next call")
	echo(t, out, in, "hello")
	check("after some bytes")
	_ = out.SetDeadline(time.Now().Add(time.Minute))
	closing := begin(t, out.Close)
	_ = in.Close()
	_ = closing.wait(t, "Close of a stream")
	check("after Close")
}
