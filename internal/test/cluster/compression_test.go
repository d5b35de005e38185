package cluster_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/wire"
)

// tableBytes returns the number of bytes that a node sends over streams to one
// that joins a cluster of 60 through it. The member list of some 7 KB
// compresses well.
func tableBytes(t *testing.T, n network, configure, joiner func(*swim.Config)) uint64 {
	t.Helper()
	seed := n.start("seed", configure)
	for i := range 60 {
		n.join(n.start(fmt.Sprintf("node-%02d", i), configure), "seed")
	}
	n.waitLive(seed, 61)
	before := seed.Stats().StreamBytesOut
	late := n.start("late", joiner)
	n.join(late, "seed")
	if got := len(late.Members()); got != 62 {
		t.Fatalf("the one that joined knows %d members, want 62", got)
	}
	return seed.Stats().StreamBytesOut - before
}

func compressing(c swim.Compression) func(*swim.Config) {
	return func(cfg *swim.Config) {
		cfg.Compression, cfg.Meta = c, strings.Repeat("zone=a;rack=7;", 6)
	}
}

// Nodes read messages of all settings. The bubbles share the pools of the
// compressors, too: buffers made in one work in the next.
func TestCompressionMixes(t *testing.T) {
	testenv.Long(t)
	sent := make(map[swim.Compression]uint64)
	all := []swim.Compression{0, swim.CompressStreams, swim.CompressAll, swim.CompressNone}
	for i, c := range all {
		bubble(t, func(t *testing.T, n network) {
			sent[c] = tableBytes(t, n, compressing(c), compressing(all[(i+1)%len(all)]))
		})
	}
	t.Logf("a table of 61: %v", sent)
	if plain := sent[swim.CompressNone]; plain < 4<<10 || sent[swim.CompressStreams] > plain/2 || sent[swim.CompressAll] > plain/2 || sent[0] > plain/2 {
		t.Errorf("sent %v bytes by Compression; want the same by default as with CompressStreams, half of CompressNone's at most", sent)
	}
}

// markedCodec violates its contract: 0xc1 marks compressed messages.
type markedCodec struct{ codec.Msgpack }

func (c markedCodec) Append(dst []byte, m *wire.Message) ([]byte, error) {
	return c.Msgpack.Append(append(dst, 0xc1), m)
}

// Messages that receivers would take for compressed ones are not sent.
func TestCodecMustNotMarkMessages(t *testing.T) {
	for _, c := range []swim.Compression{swim.CompressAll, swim.CompressNone} {
		bubble(t, func(t *testing.T, n network) {
			n.start("a")
			b := n.start("b", func(cfg *swim.Config) { cfg.Codec, cfg.Compression = markedCodec{}, c })
			if err := b.Join(t.Context(), "a"); err == nil || b.Stats().Drops.EncodeErrors == 0 {
				t.Errorf("%v: joined with %v, %+v", c, err, b.Stats().Drops)
			}
		})
	}
}

// By default a packet is compressed if it has several updates, and never if it has
// data of the user.
func TestPacketsOfUpdatesAreCompressed(t *testing.T) {
	for c, compressed := range map[swim.Compression]bool{0: true, swim.CompressNone: false} {
		bubble(t, func(t *testing.T, n network) {
			a, b := n.start("a", compressing(c)), n.start("b", compressing(c))
			n.join(b, "a")
			n.pass(10 * time.Second)
			sent := func(f func()) uint64 {
				before := a.Stats().PacketBytesOut
				f()
				n.pass(100 * time.Millisecond)
				return a.Stats().PacketBytesOut - before
			}
			if bytes := sent(func() { _ = a.SendPacket(t.Context(), "b", make([]byte, 1000)) }); bytes < 1000 {
				t.Errorf("%v: a message of 1,000 bytes takes %d", c, bytes)
			}
			const metaBytes = 500
			bytes := sent(func() {
				_ = a.SetMeta(strings.Repeat("a", metaBytes))
				_ = b.SetMeta(strings.Repeat("b", metaBytes))
			})
			if t.Log(c, bytes); bytes < 6*metaBytes != compressed {
				t.Errorf("%v: two changes take %d bytes", c, bytes)
			}
		})
	}
}

// The size of a request in a packet limits that of its response, which has to
// hold at least the row of the seed.
func TestJoinInPacketsIsNotCompressed(t *testing.T) {
	for _, c := range []swim.Compression{0, swim.CompressAll} {
		bubble(t, func(t *testing.T, n network) {
			with := func(metaBytes int) func(*swim.Config) {
				return func(cfg *swim.Config) {
					cfg.Transport, cfg.Compression, cfg.Meta = packetsOnly{cfg.Transport}, c, strings.Repeat("x", metaBytes)
				}
			}
			n.start("seed", with(500))
			n.join(n.start("far", with(500)), "seed")
			a := n.start("a", with(400))
			n.join(n.start("b", with(400)), "a")
			n.pass(5 * time.Second)
			if n.join(a, "seed"); len(a.Members()) != 4 {
				t.Errorf("%v: %d members after the join, want 4", c, len(a.Members()))
			}
		})
	}
}
