package admission_test

import (
	"errors"
	"testing"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/wire"
)

// A visitor gets the whole list and leaves no trace.
func TestVisit(t *testing.T) {
	stream := step.Path{Addr: "a stream", Stream: true}
	admit := func(c *core.Config) {
		c.Admit = func(m wire.Member) error {
			if m.Token != "good" {
				return errors.New("no good token")
			}
			return nil
		}
	}
	visit := func(token string, claims ...string) wire.Message {
		m := wire.Message{Kind: protocol.Visit, Seq: 7}
		for _, name := range claims {
			u := coretest.Update(name, 0, wire.Alive, "")
			u.Token = token
			m.Updates = append(m.Updates, u)
		}
		return m
	}
	for what, test := range map[string]struct {
		filter  bool
		from    step.Path
		message wire.Message
		answer  uint8
		reason  string
	}{
		"of anybody":             {false, stream, visit(""), protocol.SyncReply, ""},
		"by packet":              {false, step.Path{Addr: coretest.Addr("x")}, visit(""), 0, ""},
		"of one who is admitted": {true, stream, visit("good", "x"), protocol.SyncReply, ""},
		"of one who is not":      {true, stream, visit("bad", "x"), protocol.Refusal, "no good token"},
		"for another":            {true, stream, visit("good", "y"), protocol.Refusal, "nothing is known of it"},
		"of nobody in question":  {true, stream, visit(""), protocol.Refusal, "nothing is known of it"},
	} {
		b := coretest.New(t)
		if test.filter {
			b = coretest.New(t, admit)
			u := coretest.Update("b", 0, wire.Alive, "")
			u.Token = "good"
			b.Gossip("b", u)
		} else {
			b.Meet("b")
		}
		before := len(b.Table())
		b.ReceiveFrom(test.from, "x", test.message)
		if len(b.Table()) != before {
			t.Errorf("a visit %s leaves %+v", what, b.Table())
		}
		if test.answer == 0 {
			if len(b.Packets) != 0 {
				t.Errorf("a visit %s is answered: %v", what, coretest.Describe(b.Packets))
			}
			continue
		}
		p := b.Only(test.answer)
		if !p.Stream || !p.Reply || p.Msg.Seq != 7 || string(p.Msg.Payload) != test.reason || test.reason == "" && len(p.Msg.Updates) != 2 {
			t.Errorf("a visit %s is answered %+v", what, p.Msg)
		}
	}
}
