package swimtest

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/wire"
)

// TestDisseminator tests that a disseminator satisfies the contract of
// [swim.Disseminator]. Each call of newDisseminator makes the disseminator of
// another node.
//
// A disseminator may choose any order, and put fewer updates into a packet than
// fit, but it has to send each one [wire.Room.Limit] times. The suite ends with
// a small cluster.
func TestDisseminator(t *testing.T, newDisseminator func() swim.Disseminator) {
	runWatched(t, disseminatorSentences, always(newDisseminator))
}

const (
	saysDisseminatorAdd  = "Add queues an update and drops those that it supersedes; see wire.Supersedes."
	saysDisseminatorFill = "Fill appends updates that fit into room to dst, and counts each as sent once."
	saysDisseminatorSkip = "Skip updates that do not fit, and members that dst has an update about."
)

var disseminatorSentences = []sentence[func() swim.Disseminator]{
	{
		name:  "Add queues an update",
		says:  saysDisseminatorAdd,
		check: disseminatorQueues,
	},
	{
		name:  "Add drops superseded updates",
		says:  saysDisseminatorAdd,
		check: disseminatorReplaces,
	},
	{
		name:  "Add keeps updates of several accusers",
		says:  "If neither supersedes the other and From differs, keep both.",
		check: disseminatorKeepsAccusers,
	},
	{
		name:  "Add ignores an update that a queued one supersedes",
		says:  "If the queued update supersedes u, ignore u.",
		check: disseminatorIgnoresOld,
	},
	{
		name:  "Fill appends to dst",
		says:  saysDisseminatorFill,
		check: disseminatorAppends,
	},
	{
		name:  "Updates fit into the room",
		says:  saysDisseminatorFill,
		check: disseminatorFits,
	},
	{
		name:  "An update that does not fit is skipped",
		says:  saysDisseminatorSkip,
		check: disseminatorSkipsLarge,
	},
	{
		name:  "Fill counts each update as sent once",
		says:  saysDisseminatorFill,
		check: disseminatorCounts,
	},
	{
		name:  "Members that dst has an update about are skipped",
		says:  saysDisseminatorSkip,
		check: disseminatorSkipsKnown,
	},
	{
		name:  "A Limit below 1 sends nothing",
		says:  "If room.Limit is 0 or less, append nothing and keep the queue.",
		check: disseminatorObeysLimit,
	},
	{
		name:  "Forget drops all updates about a member",
		says:  "Forget drops all updates about the named member.",
		check: disseminatorForgets,
	},
	{
		name:  "Len returns the number of updates",
		says:  "Len returns the number of queued updates.",
		check: disseminatorLen,
	},
	{
		name:  "Memory is bounded",
		says:  "Bound the queue, and free the memory of the updates that you drop.",
		check: disseminatorIsBounded,
	},
	{
		name:  "No method blocks",
		says:  "No method may block, since the protocol waits for it.",
		check: disseminatorDoesNotBlock,
	},
	{
		name:  "Each field survives in each state",
		says:  "Return it unchanged in all its fields.",
		check: disseminatorPreserves,
		broad: true,
	},
	{
		name:  "Of any two updates the superseding one stays",
		says:  saysDisseminatorAdd,
		check: disseminatorOrders,
		broad: true,
	},
	{
		name:  "An update can be queued again",
		says:  "Remember nothing about updates that have left the queue: the node adds an update again if a member has missed it.",
		check: disseminatorQueuesAgain,
		broad: true,
	},
	{
		name:  "Each update is sent Limit times",
		says:  "Send each update room.Limit times and then drop it, unless it is superseded, forgotten or dropped for space before.",
		check: disseminatorReachesLimit,
		broad: true,
	},
	{
		name:  "The Limit can change",
		says:  "Drop an update as soon as its count has reached the present Limit.",
		check: disseminatorFollowsLimit,
		broad: true,
	},
	{
		name:  "New updates do not starve old ones",
		says:  "Choose any order, but let no update starve while newer ones arrive.",
		check: disseminatorIsFair,
		broad: true,
	},
	{
		name:  "A full queue drains",
		says:  "Len returns the number of queued updates.",
		check: disseminatorDrains,
		broad: true,
	},
	{
		name:  "The queue follows any sequence of calls",
		says:  saysDisseminatorFill,
		check: disseminatorFollowsCalls,
		broad: true,
	},
	valid(func(newDisseminator func() swim.Disseminator) any { return newDisseminator() }),
	worksInCluster(saysDisseminatorFill, installDisseminator),
}

func alive(name string, incarnation uint32) wire.Update {
	return wire.Update{Member: wire.Member{Name: name, Addr: "127.0.0.1:7946", Incarnation: incarnation, State: wire.Alive}}
}

func suspicion(name string, incarnation uint32, from string) wire.Update {
	u := alive(name, incarnation)
	u.State, u.From = wire.Suspect, from
	return u
}

// updateBytes is the Room.Size of these checks.
func updateBytes(u *wire.Update) int { return 10 + len(u.Name) }

func roomOf(bytes, limit int) wire.Room {
	return wire.Room{Bytes: bytes, Limit: limit, Size: updateBytes}
}

// wide is a room for all updates of a check.
const wide = 1 << 20

// texts returns a text for each update, sorted.
func texts(updates []wire.Update) []string {
	var all []string
	for _, u := range updates {
		all = append(all, fmt.Sprintf("%s %v %d by %q", u.Name, u.State, u.Incarnation, u.From))
	}
	slices.Sort(all)
	return all
}

// wantUpdates fails t if got does not have exactly the updates in want. Their
// order does not matter, and each may occur several times.
func wantUpdates(t testing.TB, when string, got []wire.Update, want ...wire.Update) {
	t.Helper()
	if got, want := slices.Compact(texts(got)), texts(want); !slices.Equal(got, want) {
		t.Errorf("%s: Fill returned %q, want %q", when, got, want)
	}
}

// packets returns the updates of several packets. A disseminator may put fewer
// updates in one packet than fit.
func packets(d swim.Disseminator) (updates []wire.Update) {
	for range 5 {
		updates = append(updates, d.Fill(nil, roomOf(wide, 9))...)
	}
	return updates
}

func disseminatorQueues(t testing.TB, newDisseminator func() swim.Disseminator) {
	d := newDisseminator()
	u := wire.Update{
		Member: wire.Member{
			Name: "a", Addr: "127.0.0.1:1", Meta: notText, Token: notText,
			Epoch: 1 << 63, Incarnation: 7, State: wire.Failed,
		},
		From: "b", Age: 60,
	}
	d.Add(u)
	if got := d.Fill(nil, roomOf(wide, 3)); len(got) != 1 || got[0] != u {
		t.Errorf("Fill returned %s, want %s", described(got...), described(u))
	}
}

func disseminatorReplaces(t testing.TB, newDisseminator func() swim.Disseminator) {
	newer := suspicion("a", 2, "x")
	newer.Epoch = 1
	for _, later := range []wire.Update{alive("a", 2), suspicion("a", 2, "z"), newer} {
		d := newDisseminator()
		d.Add(alive("b", 1))
		d.Add(suspicion("a", 1, "x"))
		d.Add(suspicion("a", 1, "y"))
		d.Fill(nil, roomOf(wide, 9))
		d.Add(later)
		wantUpdates(t, "after an update that supersedes two", packets(d), later, alive("b", 1))
	}
}

// disseminatorIgnoresOld adds the outdated updates that other members still
// send.
func disseminatorIgnoresOld(t testing.TB, newDisseminator func() swim.Disseminator) {
	left, restarted := alive("a", 5), alive("a", 1)
	left.State, restarted.Epoch = wire.Left, 1
	for _, newer := range []wire.Update{alive("a", 5), suspicion("a", 5, "x"), left, restarted} {
		d := newDisseminator()
		d.Add(newer)
		for _, late := range []wire.Update{alive("a", 4), suspicion("a", 4, "x"), suspicion("a", 4, "z")} {
			d.Add(late)
			wantUpdates(t, fmt.Sprintf("after %q and then %q", texts([]wire.Update{newer}), texts([]wire.Update{late})), packets(d), newer)
			d.Forget("a")
			d.Add(newer)
		}
	}
}

func disseminatorKeepsAccusers(t testing.TB, newDisseminator func() swim.Disseminator) {
	d := newDisseminator()
	updates := []wire.Update{suspicion("a", 1, "x"), suspicion("a", 1, "y"), suspicion("a", 1, "z")}
	for _, u := range updates {
		d.Add(u)
	}
	wantUpdates(t, "after three accusers", packets(d), updates...)
}

func disseminatorForgets(t testing.TB, newDisseminator func() swim.Disseminator) {
	d := newDisseminator()
	d.Forget("a") // has no effect
	for _, u := range []wire.Update{suspicion("a", 1, "x"), alive("b", 1), suspicion("a", 1, "y")} {
		d.Add(u)
	}
	d.Forget("a")
	if d.Len() != 1 {
		t.Errorf("Len is %d after Forget of one of two members, want 1", d.Len())
	}
	wantUpdates(t, "after Forget of a", d.Fill(nil, roomOf(wide, 9)), alive("b", 1))
	d.Add(suspicion("a", 1, "x"))
	wantUpdates(t, "after Forget and Add of a", packets(d), alive("b", 1), suspicion("a", 1, "x"))
}

func disseminatorLen(t testing.TB, newDisseminator func() swim.Disseminator) {
	d := newDisseminator()
	want := func(when string, n int) {
		t.Helper()
		if got := d.Len(); got != n {
			t.Errorf("Len is %d %s, want %d", got, when, n)
		}
	}
	want("before the first update", 0)
	d.Add(suspicion("a", 1, "x"))
	d.Add(suspicion("a", 1, "y"))
	d.Add(alive("b", 1))
	want("after three updates", 3)
	d.Add(alive("a", 2))
	want("after an update that supersedes two of them", 2)
	for range 100 {
		d.Fill(nil, roomOf(wide, 2))
	}
	want("after each update was sent as often as the limit allows", 0)
}

// disseminatorIsBounded adds updates about many members, and by many accusers
// of one, until at most two thirds of them are queued. It accepts any limit
// below 10,000 updates. It adds no more than it has to, since Add may take time
// in proportion to the queue.
func disseminatorIsBounded(t testing.TB, newDisseminator func() swim.Disseminator) {
	const step, last, textBytes = 500, 15_000, 4000
	for _, flood := range []struct {
		of     string
		update func(i int) wire.Update
	}{
		{"members", func(i int) wire.Update { return alive(fmt.Sprint("node-", i), 1) }},
		{"accusers of one member", func(i int) wire.Update { return suspicion("a", 1, fmt.Sprint("node-", i)) }},
	} {
		d, before, added := newDisseminator(), liveBytes(), 0
		addUpTo := func(total int) {
			for ; added < total; added++ {
				u := flood.update(added)
				u.From += strings.Repeat(" ", textBytes)
				d.Add(u)
			}
		}
		for added == 0 || added < last && d.Len() > added*2/3 {
			addUpTo(added + step)
		}
		if d.Len() >= added {
			t.Fatalf("after %d %s, all updates are queued; set a limit below 10,000, and drop some at it", added, flood.of)
		}
		// A slice that is cut at its front holds dropped updates until it
		// grows again. Only a leak keeps pace with further ones.
		for {
			grown, allowed := liveBytes()-before, added*textBytes*5/6
			if grown <= allowed {
				break
			}
			if added > last {
				t.Fatalf("after %d %s with %d bytes each, %d updates are queued in %d bytes, want at most %d; "+
					"remove a dropped update from each map and slice", added, flood.of, textBytes, d.Len(), grown, allowed)
			}
			addUpTo(min(2*added, last*4/3))
		}
		runtime.KeepAlive(d)
	}
}

// liveBytes returns the number of bytes of live memory.
func liveBytes() int {
	runtime.GC()
	runtime.GC() // a sync.Pool keeps its content through one collection
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int(m.HeapAlloc)
}

func disseminatorDoesNotBlock(t testing.TB, newDisseminator func() swim.Disseminator) {
	d := newDisseminator()
	calls := func() {
		for i := range 50 {
			d.Add(alive(fmt.Sprint("node-", i), 1))
			d.Fill(nil, roomOf(wide, 2))
			d.Forget(fmt.Sprint("node-", i/2))
			d.Len()
		}
	}
	runInBubble(t, func(t testing.TB) { wantNoWait(t, "a call", calls) })
}
