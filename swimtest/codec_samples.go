package swimtest

import (
	"bytes"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// notText has bytes that are not valid text. Metadata, tokens, keys and
// payloads may contain any bytes.
const notText = "\x00\xff\xfe\xc1 \"<\\\n\u00e9"

var sampleSender = wire.Sender{Name: "alice \"<\\\u00e9", Epoch: 1<<63 + 12345, Incarnation: 1<<32 - 1}

// messages returns new messages of each kind, with unusual contents first.
func messages() []*wire.Message {
	all := []*wire.Message{
		{Kind: protocol.Ping, Sender: wire.Sender{Name: "a"}, Target: "b"},
		{Kind: protocol.Refusal, Sender: sampleSender, Payload: []byte("a reason")},
		{Kind: protocol.User, Sender: sampleSender, Target: "bob", Digest: 1<<64 - 1, Payload: []byte(notText)},
		{Kind: protocol.Fetch, Seq: 3, Sender: sampleSender, Cursor: 1, Broadcasts: sampleBroadcasts(20)},
		{Kind: protocol.Gossip, Sender: sampleSender, Updates: sampleUpdates(3), Broadcasts: sampleBroadcasts(5)},
		{Kind: protocol.SyncReply, Seq: 1<<32 - 1, Sender: sampleSender, Cursor: 1<<32 - 1, Updates: sampleUpdates(40)},
	}
	for k := uint8(1); protocol.ValidKind(k); k++ {
		all = append(all, &wire.Message{
			Kind: k, Seq: 1 << k, Sender: sampleSender, Target: "bob", Cursor: uint32(k), Digest: 1<<53 + uint64(k),
			Payload: bytes.Repeat([]byte{byte(k)}, int(k)), Updates: sampleUpdates(int(k)),
		})
	}
	return all
}

// sampleUpdates returns n updates of all states, one of them of the maximum
// size.
func sampleUpdates(n int) []wire.Update {
	us := make([]wire.Update, n)
	for i := range us {
		us[i] = wire.Update{Member: wire.Member{
			Name: fmt.Sprintf("node-%d", i), Addr: fmt.Sprintf("[::1]:%d", i), Meta: notText[:i%len(notText)],
			Epoch: 1<<64 - 1 - uint64(i), Incarnation: uint32(i) << i, State: wire.State(i%4) + wire.Alive,
		}}
		if us[i].State == wire.Failed {
			us[i].From, us[i].Age = "carol", uint32(i)<<i
		}
	}
	if n > 1 {
		us[1].Name, us[1].Token = strings.Repeat("\u00e9", protocol.MaxNameBytes/2), strings.Repeat(notText, 20)
		us[1].Meta = strings.Repeat("m", 300)
	}
	return us
}

// sampleBroadcasts returns n broadcasts of all forms.
func sampleBroadcasts(n int) []wire.Broadcast {
	bs := make([]wire.Broadcast, n)
	for i := range bs {
		bs[i] = wire.Broadcast{Origin: fmt.Sprintf("node-%d", i), Epoch: uint64(i) << i, Seq: 1<<i + 1}
		switch i % 4 {
		case 0:
			bs[i].Channel, bs[i].Payload = "chat", []byte(notText)
		case 1:
			bs[i].Channel, bs[i].Key, bs[i].Payload = "\u00e9tat", notText, bytes.Repeat([]byte{0xc1}, i*i)
		case 2:
			bs[i].Channel, bs[i].Size = "files", protocol.MaxPayloadBytes
		}
	}
	return bs
}

// difference returns the name of the first field in which two messages differ,
// or "". Nil and empty slices are equal.
func difference(a, b *wire.Message) string {
	if equalMessages(a, b) {
		return ""
	}
	return differing("", reflect.ValueOf(plainMessage(a)), reflect.ValueOf(plainMessage(b)))
}

// equalMessages spares the usual case the copies and most of the reflection.
func equalMessages(a, b *wire.Message) bool {
	x, y := *a, *b
	x.Updates, y.Updates = nil, nil
	return slices.Equal(a.Updates, b.Updates) && reflect.DeepEqual(plainMessage(&x), plainMessage(&y))
}

// differing returns path with the names of the fields that lead to the first
// difference between a and b, or "".
func differing(path string, a, b reflect.Value) string {
	switch {
	case reflect.DeepEqual(a.Interface(), b.Interface()):
		return ""
	case a.Kind() == reflect.Struct:
		for i := range a.NumField() {
			if found := differing(path+"."+a.Type().Field(i).Name, a.Field(i), b.Field(i)); found != "" {
				return found
			}
		}
	case a.Kind() == reflect.Slice && a.Len() == b.Len() && a.Type().Elem().Kind() == reflect.Struct:
		for i := range a.Len() {
			if found := differing(fmt.Sprintf("%s[%d]", path, i), a.Index(i), b.Index(i)); found != "" {
				return found
			}
		}
	}
	return strings.TrimPrefix(path, ".")
}

func plainMessage(m *wire.Message) wire.Message {
	p := *m
	p.Payload = append([]byte{}, m.Payload...)
	p.Updates = append([]wire.Update{}, m.Updates...)
	p.Broadcasts = append([]wire.Broadcast{}, m.Broadcasts...)
	for i := range p.Broadcasts {
		p.Broadcasts[i].Payload = append([]byte{}, p.Broadcasts[i].Payload...)
	}
	return p
}

// brief describes m in the report of a failure.
func brief(m *wire.Message) string {
	return fmt.Sprintf("a message of kind %s with %d updates, %d broadcasts and %d bytes of payload", protocol.KindName(m.Kind), len(m.Updates), len(m.Broadcasts), len(m.Payload))
}

// detailed is brief with the content of a short message.
func detailed(m *wire.Message) string {
	if len(m.Updates)+len(m.Broadcasts) > 2 {
		return brief(m)
	}
	return fmt.Sprintf("%s, %.600q", brief(m), fmt.Sprintf("%+v", *m))
}
