package swimtest

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/swim-go/swim"
)

// Report has the figures of [Cluster.Measure]. The minutes below are shortened
// to 300 probe intervals, or extended to 20; in real time they are two seconds.
//
// The figures have limits. Virtual time charges nothing for computing. Streams
// in memory lose nothing, so false failures are rarer than on a network that
// loses TCP segments too. All links are alike unless a test sets their faults,
// so the traffic that a selector saves between zones does not show.
type Report struct {
	// Spread, Kill and Vanish are the median times until all members know
	// of a change of metadata, of a killed process, and of a host that lost
	// power. Each is [Never] if one sample exceeded the time limit. Vanish
	// is [Unmeasured] unless all nodes are on Cluster.Network.
	//
	// For Spread, three members change their metadata and change it back,
	// one change at a time. For Vanish, members that responded to no probe
	// in the idle minute are taken first, since they could fail unnoticed;
	// a note in the log names one.
	Spread, Kill, Vanish time.Duration
	// IdleBytes is the number of bytes that a member sends per second
	// during a minute without changes. ChangeBytes is the number that it
	// sends in addition for each change, or +Inf if Spread is Never. Both
	// count packets and streams as the node passes them to its Transport,
	// so without the headers of the network or of TLS.
	IdleBytes, ChangeBytes float64
	// FalseFailures is the number of living members that were declared
	// failed during a minute with 10 % loss and delays of up to 25 ms. It
	// is -1 in real time, and unless all nodes are on Cluster.Network.
	FalseFailures int
}

// These values stand in a [Report] in place of a time. They are the longest
// durations, so they exceed any limit that a test sets.
const (
	// Never means that some member still did not know at the time limit.
	Never time.Duration = math.MaxInt64
	// Unmeasured means that the cluster does not allow the experiment.
	Unmeasured = Never - 1
)

const (
	// minMeasured is the minimum number of members. Two are ended, and a
	// verdict needs an accuser and a relay.
	minMeasured = 4
	// maxVictims is the number of members that are killed, and of those that
	// vanish, if that leaves half of the cluster. Otherwise it is 1.
	maxVictims = 3
	// changedMembers is the number of members that change their metadata.
	// Each changes it back, which is another sample.
	changedMembers = 3
	// pollPause is the minimum time between two looks at the members. Later
	// the pause is pollShare of the time waited, which bounds the error.
	pollPause, pollShare = 250 * time.Microsecond, 100
	// hopDelay is the delay of a network that has none. Without it news
	// would spread in no time, however many hops it takes.
	hopDelay = time.Millisecond
	// drainPause is the time between two looks at the queues of updates.
	drainPause = 100 * time.Millisecond
)

// schedule has the durations of a measurement.
type schedule struct {
	limit  time.Duration // until a sample counts as Never
	settle time.Duration // the maximum wait for a calm cluster
	window time.Duration // of the idle phase, and of that with loss
	budget time.Duration // after which a phase takes no further sample
}

// realSchedule keeps a measurement in real time to seconds.
var realSchedule = schedule{limit: 20 * time.Second, settle: 2 * time.Second, window: 2 * time.Second, budget: time.Second}

// virtualSchedule returns the schedule in a bubble. Time costs only the probes
// in it, so the window has a minimum and a maximum number of them.
func virtualSchedule(probe time.Duration) schedule {
	window := min(max(time.Minute, 20*probe), 300*probe)
	return schedule{limit: max(2*time.Minute, 60*probe), settle: window, window: window, budget: Never}
}

// Measure runs experiments on the running nodes, of which it needs four, and
// returns the figures. It logs the cause of each [Never].
//
// It kills three members and lets three vanish, or one each in a cluster of
// fewer than 12. They stay gone, so a second call measures a smaller cluster.
// Metadata and the faults of c.Network are afterwards as they were before, and
// those faults apply to all experiments. A network without a delay gets one of
// a millisecond meanwhile.
//
// In a bubble of testing/synctest the time limit of a sample is two minutes, or
// 60 probe intervals if that is longer. In real time it is 20 seconds, and
// Measure takes fewer samples.
func (c *Cluster) Measure() Report {
	c.t.Helper()
	report, notes := c.measure()
	for _, note := range notes {
		c.t.Log("Measure: " + note)
	}
	return report
}

// measurement is the state of one call of Measure.
type measurement struct {
	*Cluster
	schedule
	live  []*swim.Node
	notes []string
}

// measure returns the figures, and notes that explain them.
func (c *Cluster) measure() (Report, []string) {
	c.t.Helper()
	m := &measurement{Cluster: c, schedule: realSchedule, live: c.Running()}
	if len(c.paused) > 0 {
		c.t.Fatalf("Measure: %d nodes are paused; call Resume or Kill first", len(c.paused))
	}
	if len(m.live) < minMeasured {
		c.t.Fatalf("Measure: %d nodes are running, want at least %d; start more, since each call ends some",
			len(m.live), minMeasured)
	}
	if inBubble() {
		m.schedule = virtualSchedule(m.live[0].Timing().ProbeInterval)
	}
	absent := func(n *swim.Node) bool { return !listens(c.Network, c.addrs[m.index(n)]) }
	inMemory := !c.elsewhere && !slices.ContainsFunc(m.live, absent)
	victims := 1
	if len(m.live) >= 4*maxVictims {
		victims = maxVictims
	}

	if faults := c.Network.Faults(); faults.MaxDelay == 0 {
		defer c.Network.SetFaults(faults)
		faults.MinDelay = hopDelay
		c.Network.SetFaults(faults)
	}

	r := Report{Vanish: Unmeasured, FalseFailures: -1}
	m.calm()
	m.sleep(m.window / 6) // comparisons of member lists follow the joins
	began := time.Now()
	r.IdleBytes = m.idleBytes()
	unprobed := m.unprobedSince(began)
	r.Spread, r.ChangeBytes = m.spread(r.IdleBytes)
	if inMemory && inBubble() {
		r.FalseFailures = m.falseFailures()
	}
	r.Kill = m.detect("kill", m.choose(victims, unprobed), c.Kill)
	if inMemory {
		// A sample of the others would hide a member that is never probed.
		vanishing := unprobed[:min(victims, len(unprobed))]
		if len(vanishing) == 0 {
			vanishing = m.choose(victims, nil)
		}
		r.Vanish = m.detect("vanish", vanishing, c.Vanish)
	}
	return r, m.notes
}

func (m *measurement) index(n *swim.Node) int { return slices.Index(m.Nodes, n) }

func (m *measurement) notef(format string, args ...any) {
	m.notes = append(m.notes, fmt.Sprintf(format, args...))
}

// choose returns count live nodes, evenly spaced, and if possible none of
// spared.
func (m *measurement) choose(count int, spared []*swim.Node) []*swim.Node {
	from := slices.DeleteFunc(slices.Clone(m.live), func(n *swim.Node) bool { return slices.Contains(spared, n) })
	if len(from) < count {
		from = m.live
	}
	chosen := make([]*swim.Node, count)
	for i := range chosen {
		chosen[i] = from[(i+1)*len(from)/count-1]
	}
	return chosen
}

// sleep lets d pass, in steps that show Compare that the test is not stuck.
func (m *measurement) sleep(d time.Duration) {
	for ; d > 0; d -= drainPause {
		time.Sleep(min(d, drainPause))
		m.polls.Add(1)
	}
}

// calm waits until no node has updates to send or doubts about itself. A layer
// may keep that from happening, and is then measured as it is.
func (m *measurement) calm() {
	busy := func(n *swim.Node) bool {
		s := n.Stats()
		return s.Updates.Len > 0 || s.Suspect > 0 || s.Health > 0 || s.Delayed
	}
	for end := time.Now().Add(m.settle); time.Now().Before(end) && slices.ContainsFunc(m.live, busy); {
		m.sleep(drainPause)
	}
}

// untilAll returns the time from began until each live node has had a view of
// the named member that satisfies known. At the time limit it returns Never,
// and a note says that the remaining nodes did not see the given event.
func (m *measurement) untilAll(began time.Time, name, event string, known func(swim.Member) bool) time.Duration {
	waiting := slices.Clone(m.live)
	for {
		waiting = slices.DeleteFunc(waiting, func(n *swim.Node) bool {
			member, _ := n.Member(name)
			return known(member)
		})
		waited := time.Since(began)
		if len(waiting) == 0 {
			return waited
		}
		if first := waiting[0]; waited >= m.limit {
			m.notef("%d of %d members, such as %s, did not see %s %s within %v",
				len(waiting), len(m.live), first.Local().Name, name, event, m.limit)
			if err := first.Err(); err != nil {
				m.notef("%s has stopped: %v", first.Local().Name, err)
			}
			return Never
		}
		m.sleep(max(pollPause, waited/pollShare))
	}
}

// detect ends each victim in turn, and returns the median time until all others
// have declared it failed.
func (m *measurement) detect(verb string, victims []*swim.Node, end func(i int)) time.Duration {
	m.t.Helper()
	var samples []time.Duration
	for phase := time.Now(); len(victims) > 0 && time.Since(phase) < m.budget; victims = victims[1:] {
		victim, name := victims[0], victims[0].Local().Name
		m.calm()
		m.awaitWatches()
		// A victim that counts as failed already would be detected at once.
		alive := func(member swim.Member) bool { return member.State == swim.Alive }
		if m.untilAll(time.Now(), name, "alive before its "+verb, alive) == Never {
			return Never
		}
		m.live = slices.DeleteFunc(m.live, func(n *swim.Node) bool { return n == victim })
		began := time.Now()
		end(m.index(victim))
		gone := func(member swim.Member) bool { return member.State != swim.Alive && member.State != swim.Suspect }
		took := m.untilAll(began, name, "fail after its "+verb, gone)
		if took == Never {
			return Never
		}
		samples = append(samples, took)
	}
	return medianTime(samples)
}

// medianTime returns the median of at least one sample.
func medianTime(samples []time.Duration) time.Duration {
	slices.Sort(samples)
	return (samples[(len(samples)-1)/2] + samples[len(samples)/2]) / 2
}
