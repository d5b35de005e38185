package snapshot

import (
	"errors"
	"fmt"
	"hash/crc32"
)

// A node replaces only its own snapshot. The path may be mistyped, and so may the
// cluster or the name, so it looks at the file before each write:
//
//	no file, an empty one, its own    replace it
//	a damaged snapshot                set it aside, then replace it
//	that of another cluster or name   leave it, and keep a snapshot beside it
//	anything else, or unreadable      leave it, and keep none

const (
	// maxSnapshotLead is the maximum difference between the epoch in a snapshot
	// and the system's clock. A larger difference comes from a clock that was
	// wrong, and other members would not accept a higher epoch.
	maxSnapshotLead = 1 << 60
	// clockSet is in 2001. A clock before it has not been set since the
	// host started, and says nothing about an epoch.
	clockSet = 1e18
)

// place is the file that a node may replace.
type place struct {
	Past   // the usable part of the files there
	path   string
	damage error // why the file has to be set aside, or nil
	taken  error // why path is not the configured path, or nil
}

// findPlace returns the place for the snapshot of a node. now is its epoch, or
// the epoch by the clock before the node has started.
func findPlace(path, cluster, name string, now uint64) (place, error) {
	cluster = string([]rune(cluster)) // JSON replaces invalid UTF-8 in the same way
	first, err := readPlace(path, now)
	if err != nil || first.Name == "" || first.Cluster == cluster && first.Name == name {
		return first, err
	}
	// There is one such file for all names: a program may take a new name
	// at each start.
	p, err := readPlace(fmt.Sprintf("%s.%08x", path, crc32.Checksum([]byte(cluster), castagnoli)), now)
	switch {
	case p.Name != "" && p.Cluster != cluster:
		return place{}, fmt.Errorf("swim: %s is of the cluster %q", p.path, p.Cluster)
	case first.Cluster == cluster && p.Name != name && first.Epoch >= p.Epoch:
		p.Past = first.Past
	}
	p.taken = fmt.Errorf("it is of the member %q in the cluster %q, not of %q in %q", first.Name, first.Cluster, name, cluster)
	return p, err
}

func readPlace(path string, now uint64) (place, error) {
	p, err := readPast(path)
	if p.Epoch > max(now, clockSet)+maxSnapshotLead {
		err = fmt.Errorf("%w: its epoch %d comes from a clock that was wrong by years", errSnapshotDamaged, p.Epoch)
		p.Epoch = 0
	}
	if errors.Is(err, errSnapshotDamaged) {
		return place{Past: p, path: path, damage: err}, nil
	}
	return place{Past: p, path: path}, err
}
