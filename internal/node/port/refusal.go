package port

import (
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/net/netaddr"
	"github.com/swim-go/swim/internal/node/cause"
	"github.com/swim-go/swim/internal/node/ratelimit"
	"github.com/swim-go/swim/internal/node/support"
)

// Refusal is a source of rejected packets; see swim.Refusal.
type Refusal struct {
	From, Reason string
	Count        uint64
	Last         time.Time
	Gap          time.Duration // the longest time between two packets
}

// maxRefusals is the maximum number of sources that are remembered. The source
// that was silent for the longest time gives way, so that a flood from forged
// addresses takes no memory.
const maxRefusals = 32

// refusals remembers the sources of rejected packets. The counters say that a
// member has another key, and only this says which member.
type refusals struct {
	mu  sync.Mutex
	all []Refusal
	// checked has the number of checks under way for each address.
	checked map[string]int
}

// note records a rejected packet. The reason is the name of its counter.
func (r *refusals) note(from, reason string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	oldest := 0
	for i := range r.all {
		known := &r.all[i]
		if known.From == from && known.Reason == reason {
			known.Count++
			known.Gap = max(known.Gap, time.Since(known.Last))
			known.Last = time.Now()
			return
		}
		if known.Last.Before(r.all[oldest].Last) {
			oldest = i
		}
	}
	latest := Refusal{From: strings.Clone(from), Reason: reason, Count: 1, Last: time.Now()}
	if len(r.all) < maxRefusals {
		r.all = append(r.all, latest)
	} else {
		r.all[oldest] = latest
	}
}

// BeginCheck keeps the handshakes of a check from counting as attempts of the
// peer, until end is called. Otherwise each check would be the reason for the
// next.
func (p *Port) BeginCheck(addr string) (end func()) {
	r := &p.refusals
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.checked == nil {
		r.checked = make(map[string]int)
	}
	r.checked[addr]++
	return func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		if r.checked[addr]--; r.checked[addr] == 0 {
			delete(r.checked, addr)
		}
	}
}

// noteHandshake records a handshake that has failed because of a certificate.
func (r *refusals) noteHandshake(peer string) {
	r.mu.Lock()
	checked := r.checked[peer] > 0
	r.mu.Unlock()
	if !checked {
		r.note(netaddr.Host(peer), cause.BadCertificate)
	}
}

// Refusals returns the sources of rejected packets, the latest first.
func (p *Port) Refusals() []Refusal {
	r := &p.refusals
	r.mu.Lock()
	defer r.mu.Unlock()
	all := slices.Clone(r.all)
	slices.SortFunc(all, func(a, b Refusal) int { return b.Last.Compare(a.Last) })
	return all
}

// NoteRefusal records a source that the node or the transport of a guest has
// rejected.
func (p *Port) NoteRefusal(from, reason string) { p.refusals.note(from, reason) }

// sourceOf returns the source of a message: the address for packets, and the
// host for connections, of which each has another port.
func (p *Port) sourceOf(path *step.Path, from string) string {
	if path.Stream || p.layers.AnyPort {
		return netaddr.Host(from)
	}
	return from
}

// logRejections logs the connections that fail because of a certificate.
// Otherwise an expired certificate would look like a cut of the network.
func (p *Port) logRejections() {
	if p.layers.onRejection == nil {
		return
	}
	// Peers keep trying, so this has a limit of its own, with a slow clock:
	// after a burst, one record in ten seconds.
	const slower = 10
	limit := ratelimit.New(ratelimit.Limits{Source: unlimited, Total: ratelimit.Rate{PerSecond: 1, Burst: 20}})
	p.layers.onRejection(func(peer string, err error) {
		p.refusals.noteHandshake(peer)
		if limit.Allow(p.Elapsed()/slower, "") {
			p.Log.Warn("a certificate was rejected", "peer", peer, "error", support.Printable(err.Error()), "remedy",
				`check its expiry and authority, and both clocks; after "remote error" it is that of this node`)
		}
	})
}
