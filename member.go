package swim

import (
	"fmt"
	"iter"
	"slices"

	"github.com/swim-go/swim/internal/node/directory"
	"github.com/swim-go/swim/wire"
)

// Member describes one participant of the cluster, as this node sees it. It is
// a plain value: it can be kept, compared with == and marshalled to JSON.
type Member struct {
	// Name identifies the member in its cluster.
	Name string `json:"name"`
	// Addr is the address at which other members reach it, such as
	// "10.0.0.1:7946".
	Addr string `json:"addr"`
	// Meta is the metadata that the member announces; see package tags.
	Meta string `json:"meta,omitempty"`
	// State says whether the member is alive, suspect, failed or has left.
	State State `json:"state"`
	// Epoch identifies the process. It grows each time the member is
	// restarted.
	Epoch uint64 `json:"epoch,string"`
}

// State is the state of a member. Its text form is "alive", "suspect", "failed"
// or "left", also in JSON.
type State uint8

const (
	// Alive members take part in the cluster. Together with the Suspect
	// members, they are called live.
	Alive State = iota + 1
	// Suspect members did not respond to a probe. They still take part, and
	// have a few seconds to prove that they are alive.
	Suspect
	// Failed members stopped responding.
	Failed
	// Left members announced their departure, or have failed and were
	// dismissed; see [Node.Dismiss].
	Left
)

var states = []State{Alive, Suspect, Failed, Left}

// String returns the text form of s.
func (s State) String() string { return wire.State(s).String() }

// MarshalText returns the text form of s.
func (s State) MarshalText() ([]byte, error) { return marshalText(s, states) }

// UnmarshalText sets s to the state with the given text form.
func (s *State) UnmarshalText(text []byte) error { return unmarshalText(s, states, text) }

// constant is a type of constants with text forms.
type constant interface {
	comparable
	String() string
}

// marshalText returns the text form of c if it is one of the valid constants.
func marshalText[T constant](c T, valid []T) ([]byte, error) {
	if !slices.Contains(valid, c) {
		return nil, fmt.Errorf("swim: %v has no text form", c)
	}
	return []byte(c.String()), nil
}

// unmarshalText sets c to the valid constant with the given text form.
func unmarshalText[T constant](c *T, valid []T, text []byte) error {
	for _, v := range valid {
		if v.String() == string(text) {
			*c = v
			return nil
		}
	}
	return fmt.Errorf("swim: %q is not one of %v", text, valid)
}

// member converts a member of the node. It leaves out the credential, so that
// this cannot get into JSON or a log.
func member(m *wire.Member) Member {
	return Member{Name: m.Name, Addr: m.Addr, Meta: m.Meta, State: State(m.State), Epoch: m.Epoch}
}

func found(m wire.Member, ok bool) (Member, bool) { return member(&m), ok }

// stateSet is a set of states, one bit each.
type stateSet uint8

// setOf returns the given states, or those that take part if there are none.
func setOf(states []State) (set stateSet) {
	if len(states) == 0 {
		return 1<<Alive | 1<<Suspect
	}
	for _, s := range states {
		set |= 1 << s
	}
	return set
}

func (set stateSet) has(s wire.State) bool { return set&(1<<s) != 0 }

// list copies the members in the given states out of a borrowed list. It ends
// the use of that list.
func list(all *directory.List, states []State) []Member {
	defer all.Return()
	set, n := setOf(states), 0
	for state, count := range all.Counts() {
		if set.has(wire.State(state)) {
			n += count
		}
	}
	members := make([]Member, n)
	rest := members
	for m, state := range all.Identities() {
		// Field by field, so that no copy is made in between.
		if set.has(state) {
			to := &rest[0]
			to.Name, to.Addr, to.Meta, to.State, to.Epoch = m.Name, m.Addr, m.Meta, State(state), m.Epoch
			rest = rest[1:]
		}
	}
	return members
}

// iterate returns an iterator over the same members as list, at the time when
// the loop begins.
func iterate(borrow func() *directory.List, states []State) iter.Seq[Member] {
	set := setOf(states)
	return func(yield func(Member) bool) {
		all := borrow()
		for m, state := range all.Identities() {
			// A literal: then the compiler makes no copy of it, and the
			// loop takes a fifth of the time.
			if set.has(state) && !yield(Member{Name: m.Name, Addr: m.Addr, Meta: m.Meta, State: State(state), Epoch: m.Epoch}) {
				break
			}
		}
		// Not deferred, which would keep the loop from being inlined. After a
		// panic, the next change makes a needless copy.
		all.Return()
	}
}
