package swimtest

import (
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
)

// TestTransport tests that a transport satisfies the contract of
// [swim.Transport], and those of [swim.StreamTransport],
// [swim.IdentifyingTransport] and the optional methods if it has them. At the
// end, four nodes use it to join, exchange messages, leave and notice a kill.
// It takes a few seconds of real time. With -v it also logs weaknesses that a
// cluster can live with.
//
// Each call of listen makes another transport on the same network; the calls do
// not overlap. The transports reach each other at their Addr, and each has a
// name of its own if the network verifies names. The suite closes them at the
// end of the sub-test. To have a restart tested, let listen use the address of
// a closed transport again. The network may lose packets now and then: the
// suite repeats them for some seconds.
//
// If a sub-test fails by a timeout, the remaining ones do not run.
func TestTransport(t *testing.T, listen func(t *testing.T) swim.Transport) {
	s := &transportSuite{listen: listen}
	s.run(t, packetSentences, s.network)
	if s.gaveUp() {
		return
	}
	probe := listen(t)
	if err := ends(t, "Close", probe.Close); err != nil {
		t.Errorf("Close: %v", err)
	}
	_, hasStreams := probe.(swim.StreamTransport)
	if hasStreams {
		s.run(t, streamSentences, s.network)
	}
	if _, ok := probe.(swim.IdentifyingTransport); ok {
		s.run(t, identitySentences, s.network)
		t.Run("ReadPacketIdentity replaces ReadPacket", func(t *testing.T) {
			quick := slices.DeleteFunc(slices.Clone(packetSentences), func(s sentence[network]) bool { return s.slow })
			s.run(t, quick, func(t *testing.T) network {
				return func() swim.Transport { return readsIdentity{s.network(t)().(swim.IdentifyingTransport)} }
			})
		})
	}
	// Only these two overlap, since they mostly wait. Others send to closed
	// transports, whose addresses may belong to another sub-test by then.
	var idle sync.WaitGroup
	defer idle.Wait()
	if hasStreams {
		idle.Go(func() { s.run(t, idleSentences, s.network) })
	}
	s.run(t, transportClusterSentences, s.network)
}

// network makes transports that reach each other.
type network = func() swim.Transport

// transportSuite is one run of TestTransport.
type transportSuite struct {
	listen func(t *testing.T) swim.Transport
	mu     sync.Mutex   // held during listen
	lost   atomic.Int64 // the time that failed sub-tests have taken
}

func (s *transportSuite) network(t *testing.T) network {
	return func() swim.Transport {
		s.mu.Lock()
		defer s.mu.Unlock()
		return s.listen(t)
	}
}

// run runs sub-tests until failed ones have taken too long: one fault can make
// dozens wait for their limit.
func (s *transportSuite) run(t *testing.T, sentences []sentence[network], bind func(t *testing.T) network) {
	t.Helper()
	for i := range sentences {
		if s.gaveUp() {
			return
		}
		began := time.Now()
		run(t, sentences[i:i+1], func(t *testing.T) network {
			t.Cleanup(func() {
				if t.Failed() {
					s.lost.Add(int64(time.Since(began)))
				}
			})
			return bind(t)
		})
	}
}

func (s *transportSuite) gaveUp() bool { return time.Duration(s.lost.Load()) >= waitLimit/2 }

// readsIdentity is a transport whose ReadPacket calls ReadPacketIdentity, as a
// node does.
type readsIdentity struct{ swim.IdentifyingTransport }

func (r readsIdentity) ReadPacket(p []byte) (int, string, error) {
	n, from, _, err := r.ReadPacketIdentity(p)
	return n, from, err
}

const (
	saysPackets  = "Never alter a packet."
	saysAddr     = "Addr returns the address at which other nodes reach this transport."
	saysRead     = "ReadPacket reads the next packet into p and returns its length and the address of its sender."
	saysWrite    = "WritePacket sends p and does not retain it."
	saysQuick    = "It must not block for long."
	saysNoError  = "Return an error only if this node could not send: an unreachable peer is not an error."
	saysFirst    = "Do not lose packets systematically: the first packets to a new or restarted peer have to arrive too, at any size up to Limits.PacketBytes."
	saysClose    = "Close releases all resources."
	saysUnblocks = "Blocked calls return net.ErrClosed."
)

var packetSentences = guarded([]sentence[network]{
	{
		name:  "Packets arrive unaltered",
		says:  saysPackets,
		check: packetsUnaltered,
	},
	{
		name:  "Equal packets arrive each time",
		says:  saysFirst,
		check: equalPacketsArrive,
		broad: true,
	},
	{
		name:  "Packets of a flood arrive unaltered or not at all",
		says:  saysPackets,
		check: packetsSurviveFlood,
	},
	{
		name:  "Concurrent packets arrive unaltered",
		says:  saysPackets,
		check: concurrentPacketsUnaltered,
	},
	{
		name:  "The first packets to a peer arrive",
		says:  saysFirst,
		check: firstPacketsArrive,
	},
	{
		name:  "Packets reach a restarted peer",
		says:  saysFirst,
		check: packetsReachRestarted,
	},
	{
		name:  "Packets reach many peers, and new ones after those",
		says:  saysFirst,
		check: packetsReachMany,
		slow:  true,
		broad: true,
	},
	{
		name:  "Packets reach Addr",
		says:  saysAddr,
		check: packetsReachAddr,
	},
	{
		name:  "Addr does not change",
		says:  saysAddr,
		check: addrIsConstant,
	},
	{
		name:  "ReadPacket waits for a packet",
		says:  saysRead,
		check: readWaits,
	},
	{
		name:  "ReadPacket copies the packet to p",
		says:  saysRead,
		check: readCopies,
	},
	{
		name:  "ReadPacket returns an address that reaches the sender",
		says:  saysRead,
		check: readReturnsSender,
	},
	{
		name:  "ReadPacket writes addresses as Addr does",
		says:  saysRead,
		check: readWritesAddrAlike,
	},
	{
		name:  "ReadPacket truncates packets larger than p",
		says:  "Packets larger than p are truncated.",
		check: readTruncates,
	},
	{
		name:  "ReadPacket works after a peer has gone",
		says:  "Errors are temporary unless they wrap net.ErrClosed.",
		check: readAfterPeerIsGone,
	},
	{
		name:  "WritePacket does not retain p",
		says:  saysWrite,
		check: writeRetainsNothing,
	},
	{
		name:  "WritePacket does not block for long",
		says:  saysQuick,
		check: writeDoesNotBlock,
	},
	{
		name:  "WritePacket to an unreachable peer returns no error",
		says:  saysNoError,
		check: writeToUnreachable,
	},
	{
		name:  "WritePacket waits for no peer",
		says:  saysQuick,
		check: writeWaitsForNoPeer,
	},
	{
		name:  "Peers that take no packets harm no others",
		says:  saysNoError,
		check: badPeersHarmNoOther,
	},
	{
		name:  "A prompt WritePacket never waits",
		says:  "Prompt() bool reports that WritePacket never waits.",
		check: promptNeverWaits,
	},
	{
		name:  "Connecting is false unless packets wait",
		says:  "Connecting reports whether packets to an address wait for a connection that its host has accepted, as during a handshake. It must not block.",
		check: connectingEnds,
	},
	{
		name:  "Close ends ReadPacket with net.ErrClosed",
		says:  saysUnblocks,
		check: closeEndsRead,
	},
	{
		name:  "Close ends WritePacket with net.ErrClosed",
		says:  saysUnblocks,
		check: closeEndsWrite,
	},
	{
		name:  "Close releases all resources",
		says:  saysClose,
		check: closeReleases,
	},
	{
		name:  "Close can be called again",
		says:  "Further calls of Close return nil.",
		check: closeAgain,
	},
	{
		name:  "Methods can be called concurrently",
		says:  "Allow concurrent calls of all methods.",
		check: methodsConcurrent,
	},
	valid(func(listen network) any { return listen() }),
})

var transportClusterSentences = guarded([]sentence[network]{
	{
		name:  "A cluster works",
		says:  "Transport carries packets between addresses.",
		check: clusterWorks,
	},
})
