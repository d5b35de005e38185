package interop

import (
	"bytes"
	"encoding/hex"
	"reflect"
	"strings"
	"testing"
)

// unhex returns the bytes of a hexadecimal text with spaces.
func unhex(t testing.TB, text string) []byte {
	t.Helper()
	b, err := hex.DecodeString(strings.ReplaceAll(text, " ", ""))
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// home returns an address of the members a, b and c, of which messages were
// captured.
func home(last byte) place { return place{[]byte{127, 7, 1, last}, 17946} }

const versionsOfB = "\x01\x05\x02\x00\x00\x00"

// goldens are messages that real nodes of memberlist v0.7.0 have sent.
var goldens = []struct {
	name, hex string
	ours      []byte
	want      record
}{
	{
		"ping", "0085 a44e6f6465 a161 a55365714e6f 02 aa536f7572636541646472 a47f070103 aa536f757263654e6f6465 a163 aa536f75726365506f7274 cd461a",
		appendPing(nil, 2, "a", "c", home(3)),
		record{seq: 2, node: "a", sourceNode: "c", sourceAddr: home(3).ip, sourcePort: 17946},
	},
	{
		"ack", "0282 a75061796c6f6164 c0 a55365714e6f 02",
		appendAck(nil, 2, nil),
		record{seq: 2},
	},
	{
		"indirect ping", "0188 a44e61636b c3 a44e6f6465 a161 a4506f7274 cd461a a55365714e6f 06 aa536f7572636541646472 a47f070102 " +
			"aa536f757263654e6f6465 a162 aa536f75726365506f7274 cd461a a6546172676574 a47f070101",
		appendIndirectPing(nil, 6, "a", home(1), "b", home(2)),
		record{seq: 6, node: "a", sourceNode: "b", sourceAddr: home(2).ip, sourcePort: 17946, nack: true, target: home(1).ip, port: 17946},
	},
	{
		"nack", "0b81 a55365714e6f 07",
		appendNack(nil, 7),
		record{seq: 7},
	},
	{
		"suspect", "0383 a446726f6d a162 ab496e6361726e6174696f6e 01 a44e6f6465 a163",
		appendAccusation(nil, typeSuspect, "c", 1, "b"),
		record{node: "c", incarnation: 1, from: "b"},
	},
	{
		"alive", "0486 a441646472 a47f070103 ab496e6361726e6174696f6e 01 a44d657461 a66d6574612d63 a44e6f6465 a163 a4506f7274 cd461a a356736e a6010502000000",
		appendAlive(nil, "c", "meta-c", 1, home(3), versionsOfB),
		record{node: "c", incarnation: 1, addr: home(3).ip, port: 17946, meta: []byte("meta-c"), versions: []byte(versionsOfB)},
	},
	{
		"failed", "0583 a446726f6d a162 ab496e6361726e6174696f6e 01 a44e6f6465 a163",
		appendAccusation(nil, typeDead, "c", 1, "b"),
		record{node: "c", incarnation: 1, from: "b"},
	},
}

func TestGoldenMessages(t *testing.T) {
	for _, g := range goldens {
		want := unhex(t, g.hex)
		if !bytes.Equal(g.ours, want) {
			t.Errorf("%s: we send\n%x, memberlist\n%x", g.name, g.ours, want)
		}
		in := input{data: want, at: 1}
		if got := in.record(); in.err != nil || in.at != len(want) || !reflect.DeepEqual(got, g.want) {
			t.Errorf("%s: decoded %+v, want %+v (%v, %d of %d bytes)", g.name, got, g.want, in.err, in.at, len(want))
		}
	}
}

func TestGoldenRow(t *testing.T) {
	want := unhex(t, "87 a441646472 a47f070102 ab496e6361726e6174696f6e 01 a44d657461 a66d6574612d62 a44e616d65 a162 a4506f7274 cd461a a55374617465 00 a356736e a6010502000000")
	if got := appendRow(nil, "b", "meta-b", 1, home(2), stateAlive, versionsOfB); !bytes.Equal(got, want) {
		t.Errorf("we send\n%x, memberlist\n%x", got, want)
	}
	in := input{data: want}
	if r := in.record(); in.err != nil || r.node != "b" || string(r.meta) != "meta-b" || r.incarnation != 1 {
		t.Errorf("decoded %+v, %v", r, in.err)
	}
}

func TestGoldenHeaders(t *testing.T) {
	want := unhex(t, "0683 a44a6f696e c3 a54e6f646573 01 ac5573657253746174654c656e 07")
	if got := appendPushPull(nil, 1, 7, true); !bytes.Equal(got, want) {
		t.Errorf("push/pull: we send\n%x, memberlist\n%x", got, want)
	}
	in := input{data: want, at: 1}
	if rows, state, join := in.pushPull(); in.err != nil || in.at != len(want) || rows != 1 || state != 7 || !join {
		t.Errorf("push/pull: decoded %d, %d, %v (%v, %d of %d bytes)", rows, state, join, in.err, in.at, len(want))
	}
	want = unhex(t, "0881 aa557365724d73674c656e 00")
	if got := appendUserMessage(nil, nil); !bytes.Equal(got, want) {
		t.Errorf("user message: we send\n%x, memberlist\n%x", got, want)
	}
	in = input{data: want, at: 1}
	if got := in.userMessage(); in.err != nil || in.at != len(want) || len(got) != 0 {
		t.Errorf("user message: decoded %q (%v, %d of %d bytes)", got, in.err, in.at, len(want))
	}
}
