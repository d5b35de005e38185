package codec_test

import (
	"bytes"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/codec/gomsgpack"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/wire"
)

// These tests compare gomsgpack.Codec with Msgpack. They are here because they
// use its samples and golden files.

// checkSameBytes checks that both codecs encode m alike, and returns the bytes.
func checkSameBytes(t testing.TB, m *wire.Message) []byte {
	t.Helper()
	want := encode(t, m)
	if got, err := (gomsgpack.Codec{}).Append(nil, m); err != nil || !bytes.Equal(got, want) {
		t.Fatalf("gomsgpack writes\n%.200x, Msgpack\n%.200x (%v)", got, want, err)
	}
	return want
}

// checkSameMessage checks that both codecs reject data, or return the same
// message and encode it alike. It reports whether they accept it.
func checkSameMessage(t testing.TB, data []byte) bool {
	t.Helper()
	got, want := texts("old"), texts("old")
	gotErr, wantErr := gomsgpack.Codec{}.Decode(&got, data), codec.Msgpack{}.Decode(&want, data)
	if (gotErr == nil) != (wantErr == nil) || !reflect.DeepEqual(got, want) {
		t.Fatalf("%.200x:\ngomsgpack reads %+v, %v\nMsgpack reads   %+v, %v", data, got, gotErr, want, wantErr)
	}
	if wantErr == nil {
		checkSameBytes(t, &want)
	}
	return wantErr == nil
}

func TestGomsgpackRandomMessages(t *testing.T) {
	for s := *seed; s < *seed+300; s++ {
		m := random(rand.New(rand.NewPCG(s, 0)))
		checkSameMessage(t, checkSameBytes(t, &m))
	}
}

func TestGomsgpackGoldenFiles(t *testing.T) {
	all := vectors(t)
	for _, s := range samples() {
		if got := checkSameBytes(t, &s.msg); !bytes.Equal(got, all[s.name]) {
			t.Errorf("%s encodes as %x, want %x", s.name, got, all[s.name])
		}
		if s.name != "broadcasts" && s.name != "fetch" {
			all["previous/"+s.name] = readVector(t, vectorPath("previous/"+s.name))
		}
	}
	for name, data := range all {
		if !checkSameMessage(t, data) {
			t.Errorf("%s is rejected", name)
		}
		for n := range data {
			checkSameMessage(t, data[:n])
		}
	}
}

// structs are the fields of a message, an update and a broadcast, and the bytes
// that precede the struct in a message.
var structs = []struct {
	before   string
	fields   []string
	required int
}{
	{"", []string{"\x05", "\x01", "\xa1a", "\x02", "\x03", "\xa1t", "\x04", "\x90", "\xa1p", "\x06", "\x90"}, 5},
	{
		"\x98\x05\x00\xa0\x00\x00\xa0\x00\x91",
		[]string{"\xa1n", "\xa1a", "\xa1m", "\x01", "\x02", "\x03", "\xa1f", "\x04", "\xa1t", "\x05"},
		6,
	},
	{
		"\x9b\x05\x00\xa0\x00\x00\xa0\x00\x90\xa0\x00\x91",
		[]string{"\xa1o", "\x01", "\x02", "\xa1c", "\xa1k", "\x03", "\xa1p"},
		7,
	},
}

// Each struct ends after each field, and has a value of each type in place of
// each field and after the last.
func TestGomsgpackVersionsAndTypes(t *testing.T) {
	for _, s := range structs {
		build := func(fields ...string) []byte {
			return []byte(s.before + string([]byte{0x90 | byte(len(fields))}) + strings.Join(fields, ""))
		}
		for n := range len(s.fields) + 1 {
			if got := checkSameMessage(t, build(s.fields[:n]...)); got != (n >= s.required) {
				t.Errorf("%d of the fields %q: accepted is %v", n, s.fields, got)
			}
		}
		for name, v := range values {
			if !checkSameMessage(t, build(append(s.fields[:len(s.fields):len(s.fields)], v, v)...)) {
				t.Errorf("later fields of the type %s are rejected", name)
			}
			checkSameMessage(t, []byte(s.before+v))
			for i := range s.fields {
				fields := append([]string{}, s.fields...)
				fields[i] = v
				checkSameMessage(t, build(fields...))
			}
		}
	}
}

func TestGomsgpackLimits(t *testing.T) {
	testenv.Slow(t)
	for _, c := range []struct {
		before, element string
		most            int
		message         func(n int) *wire.Message
	}{
		{structs[1].before, "\x96\xa0\xa0\xa0\x00\x00\x00", wire.MaxUpdates, func(n int) *wire.Message {
			return &wire.Message{Updates: make([]wire.Update, n)}
		}},
		{structs[2].before, "\x97\xa0\x00\x00\xa0\xa0\x00\xa0", wire.MaxBroadcasts, func(n int) *wire.Message {
			return &wire.Message{Broadcasts: make([]wire.Broadcast, n)}
		}},
	} {
		for _, n := range []int{c.most, c.most + 1} {
			data := append([]byte(strings.TrimSuffix(c.before, "\x91")), 0xdd, 0, byte(n>>16), byte(n>>8), byte(n))
			if got := checkSameMessage(t, append(data, strings.Repeat(c.element, n)...)); got != (n == c.most) {
				t.Errorf("%d elements, of at most %d: accepted is %v", n, c.most, got)
			}
		}
		if got, err := (gomsgpack.Codec{}).Append([]byte("dst"), c.message(c.most+1)); err == nil || string(got) != "dst" {
			t.Errorf("Append of %d elements returns %d bytes, %v", c.most+1, len(got), err)
		}
	}
}

// FuzzGomsgpack checks that the codecs agree on any data.
func FuzzGomsgpack(f *testing.F) {
	for _, data := range vectors(f) {
		f.Add(data)
	}
	for _, v := range values {
		f.Add([]byte("\x9c" + strings.Join(structs[0].fields, "") + v))
	}
	f.Fuzz(func(t *testing.T, data []byte) { checkSameMessage(t, data) })
}
