package antientropy_test

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/wire"
)

func states(c *core.Config) {
	c.SyncInterval = params.LAN().SyncInterval
	c.MaxStateBytes = 100
}

// An exchange is due as often as a sync, with one member, and never without
// user state.
func TestStateIsDue(t *testing.T) {
	due := func(options ...func(*core.Config)) (count int) {
		b := coretest.New(t, options...)
		b.Meet("b", "c")
		for end := 10 * time.Minute; b.M.Deadline() < end; {
			b.Until(b.M.Deadline())
			for _, e := range b.Events {
				if e.Kind == step.StateDue {
					count++
					if e.After.Name == "self" || e.After.Addr == "" {
						t.Errorf("due with %+v", e.After)
					}
				}
			}
			for _, p := range coretest.Of(protocol.Ping, b.Packets) {
				b.Ack(p)
			}
		}
		return count
	}
	if got := due(states); got < 18 || got > 21 {
		t.Errorf("%d exchanges in 10 minutes, want 20", got)
	}
	if got := due(func(c *core.Config) { states(c); c.MaxStateBytes = 0 }); got != 0 {
		t.Errorf("%d exchanges without state", got)
	}
	if got := due(func(c *core.Config) { states(c); c.SyncInterval = 0 }); got != 0 {
		t.Errorf("%d exchanges without syncs", got)
	}
}

// A member gets its request back over the stream. All others get no response:
// unknown senders, packets, messages for another member, and states that are
// too large.
func TestStateIsForMembers(t *testing.T) {
	stream := step.Path{Addr: "a stream", Stream: true}
	for what, test := range map[string]struct {
		from    step.Path
		sender  wire.Sender
		message wire.Message
		taken   bool
	}{
		"a digest":      {stream, wire.Sender{Name: "b", Epoch: 1}, wire.Message{Kind: protocol.UserState, Target: "self"}, true},
		"a state":       {stream, wire.Sender{Name: "b", Epoch: 1}, wire.Message{Kind: protocol.UserState, Target: "self", Payload: make([]byte, 100)}, true},
		"a large state": {stream, wire.Sender{Name: "b", Epoch: 1}, wire.Message{Kind: protocol.UserState, Target: "self", Payload: make([]byte, 101)}, false},
		"a packet":      {step.Path{Addr: coretest.Addr("b")}, wire.Sender{Name: "b", Epoch: 1}, wire.Message{Kind: protocol.UserState, Target: "self"}, false},
		"for another":   {stream, wire.Sender{Name: "b", Epoch: 1}, wire.Message{Kind: protocol.UserState, Target: "c"}, false},
		"a stranger":    {stream, wire.Sender{Name: "x", Epoch: 1}, wire.Message{Kind: protocol.UserState, Target: "self"}, false},
		"a later life":  {stream, wire.Sender{Name: "b", Epoch: 2}, wire.Message{Kind: protocol.UserState, Target: "self"}, false},
		"who failed":    {stream, wire.Sender{Name: "d", Epoch: 1}, wire.Message{Kind: protocol.UserState, Target: "self"}, false},
		"an answer":     {stream, wire.Sender{Name: "b", Epoch: 1}, wire.Message{Kind: protocol.UserStateReply, Target: "self"}, false},
	} {
		b := coretest.New(t, states)
		b.Meet("b", "c")
		b.Gossip("b", coretest.Update("d", 0, wire.Failed, "b"))
		test.message.Sender, test.message.Seq, test.message.Cursor, test.message.Digest = test.sender, 7, 1, 1<<63
		b.ReceiveFrom(test.from, test.sender.Name, test.message)
		answers := coretest.Of(protocol.UserStateReply, b.Packets)
		if !test.taken {
			s := b.M.Stats()
			if len(answers) != 0 || s.MessagesRefused+s.MessagesMisdirected != 1 {
				t.Errorf("%s: %v, %+v", what, coretest.Describe(b.Packets), s)
			}
			continue
		}
		if len(answers) != 1 {
			t.Errorf("%s: %v", what, coretest.Describe(b.Packets))
			continue
		}
		p := answers[0]
		if m := p.Msg; !p.Stream || !p.Reply || m.Seq != 7 || m.Cursor != 1 || m.Digest != 1<<63 ||
			m.Target != test.sender.Name || len(m.Payload) != len(test.message.Payload) || m.Sender.Name != "self" {
			t.Errorf("%s: answered %+v", what, m)
		}
	}
}

// A node that has left exchanges no more states.
func TestWhoLeftExchangesNoState(t *testing.T) {
	b := coretest.New(t, states)
	b.Meet("b", "c")
	b.Leave()
	for end := b.Now + 10*time.Minute; b.M.Deadline() < end; {
		b.Until(b.M.Deadline())
		for _, e := range b.Events {
			if e.Kind == step.StateDue {
				t.Fatalf("%v: due with %+v", b.Now, e.After)
			}
		}
	}
}
