package swimtest

import (
	"bytes"
	"testing"

	"github.com/swim-go/swim"
)

// sealerResultsLast overwrites each argument after the call, and keeps the
// results. A node reads the next packet into the buffer of sealed, and passes
// the result of Open as a later dst.
func sealerResultsLast(t testing.TB, newSealer func() swim.Sealer) {
	a, b := newSealer(), newSealer()
	sizes := []int{1400, 100, 101, 5000, 20}
	for _, room := range []int{0, 1 << 13} {
		var sealed, opened [][]byte
		for _, n := range sizes {
			plain, header := noise(n), bytes.Clone(sampleHeader)
			s, err := a.Seal(make([]byte, 0, room), plain, header)
			if err != nil {
				t.Fatalf("Seal of %d bytes: %v", n, err)
			}
			clear(plain)
			clear(header)
			sealed = append(sealed, s)
		}
		for i, s := range sealed {
			header := bytes.Clone(sampleHeader)
			plain, err := b.Open(make([]byte, 0, room), s, header)
			if err != nil {
				t.Fatalf("Open of %d bytes, after later calls of Seal: %v", sizes[i], err)
			}
			clear(s)
			clear(header)
			opened = append(opened, plain)
		}
		for i, n := range sizes {
			if !bytes.Equal(opened[i], noise(n)) {
				t.Fatalf("the result of Open of %d bytes changed with sealed, or with a later call", n)
			}
		}
	}
}

// sealerMindsCapacity passes slices with old bytes behind their ends. Those of
// dst may be too few. Those of the header are shared by concurrent calls.
func sealerMindsCapacity(t testing.TB, newSealer func() swim.Sealer) {
	const n, old = 50, 0xa5
	a, b := newSealer(), newSealer()
	roomy := func(content []byte, spare int) []byte {
		all := bytes.Repeat([]byte{old}, len(content)+spare)
		return all[:copy(all, content):len(all)]
	}
	for spare := range min(n+a.Overhead(), 300) + 2 {
		for _, before := range [][]byte{nil, []byte("before")} {
			plain, header := roomy(secret(n), 100), roomy(sampleHeader, 100)
			sealed, err := a.Seal(roomy(before, spare), plain, header)
			sealed, kept := bytes.CutPrefix(sealed, before)
			if err != nil || !kept {
				t.Fatalf("Seal did not append to a dst with room for %d bytes: %v", spare, err)
			}
			got, err := b.Open(roomy(before, spare), sealed, header)
			if err != nil || string(got) != string(before)+string(secret(n)) {
				t.Fatalf("if dst has room for %d bytes that are not zero, Open returned other content: %v", spare, err)
			}
			for name, arg := range map[string][]byte{"plain": plain, "header": header} {
				if behind := arg[len(arg):cap(arg)]; bytes.Count(behind, []byte{old}) < len(behind) {
					t.Fatalf("Seal or Open appended to %s, which changes the memory of the caller", name)
				}
			}
		}
	}
}
