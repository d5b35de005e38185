package scenario

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing/synctest"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/query"
	"github.com/swim-go/swim/registry"
)

const (
	// firstPublishingSeed is the first seed whose plan has registries.
	firstPublishingSeed = 10_000_000_000
	// sharedKeys is the number of keys that all processes write. Each also has
	// firstKey from before its start, so that no table is empty.
	sharedKeys, firstKey = 12, "first"
	// scarceBytes is Options.Bytes at scarcePlace.
	scarceBytes, scarcePlace = 150_000, 2
	// The limits that package registry documents.
	defaultBytes, maxValueBytes, entryOverhead = 64 << 20, 64 << 10, 64
)

// published has what a process did with its registry.
type published struct {
	limit     int      // Options.Bytes
	states    []table  // of its own table, by a model
	writes    []*write // all but the first have a step
	readings  map[string][]reading
	readies   []*readiness
	changes   []registry.Change
	mostBytes int
	// At the end, if it still ran:
	stats   registry.Stats
	entries []registry.Entry
}

// table has the call that has written the value of each key.
type table map[string]*call

type write struct {
	*call
	fits        bool
	model, read table // afterwards
}

// reading is a copy of a table that differs from the one before.
type reading struct {
	at       time.Duration
	table    table
	unlisted bool // the node did not list the process that has written it
}

// readiness is a call of Registry.Ready, and the tables when it returned.
type readiness struct {
	*call
	owners map[string]table
}

// publishing returns the plan of another seed, with writes around its faults.
func (g *generator) publishing() plan {
	base := firstLayeredSeed + g.seed%(firstColdSeed-firstLayeredSeed)
	if g.IntN(6) == 0 {
		base += firstColdSeed
	}
	g.plan = generate(base)
	for _, s := range g.steps {
		if !slices.Contains(callKinds, s.kind) {
			g.moments = append(g.moments, s.at, s.at+s.lasts)
		}
	}
	for range 4 + g.IntN(8) {
		s := step{at: g.moment(), kind: publish, a: g.few(), n: pick(g, 10, 10, 10, 200, 2000, 60_000)}
		if len(s.a) > 4 || g.places > 10 || g.layers["transport"] == "packets" {
			s.n = min(s.n, 2000)
		}
		if g.IntN(2) == 0 {
			s.every = pick(g, time.Millisecond, 30*time.Millisecond, time.Second, 5*time.Second)
			s.lasts = s.every * time.Duration(1+g.IntN(10))
		}
		g.add(s)
	}
	g.add(step{at: g.moment(), kind: ready, a: g.few()})
	return g.sorted()
}

// nest returns the delegate of a process. Queries and a registry, if the plan
// has any, wrap the user's delegate in either order.
func (r *run) nest(p *process, user swim.Delegate) swim.Delegate {
	if !slices.ContainsFunc(r.plan.steps, func(s step) bool { return s.kind == publish }) {
		p.queries = query.New(user)
		return p.queries.Delegate()
	}
	if p.limit, p.readings = defaultBytes, make(map[string][]reading); p.place == scarcePlace {
		p.limit = scarceBytes
	}
	defer r.follow(p)
	if p.id%2 == 0 {
		p.queries = query.New(user)
		p.registry = registry.New(p.queries.Delegate(), registry.Options{Bytes: p.limit})
		return p.registry.Delegate()
	}
	p.registry = registry.New(user, registry.Options{Bytes: p.limit})
	p.queries = query.New(p.registry.Delegate())
	return p.queries.Delegate()
}

// follow makes the first write of a process, and records its changes. Some
// processes read them slowly.
func (r *run) follow(p *process) {
	r.write(p, 0, []string{firstKey}, false)
	changes := p.registry.Changes(context.Background(), "")
	r.background.Go(func() {
		for c := range changes {
			r.locked(func() { p.changes = append(p.changes, c) })
			if p.id%3 == 1 {
				time.Sleep(20 * time.Millisecond)
			}
		}
	})
}

// publish makes one of several kinds of writes.
func (r *run) publish(p *process, bytes int) {
	random := rand.New(rand.NewPCG(uint64(p.id), uint64(len(p.writes))))
	var keys []string
	for _, i := range random.Perm(sharedKeys)[:[...]int{1, 1, 3, sharedKeys}[random.IntN(4)]] {
		keys = append(keys, fmt.Sprint("key-", i))
	}
	if random.IntN(20) == 0 {
		bytes = maxValueBytes + 1
	}
	r.write(p, bytes, keys, random.IntN(4) == 0)
}

func (r *run) write(p *process, bytes int, keys []string, remove bool) {
	w := &write{call: r.begin(p, "Publish", bytes), model: make(table)}
	if len(p.states) > 0 {
		w.model = maps.Clone(p.states[len(p.states)-1])
	}
	before, entries, value := maps.Clone(w.model), make(map[string]string), w.meta()
	for _, key := range keys {
		if entries[key], w.model[key] = value, w.call; remove {
			delete(w.model, key)
		}
	}
	var err error
	if remove {
		p.registry.Delete(keys...)
	} else if len(keys) == 1 {
		err = p.registry.Set(keys[0], value)
	} else {
		err = p.registry.SetAll(entries)
	}
	r.finish(w.call, err)
	if w.fits = remove || bytes <= maxValueBytes && w.model.bytes() <= p.limit; !w.fits {
		w.model = before
	}
	owner := p.name
	if p.node == nil {
		owner = ""
	}
	w.read = r.tablesOf(p)[owner]
	p.writes, p.states = append(p.writes, w), append(p.states, w.model)
}

func (t table) bytes() (n int) {
	for key, c := range t {
		n += len(key) + max(c.bytes, len("000000")) + entryOverhead
	}
	return n
}

// tablesOf returns the tables in a registry. A value that no call has written
// belongs to a call without a process.
func (r *run) tablesOf(p *process) map[string]table {
	r.mu.Lock()
	defer r.mu.Unlock()
	tables := make(map[string]table)
	for e := range p.registry.All("") {
		if tables[e.Owner] == nil {
			tables[e.Owner] = make(table)
		}
		tables[e.Owner][e.Key] = &call{by: new(record)}
		if id, err := strconv.Atoi(e.Value[:min(len(e.Value), 6)]); err == nil && id < len(r.calls) && len(e.Value) == max(r.calls[id].bytes, 6) {
			tables[e.Owner][e.Key] = r.calls[id]
		}
	}
	return tables
}

// readTables records the copies of a process.
func (r *run) readTables(p *process) {
	if p.registry == nil {
		return
	}
	synctest.Wait() // for the events of this moment
	p.mostBytes = max(p.mostBytes, p.registry.Stats().Bytes)
	tables := r.tablesOf(p)
	for owner := range p.readings {
		if tables[owner] == nil { // it was dropped
			tables[owner] = table{}
		}
	}
	for owner, t := range tables {
		now, before := reading{at: r.now(), table: t}, p.readings[owner]
		if m, ok := p.node.Member(owner); t[firstKey] != nil {
			r.locked(func() { now.unlisted = !ok || m.State > swim.Suspect || r.find(m) != t[firstKey].by })
		}
		if len(before) == 0 || now.unlisted || !maps.Equal(before[len(before)-1].table, t) {
			p.readings[owner] = append(before, now)
		}
	}
}

func (r *run) readLastTables(p *process) {
	if r.readTables(p); p.registry != nil {
		p.stats, p.entries = p.registry.Stats(), slices.Collect(p.registry.All(""))
	}
}

// awaitTables calls Registry.Ready, if the process has a registry.
func (r *run) awaitTables(p *process) {
	if p.registry == nil {
		return
	}
	ready := &readiness{call: r.begin(p, "Registry.Ready", 0)}
	p.readies = append(p.readies, ready)
	ctx, cancel := context.WithTimeout(context.Background(), callLimits[ready.method])
	r.background.Go(func() {
		defer cancel()
		err := p.registry.Ready(ctx)
		owners := r.tablesOf(p)
		r.locked(func() { ready.owners = owners })
		r.finish(ready.call, err)
	})
}
