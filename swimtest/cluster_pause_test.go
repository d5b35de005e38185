package swimtest_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/swimtest"
)

// A paused node is silent, and notices the pause afterwards.
func TestPause(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := swimtest.NewCluster(t, 2, nil)
		c.Pause(0)
		c.Pause(1)
		c.Pause(1)
		synctest.Wait()
		before := c.Network.Stats()
		time.Sleep(time.Minute)
		if after := c.Network.Stats(); after != before || len(c.Running()) != 0 {
			t.Errorf("packets before %+v, after %+v; %d nodes run", before, after, len(c.Running()))
		}
		c.Resume(0)
		c.Resume(1)
		c.Resume(1)
		time.Sleep(time.Second)
		c.AwaitMembers()
		for _, n := range c.Nodes {
			if s := n.Stats(); s.Stalled < 58*time.Second {
				t.Errorf("%s noticed a pause of %v", n.Local().Name, s.Stalled)
			}
		}
	})
}

// A node that stays paused fails, and returns when it resumes.
func TestLongPause(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := swimtest.NewCluster(t, 5, nil)
		c.Pause(0)
		c.AwaitMembers()
		if m, _ := c.Nodes[1].Member("node-0"); m.State != swim.Failed {
			t.Errorf("the paused node is %v", m.State)
		}
		c.Start(nil)
		time.Sleep(time.Minute)
		c.Resume(0)
		c.AwaitMembers()
	})
}

func TestPausedNodesEnd(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := swimtest.NewCluster(t, 8, nil)
		c.Pause(0)
		time.Sleep(100 * time.Millisecond)
		began := time.Now()
		c.Kill(0)
		c.AwaitMembers()
		if took := time.Since(began); took > 500*time.Millisecond {
			t.Errorf("the kill of a paused node is known after %v", took)
		}
		c.Pause(0)
		c.Pause(1)
		time.Sleep(2 * time.Second)
		c.Vanish(1)
		c.Resume(1)
		c.AwaitMembers()
		c.Pause(2) // until the test ends
		time.Sleep(2 * time.Second)
	})
}
