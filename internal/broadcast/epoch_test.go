package broadcast_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// With another epoch of this node, its numbers begin with 1 again: the others
// expect another process. What it has broadcast before still reaches them.
func TestBroadcastsOfANewEpochOfOurs(t *testing.T) {
	for _, quiet := range []time.Duration{0, time.Second, 9 * time.Second, 11 * time.Second, time.Minute, time.Hour} {
		b := newBench(t)
		b.meet("b", "c")
		var all []sent
		for seq := range 3 { // the second and third wait for the next round
			b.broadcast("chat", "", fmt.Appendf(nil, "1/%d", seq+1))
			all = append(all, b.until(b.now)...)
		}
		b.members.self.Epoch = 6
		all = append(all, b.until(b.now+quiet)...)
		b.broadcast("chat", "", []byte("6/1"))
		all = append(all, b.until(b.now+time.Second)...)
		var got []string
		for _, c := range passed(all)[addr("b")] {
			text := fmt.Sprintf("%d/%d", c.Epoch, c.Seq)
			if string(c.Payload) != text {
				t.Errorf("after %v: sent %q as number %s", quiet, c.Payload, text)
			}
			got = append(got, text)
		}
		slices.Sort(got)
		if got := slices.Compact(got); !slices.Equal(got, []string{"1/1", "1/2", "1/3", "6/1"}) {
			t.Errorf("after %v: sent %q", quiet, got)
		}
		b.until(b.now + 3*time.Hour) // the last epoch is forgotten after twice ForgetAfter
		if s := b.m.Stats(); s.Kept != 0 || b.m.Deadline() < b.now+time.Hour {
			t.Errorf("after %v: hours later there are %+v, and the next deadline is %v", quiet, s, b.m.Deadline()-b.now)
		}
	}
}

// A member that has missed the last broadcasts of an epoch gets them, although
// this node has another one now.
func TestBroadcastsOfTheLastEpochAreRepaired(t *testing.T) {
	b := newBench(t)
	b.meet("b")
	b.until(time.Minute)
	b.broadcast("chat", "", []byte("1"))
	b.broadcast("chat", "", []byte("2"))
	b.until(b.now + time.Second)
	b.members.self.Epoch = 2
	b.receive("b", wire.Message{Kind: protocol.Fetch, Broadcasts: []wire.Broadcast{know("self", 2, 1)}})
	if got := b.only(protocol.Fetched).Msg.Broadcasts; len(got) != 1 || got[0].Epoch != 1 || string(got[0].Payload) != "2" {
		t.Errorf("the response has %+v", got)
	}
	if b.m.Forged() {
		t.Error("its own broadcast was taken for forged")
	}
}

// A value of the last epoch must not arrive after that of the new one.
func TestKeysReplaceThoseOfTheLastEpoch(t *testing.T) {
	b := newBench(t)
	b.meet("b")
	b.until(time.Minute)
	b.broadcast("chat", "", nil)
	b.until(b.now)
	b.broadcast("chat", "k", []byte("old")) // waits for the next round
	b.members.self.Epoch = 2
	b.broadcast("chat", "k", []byte("new"))
	for _, c := range passed(b.until(b.now + time.Second))[addr("b")] {
		if string(c.Payload) == "old" {
			t.Errorf("sent %+v", c)
		}
	}
}

// Marks that differ make members compare lists again and again.
func TestMarksAgreeAfterANewEpoch(t *testing.T) {
	for _, between := range []time.Duration{0, 3 * time.Second, 9900 * time.Millisecond, time.Minute} {
		b, other := newBench(t), newBench(t)
		b.meet("other")
		other.members.self.Name = "other"
		other.meet("self")
		b.until(time.Minute)
		other.until(time.Minute)
		b.broadcast("chat", "", []byte("x"))
		other.push("self", spoken("self", 1))
		b.until(b.now + between)
		other.until(other.now + between)
		b.members.self.Epoch = 2
		other.change("self", 2, wire.Alive)
		b.compareMark("other", other.m.Mark())
		for range 3 {
			b.until(b.now + 10*time.Second)
			other.until(other.now + 10*time.Second)
		}
		if b.m.Mark() != other.m.Mark() {
			t.Errorf("new epoch after %v: half a minute later the marks are %d and %d", between, b.m.Mark(), other.m.Mark())
		}
	}
}

// After a rollback, members may have taken the last broadcasts for repetitions. The
// new epoch leaves a gap of their number.
func TestGapAfterARollback(t *testing.T) {
	b := newBench(t)
	b.meet("b")
	for _, channel := range []string{"chat", protocol.QuestionChannel, "chat"} {
		b.broadcast(channel, "", []byte("lost"))
	}
	b.until(b.now + time.Second)
	b.members.self.Epoch = 6
	b.m.RolledBack(b.now)
	b.broadcast("chat", "", []byte("next"))
	got := passed(b.until(b.now + time.Second))[addr("b")]
	if len(got) == 0 || got[0].Epoch != 6 || got[0].Seq != 3 {
		t.Errorf("sent %+v, want number 3 of epoch 6", got)
	}
}
