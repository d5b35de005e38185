package cluster_test

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim"
)

func TestMetadataReachesAll(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		nodes := n.cluster("a", "b", "c", "d", "e")
		if err := nodes[1].SetMeta("zone=1"); err != nil {
			t.Fatal(err)
		}
		if got := nodes[1].Local().Meta; got != "zone=1" {
			t.Errorf("it has metadata %q itself", got)
		}
		took := n.eventually("all know", func() bool {
			return !slices.ContainsFunc(nodes, func(node *swim.Node) bool {
				m, _ := node.Member("b")
				return m.Meta != "zone=1"
			})
		})
		if took > 2*time.Second {
			t.Errorf("that took %v", took)
		}
		f := n.start("f", func(c *swim.Config) { c.Meta = "from the start" })
		n.join(f, "a")
		n.eventually("all know f", func() bool {
			m, _ := nodes[4].Member("f")
			return m.Meta == "from the start"
		})
	})
}

func TestMetadataHasALimit(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		a := n.start("a", func(c *swim.Config) { c.Meta = "old" })
		var size *swim.SizeError
		if err := a.SetMeta(strings.Repeat("m", 1400)); !errors.As(err, &size) || size.Limit < 512 || size.Limit > 1200 || size.Bytes != 1400 {
			t.Fatalf("1400 bytes: %v", err)
		}
		if err := a.SetMeta(strings.Repeat("m", size.Limit)); err != nil {
			t.Errorf("%d bytes: %v", size.Limit, err)
		}
		if err := a.SetMeta("old"); err != nil {
			t.Error(err)
		}
		if err := a.SetMeta(strings.Repeat("m", size.Limit+1)); !errors.As(err, &size) {
			t.Errorf("one byte more: %v", err)
		}
		if got := a.Local().Meta; got != "old" {
			t.Errorf("what was refused left %q", got)
		}
	})
}

func TestSend(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		type received struct {
			from    swim.Member
			payload []byte
		}
		got := make(chan received, 10)
		var joined []string
		a := n.start("a", with(swim.DelegateFuncs{
			Event: func(e swim.Event) { joined = append(joined, e.Member.Name) },
			Message: func(from swim.Member, payload []byte) {
				if !slices.Contains(joined, from.Name) {
					panic(fmt.Sprintf("a message of %s, and only %v joined", from.Name, joined))
				}
				got <- received{from, payload}
			},
		}))
		b := n.start("b")
		n.join(b, "a")
		payload := []byte("hello")
		if err := b.SendPacket(t.Context(), "a", payload); err != nil {
			t.Fatal(err)
		}
		payload[0] = 'X'
		if m := <-got; string(m.payload) != "hello" || m.from != b.Local() {
			t.Errorf("received %q from %+v", m.payload, m.from)
		}
		if err := b.SendPacket(t.Context(), "a", nil); err != nil {
			t.Fatal(err)
		}
		if m := <-got; len(m.payload) != 0 {
			t.Errorf("received %q", m.payload)
		}
		for _, name := range []string{"nobody", ""} {
			if err := b.SendPacket(t.Context(), name, payload); !errors.Is(err, swim.ErrUnknownMember) || !strings.Contains(err.Error(), strconv.Quote(name)) {
				t.Errorf("Send to %q: %v", name, err)
			}
		}

		// A payload of exactly the limit fits.
		var size *swim.SizeError
		if err := b.SendPacket(t.Context(), "a", make([]byte, 1<<20)); !errors.As(err, &size) {
			t.Fatalf("a megabyte: %v", err)
		}
		largest := bytes.Repeat([]byte{7}, size.Limit)
		if err := b.SendPacket(t.Context(), "a", largest); err != nil {
			t.Fatal(err)
		}
		if m := <-got; !bytes.Equal(m.payload, largest) {
			t.Errorf("received %d bytes of %d", len(m.payload), len(largest))
		}
		if err := b.SendPacket(t.Context(), "a", append(largest, 7)); !errors.As(err, &size) {
			t.Errorf("one byte more: %v", err)
		}
		if p := a.Stats().Drops.Panics; p != 0 {
			t.Errorf("%d panics", p)
		}
	})
}

// A message to the own node is no input for the Machine, so the outputs of its
// last input must not be passed on again.
func TestSendPacketToItselfRepeatsNothing(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		var b *swim.Node
		got := make(chan string, 100)
		a := n.start("a")
		b = n.start("b", with(swim.DelegateFuncs{Message: func(from swim.Member, payload []byte) {
			got <- from.Name + " " + string(payload)
			if from.Name == "a" && len(got) < 10 {
				if err := b.SendPacket(t.Context(), "b", []byte("self")); err != nil {
					t.Error(err)
				}
			}
		}}))
		n.join(b, "a")
		n.pass(time.Second)
		if err := a.SendPacket(t.Context(), "b", []byte("hello")); err != nil {
			t.Fatal(err)
		}
		n.pass(time.Second)
		var all []string
		for len(got) > 0 {
			all = append(all, <-got)
		}
		if !slices.Equal(all, []string{"a hello", "b self"}) {
			t.Errorf("received %q", all)
		}
	})
}
