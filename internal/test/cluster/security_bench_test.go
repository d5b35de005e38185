package cluster_test

import (
	"fmt"
	"testing"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/protocol/compress"
	"github.com/swim-go/swim/internal/protocol/envelope"
	"github.com/swim-go/swim/security"
	"github.com/swim-go/swim/wire"
)

// BenchmarkPacketPath measures the whole way of a packet without the network:
// reader, loop and writer, with envelope, codec and Machine. A ping comes in
// and its ack goes out; or a packet full of known gossip comes in by a ping, so
// that its end shows.
//
// Sealing and compressing that packet is the sender's part and not included;
// see BenchmarkSeal of package security. Sealing the ack is.
func BenchmarkPacketPath(b *testing.B) {
	key := security.GenerateKey()
	for _, traffic := range []struct {
		name   string
		claims int
	}{{"ping", 0}, {"gossip", fullClaims}} {
		for _, path := range []struct {
			name               string
			sealed, compressed bool
		}{
			{"plain", false, false},
			{"compressed", false, true},
			{"sealed", true, false},
			{"both", true, true},
		} {
			b.Run(traffic.name+"/"+path.name, func(b *testing.B) {
				c := newCodedCable(b, path.sealed, path.compressed, key)
				c.measure(b, traffic.claims)
			})
		}
	}
}

// fullClaims fill a packet, as such claims are.
const fullClaims = 18

// codedCable is a cable with the means to make packets for it.
type codedCable struct {
	*cable
	compressed bool
	envelope   *envelope.Envelope
}

func newCodedCable(tb testing.TB, sealed, compressed bool, key security.Key) codedCable {
	tb.Helper()
	var own, peers swim.Sealer
	if sealed {
		seal := func() swim.Sealer {
			ring := security.NewKeyring(key)
			return security.NewSealer(ring)
		}
		own, peers = seal(), seal()
	}
	compression := swim.CompressNone
	if compressed {
		compression = swim.CompressAll
	}
	return codedCable{
		newCable(tb, own, func(c *swim.Config) { c.Compression = compression }),
		compressed,
		envelope.New("", peers),
	}
}

// message returns a ping with updates. Their metadata is similar but not equal,
// like that of real members.
func (c codedCable) message(tb testing.TB, claims int) []byte {
	tb.Helper()
	m := wire.Message{Kind: protocol.Ping, Seq: 1, Target: "a", Sender: wire.Sender{Name: "b", Epoch: 1}}
	for i := range claims {
		m.Updates = append(m.Updates, wire.Update{Member: wire.Member{
			Name: fmt.Sprintf("web-%d.eu-west-%d", 17*i, i%3), Addr: fmt.Sprintf("10.1.%d.%d:7946", i%5, 31*i%256),
			Meta: fmt.Sprintf("zone=eu-west-%d;role=web;build=%x", i%3, 40961*i), Epoch: 1, Incarnation: 1, State: wire.Alive,
		}})
	}
	message, err := codec.Msgpack{}.Append(nil, &m)
	if err != nil {
		tb.Fatal(err)
	}
	if c.compressed {
		message = compress.New().Compress(message)
	}
	return message
}

// measure exchanges packets. A sealed one opens only once, so there is a batch
// of them, made while the clock stands.
func (c codedCable) measure(b *testing.B, claims int) {
	const batch = 512
	message := c.message(b, claims)
	packets := make([][]byte, batch)
	seal := func() {
		for i := range packets {
			var err error
			if packets[i], err = c.envelope.Seal(packets[i][:0], message); err != nil {
				b.Fatal(err)
			}
		}
	}
	seal()
	for _, packet := range packets { // until pools and tables are warm
		c.exchange(packet)
	}
	b.ReportAllocs()
	for n := 0; b.Loop(); n++ {
		if n%batch == 0 && c.sealer != nil {
			b.StopTimer()
			seal()
			b.StartTimer()
		}
		c.exchange(packets[n%batch])
	}
	b.ReportMetric(float64(len(packets[0])), "B/packet")
	if s := c.node.Stats(); s.Drops != (swim.Drops{}) {
		b.Errorf("dropped %+v", s.Drops)
	}
}

// The benchmark measures full packets, made shorter by compression.
func TestPacketPathIsFull(t *testing.T) {
	key := security.GenerateKey()
	for _, sealed := range []bool{false, true} {
		plain := newCodedCable(t, sealed, false, key)
		packet, err := plain.envelope.Seal(nil, plain.message(t, fullClaims))
		if err != nil {
			t.Fatal(err)
		}
		if limit := 1400; len(packet) > limit || len(packet) < limit-100 {
			t.Errorf("sealed %v: a packet of %d bytes", sealed, len(packet))
		}
		packed := newCodedCable(t, sealed, true, key)
		if message := packed.message(t, fullClaims); len(message) > len(packet)*2/3 {
			t.Errorf("compressed to %d of %d bytes", len(message), len(packet))
		}
	}
}
