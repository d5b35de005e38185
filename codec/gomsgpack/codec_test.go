package gomsgpack_test

import (
	"runtime"
	"runtime/debug"
	"strings"
	"testing"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/codec/gomsgpack"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/swimtest"
	"github.com/swim-go/swim/wire"
)

// The tests of package codec compare this codec with Msgpack.

func TestContract(t *testing.T) {
	testenv.Long(t)
	swimtest.TestCodec(t, func() swim.Codec { return gomsgpack.Codec{} })
}

// The beginnings of messages, up to the field of that name.
const (
	toUpdates = "\x98\x05\x00\xa0\x00\x00\xa0\x00"
	toPayload = "\x99\x05\x00\xa0\x00\x00\xa0\x00\x90"
	toLater   = "\x9c\x05\x00\xa0\x00\x00\xa0\x00\x90\xa0\x00\x90"
)

func TestDecodeBoundsMemoryAndStack(t *testing.T) {
	const mega = 1 << 20
	defer debug.SetMaxStack(debug.SetMaxStack(mega))
	for name, c := range map[string]struct {
		data    string
		valid   bool
		perByte int // the memory that each byte of data may take
	}{
		"claimed updates":  {toUpdates + "\xdd\x00\x02\x00\x00", false, 0},
		"claimed payload":  {toPayload + "\xc6\x7f\xff\xff\xff", false, 0},
		"claimed time":     {toLater + "\xc9\x7f\xff\xff\xff\xff", false, 0},
		"nil updates":      {toUpdates + "\xdd\x00\x02\x00\x00" + strings.Repeat("\xc0", 1<<17), false, 2},
		"empty updates":    {toUpdates + "\xdd\x00\x02\x00\x00" + strings.Repeat("\x90", 1<<17), false, 2},
		"empty extensions": {toLater + strings.Repeat("\xc7\x00\x05", mega) + "\x00", false, 2},
		"nested arrays":    {toLater + strings.Repeat("\x91", mega) + "\x00", true, 2},
		"nested maps":      {toLater + strings.Repeat("\x81\x00", mega) + "\x00", true, 2},
		"large payload":    {toPayload + "\xc6\x00\x40\x00\x00" + strings.Repeat("x", 4*mega), true, 3},
		"shortest updates": {toUpdates + "\xdc\x40\x00" + strings.Repeat("\x96\xa0\xa0\xa0\x00\x00\x00", 1<<14), true, 48},
	} {
		data := []byte(c.data)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		err := gomsgpack.Codec{}.Decode(new(wire.Message), data)
		runtime.ReadMemStats(&after)
		if (err == nil) != c.valid {
			t.Errorf("%s: error %v", name, err)
		}
		if got, most := after.TotalAlloc-before.TotalAlloc, uint64(64<<10+c.perByte*len(data)); got > most {
			t.Errorf("%s: %d bytes allocate %d, want at most %d", name, len(data), got, most)
		}
	}
}

// Decoders are reused, and the library leaves a struct as it is where an array
// ends early or has an invalid value.
func TestDecodeKeepsNothingOfEarlierMessages(t *testing.T) {
	const (
		long    = toUpdates + "\x91\x97\xa0\xa0\xa0\x00\x00\x00\xa3old"
		invalid = toUpdates + "\x91\x98\xa0\xa0\xa0\x00\x00\x00\xa3old\xff"
		short   = toUpdates + "\x91\x96\xa0\xa0\xa0\x00\x00\x00"
	)
	var c gomsgpack.Codec
	for _, earlier := range []string{long, invalid} {
		var m wire.Message
		if err := c.Decode(&m, []byte(earlier)); (err == nil) != (earlier == long) {
			t.Fatalf("%x: error %v", earlier, err)
		}
		if err := c.Decode(&m, nil); err == nil {
			t.Errorf("after %x: no data decodes as %+v", earlier, m)
		}
		if err := c.Decode(&m, []byte(short)); err != nil || len(m.Updates) != 1 || m.Updates[0] != (wire.Update{}) {
			t.Errorf("after %x: got %+v, %v, want one empty update", earlier, m.Updates, err)
		}
	}
}
