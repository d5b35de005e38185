package compress_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

const epoch = 1_700_000_000_123_456_789 // nanoseconds, as nodes take it from the clock

var alice = wire.Sender{Name: "alice", Epoch: epoch, Incarnation: 3}

// claims returns n updates of all states, as the golden files have them.
func claims(n int) []wire.Update {
	us := make([]wire.Update, n)
	for i := range us {
		us[i] = wire.Update{Member: wire.Member{
			Name:        fmt.Sprintf("node-%05d", i),
			Addr:        fmt.Sprintf("10.0.%d.%d:7946", i/256%256, i%256),
			Meta:        "rack=12",
			Epoch:       epoch + uint64(i),
			Incarnation: uint32(i),
			State:       wire.State(i%4) + wire.Alive,
		}}
		switch us[i].State {
		case wire.Suspect:
			us[i].From = "carol"
		case wire.Failed:
			us[i].From, us[i].Age = "carol", 3600
		}
	}
	return us
}

// table returns an encoded table of n members.
func table(n int) []byte {
	return encode(&wire.Message{Kind: protocol.Sync, Sender: alice, Updates: claims(n)})
}

func encode(m *wire.Message) []byte {
	b, err := codec.Msgpack{}.Append(nil, m)
	if err != nil {
		panic(err)
	}
	return b
}

func decode(t testing.TB, plain []byte) wire.Message {
	t.Helper()
	var m wire.Message
	if err := (codec.Msgpack{}).Decode(&m, plain); err != nil {
		t.Fatal(err)
	}
	return m
}

// text returns n bytes that compress well.
func text(n int) []byte {
	var b []byte
	for i := 0; len(b) < n; i++ {
		b = fmt.Appendf(b, "the quick brown fox jumps over %d lazy dogs and ", i)
	}
	return b[:n]
}

// noise returns n bytes that do not compress.
func noise(rng *rand.Rand, n int) []byte {
	b := make([]byte, n)
	for i := range b {
		b[i] = byte(rng.Uint32())
	}
	return b
}

// random returns a message that may be worth compressing, or nearly, or not at
// all.
func random(rng *rand.Rand) []byte {
	b := []byte{byte(rng.IntN(marked))} // which no message begins with
	switch rng.IntN(5) {
	case 0:
		return table(rng.IntN(400))
	case 1:
		return append(b, strings.Repeat("all work and no play ", rng.IntN(4000))...)
	case 2:
		return append(b, make([]byte, rng.IntN(1<<16))...) // exceeds MaxRatio
	case 3:
		return append(b, noise(rng, rng.IntN(1500))...)
	}
	n := noise(rng, 1+rng.IntN(1500))
	return append(append(b, n...), n[:rng.IntN(1+len(n)/3)]...)
}
