// Package jam compares both implementations over transports that wait for a
// vanished host, in virtual time. See the command jam of the folder above.
package jam

import (
	"flag"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	memberlist "github.com/swim-go/swim/memberlist/conformance/testdata/either"
)

var (
	size       = flag.Int("n", 9, "the number of members")
	trials     = flag.Int("trials", 100, "the number of runs of each cluster")
	watch      = flag.Duration("watch", 10*time.Minute, "the time from the fault to the kill")
	transport  = flag.String("transport", "writer", "writer, pool, blocking, lock or datagram")
	gone       = flag.Int("gone", 1, "the number of hosts that vanish")
	cut        = flag.Bool("cut", false, "those hosts run on behind a partition, which ends instead of the kill")
	lan        = flag.Bool("lan", false, "use the default timing instead of that of grafana/ckit")
	loss       = flag.Float64("loss", 0, "the share of packets that is lost")
	broadcasts = flag.Duration("broadcasts", 0, "the time between two broadcasts of each member, or 0 for none")
)

// member is a node with its program.
type member struct {
	*memberlist.Memberlist
	port    *port
	queue   memberlist.TransmitLimitedQueue
	dropped *atomic.Int64
}

func (*member) NotifyJoin(*memberlist.Node)          {}
func (*member) NotifyUpdate(*memberlist.Node)        {}
func (*member) NotifyAlive(*memberlist.Node) error   { return nil }
func (*member) NotifyMerge([]*memberlist.Node) error { return nil }
func (*member) NotifyConflict(_, _ *memberlist.Node) {}
func (*member) NodeMeta(int) []byte                  { return nil }
func (*member) NotifyMsg([]byte)                     {}
func (*member) LocalState(bool) []byte               { return nil }
func (*member) MergeRemoteState([]byte, bool)        {}

func (m *member) GetBroadcasts(overhead, limit int) [][]byte {
	return m.queue.GetBroadcasts(overhead, limit)
}

func (m *member) NotifyLeave(n *memberlist.Node) {
	if peer := m.port.network.ports[n.Address()]; m.port.reaches(peer) && !peer.ended() {
		m.dropped.Add(1)
	}
}

type broadcast struct{}

func (broadcast) Invalidates(memberlist.Broadcast) bool { return false }
func (broadcast) Message() []byte                       { return []byte("news") }
func (broadcast) Finished()                             {}

func (m *member) start(t *testing.T, name string, seed *port) {
	c := memberlist.DefaultLANConfig()
	c.Name, c.Transport, c.LogOutput = name, m.port, io.Discard
	c.EnableCompression = false // it takes most of the time of a run
	c.Delegate, c.Events, c.Merge, c.Alive, c.Conflict = m, m, m, m, m
	if !*lan {
		c.ProbeInterval, c.ProbeTimeout, c.TCPTimeout, c.DisableTcpPings = 5*time.Second, 2*time.Second, 2*time.Second, true
	}
	m.queue.NumNodes, m.queue.RetransmitMult = func() int { return *size }, c.RetransmitMult
	var err error
	if m.Memberlist, err = memberlist.Create(c); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = m.Shutdown() })
	if _, err := m.Join([]string{seed.addr.String()}); err != nil {
		t.Fatal(err)
	}
	go func() {
		for ; *broadcasts > 0 && !m.port.ended(); time.Sleep(*broadcasts) {
			m.queue.QueueBroadcast(broadcast{})
		}
	}()
}

// patience is the maximum time for a kill or a reunion to be known.
const patience = 4 * time.Minute

// await returns the seconds until each of the members lists just these.
func await(members []*member, most time.Duration) float64 {
	differs := func(m *member) bool {
		return m.NumMembers() != len(members) || slices.ContainsFunc(m.Members(), func(n *memberlist.Node) bool {
			peer := m.port.network.ports[n.Address()]
			return peer.ended() || !m.port.reaches(peer)
		})
	}
	began := time.Now()
	for slices.ContainsFunc(members, differs) && time.Since(began) < most {
		time.Sleep(100 * time.Millisecond)
	}
	return time.Since(began).Seconds()
}

// results has a value for each run.
type results struct{ packets, dials, known, queued, dropped, later sample }

// run adds a run. Members whose names begin with "a" run the original.
func (r *results) run(t *testing.T, initials string) {
	t.Cleanup(func() { time.Sleep(10 * time.Minute) }) // for pending timers
	n, all := &network{ports: map[string]*port{}}, make([]*member, *size)
	var dropped atomic.Int64
	for i := range all {
		all[i] = &member{port: n.listen(designs[*transport]), dropped: &dropped}
	}
	for i, m := range all {
		m.start(t, fmt.Sprintf("%c%d", initials[i%len(initials)], i), all[0].port)
		time.Sleep(rand.N(time.Second))
	}
	await(all, patience)
	time.Sleep(time.Minute + rand.N(30*time.Second))
	rand.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })

	rest, end := all[*gone:], time.Now().Add(*watch)
	for _, m := range all[:*gone] {
		if m.port.side.Store(1); !*cut {
			_ = m.Shutdown()
		}
	}
	r.known.add(await(rest, *watch))
	time.Sleep(time.Until(end))
	var queued int64
	for _, m := range rest {
		queued = max(queued, m.port.waiting.Load())
	}
	r.queued.add(float64(queued))
	r.packets.add(float64(n.packets.Load()))
	r.dials.add(float64(n.dials.Load()))

	if *cut {
		for _, m := range all {
			m.port.side.Store(0)
		}
		r.later.add(await(all, patience))
		time.Sleep(time.Minute) // for late verdicts
	} else {
		_ = rest[0].Shutdown()
		r.later.add(await(rest[1:], patience))
	}
	r.dropped.add(float64(dropped.Load()))
}

type sample []float64

func (s *sample) add(v float64) { *s = append(*s, v) }

func (s sample) String() string { return fmt.Sprintf("%.1f (%.0f)", s.mean(), slices.Max(s)) }

func (s sample) mean() (mean float64) {
	for _, v := range s {
		mean += v / float64(len(s))
	}
	return mean
}

// exceeds reports whether the mean is more than three standard errors above that
// of another sample. The original takes no seed, so chance must not fail a run.
func (s sample) exceeds(other sample) bool {
	var variance float64
	for _, one := range []sample{s, other} {
		mean := one.mean()
		for _, v := range one {
			variance += (v - mean) * (v - mean) / float64(len(one)*max(len(one)-1, 1))
		}
	}
	return s.mean()-other.mean() > 3*math.Sqrt(variance)
}

func TestJam(t *testing.T) {
	if _, ok := designs[*transport]; !ok || *trials < 1 || *gone < 0 || *gone >= *size || *size > 256 {
		t.Fatal("use a known transport, at least one trial, up to 256 members, and fewer that are gone")
	}
	t.Setenv("ORIGINAL", "a")
	later := "kill known, s"
	if *cut {
		later = "healed, s"
	}
	const row = "%-12v %16v %14v %14v %12v %15v %14v\n"
	fmt.Printf(row, "mean (max)", "packets in vain", "dials in vain", "known, s", "left queued", "living dropped", later)
	measure := func(name, initials string) (r results) {
		for range *trials {
			synctest.Test(t, func(t *testing.T) { r.run(t, initials) })
		}
		fmt.Printf(row, name, r.packets, r.dials, r.known, r.queued, r.dropped, r.later)
		return r
	}
	theirs := measure("memberlist", "a")
	for name, ours := range map[string]results{"mixed": measure("mixed", "ab"), "swim": measure("swim", "b")} {
		for what, worse := range map[string]bool{
			"packets in vain": ours.packets.exceeds(theirs.packets), "left queued": ours.queued.exceeds(theirs.queued),
			"living dropped": ours.dropped.exceeds(theirs.dropped), later: ours.later.exceeds(theirs.later),
		} {
			if worse {
				t.Errorf("%s: %q is above that of memberlist", name, what)
			}
		}
	}
}
