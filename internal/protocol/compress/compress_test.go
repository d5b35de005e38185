package compress_test

import (
	"bytes"
	"flag"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/klauspost/compress/s2"
	"github.com/klauspost/compress/zstd"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/protocol/compress"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/wire"
)

var (
	seed    = flag.Uint64("seed", 1, "seed of the random messages")
	rewrite = flag.Bool("rewrite", false, "write missing golden files")
)

const (
	marked = 0xc1
	limit  = 16 << 20 // of decompressed messages
)

var compressor = compress.New()

// pack returns the compressed form of plain, which it does not change.
func pack(plain []byte) []byte { return compressor.Compress(bytes.Clone(plain)) }

// unpack decompresses to a new buffer.
func unpack(t testing.TB, message []byte) []byte {
	t.Helper()
	var buf []byte
	plain, err := compressor.Decompress(&buf, message, limit)
	if err != nil {
		t.Fatalf("Decompress: %v", err)
	}
	return plain
}

// unpackIndependently decompresses without the code under test.
func unpackIndependently(t testing.TB, message []byte) []byte {
	t.Helper()
	if len(message) == 0 || message[0] != marked {
		return message
	}
	var plain []byte
	var err error
	switch message[1] {
	case 1:
		plain, err = s2.Decode(nil, message[2:])
	case 2:
		var d *zstd.Decoder
		if d, err = zstd.NewReader(nil, zstd.WithDecoderConcurrency(1)); err == nil {
			plain, err = d.DecodeAll(message[2:], nil)
			d.Close()
		}
	default:
		t.Fatalf("form %d", message[1])
	}
	if err != nil {
		t.Fatal(err)
	}
	return plain
}

// checkSent checks the form in which plain is sent, and returns it: 0 for
// plain.
func checkSent(t *testing.T, plain, sent []byte) (form byte) {
	t.Helper()
	packed := len(sent) > 0 && sent[0] == marked
	switch {
	case !bytes.Equal(unpackIndependently(t, sent), plain):
		t.Errorf("%d bytes do not decompress to the %d of the message", len(sent), len(plain))
	case packed && 10*(len(plain)-len(sent)) < len(plain):
		t.Errorf("%d bytes compressed to %d: that saves less than a tenth", len(plain), len(sent))
	case packed && (len(plain) < 256 || len(plain) > 64*len(sent)):
		t.Errorf("%d bytes compressed to %d", len(plain), len(sent))
	case len(sent) > len(plain):
		t.Errorf("%d bytes became %d", len(plain), len(sent))
	}
	if !packed {
		return 0
	}
	return sent[1]
}

func TestCompress(t *testing.T) {
	testenv.Sequential(t)
	var forms [3]int // the number of messages in each, 0 being plain
	for s := *seed; s < *seed+1500; s++ {
		plain := random(rand.New(rand.NewPCG(s, 3)))
		sent := pack(plain)
		forms[checkSent(t, plain, sent)]++
		if got := unpack(t, sent); !bytes.Equal(got, plain) {
			t.Errorf("%x\nbecame\n%x", plain, got)
		}
		if t.Failed() {
			t.Fatalf("repeat with -run TestCompress -seed %d", s)
		}
	}
	for form, n := range forms {
		if n < 50 {
			t.Errorf("only %d messages in form %d: the test shows little", n, form)
		}
	}
}

// TestForms checks which messages are sent how.
func TestForms(t *testing.T) {
	for _, c := range []struct {
		name  string
		plain []byte
		form  byte // 0 for plain
	}{
		{"nothing", nil, 0},
		{"a ping", encode(&wire.Message{Kind: protocol.Ping, Sender: alice, Target: "bob"}), 0},
		{"255 bytes", text(255), 0},
		{"256 bytes", text(256), 1},
		{"a packet", text(1400), 1},
		{"4 KiB less 1", text(4<<10 - 1), 1},
		{"4 KiB", text(4 << 10), 2},
		{"a table", table(1000), 2},
		{"noise", append([]byte("x"), noise(rand.New(rand.NewPCG(1, 4)), 1000)...), 0},
		{"more repetition than MaxRatio", make([]byte, 1<<20), 0},
	} {
		if got := checkSent(t, c.plain, pack(c.plain)); got != c.form {
			t.Errorf("%s, %d bytes: sent in form %d, want %d", c.name, len(c.plain), got, c.form)
		}
	}
}

// TestMinimumSaving repeats more and more of some noise, until that saves a
// tenth.
func TestMinimumSaving(t *testing.T) {
	random := append([]byte("x"), noise(rand.New(rand.NewPCG(1, 7)), 1000)...)
	first := 0 // the least repetition that is compressed
	for n := range 300 {
		plain := append(bytes.Clone(random), random[:n]...)
		form := checkSent(t, plain, pack(plain))
		if form == 1 && first == 0 {
			first = n
		}
		if (form == 1) != (first > 0) {
			t.Errorf("%d repeated bytes are sent in form %d, and %d were in 1", n, form, first)
		}
	}
	if first < 100 || first > 150 { // a tenth, and the header of the copy
		t.Errorf("compressed from %d repeated bytes on", first)
	}
}

// TestNoiseThatRepeats has messages that look random in a sample, or to one of
// the two forms. In a long message, repetitions that are further apart may be
// missed; see isLongNoise.
func TestNoiseThatRepeats(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 8))
	for _, c := range []struct{ bytes, times int }{{4000, 2}, {32_000, 2}, {100_000, 10}} {
		for more := range 4 {
			plain := append([]byte("x"), bytes.Repeat(noise(rng, c.bytes+more), c.times)...)
			if checkSent(t, plain, pack(plain)) == 0 {
				t.Errorf("%d times the same %d bytes are not compressed", c.times, c.bytes+more)
			}
		}
	}
}

// TestFallsBackToS2: zstd compresses some tables to less than MaxRatio allows,
// and S2 does not.
func TestFallsBackToS2(t *testing.T) {
	m := wire.Message{Kind: protocol.Sync, Sender: alice, Updates: claims(200)}
	for i := range m.Updates {
		m.Updates[i].Meta = strings.Repeat("role=web,zone=eu-1,", 30)
		m.Updates[i].Epoch = epoch
	}
	plain := encode(&m)
	if form := checkSent(t, plain, pack(plain)); form != 1 {
		t.Errorf("sent in form %d, want S2", form)
	}
}

// TestRealTables checks that MaxRatio does not affect real tables: the names,
// addresses and epochs of their rows differ, and everything else may be equal.
func TestRealTables(t *testing.T) {
	testenv.Sequential(t)
	for _, meta := range []string{"", "rack=12", strings.Repeat("role=web,zone=eu-1,", 27)[:512]} {
		rng := rand.New(rand.NewPCG(*seed, 5))
		m := wire.Message{Kind: protocol.Sync, Sender: alice, Updates: claims(10_000)}
		for i := range m.Updates {
			u := &m.Updates[i]
			u.State, u.From, u.Age, u.Incarnation, u.Meta = wire.Alive, "", 0, 0, meta
			u.Epoch = epoch + rng.Uint64N(1e12) // all were started within 17 minutes
		}
		plain := encode(&m)
		sent := pack(plain)
		ratio := float64(len(plain)) / float64(len(sent))
		t.Logf("10,000 rows with %d bytes of metadata: %d bytes, compressed %d, ratio %.1f", len(meta), len(plain), len(sent), ratio)
		if form := checkSent(t, plain, sent); form != 2 || ratio > compress.MaxRatio*3/4 {
			t.Errorf("sent in form %d at ratio %.1f, want zstd well below %d (seed %d)", form, ratio, compress.MaxRatio, *seed)
		}
		if !bytes.Equal(unpack(t, sent), plain) {
			t.Error("decompressed to something else")
		}
	}
}

func TestLimit(t *testing.T) {
	for _, n := range []int{8, 100} { // S2 and zstd
		plain := table(n)
		sent := pack(plain)
		for limit, accepted := range map[int]bool{len(plain) - 1: false, len(plain): true, 1: false} {
			var buf []byte
			if _, err := compressor.Decompress(&buf, sent, limit); (err == nil) != accepted {
				t.Errorf("%d bytes, limit %d: %v, want accepted %v", len(plain), limit, err, accepted)
			}
			// The limit is for compressed messages: others are here
			// already.
			if got, err := compressor.Decompress(&buf, plain, limit); err != nil || !bytes.Equal(got, plain) {
				t.Errorf("%d plain bytes, limit %d: %v", len(plain), limit, err)
			}
		}
	}
}

// TestFirstBytes: messages of all codecs pass, whatever they begin with.
func TestFirstBytes(t *testing.T) {
	plain := table(20)
	for first := range 256 {
		if plain[0] = byte(first); first == marked {
			continue
		}
		if sent := pack(plain); checkSent(t, plain, sent) != 1 || !bytes.Equal(unpack(t, sent), plain) {
			t.Errorf("%#x: sent as % x", first, sent[:2])
		}
	}
}
