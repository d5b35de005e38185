package registry

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/transport"
)

// A copy gets any payloads of its owner, first during a fetch and then after it.
// The registry must stay within its limits, and its sums must stay right.
func FuzzPayloads(f *testing.F) {
	entries := []edit{{key: "a", value: "1"}, {key: "b"}}
	data, size := appendEdits(nil, entries), uint64(entries[0].size()+entries[1].size())
	encode := func(p page) []byte { return p.encode()[len(magic):] }
	next := batch{first: 2, last: 4, edits: []edit{{key: "a", removed: true}, {key: "c", value: "3"}}}.encode()
	f.Add(encode(page{version: 2, size: size, data: data[:3]}), encode(page{version: 2, size: size, offset: 3, last: true, data: data[3:]}), next)
	f.Add(encode(page{version: 2, size: size - 1, last: true, data: data}), encode(page{version: 2, size: 5000}), notice(9).encode())
	f.Add(request{1, 2, 3, 4}.encode()[len(magic):], []byte{}, []byte{})

	endpoint, err := new(transport.MemoryNetwork).Listen("node")
	if err != nil {
		f.Fatal(err)
	}
	node, err := swim.Start(swim.Config{Transport: endpoint, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		f.Fatal(err)
	}
	f.Cleanup(func() { node.Close() })
	f.Fuzz(func(t *testing.T, first, second, broadcast []byte) {
		r, owner := New(nil, Options{Bytes: 1000}), swim.Member{Name: "owner"}
		r.stop() // so that no request is sent
		r.node = node
		c := &replica{table: table{owner: owner.Name}, fetch: &fetch{cancel: func() {}, asked: time.Now()}}
		r.replicas[owner.Name], r.slots = c, nil
		r.receiveBatch(owner, broadcast)
		r.receiveMessage(owner, first)
		r.receiveMessage(owner, second)
		r.receiveBatch(owner, broadcast)

		var want Stats
		for e := range r.All("") {
			want.Entries++
			want.Bytes += len(e.Key) + len(e.Value) + entryOverhead
			if len(e.Key) > maxKeyBytes || e.Owner != owner.Name {
				t.Errorf("an entry of %q with the key %q", e.Owner, e.Key)
			}
		}
		if s := r.Stats(); s.Entries != want.Entries || s.Bytes != want.Bytes || s.Bytes > 1000 || r.arrived > 1000 {
			t.Errorf("%+v with %d in pages, want %+v", s, r.arrived, want)
		}
		if c.fetch != nil && len(c.fetch.response.data) > r.arrived {
			t.Errorf("%d bytes of pages, and %d are counted", len(c.fetch.response.data), r.arrived)
		}
		if r.endFetch(c); r.held != 0 || r.arrived != 0 {
			t.Errorf("without a fetch, %d bytes are held and %d in pages", r.held, r.arrived)
		}
	})
}

// Nodes of later versions have to read these bytes.
func TestFormat(t *testing.T) {
	edits := []edit{{key: "a", value: "xy"}, {key: "b", removed: true}}
	for want, got := range map[string][]byte{
		"\x01\x02\x04\x01\x03axy\x01\x00b":              batch{first: 2, last: 4, edits: edits}.encode(),
		"\x00swim/registry\x00\x02\x01\x02\x03\xac\x02": request{1, 2, 3, 300}.encode(),
		"\x00swim/registry\x00\x03\x01\x02\x03\x04z":    page{1, 2, 3, 4, false, []byte("z")}.encode(),
		"\x00swim/registry\x00\x04\x01\x02\x03\x04":     page{1, 2, 3, 4, true, nil}.encode(),
	} {
		if string(got) != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	if _, ok := decodeBatch(batch{edits: []edit{{key: "k", value: strings.Repeat("v", maxValueBytes+1)}}}.encode()); ok {
		t.Error("a value that is too long is accepted")
	}
}
