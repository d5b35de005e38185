package scenario

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/testhook"
	"github.com/swim-go/swim/query"
	"github.com/swim-go/swim/registry"
	"github.com/swim-go/swim/security"
	"github.com/swim-go/swim/swimtest"
)

// process is one life of a member. Its record is guarded by run.mu. Only steps
// change life and pausedBy, so they read those without it.
type process struct {
	*record
	cluster  *swimtest.Cluster // of this node alone, to pause it
	node     *swim.Node
	queries  *query.Queries
	registry *registry.Registry // or nil
	socket   *socket
	machine  *testhook.Host
	snapshot string // its path, or ""

	pausedBy int           // the number of steps
	callback time.Duration // the duration of each
	closed   bool
	declared bool // it or another process has reported its failure
}

// place has all that outlasts a process.
type place struct {
	name    string
	host    *host
	keys    *security.Keyring
	disk    []byte        // the snapshot
	ahead   time.Duration // of its clock
	process *process      // or nil
}

// start starts a process at a place, unless one takes part there. Its seeds are
// those of the step, or else of the plan. Without snapshots, it gets any otherwise.
func (r *run) start(at int, s *step) *process {
	pl, how := &r.places[at], s.kind
	if old := r.processAt(at); old != nil {
		if old.survived() {
			return nil
		}
		r.crash(old, kill) // it is still leaving
	}
	if pl.name == "" {
		pl.name = fmt.Sprint("n", at)
	} else if how == startRenamed || how == startNew {
		pl.name, pl.disk = pl.name+"r", nil
	}
	if pl.host == nil || how == startMoved || how == startNew {
		pl.host = r.net.newHost(at)
	}
	socket, err := r.net.listen(pl.host)
	if err != nil {
		r.t.Fatal(err)
	}
	p := &process{socket: socket, cluster: r.clusters[len(r.all)], record: &record{
		id: len(r.all), place: at, name: pl.name, life: span{r.now(), never}, missed: make(map[*record]int),
	}}
	var early time.Duration
	if how == startEarly {
		early = s.lasts
	}
	r.equip(p, pl, early)
	testhook.Next.Store(p.machine)
	defer testhook.Next.Store(nil)
	delegate := r.nest(p, r.delegate(p))
	p.queries.Handle("echo", func(_ context.Context, _ swim.Member, payload []byte) ([]byte, error) {
		r.locked(func() { p.questions = append(p.questions, receipt{call: r.callWith(payload), at: r.now()}) })
		return payload, nil
	})
	cfg := swim.Config{Name: p.name, Delegate: delegate, Logger: r.logger(p), Snapshot: p.snapshot, Admit: r.admit(p)}
	switch {
	case r.plan.discover:
		cfg.Discover = func(context.Context) ([]string, error) { return r.addresses(), nil }
	case how == startBare:
	case s.b == nil && r.plan.seeds != nil:
		for _, seed := range r.plan.seeds {
			if h := r.places[seed].host; h != nil {
				p.seeds = append(p.seeds, h.addr)
			}
		}
	case s.b != nil || !r.plan.snapshots:
		p.seeds = r.addresses(s.b...)
		p.seeds = p.seeds[:min(len(p.seeds), maxSeeds)]
	}
	cfg.Seeds = p.seeds
	sought := r.sought(p)
	for _, q := range r.living() {
		if r.plan.discover || slices.Contains(p.seeds, q.socket.host.addr) || slices.Contains(sought, q) {
			p.known = append(p.known, q.record)
		}
	}
	if r.plan.sealed {
		cfg.Sealer = sealers[r.plan.layers["sealer"]](pl.keys)
	}
	if err := r.plan.layers.apply(&cfg, socket); err != nil {
		r.t.Fatal(err)
	}
	for _, setting := range r.plan.settings {
		set(&cfg, setting)
	}
	if r.configure != nil {
		r.configure(at, &cfg)
	}
	r.locked(func() { r.all, r.processes = append(r.all, p), append(r.processes, p.record) })
	p.cluster.Network = r.net.memory
	node := p.cluster.Start(func(_ int, to *swim.Config) { *to = cfg })
	r.locked(func() { p.node, pl.process = node, p })
	if r.isUnfit(p) {
		p.delayed = append(p.delayed, span{r.now(), r.now() + samplePeriod})
	}
	r.notePhase()
	r.awaitTables(p)
	events := p.node.Events(context.Background())
	r.background.Go(func() {
		for e := range events {
			r.noteEvent(p, e)
		}
	})
	return p
}

// processAt returns the process of a place, or nil.
func (r *run) processAt(place int) *process {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.places[place].process
}

// maxSeeds is the number of seeds of a process without Config.Discover.
const maxSeeds = 3

// addresses returns those of the processes that take part, at the given places
// or at any.
func (r *run) addresses(places ...int) (addrs []string) {
	for _, p := range r.living() {
		if places == nil || slices.Contains(places, p.place) {
			addrs = append(addrs, p.socket.host.addr)
		}
	}
	return addrs
}

// living returns the processes that have neither ended nor begun to leave.
func (r *run) living() (all []*process) {
	r.mu.Lock()
	defer r.mu.Unlock()
	all = make([]*process, 0, len(r.places))
	for i := range r.places {
		if p := r.places[i].process; p != nil && p.survived() {
			all = append(all, p)
		}
	}
	return all
}

func (r *run) logger(p *process) swim.Logger {
	if r.log == nil {
		return slog.New(slog.DiscardHandler)
	}
	return warnings{slog.New(slog.DiscardHandler), func(msg string, args []any) { r.logf("%v logs %q %v", p, msg, args) }}
}

// warnings passes on the warnings of a node.
type warnings struct {
	swim.Logger
	log func(msg string, args []any)
}

func (w warnings) Warn(msg string, args ...any) { w.log(msg, args) }

// find returns the process that a member stands for. The caller holds r.mu.
func (r *run) find(m swim.Member) *record {
	for _, p := range slices.Backward(r.all) {
		if p.name != m.Name {
			continue
		}
		if p.node != nil {
			p.noteEpoch(p.node.Local().Epoch)
		}
		if slices.Contains(p.epochs, m.Epoch) {
			return p.record
		}
	}
	return nil
}

func (r *run) noteEvent(p *process, e swim.Event) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if p.closed {
		return
	}
	about := r.find(e.Member)
	p.events = append(p.events, event{e, r.now(), about})
	if about != nil && (e.Kind == swim.EventFailed || e.Kind == swim.EventDeclaredFailed) {
		r.all[about.id].declared = true
	}
	if r.log != nil && r.now() >= 0 {
		r.logf("%v: %v %s %q %s", p, e.Kind, e.Member.Name, e.Reason, e.By)
	}
}

func (r *run) delegate(p *process) swim.Delegate {
	callback := func(note func()) {
		var takes time.Duration
		r.locked(func() { note(); takes = p.callback })
		if takes > 0 {
			time.Sleep(takes)
		}
	}
	receive := func(list *[]receipt, from swim.Member, payload []byte) {
		callback(func() {
			*list = append(*list, receipt{r.callWith(payload), r.now(), r.find(from)})
		})
	}
	return swim.DelegateFuncs{
		Start: func(n *swim.Node) { r.locked(func() { p.noteEpoch(n.Local().Epoch) }) },
		Event: func(e swim.Event) {
			callback(func() { p.callbacks = append(p.callbacks, event{Event: e, at: r.now()}) })
		},
		Message:   func(from swim.Member, payload []byte) { receive(&p.messages, from, payload) },
		Broadcast: func(from swim.Member, _ string, payload []byte) { receive(&p.heard, from, payload) },
		Missed: func(from swim.Member, count int) {
			r.logf("%v: missed %d of %s", p, count, from.Name)
			callback(func() { p.missed[r.find(from)] += count })
		},
	}
}

// crash ends a process without a last packet. If its host vanishes too, the
// others do not see that its streams end.
func (r *run) crash(p *process, how kind) {
	if how != kill {
		h := p.socket.host
		r.net.change(func() { h.down, h.unplugged, h.boot = true, how == unplug, h.boot+1 })
	}
	p.socket.crash()
	r.locked(func() { p.life.to = min(p.life.to, r.now()) })
	r.noteClosed(p)
	if p.pausedBy > 0 {
		r.locked(func() { p.pausedBy, p.pauses[len(p.pauses)-1].to = 0, r.now() })
		p.cluster.Resume(0) // without its socket, it tells no member anything
	}
	r.background.Go(func() { r.close(p) })
}

func (r *run) leave(p *process) {
	r.locked(func() { p.life.to = r.now() })
	c := r.begin(p, "Leave", 0)
	r.background.Go(func() {
		r.finish(c, p.node.Leave(context.Background()))
		r.close(p)
		r.noteClosed(p)
	})
}

func (r *run) close(p *process) {
	c := r.begin(p, "Close", 0)
	r.finish(c, p.node.Close())
}

func (r *run) noteClosed(p *process) {
	r.locked(func() {
		p.closed = true
		if pl := &r.places[p.place]; pl.process == p {
			pl.process, pl.disk = nil, p.readSnapshot()
		}
	})
	r.notePhase()
}

func (r *run) pause(p *process) {
	r.locked(func() { p.pausedBy++ })
	if p.pausedBy == 1 {
		r.locked(func() { p.pauses = append(p.pauses, span{r.now(), never}) })
		p.cluster.Pause(0)
		r.notePhase()
	}
}

func (r *run) resume(p *process) {
	if p.pausedBy == 0 { // it was killed meanwhile
		return
	}
	r.locked(func() { p.pausedBy-- })
	if p.pausedBy == 0 {
		r.locked(func() { p.pauses[len(p.pauses)-1].to = r.now() })
		p.cluster.Resume(0)
		r.notePhase()
	}
}
