package swimtest

import (
	"bytes"
	"fmt"
	"sync"
	"testing"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/wire"
)

// TestCodec tests that a codec satisfies the contract of [swim.Codec]. Each
// call of newCodec makes the codec of another node in the same cluster; it may
// return the same value each time.
//
// Every field of a [wire.Message] has to survive, up to the largest message of a
// node. Names, addresses and channels are UTF-8; metadata, tokens, keys and
// payloads are any bytes. A codec that always drops [wire.Update.Cause] passes
// with a note in the log. The suite ends with a small cluster.
func TestCodec(t *testing.T, newCodec func() swim.Codec) {
	runWatched(t, codecSentences, always(newCodec))
}

const (
	saysCodec      = "Codec encodes messages."
	saysReplace    = "Decode replaces the content of m with the message in data."
	saysSize       = "Size returns an upper bound of the encoded size of m."
	saysUpdateSize = "UpdateSize returns an upper bound of the number of bytes that u adds to a message."
	saysAppend     = "It must not retain or change m."
	saysDecode     = "It must return an error for invalid data, and must not allocate more than in proportion to len(data)."
)

var codecSentences = []sentence[func() swim.Codec]{
	{
		name:  "Decode returns the message given to Append",
		says:  saysCodec,
		check: codecRoundTrip,
	},
	{
		name:  "One codec decodes messages of another",
		says:  "Each node must read the format that the others write.",
		check: codecUnderstands,
	},
	{
		name:  "Methods can be called concurrently",
		says:  "Allow concurrent calls of all methods.",
		check: codecConcurrent,
	},
	{
		name:  "No encoding begins with 0xc1",
		says:  "No encoding may begin with the byte 0xc1, which marks compressed messages.",
		check: codecLeavesMark,
	},
	{
		name:  "Append appends to dst",
		says:  "Append appends the encoding of m to dst.",
		check: codecAppends,
	},
	{
		name:  "Append does not change the message",
		says:  saysAppend,
		check: codecChangesNothing,
	},
	{
		name:  "Append does not retain the message",
		says:  saysAppend,
		check: codecRetainsNothing,
	},
	{
		name:  "Decode replaces the content of the message",
		says:  saysReplace,
		check: codecReplaces,
	},
	{
		name:  "Decode does not panic",
		says:  saysDecode,
		check: codecNeverPanics,
	},
	{
		name:  "Decode allocates in proportion to the data",
		says:  saysDecode,
		check: codecAllocates,
	},
	{
		name:  "Size is a close upper bound",
		says:  saysSize,
		check: codecSizeIsClose,
	},
	{
		name:  "Size has room for more broadcasts",
		says:  saysSize,
		check: codecBroadcastSize,
	},
	{
		name:  "UpdateSize is an upper bound",
		says:  saysUpdateSize,
		check: codecUpdateSize,
	},
	{
		name:  "Each field survives in each kind and state",
		says:  saysCodec,
		check: preserves(fieldSamples),
		broad: true,
	},
	{
		name:  "Each value of a field survives",
		says:  "Names, addresses and channels are UTF-8; metadata, tokens, keys and payloads are any bytes.",
		check: preserves(valueSamples),
		broad: true,
	},
	{
		name:  "Combinations of fields survive",
		says:  saysCodec,
		check: preserves(mixedSamples),
		broad: true,
	},
	{
		name:  "Lists keep their order and duplicates",
		says:  saysCodec,
		check: preserves(listSamples),
		broad: true,
	},
	{
		name:  "The largest messages survive",
		says:  saysCodec,
		check: preserves(largeSamples),
		slow:  true,
		broad: true,
	},
	{
		name:  "Messages can be lost, repeated and reordered",
		says:  "Each message decodes by itself, in any order.",
		check: codecIsStateless,
		broad: true,
	},
	{
		name:  "Results outlast later calls",
		says:  "Results must not refer to memory that the codec uses again.",
		check: codecResultsLast,
		broad: true,
	},
	{
		name:  "Decode leaves no field of an earlier message",
		says:  saysReplace,
		check: codecLeavesNothing,
		broad: true,
	},
	{
		name:  "Decode rejects garbage",
		says:  saysDecode,
		check: codecRejectsGarbage,
		broad: true,
	},
	{
		name:  "Decode rejects truncated messages",
		says:  saysDecode,
		check: codecRejectsTruncated,
		broad: true,
	},
	{
		name:  "No length or value leads to 0xc1",
		says:  "No encoding may begin with the byte 0xc1, which marks compressed messages.",
		check: codecNeverMarks,
		broad: true,
	},
	{
		name:  "UpdateSize covers each value",
		says:  saysUpdateSize,
		check: codecUpdateSizeOfValues,
		broad: true,
	},
	valid(func(newCodec func() swim.Codec) any { return newCodec() }),
	worksInCluster(saysCodec, installCodec),
}

// encode returns the encoding of m, and fails t if there is none.
func encode(t testing.TB, c swim.Codec, m *wire.Message) []byte {
	t.Helper()
	data, err := c.Append(nil, m)
	if err != nil {
		t.Fatalf("Append of %s: %v", brief(m), err)
	}
	return data
}

// wantDecoded fails t if data does not decode to want. It decodes a copy, to
// which the message may refer.
func wantDecoded(t testing.TB, c swim.Codec, data []byte, want *wire.Message) {
	t.Helper()
	var got wire.Message
	if err := c.Decode(&got, bytes.Clone(data)); err != nil {
		t.Errorf("Decode of %s: %v", brief(want), err)
	} else if field := difference(&got, want); field != "" {
		t.Errorf("%s was decoded with another %s", brief(want), field)
	}
}

func codecRoundTrip(t testing.TB, newCodec func() swim.Codec) {
	c := newCodec()
	for _, m := range messages() {
		wantDecoded(t, c, encode(t, c, m), m)
	}
}

func codecUnderstands(t testing.TB, newCodec func() swim.Codec) {
	a, b := newCodec(), newCodec()
	for _, m := range messages() {
		wantDecoded(t, b, encode(t, a, m), m)
	}
}

func codecConcurrent(t testing.TB, newCodec func() swim.Codec) {
	c := newCodec()
	var wg sync.WaitGroup
	for range 4 {
		spawn(t, &wg, func() {
			var got wire.Message
			for range 3 {
				for _, m := range messages() {
					if fault := codecFault(c, m, &got); fault != "" {
						t.Errorf("concurrent use with %s: %s", brief(m), fault)
						return
					}
				}
			}
		})
	}
	wg.Wait()
}

// codecFault encodes m, decodes it into got, and describes the first mistake,
// or returns "".
func codecFault(c swim.Codec, m, got *wire.Message) string {
	data, err := c.Append(nil, m)
	if err != nil {
		return fmt.Sprintf("Append: %v", err)
	}
	if size := c.Size(m); len(data) > size {
		return fmt.Sprintf("Append returned %d bytes, Size %d", len(data), size)
	}
	if err := c.Decode(got, data); err != nil {
		return fmt.Sprintf("Decode: %v", err)
	}
	if field := difference(got, m); field != "" {
		return "it was decoded with another " + field
	}
	return ""
}

func codecAppends(t testing.TB, newCodec func() swim.Codec) {
	c := newCodec()
	const before = "before"
	for _, m := range messages() {
		for _, room := range []int{0, 1 << 16} {
			dst := append(make([]byte, 0, len(before)+room), before...)
			data, err := c.Append(dst, m)
			if err != nil {
				t.Fatalf("Append of %s: %v", brief(m), err)
			}
			rest, kept := bytes.CutPrefix(data, []byte(before))
			if !kept {
				t.Fatalf("Append of %s overwrote the content of dst", brief(m))
			}
			wantDecoded(t, c, rest, m)
		}
	}
}

func codecChangesNothing(t testing.TB, newCodec func() swim.Codec) {
	c := newCodec()
	for i, m := range messages() {
		encode(t, c, m)
		if field := difference(m, messages()[i]); field != "" {
			t.Errorf("Append changed %s of %s", field, brief(m))
		}
	}
}

func codecRetainsNothing(t testing.TB, newCodec func() swim.Codec) {
	c := newCodec()
	for i, m := range messages() {
		before := messages()[i]
		data := encode(t, c, m)
		m.Seq++
		for i := range m.Payload {
			m.Payload[i] ^= 0xff
		}
		for i := range m.Updates {
			m.Updates[i].Incarnation++
		}
		wantDecoded(t, c, data, before)
		wantDecoded(t, c, encode(t, c, m), m)
	}
}

func codecLeavesMark(t testing.TB, newCodec func() swim.Codec) {
	const mark = 0xc1
	c := newCodec()
	for _, m := range messages() {
		if data := encode(t, c, m); len(data) > 0 && data[0] == mark {
			t.Errorf("the encoding of %s begins with %#x", brief(m), mark)
		}
	}
}

func codecReplaces(t testing.TB, newCodec func() swim.Codec) {
	c := newCodec()
	for _, m := range messages() {
		data := encode(t, c, m)
		for _, old := range messages() {
			got := *old
			if err := c.Decode(&got, bytes.Clone(data)); err != nil {
				t.Fatalf("Decode of %s into a message that was %s: %v", brief(m), brief(old), err)
			}
			if field := difference(&got, m); field != "" {
				t.Fatalf("%s decoded into a message that was %s has another %s", brief(m), brief(old), field)
			}
		}
	}
}
