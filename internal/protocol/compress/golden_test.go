package compress_test

import (
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// A golden is the message in a file of testdata. These files stay readable
// forever: -rewrite adds missing ones and changes none. Today's compressor may
// write other bytes.
type golden struct {
	name, about string
	msg         wire.Message
}

func goldens() []golden {
	blocks := wire.Message{Kind: protocol.Sync, Seq: 7, Sender: alice, Updates: claims(500)}
	for i := range blocks.Updates {
		blocks.Updates[i].Meta = strings.Repeat("role=web,zone=eu-1,", 30)
		blocks.Updates[i].Epoch = epoch + uint64(i)*2_654_435_761%1_000_000_007*1000
	}
	return []golden{
		{"v1-s2-packet", "S2: eight claims", wire.Message{Kind: protocol.Gossip, Sender: alice, Updates: claims(8)}},
		{"v1-s2-user", "S2: a text", wire.Message{
			Kind: protocol.User, Sender: alice, Payload: []byte(strings.Repeat("all work and no play ", 20)),
		}},
		{"v1-zstd-sync", "zstd: 100 claims, in one segment", wire.Message{
			Kind: protocol.Sync, Seq: 70000, Sender: alice, Updates: claims(100),
		}},
		{"v1-zstd-blocks", "zstd: several blocks, and a window smaller than the whole", blocks},

		{"v1-read-snappy", "a Snappy block: a literal, a copy of its end, and a literal", wire.Message{
			Kind: protocol.User, Sender: wire.Sender{Name: "a"}, Payload: []byte(strings.Repeat("abcd", 16)),
		}},
		{"v1-read-zstd-reference", "zstd as the reference program writes it, with a checksum", wire.Message{
			Kind: protocol.Sync, Seq: 70000, Sender: alice, Updates: claims(100),
		}},
		{"v1-read-zstd-runs", "zstd: a raw block, an empty one, and a run of zeros", wire.Message{
			Kind: protocol.User, Sender: wire.Sender{Name: "a"}, Payload: make([]byte, 80),
		}},
	}
}

func goldenPath(name string) string { return filepath.Join("testdata", name+".hex") }

func TestGolden(t *testing.T) {
	for _, g := range goldens() {
		t.Run(g.name, func(t *testing.T) {
			path := goldenPath(g.name)
			if _, err := os.Stat(path); *rewrite && errors.Is(err, fs.ErrNotExist) {
				writeGolden(t, path, g)
			}
			message := readGolden(t, path)
			form := []byte{marked, 1}
			if strings.Contains(g.name, "zstd") {
				form[1] = 2
			}
			if !slices.Equal(message[:2], form) {
				t.Errorf("begins with % x, want % x", message[:2], form)
			}
			m := decode(t, unpack(t, message))
			if len(m.Updates) == 0 {
				m.Updates = nil
			}
			if len(m.Broadcasts) == 0 {
				m.Broadcasts = nil
			}
			if !reflect.DeepEqual(m, g.msg) {
				t.Errorf("decodes as\n%+v\nwant\n%+v", m, g.msg)
			}
		})
	}
}

func writeGolden(t *testing.T, path string, g golden) {
	t.Helper()
	var b strings.Builder
	fmt.Fprintf(&b, "# %s: %s.\n# Made by: go test ./internal/protocol/compress -run TestGolden -rewrite\n", g.name, g.about)
	for line := range slices.Chunk(pack(encode(&g.msg)), 32) {
		fmt.Fprintf(&b, "%x\n", line)
	}
	if err := os.WriteFile(path, []byte(b.String()), 0o644); err != nil {
		t.Fatal(err)
	}
}

// readGolden reads hexadecimal digits and blanks; # begins a comment.
func readGolden(t testing.TB, path string) []byte {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	var digits strings.Builder
	for line := range strings.Lines(string(text)) {
		line, _, _ = strings.Cut(line, "#")
		digits.WriteString(strings.Join(strings.Fields(line), ""))
	}
	data, err := hex.DecodeString(digits.String())
	if err != nil {
		t.Fatalf("%s: %v", path, err)
	}
	return data
}

// TestGoldenFilesAreUsed fails for files that no test reads.
func TestGoldenFilesAreUsed(t *testing.T) {
	files := goldenFiles(t)
	for _, g := range goldens() {
		delete(files, g.name)
	}
	for name := range files {
		t.Errorf("testdata/%s.hex belongs to no message", name)
	}
}

// goldenFiles returns the messages in testdata by name.
func goldenFiles(t testing.TB) map[string][]byte {
	t.Helper()
	paths, err := filepath.Glob(goldenPath("*"))
	if err != nil || len(paths) == 0 {
		t.Fatalf("no golden files: %v", err)
	}
	files := make(map[string][]byte)
	for _, p := range paths {
		files[strings.TrimSuffix(filepath.Base(p), ".hex")] = readGolden(t, p)
	}
	return files
}
