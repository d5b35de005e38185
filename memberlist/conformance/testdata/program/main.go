// Command program uses memberlist as any program does, and knows nothing of swim.
// It prints the callbacks of each member in their order. The command callbacks of
// the folder above compiles it over both implementations.
package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"
)

// member is a node with all delegates.
type member struct {
	*memberlist.Memberlist
	name  string
	queue memberlist.TransmitLimitedQueue

	mu     sync.Mutex
	meta   string
	refuse string // the name of a member that is refused
	calls  []string
}

func (m *member) called(format string, args ...any) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.calls = append(m.calls, fmt.Sprintf(format, args...))
}

// take returns the calls since the last time.
func (m *member) take() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	for i := 0; i < len(m.calls); i++ { // the members in a list have no order
		end := i
		for end < len(m.calls) && strings.HasPrefix(m.calls[end], "join") {
			end++
		}
		slices.Sort(m.calls[i:end])
		i = max(i, end)
	}
	calls := strings.Join(m.calls, ", ")
	m.calls = nil
	return calls
}

func (m *member) NodeMeta(int) []byte {
	m.mu.Lock()
	defer m.mu.Unlock()
	return []byte(m.meta)
}
func (m *member) NotifyMsg(p []byte) { m.called("message %s", p) }
func (m *member) GetBroadcasts(overhead, limit int) [][]byte {
	return m.queue.GetBroadcasts(overhead, limit)
}

func (m *member) LocalState(join bool) []byte {
	m.called("local state %v", join)
	return []byte("state of " + m.name)
}
func (m *member) MergeRemoteState(p []byte, join bool) { m.called("merge %q %v", p, join) }
func (m *member) NotifyJoin(n *memberlist.Node)        { m.called("join %s %s", n.Name, n.Meta) }
func (m *member) NotifyLeave(n *memberlist.Node)       { m.called("leave %s", n.Name) }
func (m *member) NotifyUpdate(n *memberlist.Node)      { m.called("update %s %s", n.Name, n.Meta) }

func (m *member) NotifyMerge(peers []*memberlist.Node) error {
	var names []string
	for _, p := range peers {
		names = append(names, p.Name)
	}
	slices.Sort(names)
	m.called("may merge %v", names)
	for _, p := range peers {
		if p.Name == m.refuse {
			return errors.New("refused")
		}
	}
	return nil
}

type text string

func (t text) Invalidates(memberlist.Broadcast) bool { return false }
func (t text) Message() []byte                       { return []byte(t) }
func (t text) Finished()                             {}

func create(name, addr string) *member {
	m := &member{name: name, meta: "first"}
	c := memberlist.DefaultLocalConfig()
	c.Name, c.BindAddr, c.BindPort = name, addr, 0
	c.PushPullInterval, c.GossipInterval = 0, 20*time.Millisecond
	c.ProbeInterval, c.ProbeTimeout = 300*time.Millisecond, 150*time.Millisecond
	c.Delegate, c.Events, c.Merge = m, m, m
	c.LogOutput = io.Discard
	m.queue.RetransmitMult, m.queue.NumNodes = 2, func() int { return 3 }
	var err error
	if m.Memberlist, err = memberlist.Create(c); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	return m
}

// settled waits until no member has had a callback for a while.
func settled(members []*member) {
	for quiet, before := 0, -1; quiet < 20; quiet++ {
		time.Sleep(20 * time.Millisecond)
		calls := 0
		for _, m := range members {
			m.mu.Lock()
			calls += len(m.calls)
			m.mu.Unlock()
		}
		if calls != before {
			before, quiet = calls, 0
		}
	}
}

func main() {
	a, b, c := create("a", "127.12.0.1"), create("b", "127.12.0.2"), create("c", "127.12.0.3")
	all := []*member{a, b, c}
	step := func(what string, f func() any) {
		result := f()
		settled(all)
		fmt.Printf("%s: %v\n", what, result)
		for _, m := range all {
			fmt.Printf("  %s, %d members: %s\n", m.name, m.NumMembers(), m.take())
		}
	}
	join := func(m, to *member) any {
		n, err := m.Join([]string{to.name + "/" + to.LocalNode().Address()})
		return fmt.Sprint(n, " ", err != nil, " and at once ", m.NumMembers())
	}
	step("created", func() any { return a.LocalNode().Addr })
	step("b joins a", func() any { return join(b, a) })
	c.refuse = "b"
	step("c refuses to join a", func() any { return join(c, a) })
	c.refuse = ""
	step("c joins b", func() any { return join(c, b) })
	step("a has other metadata", func() any {
		a.mu.Lock()
		a.meta = "second"
		a.mu.Unlock()
		return fmt.Sprint(a.UpdateNode(time.Second), " ", string(a.LocalNode().Meta))
	})
	step("a sends", func() any {
		for _, n := range a.Members() {
			if n.Name == "b" {
				return errors.Join(a.SendReliable(n, []byte("reliable")))
			}
		}
		return "no b"
	})
	step("a broadcasts", func() any { a.queue.QueueBroadcast(text("news")); return nil })
	step("b leaves", func() any { return b.Leave(time.Second) })
	step("b leaves again, and ends", func() any { return errors.Join(b.Leave(time.Second), b.Shutdown()) })
	step("c ends", func() any {
		err := c.Shutdown()
		for end := time.Now().Add(20 * time.Second); a.NumMembers() > 1 && time.Now().Before(end); {
			time.Sleep(10 * time.Millisecond)
		}
		return errors.Join(err, c.Shutdown())
	})
}
