// Package snapshot keeps the file of Config.Snapshot. It reads the directory of
// members, and touches neither the protocol nor the network.
package snapshot

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"
	"unicode/utf8"

	"github.com/swim-go/swim/internal/files"
	"github.com/swim-go/swim/internal/files/secret"
	"github.com/swim-go/swim/internal/node/directory"
	"github.com/swim-go/swim/internal/node/support"
	"github.com/swim-go/swim/wire"
)

const (
	// maxMembers is the maximum number of members in a snapshot. A larger cluster
	// is sampled: one member that responds is enough to find the others.
	maxMembers = 1024
	// writeDelay is the time that a change waits for others before the snapshot is
	// written, and writeInterval the minimum time between two writes. A failed
	// write is repeated at that interval.
	writeDelay    = time.Second
	writeInterval = 10 * time.Second
)

// Keeper writes the file when members change. The file's content may be
// outdated, so it is only used as a list of addresses to contact, and as a
// lower bound of the epoch.
type Keeper struct {
	*support.Env
	path      string
	directory *directory.Directory

	retries support.Retries
	state   atomic.Pointer[State] // apart from mu, which a hung disk holds
	// left has the elapsed time at which each former member has left, or 0
	// if this process has never listed it.
	left atomic.Pointer[map[string]time.Duration]

	mu      sync.Mutex
	last    Past // as read or written last
	failing bool
	written string // the path of the last write
	taken   error  // why written is not the configured path, or nil
}

// State is the result of the last write of the snapshot.
type State struct {
	Path string
	// Err is why the write has failed, and Taken why it went to another file.
	Err, Taken error

	members []Member
}

// Read returns the usable content of the snapshot at path. now is the epoch
// by the clock. The first write reports any problems.
func Read(path, cluster, name string, now uint64) Past {
	at, _ := findPlace(path, cluster, name, now)
	at.Cluster = cluster
	return at.Past
}

// New returns a Keeper that has written the file already, before the new epoch
// is announced: if the epoch was lost, the next process could use it again.
func New(e *support.Env, d *directory.Directory, path string, p Past) *Keeper {
	s := &Keeper{Env: e, path: path, directory: d, retries: make(support.Retries), last: p}
	s.state.Store(&State{members: p.Members})
	s.left.Store(new(map[string]time.Duration))
	s.save(false)
	return s
}

// Check returns the result of the last write. It first writes the file if that
// write has failed or test is set, unless ctx ends.
func (s *Keeper) Check(ctx context.Context, test bool) State {
	if test || s.state.Load().Err != nil {
		s.retries.Request(ctx)
	}
	return *s.state.Load()
}

// Members returns the remembered members. The caller must not change the slice.
func (s *Keeper) Members() []Member {
	if s == nil {
		return nil
	}
	return s.state.Load().members
}

// Sought returns the remembered members, without those that left more than
// forgetAfter ago: their hosts may have another use by now. The file does not
// tell when a member left, so that counts from the start of this node.
func (s *Keeper) Sought(forgetAfter time.Duration) []Member {
	if s == nil {
		return nil
	}
	left, earliest := *s.left.Load(), s.Elapsed()-forgetAfter
	return slices.DeleteFunc(slices.Clone(s.Members()), func(m Member) bool { return m.Former && !m.Failed && left[m.Name] < earliest })
}

// noteDepartures updates s.left for the members of the next snapshot.
func (s *Keeper) noteDepartures(members []Member) {
	before, left := *s.left.Load(), make(map[string]time.Duration)
	for _, m := range members {
		if !m.Former || m.Failed {
			continue
		}
		left[m.Name] = before[m.Name]
		for _, listed := range s.directory.Peers([]string{m.Name}) {
			left[m.Name] = s.Elapsed() - time.Since(listed.Since)
		}
	}
	s.left.Store(&left)
}

// Has reports whether a member in the snapshot has that name.
func (s *Keeper) Has(name string) bool {
	return slices.ContainsFunc(s.Members(), func(m Member) bool { return m.Name == name })
}

// Keep writes the file when members have changed, until the node closes, and
// then once more.
func (s *Keeper) Keep() {
	sub := s.directory.Subscribe()
	defer sub.Close()
	defer s.save(false)
	retry := func() { s.save(true) }
	for {
		if !s.failing { // only this goroutine changes it
			select {
			case <-s.Closing:
				return
			case <-sub.Wake():
			case done := <-s.retries:
				retry()
				close(done)
			}
		}
		for more := true; more; {
			_, more = sub.Next()
		}
		if !s.retries.Sleep(writeDelay, s.Closing, retry) {
			return
		}
		s.save(false)
		if !s.retries.Sleep(writeInterval-writeDelay, s.Closing, retry) {
			return
		}
	}
}

// save writes the file if something has changed, or always is set. A failure
// does not stop the node: it is counted, and logged once until a write
// succeeds.
func (s *Keeper) save(always bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	p := s.present()
	s.noteDepartures(p.Members)
	if p.equal(&s.last) && !s.failing && !always {
		return
	}
	s.last = p
	err := s.write()
	s.state.Store(&State{secret.HidePath(s.path), err, s.taken, s.last.Members})
	switch {
	case err == nil && s.failing:
		s.Log.Info("writing the snapshot works again", "path", s.written)
	case err == nil || s.failing:
	case errors.Is(err, errNoSnapshot):
		s.Log.Error("running without the snapshot: another file is at its path, and stays as it is", "path", s.path, "error", err,
			"remedy", "set Config.Snapshot to a path that nothing else uses")
	default:
		s.Log.Warn("writing the snapshot failed", "path", secret.HidePath(s.path), "error", err)
	}
	if s.failing = err != nil; s.failing {
		s.Counters.SnapshotErrors.Add(1)
	} else {
		s.Counters.Snapshots.Add(1)
	}
}

// write writes s.last to the place that this node may use.
func (s *Keeper) write() error {
	at, err := findPlace(s.path, s.last.Cluster, s.last.Name, s.last.Epoch)
	if err != nil {
		return err
	}
	if len(s.last.Members) == 0 && s.written == "" { // the file may not have been readable at the start
		s.last.Members = at.Members
	}
	aside := ""
	if at.damage != nil {
		if aside, err = files.SetAside(at.path); err != nil {
			return errors.Join(at.damage, err)
		}
	}
	if err := s.last.write(at.path); err != nil {
		return errors.Join(at.damage, at.taken, err)
	}
	if at.damage != nil {
		s.Log.Warn("set a damaged snapshot aside", "path", at.path, "kept", aside, "recovered", len(at.Members), "error", at.damage)
	}
	if at.taken != nil && at.path != s.written {
		s.Log.Error("the snapshot belongs to another node, and stays as it is", "path", s.path, "error", at.taken, "using", at.path,
			"remedy", "correct the cluster, name or path; if the change is intended, move the file in use to that path")
	}
	if s.written, s.taken = at.path, nil; at.taken != nil {
		s.taken = fmt.Errorf("%w; using %s", at.taken, at.path)
	}
	return nil
}

// present returns the content of the next snapshot: the live members, those that
// have failed or left, and then those that the node has forgotten. These stay
// until others take their places: however slowly a cluster is shut down, the last
// node still knows them all. There is room for as many as are live, so that a new
// member during a start displaces none.
func (s *Keeper) present() Past {
	self := s.directory.Local()
	var live, gone []Member
	listed, former := make(map[string]bool), make(map[string]bool)
	for _, m := range s.last.Members {
		former[m.Name] = m.Former
	}
	company := s.directory.Live() > 1
	for m := range s.directory.All() {
		listed[m.Name] = true
		switch kept := (Member{Name: m.Name, Addr: m.Addr, Epoch: m.Epoch}); {
		case m.Name == self.Name || !utf8.ValidString(m.Addr): // the file cannot hold it
		case m.State == wire.Alive || m.State == wire.Suspect:
			live = append(live, kept)
		case !s.directory.Dismissed(m.Name):
			kept.Former = m.State == wire.Left || company || former[m.Name]
			kept.Failed = kept.Former && m.State == wire.Failed
			gone = append(gone, kept)
		}
	}
	members := someOf(live, maxMembers)
	members = append(members, someOf(gone, maxMembers-len(members))...)
	most := min(max(len(s.last.Members), 2*len(live)), maxMembers)
	for _, m := range s.last.Members {
		if !listed[m.Name] && len(members) < most {
			members = append(members, m)
		}
	}
	return Past{Cluster: s.last.Cluster, Name: self.Name, Epoch: self.Epoch, Members: members}
}

// someOf returns up to n of the members, from the whole list: members with
// similar names are often in the same rack, and fail together.
func someOf(members []Member, n int) []Member {
	some := make([]Member, min(n, len(members)))
	for i := range some {
		some[i] = members[i*len(members)/len(some)]
	}
	return some
}
