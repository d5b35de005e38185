package tags_test

import (
	"flag"
	"maps"
	"math/rand/v2"
	"net/url"
	"strings"
	"testing"

	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/tags"
)

var seed = flag.Uint64("seed", 1, "seed of the random tags")

// golden has the text that every later version must write and read.
var golden = []struct {
	tags map[string]string
	meta string
}{
	{nil, ""},
	{map[string]string{"role": "db"}, "role=db"},
	{map[string]string{"zone": "eu-1", "role": "db"}, "role=db&zone=eu-1"},
	{map[string]string{"http": "10.0.0.1:80/a?b,c"}, "http=10.0.0.1:80/a?b,c"},
	{map[string]string{"a b": "c d", "é": "1+1=2 & 50%"}, "a+b=c+d&%C3%A9=1%2B1%3D2+%26+50%25"},
	{map[string]string{"": "no key", "k": "\x00\xff"}, "=no+key&k=%00%FF"},
}

func TestGolden(t *testing.T) {
	for _, g := range golden {
		if meta := tags.Encode(g.tags); meta != g.meta {
			t.Errorf("Encode(%q) = %q, want %q", g.tags, meta, g.meta)
		}
		if back := tags.Decode(g.meta); back == nil || !maps.Equal(back, g.tags) {
			t.Errorf("Decode(%q) = %q, want %q", g.meta, back, g.tags)
		}
		for k, v := range g.tags {
			if got := tags.Get(g.meta, k); got != v {
				t.Errorf("Get(%q, %q) = %q, want %q", g.meta, k, got, v)
			}
		}
	}
}

// TestForeignMetadata reads what other programs write, and what they should
// not.
func TestForeignMetadata(t *testing.T) {
	for meta, want := range map[string]map[string]string{
		"zone=eu-1&role=db":          {"zone": "eu-1", "role": "db"}, // unsorted
		"a=%7e%7E&b=%20+":            {"a": "~~", "b": "  "},
		"&&a=1&":                     {"a": "1"},
		"a=1&a=2":                    {"a": "1"},
		"a=&a=2":                     {"a": "2"},
		"a=1&b&c=":                   {"a": "1"},
		"%61=1":                      {"a": "1"},
		"a=%&b=%1&c=%x1&d=%1x&e=1":   {"e": "1"},
		"a=1=2&b=3":                  {"a": "1=2", "b": "3"},
		"a=\"1\"&b=\n&c=\xff&d=é":    {},
		"%=1":                        {},
		`{"role":"db","url":"?a=b"}`: {},
		"\x81\xa4zone\xa4eu-1":       {},
		"plain text":                 {},
	} {
		if got := tags.Decode(meta); !maps.Equal(got, want) {
			t.Errorf("Decode(%q) = %q, want %q", meta, got, want)
		}
		for _, key := range []string{"a", "b", "c", "d", "e", "zone", "role", "", "%"} {
			if got := tags.Get(meta, key); got != want[key] {
				t.Errorf("Get(%q, %q) = %q, want %q", meta, key, got, want[key])
			}
		}
	}
}

func TestSet(t *testing.T) {
	for _, c := range []struct{ meta, key, value, want string }{
		{"", "role", "db", "role=db"},
		{"", "role", "", ""},
		{"role=db&zone=eu-1", "role", "web", "role=web&zone=eu-1"},
		{"role=db&zone=eu-1", "role", "", "zone=eu-1"},
		{"role=db", "a", "&", "a=%26&role=db"},
		{"role=db&role=web", "role", "", ""},
		{"plain text", "role", "db", "role=db"},
	} {
		if got := tags.Set(c.meta, c.key, c.value); got != c.want {
			t.Errorf("Set(%q, %q, %q) = %q, want %q", c.meta, c.key, c.value, got, c.want)
		}
	}
}

// TestRandomTags compares with package net/url, which stands for other
// languages.
func TestRandomTags(t *testing.T) {
	testenv.Long(t)
	rng := rand.New(rand.NewPCG(*seed, 1))
	const letters = "abc&=%+ ;#\"\x00\xff\xc3\xa9~/"
	text := func(least int) string {
		b := make([]byte, least+rng.IntN(5))
		for i := range b {
			b[i] = letters[rng.IntN(len(letters))]
		}
		return string(b)
	}
	for i := range 20_000 {
		want := make(map[string]string)
		for range rng.IntN(5) {
			want[text(0)] = text(1)
		}
		meta := tags.Encode(want)
		theirs, err := url.ParseQuery(meta)
		if err != nil || len(theirs) != len(want) {
			t.Fatalf("tags %d of seed %d: %q: url.ParseQuery returns %v, %v", i, *seed, meta, theirs, err)
		}
		back := tags.Decode(theirs.Encode())
		for k, v := range want {
			if theirs.Get(k) != v || back[k] != v || tags.Get(meta, k) != v {
				t.Fatalf("tags %d of seed %d: %q in %q is %q, by url.ParseQuery %q, want %q", i, *seed, k, meta, tags.Get(meta, k), theirs.Get(k), v)
			}
		}
	}
}

func TestGetDoesNotAllocate(t *testing.T) {
	meta := "a+b=1&c=%20&role=db&zone=eu-1&" + strings.Repeat("x=%&", 100)
	for key, want := range map[string]string{"a b": "1", "role": "db", "zone": "eu-1", "missing": ""} {
		if n := testing.AllocsPerRun(100, func() {
			if got := tags.Get(meta, key); got != want {
				t.Fatalf("%q is %q, want %q", key, got, want)
			}
		}); n != 0 {
			t.Errorf("Get of %q: %v allocations, want 0", key, n)
		}
	}
}

func BenchmarkGet(b *testing.B) {
	meta := tags.Encode(map[string]string{"build": "4f2a91c", "role": "db", "version": "1.2.3", "zone": "eu-west-1"})
	b.ReportAllocs()
	for b.Loop() {
		if tags.Get(meta, "zone") == "" {
			b.Fatal("no zone")
		}
	}
}

// FuzzTags checks for any metadata that Get agrees with Decode, and that what
// was decoded survives another round.
func FuzzTags(f *testing.F) {
	for _, g := range golden {
		f.Add(g.meta, "role", "db")
	}
	f.Add("a=%7e&a=2&b=%&c", "a", "%")
	f.Add("{\"a\":1}", "", "&=")
	f.Fuzz(func(t *testing.T, meta, key, value string) {
		all := tags.Decode(meta)
		if got := tags.Get(meta, key); got != all[key] {
			t.Errorf("Get(%q, %q) = %q, and Decode has %q", meta, key, got, all[key])
		}
		for k, v := range all {
			if got := tags.Get(meta, k); got != v || v == "" {
				t.Errorf("Get(%q, %q) = %q, and Decode has %q", meta, k, got, v)
			}
		}
		if text := tags.Encode(all); !maps.Equal(tags.Decode(text), all) || len(text) > 3*len(meta) {
			t.Errorf("%q became %q", all, text)
		}
		changed := tags.Set(meta, key, value)
		if all[key] = value; value == "" {
			delete(all, key)
		}
		if got := tags.Decode(changed); !maps.Equal(got, all) {
			t.Errorf("Set(%q, %q, %q) = %q, which has %q, want %q", meta, key, value, changed, got, all)
		}
	})
}
