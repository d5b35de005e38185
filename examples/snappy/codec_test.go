package main

import (
	"bytes"
	"encoding/binary"
	"runtime"
	"testing"

	"github.com/klauspost/compress/s2"
	"github.com/klauspost/compress/snappy"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/swimtest"
	"github.com/swim-go/swim/wire"
)

var wrapper = snappyCodec{codec.Msgpack{}}

func TestContract(t *testing.T) {
	testenv.Long(t)
	swimtest.TestCodec(t, func() swim.Codec { return wrapper })
}

// Zeros have the highest ratio, and the limits must not reject them.
func TestZerosComeBack(t *testing.T) {
	for size, form := range map[int]byte{0: plain, 1000: compressed, 1 << 20: compressed, maxBytes: plain} {
		data, err := wrapper.Append(nil, &wire.Message{Payload: make([]byte, size)})
		if err != nil || data[0] != form {
			t.Fatalf("%d zeros: got %.1q, %v, want the form %q", size, data, err, form)
		}
		var m wire.Message
		if err := wrapper.Decode(&m, data); err != nil || !bytes.Equal(m.Payload, make([]byte, size)) {
			t.Errorf("%d zeros come back as %d bytes, %v", size, len(m.Payload), err)
		}
	}
}

func TestBombsAreRejectedBeforeTheyAllocate(t *testing.T) {
	valid := func(size int) []byte {
		data, err := codec.Msgpack{}.Append(nil, &wire.Message{Payload: make([]byte, size)})
		if err != nil {
			t.Fatal(err)
		}
		return data
	}
	for name, bomb := range map[string][]byte{
		"a false length": binary.AppendUvarint(nil, maxBytes),
		"a high ratio":   s2.Encode(nil, valid(1<<20)), // snappy.Decode reads S2 too
		"too long":       snappy.Encode(nil, valid(maxBytes)),
	} {
		data := append([]byte{compressed}, bomb...)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		err := wrapper.Decode(new(wire.Message), data)
		runtime.ReadMemStats(&after)
		if made := after.TotalAlloc - before.TotalAlloc; err == nil || made > 64<<10 {
			t.Errorf("%s: %d bytes allocate %d, error %v", name, len(data), made, err)
		}
	}
}
