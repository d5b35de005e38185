package faults

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/swimtest"
)

// diary notes the events of a node, most of them by kind and name.
type diary struct {
	mu     sync.Mutex
	events []string
}

func (d *diary) note(e swim.Event) {
	d.mu.Lock()
	defer d.mu.Unlock()
	entry := e.Kind.String()
	if e.Kind < swim.EventIsolated {
		entry += " " + e.Member.Name
	}
	d.events = append(d.events, entry)
}

func (d *diary) index(entry string) int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Index(d.events, entry)
}

// A node that is cut off is told so before it is told of failures, and when it is back.
// It is also told that the others declared it failed.
func TestCutOffIsTold(t *testing.T) {
	for _, size := range []int{2, 3, 10} {
		t.Run(fmt.Sprint(size, " members"), func(t *testing.T) {
			testenv.Virtual(t, func(t *testing.T) {
				diaries := make([]diary, size)
				c := swimtest.NewCluster(t, size, func(i int, cfg *swim.Config) {
					cfg.Delegate = swim.DelegateFuncs{Event: diaries[i].note}
				})
				time.Sleep(10 * time.Second)
				c.Network.Isolate(c.Nodes[0].Local().Addr)
				time.Sleep(45 * time.Second)
				own, other := &diaries[0], c.Nodes[1].Local().Name
				if i, f := own.index("isolated"), own.index("failed "+other); i < 0 || f < i {
					t.Errorf("cut off, it is told %v", own.events)
				}
				if c.Nodes[0].Majority(size) || size > 2 && !c.Nodes[1].Majority(size) {
					t.Error("the wrong side has the majority")
				}
				c.Network.Heal()
				time.Sleep(30 * time.Second)
				if own.index("reconnected") < 0 || own.index("declared-failed") < 0 {
					t.Errorf("after its return, it was told %v", own.events)
				}
				if size > 2 && diaries[1].index("declared-failed") >= 0 {
					t.Errorf("one of the majority was told %v", diaries[1].events)
				}
				if !sees(c.Nodes[0], size) || !c.Nodes[0].Majority(size) {
					t.Error("it does not see all others again")
				}
			})
		})
	}
}
