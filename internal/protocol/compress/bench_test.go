package compress_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/klauspost/compress/s2"
	"github.com/klauspost/compress/zstd"

	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// rows returns the rows of a real table: with metadata, started at random
// times, all alive.
func rows(n int) []wire.Update {
	rng := rand.New(rand.NewPCG(1, 1))
	us := claims(n)
	for i := range us {
		u := &us[i]
		u.State, u.From, u.Age = wire.Alive, "", 0
		u.Epoch, u.Incarnation = epoch+rng.Uint64N(1e15), uint32(rng.IntN(4))
		u.Meta = fmt.Sprintf("role=web,zone=eu-west-%d,version=1.2.%d,build=%08x", i%3, i%5, rng.Uint32())
	}
	return us
}

// packet returns a packet filled with up to bytes bytes of updates, as a node
// does it.
func packet(bytes int) []byte {
	var c codec.Msgpack
	m := wire.Message{Kind: protocol.Gossip, Sender: alice}
	room := bytes - c.Size(&m)
	for _, u := range rows(100) {
		if room -= c.UpdateSize(&u); room < 0 {
			break
		}
		m.Updates = append(m.Updates, u)
	}
	return encode(&m)
}

// BenchmarkCompressor reports the cost of compression in both directions, and
// the compressed length as a part of the plain one.
func BenchmarkCompressor(b *testing.B) {
	for _, l := range []struct {
		name  string
		plain []byte
	}{
		{"ping", ping},
		{"packet-1400", packet(1400)},
		{"sync-1000", encode(&wire.Message{Kind: protocol.Sync, Seq: 7, Sender: alice, Updates: rows(1000)})},
		{"sync-10000", encode(&wire.Message{Kind: protocol.Sync, Seq: 7, Sender: alice, Updates: rows(10000)})},
		{"noise-4000", noise(rand.New(rand.NewPCG(1, 4)), 4000)},
		{"noise-1000000", noise(rand.New(rand.NewPCG(1, 4)), 1_000_000)},
	} {
		sent, message := pack(l.plain), make([]byte, len(l.plain))
		b.Run(l.name+"/compress", func(b *testing.B) {
			b.ReportAllocs()
			b.SetBytes(int64(len(l.plain)))
			for b.Loop() {
				copy(message, l.plain)
				compressor.Compress(message)
			}
			b.ReportMetric(float64(len(sent))/float64(len(l.plain)), "ratio")
		})
		b.Run(l.name+"/decompress", func(b *testing.B) {
			var buf []byte
			b.ReportAllocs()
			b.SetBytes(int64(len(l.plain)))
			for b.Loop() {
				if _, err := compressor.Decompress(&buf, sent, limit); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

// BenchmarkForms compares both forms at each size. zstdBytes follows from it.
func BenchmarkForms(b *testing.B) {
	e, err := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1), zstd.WithEncoderCRC(false))
	if err != nil {
		b.Fatal(err)
	}
	for _, n := range []int{8, 16, 32, 64, 128, 256} {
		plain := encode(&wire.Message{Kind: protocol.Sync, Sender: alice, Updates: rows(n)})
		packed := make([]byte, 0, s2.MaxEncodedLen(len(plain)))
		for name, pack := range map[string]func(){
			"s2":   func() { packed = s2.Encode(packed[:cap(packed)], plain) },
			"zstd": func() { packed = e.EncodeAll(plain, packed[:0]) },
		} {
			b.Run(fmt.Sprintf("%d-bytes/%s", len(plain), name), func(b *testing.B) {
				for b.Loop() {
					pack()
				}
				b.ReportMetric(float64(len(packed))/float64(len(plain)), "ratio")
			})
		}
	}
}
