package main

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/swimtest"
)

func TestContract(t *testing.T) {
	key := newKey() // the same on all nodes
	swimtest.TestSealer(t, func(t *testing.T) swim.Sealer {
		return &fipsSealer{Keys: [][]byte{key}}
	})
}

func TestAnotherKeyDoesNotOpen(t *testing.T) {
	sealerWith := func(key []byte) swim.Sealer { return &fipsSealer{Keys: [][]byte{key}} }
	key, otherKey := newKey(), newKey()
	sealed, _ := sealerWith(otherKey).Seal(nil, []byte("hello"), nil)
	if _, err := sealerWith(key).Open(nil, sealed, nil); err == nil {
		t.Error("a message of another key opens")
	}
}

func TestContractInARotation(t *testing.T) {
	testenv.Slow(t)
	old, key := newKey(), newKey()
	made := 0
	swimtest.TestSealer(t, func(t *testing.T) swim.Sealer {
		if made++; made%2 == 0 {
			return &fipsSealer{Keys: [][]byte{old, key}}
		}
		return &fipsSealer{Keys: [][]byte{key, old}}
	})
}

func TestNodesJoin(t *testing.T) {
	key := newKey()
	ann, bob := start("ann", key), start("bob", key)
	defer ann.Close()
	defer bob.Close()
	if err := bob.Join(t.Context(), ann.Local().Addr); err != nil || len(bob.Members()) != 2 {
		t.Errorf("bob lists %d members: %v", len(bob.Members()), err)
	}
}

// The mode is fixed when a process starts, so the suite runs in a new process.
// Its cluster runs in virtual time, where the mode finds no entropy, so
// TestNodesJoin stands in for it.
func TestContractInFIPSMode(t *testing.T) {
	testenv.Slow(t)
	if strings.Contains(os.Getenv("GODEBUG"), "fips140=only") {
		t.Skip("this is the new process")
	}
	tests := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^(TestContract|TestNodesJoin)$", "-test.skip=TestContract/A_cluster", "-test.v")
	tests.Env = append(os.Environ(), "GODEBUG=fips140=only")
	out, err := tests.CombinedOutput()
	if err != nil || !strings.Contains(string(out), "--- PASS: TestContract ") {
		t.Errorf("%v\n%s", err, out)
	}
}

func TestValidate(t *testing.T) {
	for _, c := range []struct {
		keys [][]byte
		good bool
	}{
		{nil, false},
		{[][]byte{newKey()}, true},
		{[][]byte{newKey(), newKey()}, true},
		{[][]byte{newKey(), newKey(), newKey()}, false},
		{[][]byte{newKey(), newKey()[1:]}, false},
	} {
		if err := (&fipsSealer{Keys: c.keys}).Validate(); (err == nil) != c.good {
			t.Errorf("%d keys: %v", len(c.keys), err)
		}
	}
}

// The same text never leads to the same bytes.
func TestPacketsDiffer(t *testing.T) {
	s := &fipsSealer{Keys: [][]byte{newKey()}}
	seen := make(map[string]bool)
	for range 1000 {
		sealed, err := s.Seal(nil, []byte("hello"), nil)
		if err != nil {
			t.Fatal(err)
		}
		seen[string(sealed[:saltBytes])], seen[string(sealed[saltBytes:])] = true, true
	}
	if len(seen) != 2000 {
		t.Errorf("%d different salts and texts, want 2000", len(seen))
	}
}

func BenchmarkOpen(b *testing.B) {
	s := &fipsSealer{Keys: [][]byte{newKey()}}
	sealed, err := s.Seal(nil, make([]byte, 1200), nil)
	if err != nil {
		b.Fatal(err)
	}
	room := make([]byte, 0, 1400)
	b.ReportAllocs()
	for b.Loop() {
		if _, err := s.Open(room, sealed, nil); err != nil {
			b.Fatal(err)
		}
	}
}
