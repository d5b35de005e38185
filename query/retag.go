package query

import (
	"maps"
	"sync"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/tags"
)

const (
	// retagTime is the time for which askers may select a member by its former
	// tags.
	retagTime = time.Minute
	// maxRetagged is the maximum number of former tags that are remembered.
	// A question that selects by a further one waits for its timeout.
	maxRetagged = 1024
)

// tagChanges remembers which tags of this node have changed recently. An asker
// that has not heard of a change waits for this node, which has to refuse the
// question. The asker cannot just give up when it hears of the change: the
// function may be running, and may itself have changed the tag.
type tagChanges struct {
	mu      sync.Mutex
	meta    string
	changed map[tag]time.Time // by the former value
}

// update notes the changes since its last call.
func (c *tagChanges) update(node *swim.Node) {
	c.mu.Lock()
	defer c.mu.Unlock()
	meta := node.Local().Meta
	if meta == c.meta {
		return
	}
	maps.DeleteFunc(c.changed, func(_ tag, at time.Time) bool { return time.Since(at) > retagTime })
	before, after := tags.Decode(c.meta), tags.Decode(meta)
	for _, all := range []map[string]string{before, after} {
		for key := range all {
			if before[key] != after[key] && len(c.changed) < maxRetagged {
				c.changed[tag{key, before[key]}] = time.Now()
			}
		}
	}
	c.meta = meta
}

// mayHaveHad reports whether this node may recently have had all wanted tags.
func (c *tagChanges) mayHaveHad(wanted []tag) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, t := range wanted {
		if tags.Get(c.meta, t.key) != t.value && time.Since(c.changed[t]) > retagTime {
			return false
		}
	}
	return true
}
