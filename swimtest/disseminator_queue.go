package swimtest

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/wire"
)

// maxIdleFills is the number of empty packets in a row after which a
// disseminator is taken to have nothing more to send.
const maxIdleFills = 5

// checkedQueue is a disseminator together with the updates that it should
// hold. Its methods fail the test for a result that breaks the contract.
type checkedQueue struct {
	t     testing.TB
	queue swim.Disseminator
	limit int
	sent  map[wire.Update]int // of the updates that are still to be sent
	// retired reports whether an update has reached the limit. Len may
	// count it until a later Fill.
	retired bool
}

func checkedWith(t testing.TB, d swim.Disseminator, limit int) *checkedQueue {
	return &checkedQueue{t: t, queue: d, limit: limit, sent: make(map[wire.Update]int)}
}

// fullBytes is a Room.Size that no estimate of a disseminator matches.
func fullBytes(u *wire.Update) int {
	return 30 + len(u.Name) + len(u.From) + 2*len(u.Meta) + len(u.Token)
}

func (q *checkedQueue) add(u wire.Update) {
	q.queue.Add(u)
	for old := range q.sent {
		switch {
		case old.Name != u.Name:
		case wire.Supersedes(&old.Member, &u.Member):
			return
		case wire.Supersedes(&u.Member, &old.Member):
			delete(q.sent, old)
		}
	}
	q.sent[u] = 0
}

func (q *checkedQueue) forget(name string) {
	q.queue.Forget(name)
	maps.DeleteFunc(q.sent, func(u wire.Update, _ int) bool { return u.Name == name })
}

// fill returns the number of updates that Fill appends to dst.
func (q *checkedQueue) fill(dst []wire.Update, bytes int) int {
	known := slices.Clone(dst)
	packet := q.queue.Fill(dst, wire.Room{Bytes: bytes, Limit: q.limit, Size: fullBytes})
	if len(packet) < len(known) || !slices.Equal(packet[:len(known)], known) {
		q.t.Fatalf("Fill returned %q for a dst of %q", texts(packet), texts(known))
	}
	added, taken := packet[len(known):], 0
	for i, u := range added {
		sent, queued := q.sent[u]
		switch taken += fullBytes(&u); {
		case !queued:
			q.t.Fatalf("Fill returned %s, which is altered, superseded, forgotten or beyond the Limit of %d; queued are %s", described(u), q.limit, q.about(u.Name))
		case slices.Contains(added[:i], u):
			q.t.Fatalf("Fill returned %s twice for one packet", described(u))
		case slices.ContainsFunc(known, func(k wire.Update) bool { return k.Name == u.Name }):
			q.t.Fatalf("Fill returned %s, but dst had an update about that member", described(u))
		case taken > bytes:
			q.t.Fatalf("Fill returned %d bytes of updates by Room.Size, for a room of %d", taken, bytes)
		}
		if q.sent[u] = sent + 1; sent+1 >= q.limit {
			delete(q.sent, u)
			q.retired = true
		}
	}
	clear(packet) // a node uses the memory again
	return len(added)
}

// described returns the fields of updates as printable text.
func described(updates ...wire.Update) string {
	all := make([]string, len(updates))
	for i, u := range updates {
		all[i] = fmt.Sprintf("%.300q", fmt.Sprintf("%+v", u))
	}
	return cmp.Or(strings.Join(all, ", "), "nothing")
}

// about describes the queued updates about a member.
func (q *checkedQueue) about(name string) (all []string) {
	for u := range q.sent {
		if u.Name == name {
			all = append(all, described(u))
		}
	}
	return all
}

func (q *checkedQueue) wantLen() {
	if n := q.queue.Len(); n < len(q.sent) || n > len(q.sent) && !q.retired {
		q.t.Fatalf("Len is %d with %d updates that are still to be sent", n, len(q.sent))
	}
}

// drain fills packets of the given size until all updates are sent. A node
// calls Fill only while Len is above 0.
func (q *checkedQueue) drain(bytes int) {
	for idle := 0; idle < maxIdleFills && q.queue.Len() > 0; idle++ {
		if q.fill(nil, bytes) > 0 {
			idle = -1
		}
	}
	for u, sent := range q.sent {
		q.t.Fatalf("%s of %d bytes was sent %d times in rooms of %d, with a Limit of %d", described(u), fullBytes(&u), sent, bytes, q.limit)
	}
	if n := q.queue.Len(); n != 0 {
		q.t.Fatalf("Len is %d after all updates were sent", n)
	}
	q.retired = false
}

// disseminatorPreserves queues each value of each field, as a new update and in
// place of an older one.
func disseminatorPreserves(t testing.TB, newDisseminator func() swim.Disseminator) {
	keeps := keepsCause(t, func(u wire.Update) []wire.Update {
		d := newDisseminator()
		d.Add(u)
		return packets(d)
	})
	q := checkedWith(t, newDisseminator(), 2)
	for m := range valueSamples {
		for _, u := range m.Updates {
			if !keeps {
				u.Cause = 0
			}
			q.add(u)
			q.drain(wide)
			q.forget(u.Name)
			old := wire.Update{Member: wire.Member{Name: u.Name, Addr: " old", Meta: "old", Token: "old", State: wire.Alive}, From: "old", Age: 1}
			if keeps {
				old.Cause = wire.Paused
			}
			if wire.Supersedes(&u.Member, &old.Member) {
				q.add(old)
				q.fill(nil, wide)
				q.add(u)
				q.drain(wide)
				q.forget(u.Name)
			}
		}
	}
}

// disseminatorOrders tries each pair of claims that wire.Supersedes tells apart.
func disseminatorOrders(t testing.TB, newDisseminator func() swim.Disseminator) {
	var claims []wire.Member
	for _, epoch := range []uint64{1, 1 << 63, 1<<63 + 1} {
		for _, incarnation := range []uint32{0, 1, 1<<32 - 1} {
			for _, state := range states {
				claims = append(claims, wire.Member{Addr: "a", Epoch: epoch, Incarnation: incarnation, State: state})
			}
		}
	}
	claims = append(claims,
		wire.Member{Addr: "b", Epoch: 1, State: wire.Alive},
		wire.Member{Addr: "a", Meta: "m", Epoch: 1, State: wire.Alive},
		wire.Member{Addr: "a", Token: "t", Epoch: 1, State: wire.Alive})
	q := checkedWith(t, newDisseminator(), 2)
	for i, first := range claims {
		for j, second := range claims {
			if i != j {
				name := fmt.Sprintf("node-%d-%d", i, j)
				first.Name, second.Name = name, name
				q.add(wire.Update{Member: first})
				q.add(wire.Update{Member: second})
				q.drain(wide)
			}
		}
	}
}

// disseminatorQueuesAgain repeats an update that has been sent, as a node does
// for a member that has missed it. After Forget, an earlier one is news too.
func disseminatorQueuesAgain(t testing.TB, newDisseminator func() swim.Disseminator) {
	q := checkedWith(t, newDisseminator(), 3)
	for _, state := range states {
		u := alive("a", 5)
		u.State = state
		for range 2 {
			q.add(u)
			q.drain(wide)
		}
		q.add(u)
		q.forget("a")
		q.add(alive("a", 1))
		q.drain(wide)
	}
}

// disseminatorReachesLimit queues updates of all states and sizes, up to one
// that fills a packet exactly.
func disseminatorReachesLimit(t testing.TB, newDisseminator func() swim.Disseminator) {
	const packetBytes = 1400
	for _, limit := range []int{1, 2, 9, 30, 300} {
		q := checkedWith(t, newDisseminator(), limit)
		for i := range 12 {
			u := alive(fmt.Sprint("node-", i), 1)
			u.State = states[i%len(states)]
			u.Meta = strings.Repeat("m", []int{0, 200, 600}[i%3])
			if i%3 == 2 {
				u.Token = strings.Repeat("t", packetBytes-fullBytes(&u))
			}
			q.add(u)
		}
		q.drain(packetBytes)
	}
}

// disseminatorFollowsLimit changes the Limit as a node does with the size of
// its cluster, and when updates are rare.
func disseminatorFollowsLimit(t testing.TB, newDisseminator func() swim.Disseminator) {
	for _, later := range []int{1, 3, 4, 12} {
		q, u := checkedWith(t, newDisseminator(), 6), alive("a", 1)
		q.add(u)
		for i := 0; i < 4*maxIdleFills && q.sent[u] < 3; i++ {
			q.fill(nil, wide)
		}
		// It may notice a lower Limit only after it has sent the update.
		if q.limit = later; later <= 3 {
			q.fill(nil, wide)
			clear(q.sent)
		}
		q.drain(wide)
	}
}

// disseminatorIsFair adds an update for every second packet, which has room for
// all.
func disseminatorIsFair(t testing.TB, newDisseminator func() swim.Disseminator) {
	const backlog, fills = 10, 200
	q := checkedWith(t, newDisseminator(), 3)
	for i := range backlog {
		q.add(alive(fmt.Sprint("old-", i), 1))
	}
	for i := range fills {
		if i%2 == 0 {
			q.add(alive("new", uint32(i)))
		}
		q.fill(nil, wide)
	}
	for u, sent := range q.sent {
		if sent == 0 && u.Name != "new" {
			t.Fatalf("an update was in none of %d packets with room for all, while newer ones came", fills)
		}
	}
}

// disseminatorDrains overflows the queue. It may drop any updates, but Len has
// to count the rest, and the queue has to work afterwards.
func disseminatorDrains(t testing.TB, newDisseminator func() swim.Disseminator) {
	const most, more = 10_000, 100
	d, added := newDisseminator(), 0
	for ; added < most && added-d.Len() < more; added++ {
		d.Add(alive(fmt.Sprint("node-", added), 1))
	}
	queued, sent := d.Len(), 0
	for idle := 0; idle < maxIdleFills && sent <= added; idle++ {
		if n := len(d.Fill(nil, roomOf(wide, 1))); n > 0 {
			sent, idle = sent+n, -1
		}
	}
	if sent != queued {
		t.Fatalf("after updates about %d members Len was %d, but Fill returned %d with a Limit of 1", added, queued, sent)
	}
	q := checkedWith(t, d, 2)
	q.add(alive("later", 1))
	q.drain(wide)
}

// disseminatorFollowsCalls makes random calls. Names resemble each other, and
// members are the accusers of others. At most 12 updates are queued.
func disseminatorFollowsCalls(t testing.TB, newDisseminator func() swim.Disseminator) {
	names, rng := []string{"node-1", "node-10", "Node-1", "a-node-1"}, seeded(1)
	for _, limit := range []int{2, 5, 100} {
		q := checkedWith(t, newDisseminator(), limit)
		for step := range 1000 {
			name := names[rng.IntN(len(names))]
			switch rng.IntN(6) {
			case 0:
				q.forget(name)
			case 1, 2:
				u := alive(name, uint32(step))
				u.State, u.Meta = states[rng.IntN(len(states))], strings.Repeat("m", rng.IntN(100))
				if u.State != wire.Suspect {
					q.add(u)
					break
				}
				for _, i := range rng.Perm(len(names))[:1+rng.IntN(3)] {
					u.From = names[i]
					q.add(u)
					q.fill(nil, rng.IntN(300))
				}
			case 3:
				q.fill([]wire.Update{alive("other", 0), alive(name, 0)}, rng.IntN(600))
			default:
				q.fill(nil, rng.IntN(600))
			}
			if q.wantLen(); step%50 == 49 {
				q.drain(wide)
			}
		}
	}
}
