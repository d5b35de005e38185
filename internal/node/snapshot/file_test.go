package snapshot

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/test/testenv"
)

// testPast has all kinds of content.
func testPast() Past {
	return Past{
		Cluster: "prod", Name: "n \"1\" <&>", Epoch: 1<<64 - 1,
		Members: []Member{
			{Name: "ä\u2028", Addr: "[fe80::1%eth0]:7946", Epoch: 1},
			{Name: "b", Addr: "any\x01notation", Epoch: 1 << 63},
		},
	}
}

func written(t *testing.T, p Past) (path string, data []byte) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "snapshot")
	if err := p.write(path); err != nil {
		t.Fatal(err)
	}
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return path, data
}

func TestSnapshotComesBackWhole(t *testing.T) {
	for _, want := range []Past{testPast(), {Name: "alone", Epoch: 1}} {
		path, _ := written(t, want)
		got, err := readPast(path)
		if err != nil || !got.equal(&want) {
			t.Errorf("wrote %+v, read %+v, %v", want, got, err)
		}
		info, err := os.Stat(path)
		if err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("mode %v, %v", info.Mode(), err)
		}
	}
}

// Wherever the file ends too early, and whichever byte is another, it is known
// for damaged. CRC-32C finds all changes of fewer than 32 adjacent bits.
func TestDamagedSnapshotIsNotRead(t *testing.T) {
	_, data := written(t, testPast())
	damaged := func(what string, data []byte) {
		if p, err := decodePast(data); !errors.Is(err, errSnapshotDamaged) && !errors.Is(err, errNoSnapshot) {
			t.Errorf("%s: read %+v, %v", what, p, err)
		}
	}
	for i := range data {
		damaged(fmt.Sprint("cut at ", i), data[:i])
		changed := bytes.Clone(data)
		for flip := range 255 {
			changed[i] = data[i] ^ byte(flip+1)
			damaged(fmt.Sprintf("byte %d is %#x instead of %#x", i, changed[i], data[i]), changed)
		}
	}
	damaged("too long", append(bytes.Clone(data), '\n'))
	damaged("twice", append(bytes.Clone(data), data...))
	damaged("of another version", bytes.Replace(data, []byte("snapshot 1"), []byte("snapshot 2"), 1))
	damaged("no JSON", append(snapshotHead([]byte("{")), '{'))
}

// The file may have any content.
func TestWhatIsNoSnapshot(t *testing.T) {
	testenv.Long(t)
	dir := t.TempDir()
	large := filepath.Join(dir, "large")
	p := Past{Name: strings.Repeat("n", maxBytes)}
	if err := p.write(large); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{dir, large, filepath.Join(large, "below"), os.DevNull} {
		p, err := readPast(path)
		if err == nil || path == large && !strings.Contains(err.Error(), "more than") {
			t.Errorf("%s: read %d members, %v", path, len(p.Members), err)
		}
	}
	if p, err := readPast(filepath.Join(dir, "none")); err != nil || p.Name != "" {
		t.Errorf("none: %+v, %v", p, err)
	}
}

// A write that fails leaves the old file and nothing else.
func TestSnapshotThatCannotBeWritten(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "snapshot")
	if err := os.MkdirAll(filepath.Join(path, "in the way"), 0o700); err != nil {
		t.Fatal(err)
	}
	p := testPast()
	if err := p.write(path); err == nil {
		t.Error("no error")
	}
	if left, _ := os.ReadDir(dir); len(left) != 1 {
		t.Error("part of it is left behind")
	}
	if err := p.write(filepath.Join(dir, "none", "snapshot")); err == nil {
		t.Error("written to a directory that does not exist")
	}
}

// The largest snapshot that is written is one that is read.
func TestLargestSnapshotIsRead(t *testing.T) {
	testenv.Long(t)
	// Six bytes for each is the most that JSON takes.
	p := Past{Cluster: strings.Repeat("\x01", 255), Name: strings.Repeat("<", 255), Epoch: 1<<64 - 1}
	for range maxMembers {
		p.Members = append(p.Members, Member{strings.Repeat("<", 255), strings.Repeat("\x01", 255), 1<<64 - 1, true, true})
	}
	path, data := written(t, p)
	if got, err := readPast(path); err != nil || !got.equal(&p) {
		t.Errorf("of %d bytes: %v", len(data), err)
	}
}

// Members are left out of a large cluster evenly.
func TestSomeOfManyMembers(t *testing.T) {
	var members []Member
	for i := range 5000 {
		members = append(members, Member{Name: fmt.Sprintf("%04d", i)})
	}
	some := someOf(members, maxMembers)
	if len(some) != maxMembers || some[0].Name != "0000" || some[maxMembers/2].Name != "2500" {
		t.Errorf("%d members, %q and %q", len(some), some[0].Name, some[len(some)/2].Name)
	}
	if got := someOf(members[:3], 0); len(got) != 0 {
		t.Errorf("%d of none", len(got))
	}
}

func FuzzSnapshot(f *testing.F) {
	p := testPast()
	data, err := p.encode()
	if err != nil {
		f.Fatal(err)
	}
	f.Add(data)
	f.Add([]byte(snapshotMagic))
	f.Fuzz(func(t *testing.T, data []byte) {
		// With a head that fits, so that the body is looked at as well.
		for _, data := range [][]byte{data, append(snapshotHead(data), data...)} {
			if p, err := decodePast(data); err == nil && len(p.Members) > maxMembers {
				t.Errorf("%d members", len(p.Members))
			}
		}
	})
}

// A machine without a battery for its clock starts in 1970, and has to outbid
// its last life.
func TestSnapshotBeforeTheClockIsSet(t *testing.T) {
	path := filepath.Join(t.TempDir(), "snapshot")
	p := Past{Name: "a", Epoch: uint64(time.Date(2026, 11, 23, 0, 0, 0, 0, time.UTC).UnixNano())}
	if err := p.write(path); err != nil {
		t.Fatal(err)
	}
	if got, err := findPlace(path, "", "a", uint64(3*time.Second)); err != nil || got.Epoch != p.Epoch {
		t.Errorf("remembered %+v, %v", got, err)
	}
}
