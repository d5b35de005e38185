package ledger

import (
	"cmp"
	"sync"
	"time"
)

const (
	// maxEntries is the maximum size of each of the two generations of a table.
	maxEntries = 4096
	// maxHold is the time after which a packet that has not come out of the
	// wrapper counts as dropped, so that another peer can use its address.
	maxHold = 10 * time.Second
)

// table has names by the hash of a packet or an address. When the young
// generation is full, it replaces the old one.
type table struct {
	mu         sync.Mutex
	young, old map[uint64]entry
	born       time.Time

	repeats bool // the wrapper has returned more than it got, so held proves nothing
	forgot  bool // an entry was dropped that the wrapper may still hold
}

type entry struct {
	name      string
	held      int           // the number of notes that were not taken yet
	noted     time.Duration // the last one, since table.born
	contested time.Duration // until then, the wrapper may hold one with another name
}

func (t *table) mayHold(e entry) bool { return e.held > 0 || t.repeats }

func (t *table) note(key uint64, name string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	e, known := t.young[key]
	if !known {
		e, known = t.old[key]
		delete(t.old, key)
		t.makeRoom()
	}
	switch {
	case !known || !t.mayHold(e):
		e.contested = 0
	case e.name != name:
		e.contested = e.noted + maxHold
	}
	t.young[key] = entry{name, e.held + 1, time.Since(t.born), e.contested}
}

func (t *table) makeRoom() {
	if t.young == nil {
		t.young, t.old, t.born = make(map[uint64]entry), make(map[uint64]entry), time.Now()
	}
	if len(t.young) < maxEntries {
		return
	}
	for _, e := range t.old {
		t.forgot = t.forgot || t.mayHold(e)
	}
	clear(t.old)
	t.young, t.old = t.old, t.young
}

// holds reports whether a wrapper may be about to return a key.
func (t *table) holds(key uint64) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	e := cmp.Or(t.young[key], t.old[key])
	return e.held > 0 && time.Since(t.born) < e.noted+maxHold
}

// finding is what the tables of a Set say about one key.
type finding struct {
	name  string
	found bool
	// forgotten reports that a flood may have displaced the key, which must not
	// turn the check off.
	forgotten bool
}

// take adds the name for a key to f, and counts one note as returned.
func (t *table) take(key uint64, f *finding) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, generation := range [...]map[uint64]entry{t.young, t.old} {
		e, ok := generation[key]
		if !ok {
			continue
		}
		if time.Since(t.born) < e.contested || f.found && f.name != e.name {
			f.name = Unverified
		} else {
			f.name = e.name
		}
		f.found, t.repeats = true, t.repeats || e.held == 0
		e.held = max(e.held-1, 0)
		generation[key] = e
		return
	}
	f.forgotten = f.forgotten || t.forgot
}
