package support

import (
	"io"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/node/directory"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// testDirectory returns a directory with this node and other members.
func testDirectory(self wire.Member, others ...wire.Member) *directory.Directory {
	shared := make(map[step.Identity]*step.Identity) // as in the table of a Machine
	d := directory.New(self, false, func(id step.Identity) *step.Identity {
		if shared[id] == nil {
			shared[id] = new(id)
		}
		return shared[id]
	})
	for _, m := range others {
		d.Apply([]step.Event{{Kind: step.Changed, After: m}})
	}
	return d
}

// drained returns all events that wait for a reader.
func drained(s *directory.Subscription) (all []directory.Event) {
	for c, ok := s.Next(); ok; c, ok = s.Next() {
		all = append(all, c.Events()...)
	}
	return all
}

// A change of a member allocates nothing, although the members were read and
// there is a Logger, if that one wants only warnings. It is told of the changes
// after it wants more.
func TestUnwantedChangesAllocateNothing(t *testing.T) {
	d := testDirectory(wire.Member{Name: "self", State: wire.Alive}, wire.Member{Name: "member-1", State: wire.Alive})
	logger := hclog.New(&hclog.LoggerOptions{Level: hclog.Warn, Output: io.Discard})
	s := d.SubscribeWhile((&Log{logger: logger}).infos, nil)
	drained(s)
	before, _ := d.Member("member-1")
	after := before
	change := []step.Event{{Kind: step.Changed, Reason: protocol.Announced}}
	if n := testing.AllocsPerRun(100, func() {
		after.Incarnation++
		after.Meta = []string{"a", "b"}[after.Incarnation%2]
		change[0].After = after
		d.Borrow().Return()
		d.Apply(change)
	}); n != 0 {
		t.Errorf("%v allocations for a change", n)
	}
	if got := drained(s); len(got) != 0 {
		t.Errorf("told %+v", got)
	}
	logger.SetLevel(hclog.Info)
	after.Meta = "c"
	change[0].After = after
	d.Apply(change)
	if got := drained(s); len(got) != 1 || got[0].Kind != directory.EventUpdated || got[0].Member.Meta != "c" {
		t.Errorf("told %+v", got)
	}
}
