package swimtest

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

const inCluster = "A cluster works with it"

// spoiling is a codec that changes each message that it has decoded.
func spoiling(spoil func(m *wire.Message)) faultyCodec {
	return faultyCodec{decode: func(m *wire.Message, data []byte) error {
		defer spoil(m)
		return good.Decode(m, data)
	}}
}

func spoilingUpdates(spoil func(u *wire.Update)) faultyCodec {
	return spoiling(func(m *wire.Message) {
		for i := range m.Updates {
			spoil(&m.Updates[i])
		}
	})
}

func spoilingBroadcasts(spoil func(b *wire.Broadcast)) faultyCodec {
	return spoiling(func(m *wire.Message) {
		for i := range m.Broadcasts {
			spoil(&m.Broadcasts[i])
		}
	})
}

// subtleCodecs returns codecs that get usual messages right.
func subtleCodecs() (all []broken[func() swim.Codec]) {
	plant := func(sentence, fault string, c faultyCodec) {
		all = append(all, broken[func() swim.Codec]{fault: fault, sentence: sentence, bind: always(func() swim.Codec { return c })})
	}
	plantLosses(plant)
	plantLeniency(plant)
	const stateless, last = "Messages can be lost, repeated and reordered", "Results outlast later calls"
	return append(all,
		broken[func() swim.Codec]{fault: "a repeated message is rejected", sentence: stateless, bind: always(onlyOnce), perhaps: []string{"Methods can be called concurrently", "Decode replaces the content of the message", "Append appends to dst"}},
		broken[func() swim.Codec]{fault: "Decode uses its buffer again", sentence: last, bind: always(buffered), races: "Methods can be called concurrently"},
	)
}

func plantLosses(plant func(sentence, fault string, c faultyCodec)) {
	const (
		field, value = "Each field survives in each kind and state", "Each value of a field survives"
		mixed, lists = "Combinations of fields survive", "Lists keep their order and duplicates"
		large        = "The largest messages survive"
	)
	plant(field, "the accuser of a suspect is lost", spoilingUpdates(func(u *wire.Update) {
		if u.State == wire.Suspect {
			u.From = ""
		}
	}))
	plant(inCluster, "no vanished host fails if nacks become acks", spoiling(func(m *wire.Message) {
		if m.Kind == protocol.Nack && strings.HasPrefix(m.Target, "node-") {
			m.Kind = protocol.Ack
		}
	}))
	plant(field, "the Cause of a failure is lost", spoilingUpdates(func(u *wire.Update) {
		if u.State == wire.Failed {
			u.Cause = 0
		}
	}))
	plant(field, "the Age of a departure is lost", spoilingUpdates(func(u *wire.Update) {
		if u.State == wire.Left {
			u.Age = 0
		}
	}))
	plant(field, "one kind has no broadcasts", spoiling(func(m *wire.Message) {
		if m.Kind == protocol.Fetched {
			m.Broadcasts = nil
		}
	}))
	floatEpoch := spoilingBroadcasts(func(b *wire.Broadcast) { b.Epoch = uint64(float64(b.Epoch)) })
	plant(value, "the Epoch of a broadcast is a float", floatEpoch)
	plant(inCluster, "no broadcast arrives with a rounded Epoch", floatEpoch)
	plant(value, "Size has 24 bits", spoilingBroadcasts(func(b *wire.Broadcast) { b.Size &= 1<<24 - 1 }))
	plant(value, "the length of a token has 8 bits", spoilingUpdates(func(u *wire.Update) {
		if len(u.Token) == 256 {
			u.Token = ""
		}
	}))
	plant(value, "addresses are normalized", spoilingUpdates(func(u *wire.Update) {
		if a, err := netip.ParseAddrPort(u.Addr); err == nil {
			u.Addr = netip.AddrPortFrom(a.Addr().Unmap(), a.Port()).String()
		}
	}))
	plant(value, "Target is trimmed", spoiling(func(m *wire.Message) { m.Target = strings.TrimSpace(m.Target) }))
	plant(mixed, "an accuser that is the sender is left out", spoiling(func(m *wire.Message) {
		for i := range m.Updates {
			if m.Updates[i].From == m.Sender.Name {
				m.Updates[i].From = ""
			}
		}
	}))
	plant(lists, "equal updates are merged", spoiling(func(m *wire.Message) { m.Updates = slices.Compact(m.Updates) }))
	plant(lists, "broadcasts are sorted", spoiling(func(m *wire.Message) {
		slices.SortStableFunc(m.Broadcasts, func(a, b wire.Broadcast) int { return cmp.Compare(a.Seq, b.Seq) })
	}))
	shortPayload := spoiling(func(m *wire.Message) { m.Payload = m.Payload[:uint16(len(m.Payload))] })
	plant(large, "the length of a payload has 16 bits", shortPayload)
	plant(inCluster, "a large message arrives truncated", shortPayload)
	plant(large, "the length of metadata has 15 bits", spoilingUpdates(func(u *wire.Update) { u.Meta = u.Meta[:len(u.Meta)%(1<<15)] }))
	plant(large, "the number of updates has 16 bits", spoiling(func(m *wire.Message) { m.Updates = m.Updates[:uint16(len(m.Updates))] }))
	plant(large, "Size assumes a short payload", faultyCodec{size: func(m *wire.Message) int { return good.Size(m) - len(m.Payload)>>16 }})
	plant("UpdateSize covers each value", "UpdateSize leaves out Cause", faultyCodec{updateSize: func(u *wire.Update) int {
		plain := *u
		plain.Cause = 0
		return good.UpdateSize(&plain)
	}})
}

func plantLeniency(plant func(sentence, fault string, c faultyCodec)) {
	plant("Decode rejects garbage", "errors are ignored", faultyCodec{decode: func(m *wire.Message, data []byte) error {
		_ = good.Decode(m, data)
		return nil
	}})
	plant("Decode rejects truncated messages", "missing bytes are zero", faultyCodec{decode: func(m *wire.Message, data []byte) (err error) {
		for missing := range 256 {
			if err = good.Decode(m, append(slices.Clip(data), make([]byte, missing)...)); err == nil || len(data) > 300 {
				break
			}
		}
		return err
	}})
	plant("Decode leaves no field of an earlier message", "an old Key stays in spare capacity", faultyCodec{decode: func(m *wire.Message, data []byte) error {
		var old string
		if len(m.Broadcasts) == 0 && cap(m.Broadcasts) > 0 {
			old = m.Broadcasts[:1][0].Key
		}
		err := good.Decode(m, data)
		if len(m.Broadcasts) > 0 {
			m.Broadcasts[0].Key = cmp.Or(m.Broadcasts[0].Key, old)
		}
		return err
	}})
	plant("No length or value leads to 0xc1", "encodings begin with their length", faultyCodec{
		append: func(dst []byte, m *wire.Message) ([]byte, error) {
			data, err := good.Append(nil, m)
			return append(binary.AppendUvarint(dst, uint64(len(data))), data...), err
		},
		decode: func(m *wire.Message, data []byte) error {
			_, n := binary.Uvarint(data)
			return good.Decode(m, data[max(n, 0):])
		},
		size: func(m *wire.Message) int { return good.Size(m) + 4 },
	})
	plant(inCluster, "Decode panics for a watch", spoiling(func(m *wire.Message) {
		if m.Kind == protocol.Watch && m.Sender.Name == "node-1" {
			explode()
		}
	}))
}

// onlyOnce is a codec that takes a repeated encoding for a second definition of
// its types, as encoding/gob does.
func onlyOnce() swim.Codec {
	var (
		mu   sync.Mutex
		last []byte
	)
	return faultyCodec{decode: func(m *wire.Message, data []byte) error {
		mu.Lock()
		defer mu.Unlock()
		if bytes.Equal(data, last) {
			return errBroken
		}
		last = bytes.Clone(data)
		return good.Decode(m, data)
	}}
}

// buffered is a codec that decompresses into one buffer, to which the decoded
// message then refers.
func buffered() swim.Codec {
	buffer := make([]byte, 0, 1<<16)
	return faultyCodec{decode: func(m *wire.Message, data []byte) error {
		return good.Decode(m, append(buffer, data...))
	}}
}

// A rule for a field that was renamed would be ignored.
func TestFieldRulesNameFields(t *testing.T) {
	for name := range fieldRules {
		if !slices.ContainsFunc(messageFields(), func(f field) bool { return f.name == name }) {
			t.Errorf("wire.Message has no field %s", name)
		}
	}
}

// A codec may reject a message that no node sends.
func TestSamplesAreValid(t *testing.T) {
	for m := range allOf(fieldSamples, valueSamples, mixedSamples, listSamples) {
		checked := *m
		checked.Target = cmp.Or(m.Target, "t")
		err := protocol.CheckMessage(&checked)
		for i := range m.Updates {
			err = cmp.Or(err, protocol.CheckUpdate(&m.Updates[i]))
		}
		if err != nil {
			t.Fatalf("%v: %s", err, detailed(m))
		}
	}
}
