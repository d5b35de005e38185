package swimtest

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
)

func TestGoodDelegates(t *testing.T) {
	testenv.Long(t)
	for name, newDelegate := range map[string]delegates{
		"that does nothing": func() swim.Delegate { return swim.DelegateFuncs{} },
		"with all methods":  func() swim.Delegate { return newFaultyDelegate(nil) },
	} {
		t.Run(name, func(t *testing.T) { TestDelegate(t, newDelegate) })
	}
}

// faultyDelegate keeps a set of words that only grows, except for the given
// methods.
type faultyDelegate struct {
	swim.DelegateFuncs
	words  []string // sorted
	ping   func(member swim.Member, rtt time.Duration, payload []byte)
	local  func(join bool) []byte
	merge  func(state []byte)
	closed chan struct{}
}

func newFaultyDelegate(alter func(d *faultyDelegate)) *faultyDelegate {
	d := &faultyDelegate{words: []string{"word"}, closed: make(chan struct{})}
	if alter != nil {
		alter(d)
	}
	return d
}

func (d *faultyDelegate) Close() error { close(d.closed); return nil }

func (d *faultyDelegate) NotifyPing(member swim.Member, rtt time.Duration, payload []byte) {
	if d.ping != nil {
		d.ping(member, rtt, payload)
	}
}

func (d *faultyDelegate) LocalState(join bool) []byte {
	if d.local != nil {
		return d.local(join)
	}
	return []byte(strings.Join(d.words, " "))
}

func (d *faultyDelegate) MergeState(_ swim.Member, state []byte, _ bool) {
	if d.merge != nil {
		d.merge(state)
		return
	}
	d.add(state)
}

// add adds words, unless there are many.
func (d *faultyDelegate) add(state []byte) {
	for _, word := range strings.Fields(string(state)) {
		if at, ok := slices.BinarySearch(d.words, word); !ok && len(word) < 100 && len(d.words) < 100 {
			d.words = slices.Insert(d.words, at, word)
		}
	}
}

const (
	aNode  = "A node can call it"
	closes = "Its node can be closed at any time"
)

func TestBrokenDelegates(t *testing.T) {
	testenv.Long(t)
	like := func(alter func(d *faultyDelegate)) func(*testing.T) delegates {
		return always(func() swim.Delegate { return newFaultyDelegate(alter) })
	}
	sentences := slices.Concat(delegateSentences, pingSentences, stateSentences, nodeSentences)
	var others []string // all but the first
	for _, s := range sentences[1:] {
		others = append(others, s.name)
	}
	catches(t, sentences, false, []broken[delegates]{
		{
			fault: "it panics in NotifyStart", sentence: "NotifyStart returns", also: others,
			bind: like(func(d *faultyDelegate) { d.Start = func(*swim.Node) { panic("no") } }),
		},
		{
			fault: "it panics for a suspect", sentence: "NotifyEvent accepts every event", also: []string{aNode},
			bind: like(func(d *faultyDelegate) {
				d.Event = func(e swim.Event) {
					if e.Kind == swim.EventSuspected {
						panic("a suspect")
					}
				}
			}),
		},
		{
			fault: "it blocks for the second process of a member", sentence: "NotifyEvent accepts every event",
			bind: like(func(d *faultyDelegate) {
				d.Event = func(e swim.Event) {
					if e.Member.Epoch == 2 {
						<-d.closed
					}
				}
			}),
		},
		{
			fault: "it panics for an empty message", sentence: "NotifyMessage accepts every payload", also: []string{aNode},
			bind: like(func(d *faultyDelegate) {
				d.Message = func(_ swim.Member, payload []byte) { _ = payload[0] }
			}),
		},
		{
			fault: "it blocks for a long message", sentence: "NotifyMessage accepts every payload", also: []string{aNode},
			bind: like(func(d *faultyDelegate) {
				d.Message = func(_ swim.Member, payload []byte) {
					if len(payload) > 1000 {
						<-d.closed
					}
				}
			}),
		},
		{
			fault: "it panics for another process of its name", sentence: "NotifyEvent accepts every event", also: []string{aNode},
			bind: like(func(d *faultyDelegate) {
				d.Event = func(e swim.Event) {
					if e.Kind == swim.EventConflict {
						panic("another")
					}
				}
			}),
		},
		{
			fault: "it panics if it missed many broadcasts", sentence: "NotifyMissed accepts every count",
			bind: like(func(d *faultyDelegate) { d.Missed = func(_ swim.Member, count int) { _ = [1000]bool{}[count] } }),
		},
		{
			fault: "it panics without a payload", sentence: "NotifyPing accepts every response", also: []string{aNode},
			perhaps: []string{closes}, // it depends on the member that the node pings first
			bind: like(func(d *faultyDelegate) {
				d.ping = func(_ swim.Member, _ time.Duration, payload []byte) { _ = payload[0] }
			}),
		},
		{
			fault: "it divides by the round-trip time", sentence: "NotifyPing accepts every response", also: []string{aNode},
			perhaps: []string{closes}, // it depends on the member that the node pings first
			bind: like(func(d *faultyDelegate) {
				d.ping = func(_ swim.Member, rtt time.Duration, _ []byte) { _ = time.Second / rtt }
			}),
		},
		{
			fault: "it panics for an empty broadcast", sentence: "NotifyBroadcast accepts every payload", also: []string{aNode},
			bind: like(func(d *faultyDelegate) {
				d.Broadcast = func(_ swim.Member, _ string, payload []byte) { _ = payload[0] }
			}),
		},
		{
			fault: "it panics for a truncated state", sentence: "MergeState accepts every state",
			bind: like(func(d *faultyDelegate) {
				d.merge = func(state []byte) {
					if string(state) != string(d.LocalState(false)) {
						panic("no state")
					}
				}
			}),
		},
		{
			fault: "its state is too large", sentence: "LocalState is small enough", also: []string{aNode},
			bind: like(func(d *faultyDelegate) {
				d.local = func(bool) []byte { return bytes.Repeat([]byte("x"), 1<<20+1) }
			}),
		},
		{
			fault: "the order of its state differs each time", sentence: "Equal states are equal bytes",
			also: []string{"A state can be merged again"},
			bind: like(func(d *faultyDelegate) {
				asked := 0
				d.local = func(bool) []byte { asked++; return append([]byte("word"), byte(asked)) }
			}),
		},
		{
			fault: "merging again changes the state", sentence: "A state can be merged again",
			bind: like(func(d *faultyDelegate) {
				d.merge = func(state []byte) {
					if string(state) != "word" || len(d.words) > 3 {
						d.add(state)
						return
					}
					d.words = append(d.words, "word")
				}
			}),
		},
		{
			fault: "the last merged state wins", sentence: "States can be merged in any order",
			bind: func(*testing.T) delegates {
				made := 0
				return func() swim.Delegate {
					made++
					own := string(rune('a' + made%26))
					return newFaultyDelegate(func(d *faultyDelegate) {
						d.words = []string{own}
						d.merge = func(state []byte) { d.words = []string{string(state[:min(len(state), 100)])} }
					})
				}
			},
		},
		{
			fault: "it panics for a certain member", sentence: aNode,
			bind: like(func(d *faultyDelegate) {
				d.Event = func(e swim.Event) {
					if e.Member.Name == "node-2" {
						panic("not that one")
					}
				}
			}),
		},
		{
			fault: "it panics after many messages", sentence: closes,
			bind: like(func(d *faultyDelegate) {
				hellos := 0
				d.Message = func(_ swim.Member, payload []byte) {
					if string(payload) == "hello" {
						hellos++
					}
					if hellos > 10 {
						panic("too many")
					}
				}
			}),
		},
	})
}
