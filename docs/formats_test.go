// Package docs_test checks the formats in these pages against the code. The other
// checks of documents are in internal/test/repo.
package docs_test

import (
	"bytes"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	msgpack "github.com/hashicorp/go-msgpack/v2/codec"
	"golang.org/x/crypto/chacha20poly1305"

	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/protocol/compress"
	"github.com/swim-go/swim/internal/protocol/envelope"
	"github.com/swim-go/swim/security"
	"github.com/swim-go/swim/wire"
)

const (
	wirePage = "protocol.md"
	// goldenCluster is the cluster of the golden packets.
	goldenCluster = "demo"
)

var (
	goldenKey = bytes.Repeat([]byte{1}, 32)
	// goldenPacket matches a message as JSON, and its packet in hex.
	goldenPacket = regexp.MustCompile(`(?m)^(\[.*\])\n([0-9a-f]+)$`)
)

// Each golden packet decodes to the message above it, and encodes to the same
// bytes. The sealed one is from the time at which a bubble's clock starts.
func TestGoldenPackets(t *testing.T) {
	goldens := goldenPacket.FindAllStringSubmatch(page(t, wirePage), -1)
	if len(goldens) < 4 {
		t.Fatalf("%d golden packets found", len(goldens))
	}
	synctest.Test(t, func(t *testing.T) {
		for _, g := range goldens {
			packet := must(hex.DecodeString(g[2]))(t)
			e, sealed := envelope.New(goldenCluster, nil), packet[1] == 1
			if sealed {
				key := must(security.ParseKey(hex.EncodeToString(goldenKey)))(t)
				e = envelope.New(goldenCluster, security.NewSealer(security.NewKeyring(key)))
			}
			var m wire.Message
			plain, err := e.Open(nil, slices.Clone(packet))
			if err == nil {
				err = codec.Msgpack{}.Decode(&m, plain)
			}
			if err == nil {
				err = protocol.CheckMessage(&m)
			}
			if err != nil {
				t.Fatalf("%s: %v", g[1], err)
			}
			if got := asJSON(t, plain); got != g[1] {
				t.Errorf("%s decodes to %s", g[1], got)
			}
			plain = must(codec.Msgpack{}.Append(nil, &m))(t)
			again := must(e.Seal(nil, plain))(t)
			if sealed {
				again = sealAsSpecified(t, packet, plain)
			}
			if !bytes.Equal(again, packet) {
				t.Errorf("%s encodes to %x", g[1], again)
			}
		}
	})
}

// must returns a function that yields v, or fails the test with err.
func must[T any](v T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
}

// asJSON converts a message with a MessagePack library that does not know swim.
func asJSON(t *testing.T, message []byte) string {
	t.Helper()
	handle := new(msgpack.MsgpackHandle)
	handle.RawToString = true
	var value any
	if err := msgpack.NewDecoderBytes(message, handle).Decode(&value); err != nil {
		t.Fatal(err)
	}
	return string(must(json.Marshal(value))(t))
}

// sealAsSpecified seals plain as the page describes it, with the prefix of
// packet: a sealer would choose another session and salt.
func sealAsSpecified(t *testing.T, packet, plain []byte) []byte {
	t.Helper()
	const keyIDBytes, prefixBytes = 4, 28
	head, prefix := packet[:envelope.HeaderBytes], packet[envelope.HeaderBytes:][:prefixBytes]
	subkey := must(hkdf.Key(sha256.New, goldenKey, nil, "swim sealer v1 xchacha20-poly1305", 32))(t)
	aead := must(chacha20poly1305.NewX(subkey))(t)
	return aead.Seal(slices.Concat(head, prefix), prefix[keyIDBytes:], plain, slices.Concat(head, []byte(goldenCluster)))
}

// The page has each kind of message under its number, and the limits of the
// fields. A test in internal/node/cause checks the rejection numbers.
func TestWirePageHasKindsAndLimits(t *testing.T) {
	want := []string{fmt.Sprintf("at most %d times", compress.MaxRatio)}
	for kind := uint8(1); protocol.ValidKind(kind); kind++ {
		want = append(want, fmt.Sprintf("\n| %d %s |", kind, wire.KindName(kind)))
	}
	for field, limit := range map[string]int{
		"Name": protocol.MaxNameBytes, "Addr": protocol.MaxAddrBytes, "Key": protocol.MaxKeyBytes,
		"Channel": protocol.MaxChannelBytes, "Meta": protocol.MaxMetaBytes, "Token": protocol.MaxTokenBytes,
		"Payload": protocol.MaxPayloadBytes, "reason of a refusal": protocol.MaxReasonBytes,
		"Updates": wire.MaxUpdates, "Broadcasts": wire.MaxBroadcasts,
	} {
		row := regexp.MustCompile(fmt.Sprintf(`\n\| (\w+, )*%s(, \w+)* \| %d \|\n`, field, limit))
		if !row.MatchString(page(t, wirePage)) {
			t.Errorf("%s does not limit %s to %d", wirePage, field, limit)
		}
	}
	for _, text := range want {
		if !strings.Contains(page(t, wirePage), text) {
			t.Errorf("%s lacks %q", wirePage, text)
		}
	}
}

// The snapshot in files.md has the checksum and the length of its body.
func TestExampleSnapshotIsIntact(t *testing.T) {
	m := regexp.MustCompile(`\nswim-snapshot 1 (.*)\n(.*\n)`).FindStringSubmatch(page(t, "files.md"))
	if m == nil {
		t.Fatal("docs/files.md shows no snapshot")
	}
	if want := fmt.Sprintf("%08x %d", crc32.Checksum([]byte(m[2]), crc32.MakeTable(crc32.Castagnoli)), len(m[2])); m[1] != want {
		t.Errorf("the first line has %s, want %s", m[1], want)
	}
}

func page(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return strings.ReplaceAll(string(text), "\r", "")
}
