package cluster_test

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/swim-go/swim"
)

// pinged records the calls of a PingDelegate, by member.
type pinged struct {
	swim.DelegateFuncs
	mu   sync.Mutex
	told map[string][]answered
	hold chan struct{} // if set, each call waits until it is closed
}

type answered struct {
	rtt     time.Duration
	payload []byte
}

func (p *pinged) NotifyPing(member swim.Member, rtt time.Duration, payload []byte) {
	p.mu.Lock()
	if p.told == nil {
		p.told = map[string][]answered{}
	}
	p.told[member.Name] = append(p.told[member.Name], answered{rtt, payload})
	p.mu.Unlock()
	if p.hold != nil {
		<-p.hold
	}
}

func (p *pinged) of(name string) []answered {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.told[name])
}

func TestPingPayload(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		var told pinged
		a := n.start("a", with(&told))
		b := n.start("b")
		c := n.start("c")
		payload := []byte("load=1")
		if err := b.SetAckPayload(payload); err != nil {
			t.Fatal(err)
		}
		payload[0] = 'X' // it was copied
		n.join(b, "a")
		n.join(c, "a")
		n.pass(10 * time.Second)
		for _, x := range told.of("b") {
			if !bytes.Equal(x.payload, []byte("load=1")) || x.rtt < 400*time.Microsecond || x.rtt > 3*time.Millisecond {
				t.Errorf("b answered %q after %v", x.payload, x.rtt)
			}
		}
		for _, x := range told.of("c") {
			if x.payload != nil {
				t.Errorf("c answered %q", x.payload)
			}
		}
		if b, c := len(told.of("b")), len(told.of("c")); b < 2 || c < 2 || b+c < 8 || b+c > 11 { // a neighbour is probed more often
			t.Errorf("told of %d and %d pings in 10 s", b, c)
		}
		if err := b.SetAckPayload([]byte("load=2")); err != nil {
			t.Fatal(err)
		}
		n.eventually("the new payload came", func() bool {
			all := told.of("b")
			return bytes.Equal(all[len(all)-1].payload, []byte("load=2"))
		})
		if err := b.SetAckPayload(nil); err != nil {
			t.Fatal(err)
		}
		n.eventually("no payload comes", func() bool {
			all := told.of("b")
			return all[len(all)-1].payload == nil
		})
		if s := a.Stats(); s.Drops.PingsFull != 0 || s.Drops.AckPayloads != 0 {
			t.Errorf("%d pings and %d payloads shed", s.Drops.PingsFull, s.Drops.AckPayloads)
		}
	})
}

// A blocked callback misses all responses of each member but the last.
func TestPingsAreCoalesced(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		told := pinged{hold: make(chan struct{})}
		a := n.start("a", with(&told))
		b := n.start("b")
		n.join(b, "a")
		for i := range 60 {
			if err := b.SetAckPayload(fmt.Append(nil, i)); err != nil {
				t.Fatal(err)
			}
			n.pass(time.Second)
		}
		if acked := a.Stats().Protocol.Answered; acked < 50 || len(told.of("b")) != 1 {
			t.Errorf("%d pings were answered, and the blocked callback told of %d", acked, len(told.of("b")))
		}
		close(told.hold)
		n.pass(0)
		if all := told.of("b"); len(all) != 2 || string(all[1].payload) < "58" {
			t.Errorf("told %v", all)
		}
		told.mu.Lock()
		defer told.mu.Unlock()
		if len(told.told) != 1 {
			t.Errorf("told of %v, and only b was pinged", told.told)
		}
		if got := len(b.Members()); got != 2 {
			t.Errorf("%d members", got)
		}
	})
}

// maxAckPayload is the limit that SetAckPayload documents.
const maxAckPayload = 256

func TestAckPayloadHasALimit(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		var told pinged
		a := n.start("a", with(&told))
		b := n.start("b")
		n.join(b, "a")
		largest := bytes.Repeat([]byte{7}, maxAckPayload)
		if err := b.SetAckPayload(largest); err != nil {
			t.Fatal(err)
		}
		var size *swim.SizeError
		if err := b.SetAckPayload(append(largest, 7)); !errors.As(err, &size) || size.Limit != maxAckPayload {
			t.Errorf("one byte more: %v", err)
		}
		n.pass(10 * time.Second)
		if all := told.of("b"); len(all) < 9 || !bytes.Equal(all[8].payload, largest) {
			t.Errorf("told of %d pings", len(all))
		}
		// It fits the smallest packets that a node starts with.
		name := strings.Repeat("n", 64)
		tight := swim.Config{Name: name, Advertise: "n", Transport: n.listen("n")}
		tight.Limits.PacketBytes = 256
		for tight.Validate() != nil {
			tight.Limits.PacketBytes++
		}
		small, err := swim.Start(tight)
		if err != nil {
			t.Fatal(err)
		}
		defer small.Close()
		if err := small.SetAckPayload(largest); err != nil {
			t.Fatal(err)
		}
		n.join(small, "a")
		n.pass(20 * time.Second)
		if all := told.of(name); len(all) < 3 || !bytes.Equal(all[2].payload, largest) {
			t.Errorf("told %v", all)
		}
		if err := small.Leave(t.Context()); err != nil {
			t.Fatal(err)
		}
		if err := small.SetAckPayload(nil); !errors.Is(err, swim.ErrClosed) {
			t.Errorf("after Leave: %v", err)
		}
		_ = small.Close()
		if err := small.SetAckPayload(nil); !errors.Is(err, swim.ErrClosed) {
			t.Errorf("after Close: %v", err)
		}
		if p := a.Stats().Drops.Panics; p != 0 {
			t.Errorf("%d panics", p)
		}
	})
}
