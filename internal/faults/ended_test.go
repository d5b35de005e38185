package faults

import (
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/swimtest"
)

// A member is cut off while another one broadcasts and then ends, as in a
// rolling update. It gets those broadcasts or is told of the gap. A member that
// joins later is told of none.
func TestGapsOfEndedProcesses(t *testing.T) {
	testenv.Long(t)
	for _, how := range []string{"leaves", "is killed", "restarts"} {
		for _, away := range testenv.Sample([]time.Duration{3 * time.Second, 25 * time.Second, 90 * time.Second}) {
			for cutOff := 1; cutOff <= 2; cutOff++ {
				for earlier := range 2 {
					t.Run(fmt.Sprint(how, " ", away, cutOff, earlier), func(t *testing.T) {
						testenv.Virtual(t, func(t *testing.T) { gapOfEnded(t, how, away, cutOff, earlier) })
					})
				}
			}
		}
	}
}

func gapOfEnded(t *testing.T, how string, away time.Duration, cutOff, earlier int) {
	var heard, missed [6]atomic.Int64
	configure := func(i int, cfg *swim.Config) {
		quiet(i, cfg)
		cfg.Delegate = swim.DelegateFuncs{
			Broadcast: func(swim.Member, string, []byte) { heard[i].Add(1) },
			Missed:    func(_ swim.Member, n int) { missed[i].Add(int64(n)) },
		}
	}
	c := swimtest.NewCluster(t, 5, configure)
	broadcast := func(count int) {
		for range count {
			if err := c.Nodes[1].Broadcast(t.Context(), "keys", []byte("x")); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(time.Second)
	}
	time.Sleep(15 * time.Second)
	broadcast(earlier)
	c.Network.Partition([]string{"node-5", "node-0", "node-1", "node-2", "node-3"}[:6-cutOff], []string{"node-4", "node-3"}[:cutOff])
	broadcast(5)
	if how == "leaves" {
		_ = c.Nodes[1].Leave(t.Context()) // the other side cannot confirm
	}
	c.Kill(1)
	c.Start(configure)
	if how == "restarts" {
		c.Start(func(i int, cfg *swim.Config) { quiet(i, cfg); cfg.Name = "node-1" })
	}
	time.Sleep(away)
	c.Network.Heal()
	c.AwaitMembers()
	time.Sleep(30 * time.Second)
	for _, i := range []int{0, 2, 3, 4} {
		if got, told := heard[i].Load(), missed[i].Load(); int(got+told) != earlier+5 {
			t.Errorf("of %d broadcasts node-%d got %d and was told of %d", earlier+5, i, got, told)
		}
	}
	if told := missed[5].Load(); told > 0 {
		t.Errorf("the member that joined later was told of a gap of %d", told)
	}
}
