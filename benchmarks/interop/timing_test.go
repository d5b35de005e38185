package interop

import (
	"bytes"
	"fmt"
	"log"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/interop"
)

// records has the log of a node.
type records struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (r *records) Write(p []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.text.Write(p)
}

func (r *records) String() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.text.String()
}

func (r *records) Debug(string, ...any) {}
func (r *records) Warn(string, ...any)  {}
func (r *records) Error(string, ...any) {}
func (r *records) Info(message string, args ...any) {
	fmt.Fprintln(r, append([]any{message}, args...)...)
}

// Swim nodes recognise each other by a field that members of memberlist ignore,
// and keep memberlist's timing only while there is such a member.
func TestTiming(t *testing.T) {
	for _, s := range settings {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			testTiming(t, s.theirs, s.ours)
		})
	}
}

func testTiming(t *testing.T, change func(*memberlist.Config), cfg interop.Config) {
	const period = 200 * time.Millisecond
	var complaints records
	theirs := func(name string) *theirs {
		return startTheirs(t, name, func(c *memberlist.Config) {
			c.ProbeInterval, c.ProbeTimeout, c.PushPullInterval = period, period/2, time.Second
			c.SuspicionMult = 100 // a busy machine must not matter
			c.LogOutput, c.Logger = nil, log.New(&complaints, "", 0)
			change(c)
		})
	}
	first := theirs("first")
	var ours []*swim.Node
	var logs []*records
	for i := range 3 {
		c := cfg
		if c.SuspicionMult = 100; c.Bind == "" {
			c.Bind = "127.0.0.1:0"
		}
		transport, err := interop.Listen(c)
		if err != nil {
			t.Fatal(err)
		}
		logs = append(logs, new(records))
		node, err := swim.Start(swim.Config{
			Name: fmt.Sprint("ours", i), Transport: transport, Meta: "ours", Logger: logs[i],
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
	told := func(text string, count int) {
		t.Helper()
		for i, l := range logs {
			what := fmt.Sprintf("ours%d logs %q", i, text)
			eventually(t, what, func() bool { return strings.Count(l.String(), text) == count })
		}
	}
	time.Sleep(20 * period) // more than without a member of memberlist
	told("timing of", 0)
	for _, n := range first.Members() {
		if strings.HasPrefix(n.Name, "ours") && (string(n.Meta) != "ours" || n.PMin != 1 || n.PMax != 5 || n.PCur != 2) {
			t.Errorf("first sees %+v", n)
		}
	}
	if err := first.Leave(5 * time.Second); err != nil {
		t.Fatal(err)
	}
	_ = first.Shutdown()
	told("timing of swim: ", 1)

	second := theirs("second")
	if _, err := second.Join([]string{ours[0].Local().Addr}); err != nil {
		t.Fatal(err)
	}
	told("timing of memberlist: a member is no swim node member second", 1)
	eventually(t, "second sees all", func() bool { return second.NumMembers() == 4 })
	time.Sleep(5 * period)
	_ = second.Shutdown()
	for _, line := range strings.Split(complaints.String(), "\n") {
		if strings.Contains(line, "decode") {
			t.Errorf("memberlist complains: %s", line)
		}
	}
	for _, n := range ours {
		if d := n.Stats().Drops; d != (swim.Drops{}) {
			t.Errorf("%s has dropped packets: %+v", n.Local().Name, d)
		}
	}
}
