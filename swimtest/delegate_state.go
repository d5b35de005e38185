package swimtest

import (
	"bytes"
	"testing"
	"testing/synctest"

	"github.com/swim-go/swim"
)

const saysMerge = "Merging has to give the same result in any order and any number of times."

var stateSentences = []sentence[delegates]{
	{
		name:   "MergeState accepts every state",
		says:   "MergeState merges the state of another member.",
		check:  delegateAcceptsStates,
		bubble: true,
	},
	{
		name:   "LocalState is small enough",
		says:   "LocalState returns the state, of at most [Limits.PayloadBytes].",
		check:  delegateStateIsSmall,
		bubble: true,
	},
	{
		name:   "Equal states are equal bytes",
		says:   "Equal states must be equal bytes.",
		check:  delegateStateIsStable,
		bubble: true,
	},
	{
		name:   "A state can be merged again",
		says:   saysMerge,
		check:  delegateMergesAgain,
		bubble: true,
	},
	{
		name:   "States can be merged in any order",
		says:   saysMerge,
		check:  delegateMergesInAnyOrder,
		bubble: true,
	},
}

// state returns a copy of LocalState, as a node takes one.
func (c *called) state(join bool) (state []byte) {
	c.t.Helper()
	c.call("LocalState", func() { state = bytes.Clone(c.Delegate.(swim.StateDelegate).LocalState(join)) })
	return state
}

// merge calls MergeState with a copy of state.
func (c *called) merge(state []byte, join bool) {
	c.t.Helper()
	c.call("MergeState", func() { c.Delegate.(swim.StateDelegate).MergeState(c.peer, bytes.Clone(state), join) })
}

// A faulty member may send any bytes as its state.
func delegateAcceptsStates(t testing.TB, newDelegate delegates) {
	c := openDelegate(t, newDelegate)
	for _, join := range []bool{true, false} {
		own := c.state(join)
		for _, p := range append(payloads(), own, own[:len(own)/2], append(bytes.Clone(own), own...), bytes.Repeat([]byte("x"), 1<<20)) {
			c.merge(p, join)
			c.state(join)
		}
	}
}

func delegateStateIsSmall(t testing.TB, newDelegate delegates) {
	const payloadBytes = 1 << 20 // the default of Limits.PayloadBytes
	c := openDelegate(t, newDelegate)
	for _, join := range []bool{true, false} {
		if n := len(c.state(join)); n > payloadBytes {
			t.Errorf("LocalState(%v) has %d bytes; the default of Limits.PayloadBytes is %d", join, n, payloadBytes)
		}
	}
}

func delegateStateIsStable(t testing.TB, newDelegate delegates) {
	c := openDelegate(t, newDelegate)
	for _, join := range []bool{true, false} {
		first := c.state(join)
		for range 20 { // the order of a map differs each time
			if again := c.state(join); !bytes.Equal(again, first) {
				t.Fatalf("LocalState returned %.60q, and then %.60q", first, again)
			}
		}
	}
}

func delegateMergesAgain(t testing.TB, newDelegate delegates) {
	all := openDelegates(t, newDelegate, 2)
	a, b := all[0], all[1]
	other := b.state(false)
	if len(other) == 0 {
		return // an empty state is not sent
	}
	a.merge(other, true)
	once := a.state(false)
	for range 3 {
		a.merge(other, false)
	}
	if again := a.state(false); !bytes.Equal(again, once) {
		t.Errorf("LocalState is %.60q after a state was merged, and %.60q after it was merged again", once, again)
	}
	a.merge(once, false)
	if own := a.state(false); !bytes.Equal(own, once) {
		t.Errorf("LocalState is %.60q, and %.60q after it was merged with itself", once, own)
	}
}

func delegateMergesInAnyOrder(t testing.TB, newDelegate delegates) {
	all := openDelegates(t, newDelegate, 3)
	states := make([][]byte, len(all))
	for i, c := range all {
		states[i] = c.state(false)
	}
	if bytes.Equal(states[0], states[1]) && bytes.Equal(states[1], states[2]) {
		t.Log("all delegates begin with the same state, so this proves little; let newDelegate give each another state")
	}
	for i, c := range all {
		for j := range all { // each delegate in another order
			if other := states[(i+j)%len(all)]; len(other) > 0 {
				c.merge(other, false)
			}
		}
	}
	synctest.Wait()
	first := all[0].state(false)
	for _, c := range all[1:] {
		if got := c.state(false); !bytes.Equal(got, first) {
			t.Fatalf("after merging the same states in another order, LocalState is %.60q and %.60q", first, got)
		}
	}
}
