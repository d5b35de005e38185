package delivery

import (
	"fmt"
	"testing"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/node/directory"
	"github.com/swim-go/swim/internal/node/support"
	"github.com/swim-go/swim/wire"
)

// told is a Delegate that checks the order of its calls.
type told struct {
	t      *testing.T
	joined map[string]bool
	during func() // the first message
	heard  chan string
}

func (d *told) NotifyEvent(e *directory.Event) { d.joined[e.Member.Name] = true }

func (d *told) NotifyMessage(from *wire.Member, _ []byte) {
	if !d.joined[from.Name] {
		d.t.Errorf("a message of %s, which has not joined", from.Name)
	}
	if d.during != nil {
		d.during()
		d.during = nil
	}
	d.heard <- from.Name
}

// A member that joins and sends while the delegate is busy is told of before
// its message is, whichever of the two is looked at first.
func TestJoinedPrecedesTheFirstMessage(t *testing.T) {
	for i := range 100 {
		self := wire.Member{Name: "self", State: wire.Alive}
		other := wire.Member{Name: fmt.Sprint(i), State: wire.Alive}
		dir := directory.New(self, false, func(id step.Identity) *step.Identity { return &id })
		env, end, _ := support.NewEnv(nil)
		d := &told{t: t, joined: map[string]bool{}, heard: make(chan string, 2)}
		queue := New(env, Callbacks{Event: d.NotifyEvent, Message: d.NotifyMessage}, dir)
		d.during = func() {
			dir.Apply([]step.Event{{Kind: step.Changed, After: other}})
			queue.Message(other, nil)
		}
		queue.Start(func() {})
		queue.Message(self, nil)
		if first, second := <-d.heard, <-d.heard; first != "self" || second != other.Name {
			t.Fatalf("heard %s, %s", first, second)
		}
		end()
	}
}
