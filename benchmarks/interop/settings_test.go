package interop

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/interop"
)

// settings are ways to configure a cluster. In each, a swim node joins one of
// theirs, and one of theirs joins the swim node.
var settings = []struct {
	name   string
	theirs func(*memberlist.Config)
	ours   interop.Config
}{
	{"encrypted", func(c *memberlist.Config) { c.SecretKey = key }, interop.Config{Keys: [][]byte{key}}},
	{"encrypted with a label", func(c *memberlist.Config) { c.SecretKey, c.Label = key, "blue" }, interop.Config{Keys: [][]byte{key}, Label: "blue"}},
	{"label", func(c *memberlist.Config) { c.Label = "blue" }, interop.Config{Label: "blue"}},
	{"uncompressed", func(c *memberlist.Config) { c.EnableCompression = false }, interop.Config{}},
	{"all addresses", func(c *memberlist.Config) { c.BindAddr = "0.0.0.0"; c.AdvertiseAddr = "127.0.0.1" }, interop.Config{}},
	{"IPv6", func(c *memberlist.Config) { c.BindAddr = "::1" }, interop.Config{Bind: "[::1]:0"}},
	{"serf's versions", func(c *memberlist.Config) {
		c.DelegateProtocolMin, c.DelegateProtocolMax, c.DelegateProtocolVersion = 2, 5, 4
		c.Delegate = new(user)
	}, interop.Config{DelegateVersions: [3]byte{2, 5, 4}}},
	{"transition to encryption", func(c *memberlist.Config) {
		c.SecretKey, c.GossipVerifyIncoming, c.GossipVerifyOutgoing = key, false, false
	}, interop.Config{Keys: [][]byte{key}, AcceptPlain: true}},
}

var key = bytes.Repeat([]byte{5}, 32)

func TestSettings(t *testing.T) {
	t.Parallel()
	for _, s := range settings {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			testJoins(t, s.theirs, s.theirs, s.ours)
		})
	}
}

// Nodes of protocol 1 seal packets in another way, and need the same port.
func TestProtocol1(t *testing.T) {
	t.Parallel()
	port := 0
	old := func(host string) func(*memberlist.Config) {
		return func(c *memberlist.Config) {
			c.SecretKey, c.ProtocolVersion, c.BindAddr, c.BindPort = key, 1, host, port
		}
	}
	probe := startTheirs(t, "probe", old("127.8.0.1"))
	port = int(probe.LocalNode().Port)
	_ = probe.Shutdown()
	testJoins(t, old("127.8.0.2"), old("127.8.0.3"), interop.Config{Bind: fmt.Sprint("127.8.0.4:", port), Keys: [][]byte{key}})
}

// testJoins joins ours to a node of theirs, and another one of theirs to ours.
func testJoins(t *testing.T, one, other func(*memberlist.Config), cfg interop.Config) {
	t.Helper()
	first := startTheirs(t, "first", one)
	ours := startOurs(t, "ours", cfg, first.addr())
	second := startTheirs(t, "second", other)
	if _, err := second.Join([]string{ours.Local().Addr}); err != nil {
		t.Fatal(err)
	}
	for _, n := range []*theirs{first, second} {
		eventually(t, "theirs see all", func() bool { return n.NumMembers() == 3 })
	}
	eventually(t, "ours sees all", func() bool { return len(ours.Members(swim.Alive)) == 3 })
	time.Sleep(2500 * time.Millisecond) // probes in all directions
	if m := ours.Members(swim.Alive); len(m) != 3 {
		t.Errorf("ours sees %v", ours.Members())
	}
	eventually(t, "a probe is answered", func() bool { return ours.Stats().Protocol.Answered > 0 })
	if d := drops(ours); d != (swim.Drops{}) {
		t.Errorf("ours has dropped packets: %+v", d)
	}
	for _, n := range []*theirs{first, second} {
		if n.NumMembers() != 3 {
			t.Errorf("%s sees %d members", n.LocalNode().Name, n.NumMembers())
		}
	}
}

// user is a Delegate of memberlist.
type user struct {
	mu     sync.Mutex
	told   []string
	merged []string
}

func (u *user) NodeMeta(int) []byte             { return nil }
func (u *user) GetBroadcasts(int, int) [][]byte { return nil }
func (u *user) LocalState(bool) []byte          { return []byte("their state") }

func (u *user) NotifyMsg(m []byte) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.told = append(u.told, string(m))
}

func (u *user) MergeRemoteState(state []byte, join bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.merged = append(u.merged, fmt.Sprint(string(state), " ", join))
}

// swimUser is the same of swim.
type swimUser struct {
	swim.DelegateFuncs
	user
}

func (u *swimUser) NotifyMessage(from swim.Member, payload []byte) {
	u.NotifyMsg([]byte(from.Name + ": " + string(payload)))
}
func (u *swimUser) LocalState(bool) []byte { return []byte("our state") }
func (u *swimUser) MergeState(from swim.Member, state []byte, join bool) {
	u.MergeRemoteState([]byte(from.Name+": "+string(state)), join)
}

func (u *user) has(t *testing.T, list *[]string, want string) {
	t.Helper()
	eventually(t, want, func() bool {
		u.mu.Lock()
		defer u.mu.Unlock()
		return slices.Contains(*list, want)
	})
}

func TestMessagesAndStates(t *testing.T) {
	their, our := new(user), new(swimUser)
	first := startTheirs(t, "first", func(c *memberlist.Config) { c.Delegate = their })
	transport, err := interop.Listen(interop.Config{Bind: "127.0.0.1:0"})
	if err != nil {
		t.Fatal(err)
	}
	ours, err := swim.Start(swim.Config{Name: "ours", Transport: transport, Delegate: our})
	if err != nil {
		t.Fatal(err)
	}
	defer ours.Close()
	if err := ours.Join(t.Context(), first.addr()); err != nil {
		t.Fatal(err)
	}
	their.has(t, &their.merged, "our state true")
	our.has(t, &our.merged, "first: their state true")

	if err := ours.SendPacket(t.Context(), "first", []byte("hello")); err != nil {
		t.Fatal(err)
	}
	their.has(t, &their.told, "hello")
	long := strings.Repeat("long", 10_000)
	if err := transport.Send(t.Context(), first.addr(), []byte(long)); err != nil {
		t.Fatal(err)
	}
	their.has(t, &their.told, long)
	var to *memberlist.Node
	for _, n := range first.Members() {
		if n.Name == "ours" {
			to = n
		}
	}
	if err := first.SendBestEffort(to, []byte("by packet")); err != nil {
		t.Fatal(err)
	}
	our.has(t, &our.told, "first: by packet")
	if err := first.SendReliable(to, bytes.Repeat([]byte("by stream"), 1000)); err != nil {
		t.Fatal(err)
	}
	our.has(t, &our.told, "first: "+string(bytes.Repeat([]byte("by stream"), 1000)))

	if err := ours.SetMeta("changed"); err != nil {
		t.Fatal(err)
	}
	eventually(t, "theirs see the metadata", func() bool { return first.events.has("update ours") })
}
