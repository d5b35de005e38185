package swimtest

import (
	"fmt"
	"reflect"
	"slices"
	"testing"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// slack is the number of bytes by which Size may exceed the encoding of a ping.
// A larger bound would leave packets half empty. There is no such limit for
// larger messages: a codec that compresses cannot know their size.
const slack = 32

func codecSizeIsClose(t testing.TB, newCodec func() swim.Codec) {
	c := newCodec()
	for _, m := range messages() {
		if made, size := len(encode(t, c, m)), c.Size(m); made > size {
			t.Errorf("%s: Append returned %d bytes, Size %d", brief(m), made, size)
		}
	}
	ping := &wire.Message{Kind: protocol.Ping, Seq: 7, Sender: wire.Sender{Name: "alice", Epoch: 5}, Target: "bob"}
	if made, size := len(encode(t, c, ping)), c.Size(ping); size > made+slack {
		t.Errorf("a ping: Append returned %d bytes, Size %d, want at most %d more", made, size, slack)
	}
	// The same holds for UpdateSize.
	update := &wire.Update{Member: wire.Member{Name: "carol", Addr: "127.0.0.1:7946", State: wire.Alive}}
	size := c.Size(ping) + c.UpdateSize(update)
	ping.Updates = append(ping.Updates, *update)
	if made := len(encode(t, c, ping)); size > made+2*slack {
		t.Errorf("a ping with an update: Append returned %d bytes, Size and UpdateSize %d, want at most %d more", made, size, 2*slack)
	}
}

// crossing reports whether the encoded length of a list may need more bytes at
// n elements.
func crossing(n int) bool {
	switch n {
	case 1, 2, 3, 15, 16, 17, 31, 32, 33, 63, 64, 65, 127, 128, 129, 255, 256, 257, 300:
		return true
	}
	return false
}

// codecUpdateSize fills messages as a node does: it adds the UpdateSize of each
// update to the Size of the message without them.
func codecUpdateSize(t testing.TB, newCodec func() swim.Codec) {
	c := newCodec()
	updates := sampleUpdates(300)
	for _, start := range messages()[:6] {
		m, planned := *start, c.Size(start)
		for n, u := range updates {
			planned += c.UpdateSize(&u)
			m.Updates = append(m.Updates, u)
			if !crossing(n + 1) {
				continue
			}
			if made := len(encode(t, c, &m)); made > planned {
				t.Fatalf("%s and %d more updates: Append returned %d bytes, Size and UpdateSize %d", brief(start), n+1, made, planned)
			}
		}
	}
}

// codecBroadcastSize fills messages as a node does: it counts each broadcast
// with the bytes that it adds to Size as the second of two.
func codecBroadcastSize(t testing.TB, newCodec func() swim.Codec) {
	c := newCodec()
	one := wire.Message{Broadcasts: make([]wire.Broadcast, 1)}
	alone := c.Size(&one)
	for _, start := range messages()[:3] {
		m, planned := *start, c.Size(start)
		for n, b := range sampleBroadcasts(60) {
			two := wire.Message{Broadcasts: []wire.Broadcast{{}, b}}
			planned += c.Size(&two) - alone
			m.Broadcasts = append(m.Broadcasts, b)
			if made := len(encode(t, c, &m)); made > planned {
				t.Fatalf("%s and %d more broadcasts: Append returned %d bytes, Size %d", brief(start), n+1, made, planned)
			}
		}
	}
}

// codecUpdateSizeOfValues adds updates with each value, eight times: the slack
// in Size would hide a byte that one of them lacks.
func codecUpdateSizeOfValues(t testing.TB, newCodec func() swim.Codec) {
	const times = 8
	c, fields := newCodec(), messageFields()
	m := leastMessage(protocol.Gossip)
	empty := c.Size(m)
	for _, f := range fields {
		if !f.inUpdate() {
			continue
		}
		values := f.values()
		if !f.isNumber() {
			values = append(values, reflect.ValueOf(f.ofLength(f.maxBytes())))
		}
		for i, value := range values {
			m.Updates = []wire.Update{leastUpdate(states[i%len(states)])}
			f.set(m, value)
			planned := empty + times*c.UpdateSize(&m.Updates[0])
			m.Updates = slices.Repeat(m.Updates, times)
			if made := len(encode(t, c, m)); made > planned {
				t.Fatalf("%d updates with the %s %.100q: Append returned %d bytes, Size and UpdateSize %d", times, f.name, fmt.Sprint(value), made, planned)
			}
		}
	}
}
