package scenario

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/swim-go/swim/internal/testhook"
)

// This file has the clock, the addresses and the disk below a process.

// equip prepares the machine of a process that is about to start. With early, the
// machine gets its address only after that time.
func (r *run) equip(p *process, pl *place, early time.Duration) {
	p.machine = new(testhook.Host)
	p.machine.Ahead.Store(int64(pl.ahead))
	own, comes := p.socket.host.addr, time.Now().Add(early)
	if early > 0 {
		p.socket.chosen = wrongAddr(p.place)
	}
	p.machine.Addrs = func() []string {
		if time.Now().Before(comes) {
			return nil
		}
		return []string{own}
	}
	if r.plan.snapshots { // of its own, since a killed node still writes it
		p.snapshot = filepath.Join(r.dir, fmt.Sprint(p.id))
		if err := os.WriteFile(p.snapshot, pl.disk, 0o600); err != nil {
			r.t.Fatal(err)
		}
	}
}

// wrongAddr returns the address that a process announces if it starts early.
func wrongAddr(place int) string { return fmt.Sprintf("192.168.0.%d:7946", place+1) }

// stepClock sets the error of the wall clock at a place.
func (r *run) stepClock(at int, ahead time.Duration) {
	p := r.processAt(at)
	if p != nil && ahead > r.places[at].ahead { // to the node, its machine has slept
		if r.stepped = r.now(); p.pausedBy == 0 {
			r.locked(func() { p.pauses = append(p.pauses, span{r.now(), r.now()}) })
		}
	}
	if p != nil {
		p.machine.Ahead.Store(int64(ahead))
		r.noteLeap(p, max(ahead-r.places[at].ahead, 0))
	}
	r.places[at].ahead = ahead
}

// noteLeap adds a step forward of the clock to the pending calls of a process.
func (r *run) noteLeap(p *process, leap time.Duration) {
	r.locked(func() {
		for _, c := range r.calls {
			if c.by == p.record && c.span.to >= r.now() {
				c.leap += leap
			}
		}
	})
}

// readSnapshot returns the present file of a process, or nil.
func (p *process) readSnapshot() []byte {
	data, _ := os.ReadFile(p.snapshot)
	return data
}

// remembered is a member in a snapshot.
type remembered struct {
	Name, Addr     string
	Former, Failed bool
}

func (p *process) remembers() []remembered {
	var past struct{ Members []remembered }
	_, body, _ := bytes.Cut(p.readSnapshot(), []byte("\n"))
	_ = json.Unmarshal(body, &past) // without a file there are none
	return past.Members
}

// sought returns the running processes that the snapshot of p leads it to.
func (r *run) sought(p *process) (found []*process) {
	past := p.remembers()
	for _, q := range r.living() {
		i := slices.IndexFunc(past, func(m remembered) bool { return m.Name == q.name && m.Addr == q.socket.host.addr })
		_, lists := q.node.Member(p.name)
		if i >= 0 && past[i].Former && !past[i].Failed && !r.seeksFormer(p, q.name) {
			continue
		}
		if i >= 0 && (!past[i].Former || lists || slices.ContainsFunc(q.remembers(), func(m remembered) bool { return m.Name == p.name })) {
			found = append(found, q)
		}
	}
	return found
}

// isUnfit reports whether a process announces a wrong address, is rejected, or has
// an epoch below that of another process with its name. Until that ends, it is as
// absent as one that delays its return.
func (r *run) isUnfit(p *process) bool {
	local := p.node.Local()
	r.mu.Lock()
	defer r.mu.Unlock()
	if p.noteEpoch(local.Epoch); local.Addr != p.socket.host.addr {
		p.wrong = span{p.life.from, r.now() + samplePeriod}
	}
	return local.Addr != p.socket.host.addr || r.isRejected(p.name) ||
		slices.ContainsFunc(r.processes, func(q *record) bool { return q != p.record && q.name == p.name && q.epoch >= p.epoch })
}

// noteEpoch records the present epoch of a process. The caller holds run.mu.
func (p *record) noteEpoch(epoch uint64) {
	if p.epoch = epoch; !slices.Contains(p.epochs, epoch) {
		p.epochs = append(p.epochs, epoch)
	}
}
