package security

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/protocol/envelope"
)

var rewrite = flag.Bool("rewrite", false, "write the vectors of the newest version in testdata anew")

// vector is a packet and all that it is made of. The bytes are hex.
type vector struct {
	Sealer  string `json:"sealer,omitempty"` // empty for a plain packet
	Key     string `json:"key,omitempty"`
	Session string `json:"session,omitempty"`
	Salt    string `json:"salt,omitempty"`
	Counter uint64 `json:"counter,omitempty"`
	Time    uint32 `json:"time,omitempty"`
	Cluster string `json:"cluster"`
	Header  string `json:"header,omitempty"` // authenticated by the Sealer
	Plain   string `json:"plain"`
	Sealed  string `json:"sealed,omitempty"` // output of the Sealer
	Packet  string `json:"packet"`           // output of the Envelope
}

// TestGoldenVectorsOpen opens packets of all versions.
func TestGoldenVectorsOpen(t *testing.T) {
	files, err := filepath.Glob("testdata/v*.json")
	if err != nil || len(files) != envelope.Version-envelope.OldestVersion+1 {
		t.Fatalf("%v, %v; want one per version", files, err)
	}
	for _, file := range files {
		for i, v := range readVectors(t, file) {
			e, s := v.receiver(t)
			plain, err := e.Open(nil, unhex(t, v.Packet))
			if err != nil || !bytes.Equal(plain, unhex(t, v.Plain)) {
				t.Errorf("%s, vector %d: the packet opens as %x, %v; want %s", file, i, plain, err, v.Plain)
			}
			if s == nil {
				continue
			}
			if plain, err = s.Open(nil, unhex(t, v.Sealed), unhex(t, v.Header)); err != nil || !bytes.Equal(plain, unhex(t, v.Plain)) {
				t.Errorf("%s, vector %d: what is sealed opens as %x, %v; want %s", file, i, plain, err, v.Plain)
			}
		}
	}
}

// TestGoldenVectorsAreWhatWeSend makes those of the newest version again.
func TestGoldenVectorsAreWhatWeSend(t *testing.T) {
	file := fmt.Sprintf("testdata/v%d.json", envelope.Version)
	if *rewrite {
		writeVectors(t, file, newVectors())
	}
	vectors := readVectors(t, file)
	if len(vectors) != len(newVectors()) {
		t.Fatalf("%d vectors, want %d", len(vectors), len(newVectors()))
	}
	for i, v := range vectors {
		want := v
		if v.seal(t); v != want {
			t.Errorf("vector %d of %q: we send\n%+v\nand it is\n%+v", i, v.Sealer, v, want)
		}
	}
}

// sealer returns the sealer that wrote v, just before it did; nil for a plain
// one.
func (v *vector) sealer(t testing.TB) *KeyedSealer {
	for _, s := range sealers {
		if s.name != v.Sealer {
			continue
		}
		key, err := ParseKey(v.Key)
		if err != nil {
			t.Fatal(err)
		}
		sealer := s.make(ringOf(t, key))
		sealer.received.clock.read = func() (int64, time.Duration) { return int64(v.Time), 0 }
		sealer.random = func(b []byte) { copy(b, unhex(t, map[int]string{8: v.Session, 7: v.Salt}[len(b)])) }
		sealOf(t, sealer, "") // which begins the session
		sealOf(t, sealer, strings.Repeat(" ", bulkBytes+1))
		sealer.count(v.Counter - 1)
		return sealer
	}
	if v.Sealer != "" {
		t.Fatalf("no sealer is called %q", v.Sealer)
	}
	return nil
}

// receiver returns a node that never saw v; two, since each opens it once.
func (v *vector) receiver(t testing.TB) (*envelope.Envelope, *KeyedSealer) {
	if s := v.sealer(t); s != nil {
		return envelope.New(v.Cluster, s), v.sealer(t)
	}
	return envelope.New(v.Cluster, nil), nil
}

// seal computes the header, the sealed message and the packet.
func (v *vector) seal(t testing.TB) {
	e, s := v.receiver(t)
	packet, err := e.Seal(nil, unhex(t, v.Plain))
	if err != nil {
		t.Fatal(err)
	}
	v.Packet = hex.EncodeToString(packet)
	if s == nil {
		return
	}
	v.Header = hex.EncodeToString(append(packet[:envelope.HeaderBytes:envelope.HeaderBytes], v.Cluster...))
	sealed, err := s.Seal(nil, unhex(t, v.Plain), unhex(t, v.Header))
	if err != nil {
		t.Fatal(err)
	}
	v.Sealed = hex.EncodeToString(sealed)
}

// newVectors returns the inputs of the vectors.
func newVectors() []vector {
	plains := [][]byte{{}, []byte("x"), []byte("hello, golden world"), bytes.Repeat([]byte{0xa5, 0x5a}, 100)}
	var all []vector
	for i, plain := range plains {
		cluster := []string{"", "prod", "schön", strings.Repeat("c", 255)}[i]
		all = append(all, vector{Cluster: cluster, Plain: hex.EncodeToString(plain)})
		for j, s := range sealers {
			key, session := make([]byte, keyBytes), make([]byte, 15)
			for k := range key {
				key[k] = byte(16*i + j + 7*k + 1)
			}
			for k := range session {
				session[k] = byte(31*k + 5*i + j)
			}
			all = append(all, vector{
				Sealer: s.name, Key: hex.EncodeToString(key), Session: hex.EncodeToString(session[:8]), Salt: hex.EncodeToString(session[8:]),
				Counter: []uint64{1, 2, 1 << 32, sessionMessages}[i],
				Time:    []uint32{1_700_000_000, 0, 1<<31 + 1, 1<<32 - 1}[i],
				Cluster: cluster, Plain: hex.EncodeToString(plain),
			})
		}
	}
	return all
}

func readVectors(t testing.TB, file string) []vector {
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var vectors []vector
	if err := json.Unmarshal(text, &vectors); err != nil || len(vectors) == 0 {
		t.Fatalf("%s: %d vectors, %v", file, len(vectors), err)
	}
	return vectors
}

func writeVectors(t testing.TB, file string, vectors []vector) {
	for i := range vectors {
		vectors[i].seal(t)
	}
	text, err := json.MarshalIndent(vectors, "", "  ")
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, slices.Concat(text, []byte("\n")), 0o644); err != nil {
		t.Fatal(err)
	}
}

func unhex(t testing.TB, s string) []byte {
	t.Helper()
	b, err := hex.DecodeString(s)
	if err != nil {
		t.Fatal(err)
	}
	return b
}
