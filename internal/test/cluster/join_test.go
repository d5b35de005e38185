package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
)

// One seed that accepts a node is enough. To name the node itself does no harm.
func TestJoinThroughAnySeed(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		n.cluster("a", "b", "c")
		d := n.start("d")
		for _, test := range []struct {
			seeds []string
			want  int
		}{
			{nil, 1},
			{[]string{"d", ""}, 1}, // itself, and none
			{[]string{"a", "a", "d", "a"}, 4},
			{[]string{"nobody", "b"}, 4},
			{[]string{"a", "b", "c"}, 4},
		} {
			if err := d.Join(t.Context(), test.seeds...); err != nil || len(d.Members()) != test.want {
				t.Errorf("Join(%q) = %v, and there are %d members, want %d", test.seeds, err, len(d.Members()), test.want)
			}
		}
	})
}

func TestJoinNobody(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		a := n.start("a")
		n.Isolate("deaf")
		n.listen("deaf")
		start := time.Now()
		err := a.Join(t.Context(), "nobody", "deaf")
		if !errors.Is(err, swim.ErrNotJoined) {
			t.Fatalf("Join = %v, want ErrNotJoined", err)
		}
		for _, seed := range []string{`"nobody"`, `"deaf"`} {
			if !strings.Contains(err.Error(), seed) {
				t.Errorf("%v does not name %s", err, seed)
			}
		}
		if took := time.Since(start); took > 15*time.Second {
			t.Errorf("it took %v", took)
		}
		n.start("nobody") // is somebody now
		n.join(a, "nobody")
	})
}

func TestJoinEndsWithItsContext(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		a := n.start("a")
		n.Isolate("deaf")
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		start := time.Now()
		err := a.Join(ctx, "deaf")
		if !errors.Is(err, context.DeadlineExceeded) || time.Since(start) != time.Second {
			t.Errorf("after %v: %v", time.Since(start), err)
		}
		if err := a.Join(ctx, "deaf"); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("with an ended context: %v", err)
		}
	})
}

// A Join that was given up leaves nothing behind.
func TestAbandonedJoinsDoNotPileUp(t *testing.T) {
	for name, configure := range map[string]func(*swim.Config){
		"streams":      func(*swim.Config) {},
		"packets only": func(c *swim.Config) { c.Transport = struct{ swim.Transport }{c.Transport} },
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, n network) {
				a := n.start("a", configure)
				n.start("b", configure)
				n.Isolate("deaf")
				for range 200 {
					ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
					if err := a.Join(ctx, "deaf"); !errors.Is(err, context.DeadlineExceeded) {
						t.Fatal(err)
					}
					cancel()
				}
				n.pass(time.Millisecond)
				if s := a.Stats(); s.Drops.JoinsFull != 0 || s.Drops.TooManyStreams != 0 || s.StreamsOut != 0 {
					t.Errorf("%d joins were shed, %d streams refused, %d are open",
						s.Drops.JoinsFull, s.Drops.TooManyStreams, s.StreamsOut)
				}
				n.join(a, "b")
			})
		})
	}
}

// More seeds than may be asked at once, all silent, take no longer than one.
func TestJoinAsksManyInParallel(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		a := n.start("a")
		var seeds []string
		for i := range 200 {
			seed := fmt.Sprintf("s%d", i)
			seeds = append(seeds, seed)
			if i%10 == 0 {
				n.start(seed)
			}
		}
		start := time.Now()
		if err := a.Join(t.Context(), seeds...); err != nil {
			t.Error(err)
		}
		n.waitLive(a, 21)
		if took := time.Since(start); took > time.Second {
			t.Errorf("it took %v", took)
		}
	})
}

// A join over a transport without streams goes by pages.
func TestJoinWithoutStreams(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		packetsOnly := func(c *swim.Config) { c.Transport = struct{ swim.Transport }{c.Transport} }
		first := n.start("first", packetsOnly)
		for i := range 60 {
			n.join(n.start(fmt.Sprintf("a-member-with-a-longer-name-%d", i), packetsOnly), "first")
		}
		n.waitLive(first, 61)
		last := n.start("last", packetsOnly)
		n.join(last, "first")
		if got := len(last.Members()); got != 62 {
			t.Errorf("after Join it knows %d members, want 62", got)
		}
		if s := last.Stats(); s.StreamMessagesOut != 0 || s.Protocol.Syncs < 3 {
			t.Errorf("%d frames, %d pages asked for", s.StreamMessagesOut, s.Protocol.Syncs)
		}
	})
}

// Two clusters with mixed-up addresses never exchange a member, and each packet
// is counted as one of another cluster.
func TestClustersOfDifferentNamesNeverMerge(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		named := func(name string) func(*swim.Config) {
			return func(c *swim.Config) { c.Cluster = name }
		}
		var nodes []*swim.Node
		for _, cluster := range []string{"prod", "test"} {
			for i := range 3 {
				node := n.start(fmt.Sprintf("%s%d", cluster, i), named(cluster))
				if i > 0 {
					n.join(node, cluster+"0")
				}
				nodes = append(nodes, node)
			}
		}
		if err := nodes[0].Join(t.Context(), "test0", "test1"); !errors.Is(err, swim.ErrNotJoined) {
			t.Errorf("Join of another cluster = %v", err)
		}
		// An address of one cluster goes to a node of the other: prod1
		// is gone and a node of test has its address now, which all of
		// prod still probes.
		_ = nodes[1].Close()
		squatter := n.start("prod1", named("test"), func(c *swim.Config) { c.Name = "squatter" })
		n.join(squatter, "test0")
		n.pass(2 * time.Minute)
		for _, node := range nodes {
			if node == nodes[1] {
				continue
			}
			own := node.Local().Name[:4]
			for _, m := range node.Members(swim.Alive, swim.Suspect, swim.Failed, swim.Left) {
				if !strings.HasPrefix(m.Name, own) && (own != "test" || m.Name != "squatter") {
					t.Errorf("%s knows %+v", node.Local().Name, m)
				}
			}
		}
		if got := squatter.Stats().Drops; got.OtherCluster == 0 || got.Corrupt != 0 {
			t.Errorf("the squatter dropped %+v", got)
		}
	})
}

func TestJoinSaysWhatToDo(t *testing.T) {
	testenv.Long(t)
	t.Parallel() // it waits most of the time
	node := start(t, swim.Config{})
	_, port, _ := net.SplitHostPort(node.Local().Addr)
	other := start(t, swim.Config{Cluster: "other"})
	for seed, says := range testenv.SampleByName("127.0.0.1:1", map[string]string{
		"127.0.0.1:1":           "check that a node runs there",
		"no such host":          `"no such host"`,
		"127.0.0.1:99999":       "99999",
		"192.0.2.1:7946":        "listens on 127.0.0.1:" + port + ", which other hosts cannot reach",
		other.Local().Addr:      "Config.Cluster",
		"256.256.256.256:7946":  "256.256.256.256",
		"[::1":                  "[::1",
		"224.0.0.1":             "multicast",
		strings.Repeat("x", 99): "xxx",
	}) {
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
		defer cancel()
		err := node.Join(ctx, seed)
		if !errors.Is(err, swim.ErrNotJoined) || !strings.Contains(err.Error(), says) {
			t.Errorf("Join(%q) = %v; want it to say %q", seed, err, says)
		}
	}
}

func TestOwnAddressIsSkipped(t *testing.T) {
	node := start(t, swim.Config{Bind: "0.0.0.0:0", Name: "n"})
	_, port, _ := net.SplitHostPort(node.Local().Addr)
	if err := node.Join(t.Context(), "127.0.0.1:"+port, node.Local().Addr); err != nil {
		t.Errorf("Join of itself = %v", err)
	}
	if got := node.Stats().Protocol.Syncs; got != 0 {
		t.Errorf("it asked itself %d times", got)
	}
}

// If ctx ends first, the error has the cause of each seed that has failed, and
// names each one that has not responded yet.
func TestEndedJoinNamesEachSeed(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		a := n.start("a")
		for _, silent := range []string{"deaf", "mute"} {
			n.Isolate(silent)
			n.listen(silent)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		for _, when := range []string{"while it waits", "before"} {
			err := a.Join(ctx, "nobody", "deaf", "mute")
			if !errors.Is(err, swim.ErrNotJoined) || !errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("ctx ended %s: %v", when, err)
			}
			for _, says := range []string{`"nobody"`, `"deaf": no response yet; check that`, `"mute": no response yet; check that`} {
				if !strings.Contains(err.Error(), says) {
					t.Errorf("ctx ended %s: %v; want it to say %s", when, err, says)
				}
			}
		}
	})
}

// preempted is the context of a goroutine that has to wait for a processor
// before it sees that the context has ended.
type preempted struct{ context.Context }

func (p preempted) Done() <-chan struct{} {
	time.Sleep(time.Second)
	return p.Context.Done()
}

func TestEndedJoinContactsNobody(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		a, b := n.start("a"), n.start("b")
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if err := b.Join(preempted{ctx}, "a"); !errors.Is(err, swim.ErrNotJoined) || !errors.Is(err, context.Canceled) {
			t.Errorf("Join = %v", err)
		}
		n.pass(time.Second)
		if got := a.Members(); len(got) != 1 {
			t.Errorf("the seed has %v", got)
		}
	})
}

// Close ends the lookup of a host name, and with it Join.
func TestCloseEndsLookupOfSeeds(t *testing.T) {
	usual := net.DefaultResolver
	defer func() { net.DefaultResolver = usual }()
	asked, ended := make(chan struct{}, 100), make(chan error, 100)
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
		asked <- struct{}{}
		<-ctx.Done()
		ended <- ctx.Err()
		return nil, ctx.Err()
	}}
	node := start(t, swim.Config{})
	joined := make(chan error, 1)
	go func() { joined <- node.Join(context.Background(), "seed.invalid") }()
	<-asked
	_ = node.Close()
	if err := <-ended; !errors.Is(err, context.Canceled) {
		t.Errorf("the lookup ended with %v", err)
	}
	if err := <-joined; !errors.Is(err, swim.ErrClosed) {
		t.Errorf("Join = %v, want ErrClosed", err)
	}
}

// A web server accepts a stream and waits for the end of the request. Join finds
// that out soon, and says so.
func TestJoinToAWebServer(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		server := n.listen("web")
		defer server.Close()
		go func() {
			for {
				conn, err := server.AcceptStream()
				if err != nil {
					return
				}
				go func() {
					_, _ = io.Copy(io.Discard, conn)
					_ = conn.Close()
				}()
			}
		}()
		start := time.Now()
		err := n.start("a").Join(t.Context(), "web")
		if took := time.Since(start); !errors.Is(err, swim.ErrNotJoined) || !strings.Contains(err.Error(), "another program") || took > 3*time.Second {
			t.Errorf("after %v: %v", took, err)
		}
	})
}
