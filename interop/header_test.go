package interop

import (
	"bytes"
	"runtime"
	"strings"
	"testing"
)

// A row has the bytes of an alive message, which is written by hand, at each
// length at which a form of MessagePack ends.
func TestRowsAreWrittenAsAliveMessages(t *testing.T) {
	for _, n := range []int{0, 1, 31, 32, 127, 128, 255, 256, 65535, 65536} {
		text, at := strings.Repeat("x", n), place{make([]byte, n%17), uint16(n)}
		want := appendAlive(nil, text, text, uint32(n), at, versionsOfB)[1:]
		want[0]++
		want = bytes.Replace(want, []byte("\xa4Node"), []byte("\xa4Name"), 1)
		want = bytes.Replace(want, []byte("\xa3Vsn"), []byte("\xa5State\x02\xa3Vsn"), 1)
		for _, room := range []int{0, 20, 1 << 18} {
			got := appendRow(append(make([]byte, 0, room), "before"...), text, text, uint32(n), at, stateDead, versionsOfB)
			if string(got) != "before"+string(want) {
				t.Errorf("length %d, room for %d: got\n%.100x, want\n%.100x", n, room, got, want)
			}
		}
	}
}

func TestReportedError(t *testing.T) {
	in := input{data: []byte("\x81\xa5Error\xa4busy")}
	if err := in.reportedError(); !strings.HasSuffix(err.Error(), `"busy"`) {
		t.Errorf("got %v, want the text of the member", err)
	}
}

func TestHeadersBoundMemory(t *testing.T) {
	const mega = 1 << 20
	u := fuzzed(t, Config{})
	readers := map[string]func(*input){
		"Join":       func(in *input) { _, _ = u.readTable(in) },
		"Nodes":      func(in *input) { _, _ = u.readTable(in) },
		"Later":      func(in *input) { _, _ = u.readTable(in) },
		"UserMsgLen": func(in *input) { in.userMessage() },
		"Error":      func(in *input) { _ = in.reportedError() },
	}
	for name, value := range map[string]string{
		"claimed string":   "\xdb\x01\x00\x00\x00",
		"claimed array":    "\xdd\x01\x00\x00\x00",
		"claimed map":      "\xdf\x01\x00\x00\x00",
		"claimed time":     "\xc9\x01\x00\x00\x00\xff",
		"large count":      "\xce\x00\x02\x00\x00",
		"long string":      "\xdb\x00\x10\x00\x00" + strings.Repeat("x", mega),
		"long array":       "\xdc\xff\xff" + strings.Repeat("\xc0", 0xffff),
		"nested arrays":    strings.Repeat("\x91", mega),
		"empty extensions": strings.Repeat("\xc7\x00\x05", mega),
	} {
		for field, read := range readers {
			data := append(appendBytes([]byte{0x81}, field), value...)
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			read(&input{more: bytes.NewReader(data), most: maxStreamBytes})
			runtime.ReadMemStats(&after)
			// The buffer doubles, which takes up to 4 times the data in all.
			// A field is copied once, or twice if it is an array.
			if got, most := after.TotalAlloc-before.TotalAlloc, uint64(64<<10+6*len(data)); got > most {
				t.Errorf("%s in %s: %d bytes allocate %d, want at most %d", name, field, len(data), got, most)
			}
		}
	}
}

// FuzzPushPullHeader checks that the library is as strict as the reader of
// packets. In addition it rejects a field without a name.
func FuzzPushPullHeader(f *testing.F) {
	for _, value := range []string{
		"\x00", "\x01", "\xff", "\xc0", "\xc2", "\xc3", "\xa1x", "\x90", "\x80", "\xd0\x01", "\xd1\xff\xff", "\xca\x00\x00\x00\x00",
		"\xce\x00\x02\x00\x00", "\xce\x00\x02\x00\x01", "\xce\x7f\x00\x00\x00", "\xd4\x05a",
		"\x91\x91\x91\x91\x00", "\x91\x91\x91\x91\x91\x00",
	} {
		for _, field := range []string{"Join", "Nodes", "UserStateLen", "Later", "nodes", ""} {
			one := append(appendBytes(nil, field), value...)
			f.Add(append([]byte{0x81}, one...))
			f.Add(append(appendBytes(append([]byte{0x82}, one...), field), 0x01))
		}
	}
	f.Add([]byte("\x93\xc3\x01\x01"))
	f.Add([]byte("\x81\x94Join\xc3"))
	f.Add([]byte("\xc0"))
	f.Fuzz(func(t *testing.T, data []byte) {
		var rows, stateBytes uint64
		var join bool
		want := input{data: data}
		for n := want.fields(); n > 0 && want.err == nil; n-- {
			switch string(want.bytes()) {
			case "Join":
				join = want.flag()
			case "Nodes":
				rows = want.number(maxRows)
			case "UserStateLen":
				stateBytes = want.number(maxStateBytes)
			case "":
				want.fail()
			default:
				want.skip(0)
			}
		}
		in := input{data: data}
		r, s, j := in.pushPull()
		if in.err != want.err || in.err == nil && (in.at != want.at || r != rows || s != stateBytes || j != join) {
			t.Errorf("%x: got %d, %d, %v, %v; want %d, %d, %v, %v", data, r, s, j, in.err, rows, stateBytes, join, want.err)
		}
	})
}
