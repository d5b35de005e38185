package interop

import (
	"bytes"
	"strings"
	"testing"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

var (
	capturedKey = []byte("0123456789abcdef")
	otherKey    = bytes.Repeat([]byte{7}, 32)
)

// Packets that real nodes of memberlist v0.7.0 have sealed.
func TestGoldenPackets(t *testing.T) {
	for _, g := range []struct{ name, label, sealed, content string }{
		{"version 1", "", "0105435618b1c5aa06ddacce0e816bc2fca8f358dc3bcab56359bfb59ba931f826379dd49fa2", "0b81a55365714e6f13"},
		{"label", "blue", "f404626c7565 011685ee6b895ff4fd424dca85608ae5e78ce231f545e0dd91ef9b62d41ae860cbfdf4e1fdde", "0b81a55365714e6f0d"},
		{"version 0", "", "000eda1ebfeeff6060608c4b3a8fc6cd1a964d8ba967fa87fcbbf87261b98806f7ccda18f41f02ed49cff3070b", "0b81a55365714e6f0d"},
	} {
		b := newBenchWith(t, Config{Label: g.label, Keys: [][]byte{otherKey, capturedKey}})
		if got, err := b.unwrap(unhex(t, g.sealed)); err != nil || !bytes.Equal(got, unhex(t, g.content)) {
			t.Errorf("%s: opened %x, want %s (%v)", g.name, got, g.content, err)
		}
	}
}

func TestGoldenStream(t *testing.T) {
	b := newBenchWith(t, Config{Keys: [][]byte{capturedKey}})
	in := &input{data: unhex(t, "0a0000002f 01022faabdb83c6523bb37d1ac53d67c6ed6ff79a41b3c02118017967461fa37ed7d28ca412822d69d4ed85bd55c74"), at: 1}
	if got, err := b.openStream(in); err != nil || !bytes.Equal(got, unhex(t, "0282a75061796c6f6164c0a55365714e6f0b")) {
		t.Errorf("opened %x, %v", got, err)
	}
}

// open tells whether a member with one configuration takes a packet of another.
func TestConfigurationsThatMatch(t *testing.T) {
	old, both, renewed := [][]byte{otherKey}, [][]byte{otherKey, capturedKey}, [][]byte{capturedKey, otherKey}
	for _, c := range []struct {
		name     string
		from, to Config
		ok       bool
	}{
		{"plain", Config{}, Config{}, true},
		{"one key", Config{Keys: old}, Config{Keys: old}, true},
		{"a new key is added", Config{Keys: old}, Config{Keys: both}, true},
		{"the new key is first", Config{Keys: renewed}, Config{Keys: both}, true},
		{"another key", Config{Keys: old}, Config{Keys: [][]byte{capturedKey}}, false},
		{"sealed to plain", Config{Keys: old}, Config{}, false},
		{"plain to sealed", Config{}, Config{Keys: old}, false},
		{"plain in a transition", Config{}, Config{Keys: old, AcceptPlain: true}, true},
		{"sends plain", Config{Keys: old, SendPlain: true}, Config{Keys: old, AcceptPlain: true}, true},
		{"labels", Config{Label: "blue", Keys: old}, Config{Label: "blue", Keys: old}, true},
		{"another label", Config{Label: "blue"}, Config{Label: "red"}, false},
		{"no label", Config{}, Config{Label: "red"}, false},
		{"a label too many", Config{Label: "red"}, Config{}, false},
	} {
		from, to := newBenchWith(t, c.from), newBenchWith(t, c.to)
		got := to.receives(from.wrap(aliveC))
		if ok := len(got) == 1 && got[0].Kind == protocol.Gossip; ok != c.ok {
			t.Errorf("%s: a packet is accepted: %v, want %v", c.name, ok, c.ok)
		}
		if len(from.wrap(aliveC)) != len(aliveC)+from.overhead() {
			t.Errorf("%s: the overhead is not %d bytes", c.name, from.overhead())
		}
	}
}

func TestLongListsAreCompressed(t *testing.T) {
	b := newBench(t)
	var updates []wire.Update
	for range 100 {
		updates = append(updates, wire.Update{Member: memberC()})
	}
	list, err := b.appendTable(updates, false, nil)
	if err != nil {
		t.Fatal(err)
	}
	sent := b.wrapStream(list, true)
	in := input{data: sent, at: 1}
	if got, err := decompress(&in, len(list)); sent[0] != typeCompressed || len(sent) > len(list)/3 || err != nil || !bytes.Equal(got, list) {
		t.Errorf("%d bytes became %d, and %d again (%v)", len(list), len(sent), len(got), err)
	}
}

func TestInvalidConfig(t *testing.T) {
	for want, cfg := range map[string]Config{
		"16, 24 or 32": {Bind: "127.0.0.1:0", Keys: [][]byte{{1, 2, 3}}},
		"at most 255":  {Bind: "127.0.0.1:0", Label: strings.Repeat("x", 256)},
	} {
		if _, err := Listen(cfg); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
}
