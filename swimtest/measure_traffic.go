package swimtest

import (
	"context"
	"errors"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/tags"
)

// The phases of a measurement in which all members live.

const (
	// measuredLoss is the share of packets that the phase with loss drops.
	measuredLoss = 0.1
	// measuredDelay is the maximum delay in that phase. Streams in memory
	// lose nothing, so without a delay no timeout would be too short.
	measuredDelay = 25 * time.Millisecond
)

// sentBytes returns the mean number of bytes that the live nodes have sent.
func (m *measurement) sentBytes() float64 {
	var sum uint64
	for _, n := range m.live {
		s := n.Stats()
		sum += s.PacketBytesOut + s.StreamBytesOut
	}
	return float64(sum) / float64(len(m.live))
}

// idleBytes returns the bytes per member and second during one window.
func (m *measurement) idleBytes() float64 {
	began, before := time.Now(), m.sentBytes()
	m.sleep(m.window)
	return (m.sentBytes() - before) / time.Since(began).Seconds()
}

// unprobedSince returns the live nodes that have responded to no probe since
// began. In real time it returns none: the window is too short to tell.
func (m *measurement) unprobedSince(began time.Time) []*swim.Node {
	if !inBubble() {
		return nil
	}
	probed := make(map[string]bool)
	for _, n := range m.live {
		for _, p := range n.Peers() {
			probed[p.Name] = probed[p.Name] || p.Measured.After(began)
		}
	}
	unprobed := slices.DeleteFunc(slices.Clone(m.live), func(n *swim.Node) bool { return probed[n.Local().Name] })
	if len(unprobed) > 0 {
		m.notef("%d of %d members, such as %s, responded to no probe in %v",
			len(unprobed), len(m.live), unprobed[0].Local().Name, m.window)
	}
	return unprobed
}

// spread changes the metadata of some members. It returns the median time until
// all know, and the bytes per member and change beyond the idle rate.
func (m *measurement) spread(idleBytes float64) (time.Duration, float64) {
	m.t.Helper()
	var samples []time.Duration
	phase, before := time.Now(), m.sentBytes()
	for _, n := range m.choose(changedMembers, nil) {
		original := n.Local().Meta
		for _, change := range []func() error{
			func() error { return alterMeta(n) },
			func() error { return n.SetMeta(original) },
		} {
			began := time.Now()
			if err := change(); err != nil {
				m.t.Fatalf("Measure: changing the metadata of %s: %v", n.Local().Name, err)
			}
			self := n.Local()
			took := m.untilAll(began, self.Name, "change", func(seen swim.Member) bool { return seen.Meta == self.Meta })
			if took == Never {
				_ = n.SetMeta(original) // fails only if the node has stopped
				return Never, math.Inf(1)
			}
			samples = append(samples, took)
			m.calm() // the change is still being sent after all know it
		}
		if time.Since(phase) >= m.budget {
			break
		}
	}
	extra := m.sentBytes() - before - idleBytes*time.Since(phase).Seconds()
	return medianTime(samples), max(extra, 0) / float64(len(samples))
}

// alterMeta changes the metadata of n as little as possible, since selectors
// and Config.Admit may read it: tags get one more, and other text a space.
func alterMeta(n *swim.Node) error {
	meta := n.Local().Meta
	altered := meta + " "
	if meta == tags.Encode(tags.Decode(meta)) {
		altered = tags.Set(meta, "measure", tags.Get(meta, "measure")+"1")
	}
	err := n.SetMeta(altered)
	if _, full := errors.AsType[*swim.SizeError](err); full && meta != "" {
		return n.SetMeta(meta[:len(meta)-1])
	}
	return err
}

// falseFailures returns the number of live members that any other declares
// failed during one window with loss.
func (m *measurement) falseFailures() int {
	before := m.Network.Faults()
	defer m.Network.SetFaults(before)
	lossy := before
	lossy.Loss, lossy.MaxDelay = max(before.Loss, measuredLoss), max(before.MaxDelay, measuredDelay)
	m.Network.SetFaults(lossy)

	// A member that refutes at once is failed too briefly for polling.
	ctx, cancel := context.WithCancel(context.Background())
	var failed sync.Map
	var readers sync.WaitGroup
	for _, n := range m.live {
		events := n.Events(ctx)
		for member := range n.All(swim.Failed) {
			failed.Store(member.Name, true)
		}
		readers.Go(func() {
			for e := range events {
				if e.Kind == swim.EventFailed {
					failed.Store(e.Member.Name, true)
				}
			}
		})
	}
	m.sleep(m.window)
	cancel()
	readers.Wait()

	count := 0
	for _, n := range m.live {
		if _, ok := failed.Load(n.Local().Name); ok && n.Err() == nil {
			count++
		}
	}
	return count
}
