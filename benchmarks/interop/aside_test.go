package interop

import (
	"fmt"
	"log"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/interop"
)

// Swim nodes watch each other with fields that members of memberlist skip.
func TestAsides(t *testing.T) {
	t.Parallel()
	for _, s := range settings {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			testAsides(t, s.theirs, s.ours)
		})
	}
}

func testAsides(t *testing.T, change func(*memberlist.Config), cfg interop.Config) {
	const period = 200 * time.Millisecond
	var complaints testenv.Log
	theirs := func(name string) *theirs {
		return startTheirs(t, name, func(c *memberlist.Config) {
			c.ProbeInterval, c.ProbeTimeout, c.PushPullInterval = period, period/2, time.Second
			c.SuspicionMult = 100 // so only a watch can fail a member
			c.LogOutput, c.Logger = nil, log.New(&complaints, "", 0)
			change(c)
		})
	}
	first := theirs("first")
	var ours []*swim.Node
	for i := range 3 {
		c := cfg
		if c.SuspicionMult = 100; c.Bind == "" {
			c.Bind = "127.0.0.1:0"
		}
		transport, err := interop.Listen(c)
		if err != nil {
			t.Fatal(err)
		}
		node, err := swim.Start(swim.Config{
			Name: fmt.Sprint("ours", i), Transport: transport, Meta: "ours",
			Timing: swim.Timing{ProbeInterval: period, ProbeTimeout: period / 2, SyncInterval: time.Second},
		})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = node.Close() })
		if err := node.Join(t.Context(), first.addr()); err != nil {
			t.Fatal(err)
		}
		ours = append(ours, node)
	}
	for _, n := range ours {
		eventually(t, "swim nodes watch each other", func() bool { return n.Stats().Watched == 2 })
	}
	time.Sleep(10 * period) // for some exchanges of lists
	for _, n := range first.Members() {
		if strings.HasPrefix(n.Name, "ours") && (string(n.Meta) != "ours" || n.PMin != 1 || n.PMax != 5 || n.PCur != 2) {
			t.Errorf("first sees %+v", n)
		}
	}
	for _, n := range ours {
		if d := drops(n); d != (swim.Drops{}) {
			t.Errorf("%s has dropped packets: %+v", n.Local().Name, d)
		}
	}
	_ = ours[2].Close()
	eventually(t, "first knows of the crash", func() bool { return first.NumMembers() == 3 })
	for _, line := range strings.Split(complaints.String(), "\n") {
		if strings.Contains(line, "decode") {
			t.Errorf("memberlist complains: %s", line)
		}
	}
}
