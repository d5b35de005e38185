package status

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/control"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/query"
	"github.com/swim-go/swim/security"
	"github.com/swim-go/swim/swimtest"
)

// cluster is a cluster in virtual time, whose members have a Status.
type cluster struct {
	*swimtest.Cluster
	t        *testing.T
	options  func(i int) Options
	statuses []*Status

	blocked    atomic.Value // see firewall
	minMembers int          // Config.MinMembers of the next nodes
}

// bubble runs a test with a cluster of n members. options may be nil.
func bubble(t *testing.T, n int, options func(i int) Options, test func(t *testing.T, c *cluster)) {
	t.Helper()
	testenv.Virtual(t, func(t *testing.T) {
		c := &cluster{t: t, options: options}
		c.Cluster = swimtest.NewCluster(t, 0, nil)
		for range n {
			c.start()
		}
		c.AwaitMembers()
		test(t, c)
	})
}

func (c *cluster) start() {
	i, queries := len(c.Nodes), query.New(nil)
	var o Options
	if c.options != nil {
		o = c.options(i)
	}
	node := c.Start(func(_ int, cfg *swim.Config) {
		cfg.Delegate, cfg.MinMembers = queries.Delegate(), c.minMembers
		cfg.Transport = c.listen(cfg.Name)
		if o.Sealer != nil {
			cfg.Sealer = o.Sealer
		}
	})
	c.statuses = append(c.statuses, New(node, queries, o))
}

// examine returns the findings of member i, one on each line.
func (c *cluster) examine(i int) string {
	c.t.Helper()
	r, err := c.statuses[i].Examine(c.t.Context(), 5*time.Second)
	if err != nil {
		c.t.Fatal(err)
	}
	if text, _ := json.Marshal(r.Findings); text[0] != '[' {
		c.t.Errorf("no list in JSON: %s", text)
	}
	text := r.Summary
	for _, f := range r.Findings {
		text += "\n" + f.Kind + " " + f.Text
	}
	return text
}

func (c *cluster) want(i int, lines ...string) {
	c.t.Helper()
	got := strings.Split(c.examine(i), "\n")
	if len(got) != len(lines) {
		c.t.Errorf("node-%d says:\n%s\nwant:\n%s", i, strings.Join(got, "\n"), strings.Join(lines, "\n"))
		return
	}
	for j, want := range lines {
		if !strings.Contains(got[j], want) {
			c.t.Errorf("node-%d says %q, want %q", i, got[j], want)
		}
	}
}

func TestHealthyClusterHasNoFindings(t *testing.T) {
	bubble(t, 5, nil, func(t *testing.T, c *cluster) {
		time.Sleep(time.Minute)
		c.want(3, "5 members answered, and all see the same cluster")
		r, err := c.statuses[3].Report(t.Context())
		if err != nil || !r.OK() || len(r.Members) != 5 || len(r.Views) != 5 || r.By != "node-3" {
			t.Errorf("%+v, %v", r, err)
		}
	})
}

// Each kind of failure is named, from the view of any member.
func TestExamineNamesWhatIsWrong(t *testing.T) {
	testenv.Long(t)
	bubble(t, 8, nil, func(t *testing.T, c *cluster) {
		time.Sleep(time.Minute)
		c.Network.Cut([]string{"node-1"}, []string{"node-2"})
		link := "LINK node-1 and node-2 do not hear each other (0 of 3 pings answered), but others hear both"
		for i := range c.Nodes { // at once: no probe has noticed it yet
			c.want(i, "8 members answered, and all see the same cluster", link)
		}
		c.Kill(7)
		c.Vanish(6)
		c.Await("both have failed", func() bool { return c.Nodes[0].Stats().Failed == 2 })
		c.want(0, "6 members answered, and all see the same cluster",
			"FAILED node-6 failed 0 s ago: no response to the suspicion",
			"FAILED node-7 failed", link)
		c.Network.Heal()
		time.Sleep(time.Minute)
		c.want(0, "6 members", "FAILED node-6", "FAILED node-7")
	})
}

// After a repair, the pings of Examine clear a bad link at once. Probes would
// need some more minutes.
func TestRepairedLinkIsGoodAtOnce(t *testing.T) {
	testenv.Long(t)
	bubble(t, 8, nil, func(t *testing.T, c *cluster) {
		c.Network.Cut([]string{"node-1"}, []string{"node-2"})
		c.Await("probes notice it", func() bool { return c.Nodes[1].Stats().DegradedLinks == 1 })
		c.Network.Heal()
		c.want(0, "8 members answered, and all see the same cluster")
		if c.Nodes[1].Stats().DegradedLinks != 1 {
			t.Error("probes have cleared it already, so this shows nothing")
		}
	})
}

// A probe notices a bad link after some periods for each member of the cluster,
// so Examine finds it by pings also in large ones.
func TestLinkIsFoundInLargeClusters(t *testing.T) {
	testenv.Slow(t)
	bubble(t, 60, nil, func(t *testing.T, c *cluster) {
		time.Sleep(10 * time.Second)
		for _, pair := range [][2]string{{"node-0", "node-54"}, {"node-40", "node-41"}} {
			c.Network.Cut(pair[:1], pair[1:])
			c.want(0, "60 members answered", "LINK "+min(pair[0], pair[1])+" and "+max(pair[0], pair[1])+" do not hear each other")
			c.Network.Heal()
		}
	})
}

// Pings of members that do not respond delay others, but no link is called bad
// because of a ping that was never sent.
func TestNoLinkIsBadWithoutPings(t *testing.T) {
	testenv.Slow(t)
	bubble(t, 60, nil, func(t *testing.T, c *cluster) {
		time.Sleep(time.Minute)
		var sides [2][]string
		for i, n := range c.Nodes {
			sides[min(i%4, 1)] = append(sides[min(i%4, 1)], n.Local().Name)
		}
		c.Network.Cut(sides[0], sides[1])
		r, err := c.statuses[0].ask(t.Context(), viewRequest{Ping: true}, 10*time.Second)
		if err != nil {
			t.Fatal(err)
		}
		for _, l := range badLinks(r) {
			if slices.Contains(sides[0], l.a) == slices.Contains(sides[0], l.b) {
				t.Errorf("%s and %s have a good link", l.a, l.b)
			}
		}
	})
}

// A member that has just stopped takes part for some seconds, and does not
// answer.
func TestStoppedMemberIsSilent(t *testing.T) {
	bubble(t, 4, nil, func(t *testing.T, c *cluster) {
		c.Network.Isolate("node-3")
		r, err := c.statuses[0].Report(t.Context())
		if err != nil || r.OK() || len(r.Silent) != 1 || r.Silent[0] != "node-3" || !slices.Contains(r.Findings[0].Members, "node-3") { // SILENT, or FAILED meanwhile
			t.Errorf("%+v, %v", r, err)
		}
	})
}

// Two halves each see a cluster that agrees, and say that the other one is
// gone.
func TestSplitIsOneOutage(t *testing.T) {
	bubble(t, 8, nil, func(t *testing.T, c *cluster) {
		time.Sleep(time.Minute)
		c.Partition([]int{0, 1, 2, 3}, []int{4, 5, 6, 7})
		time.Sleep(time.Minute)
		c.want(0, "4 members answered, and all see the same cluster", "OUTAGE 4 members failed together")
		c.want(7, "4 members answered, and all see the same cluster", "OUTAGE 4 members failed together")
	})
}

func TestForeignKeyIsNamed(t *testing.T) {
	key := security.GenerateKey()
	options := func(i int) Options {
		ring := security.NewKeyring(key)
		if i == 3 {
			ring = security.NewKeyring(security.GenerateKey())
		}
		return Options{Keys: ring, Sealer: security.NewSealer(ring)}
	}
	bubble(t, 3, options, func(t *testing.T, c *cluster) {
		ring := security.NewKeyring(security.GenerateKey())
		m, err := c.Network.Listen("intruder")
		if err != nil {
			t.Fatal(err)
		}
		node, err := swim.Start(swim.Config{Transport: m, Sealer: security.NewSealer(ring), Seeds: []string{"node-0", "node-1"}})
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		c.want(2, "3 members answered", "KEY node-0 and node-1 refuse intruder: it has another key")
		_ = node.Close()
		time.Sleep(2 * time.Minute)
		c.want(2, "3 members answered")
	})
}

// A program without this package is a note, and not a problem.
func TestMuteMember(t *testing.T) {
	bubble(t, 2, nil, func(t *testing.T, c *cluster) {
		mute := query.New(nil)
		c.Start(func(_ int, cfg *swim.Config) { cfg.Delegate = mute.Delegate() })
		c.AwaitMembers()
		r, err := c.statuses[0].Examine(t.Context(), time.Second)
		if err != nil || !r.OK() || len(r.Findings) != 1 || r.Findings[0].Kind != "MUTE" {
			t.Errorf("%+v, %v", r, err)
		}
	})
}

func request(h http.Handler, method, path, body string) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequest(method, path, strings.NewReader(body)))
	return w
}

func TestPrefix(t *testing.T) {
	bubble(t, 1, nil, func(t *testing.T, c *cluster) {
		for _, prefix := range []string{"/a/b", "/a/b/", "a/b"} {
			h := New(c.Nodes[0], nil, Options{Prefix: prefix}).Handler()
			for path, want := range map[string]int{"/a/b/": 200, "/a/b/livez": 200, "/livez": 404} {
				if got := request(h, "GET", path, "").Code; got != want {
					t.Errorf("prefix %q: GET %s gives %d, want %d", prefix, path, got, want)
				}
			}
		}
	})
}

// Nothing that changes something is on the handler for a network.
func TestHandlerOnlyReads(t *testing.T) {
	bubble(t, 1, nil, func(t *testing.T, c *cluster) {
		read, control := c.statuses[0].Handler(), c.statuses[0].Control()
		for _, path := range []string{"join", "leave", "ping", "tags", "broadcast", "query", "keys"} {
			if got := request(read, "POST", "/v1/"+path, "{}").Code; got != http.StatusNotFound {
				t.Errorf("POST /v1/%s gives %d on the handler that only reads", path, got)
			}
			if got := request(control, "POST", "/v1/"+path, "no JSON").Code; got != http.StatusBadRequest {
				t.Errorf("POST /v1/%s gives %d, want %d", path, got, http.StatusBadRequest)
			}
		}
		for _, path := range []string{"/", "/v1/cluster", "/v1/info", "/v1/members", "/livez", "/readyz", "/metrics"} {
			if w := request(read, "GET", path, ""); w.Code != http.StatusOK || w.Body.Len() == 0 {
				t.Errorf("GET %s gives %d: %s", path, w.Code, w.Body)
			}
			if got := request(read, "POST", path, "").Code; got != http.StatusMethodNotAllowed {
				t.Errorf("POST %s gives %d", path, got)
			}
		}
	})
}

// Readiness begins late, outlasts a cut network and ends with the node.
func TestHealth(t *testing.T) {
	bubble(t, 0, nil, func(t *testing.T, c *cluster) {
		c.minMembers = 3
		c.start()
		h := c.statuses[0].Handler()
		code := func(path string) int { return request(h, "GET", path, "").Code }
		c.start()
		time.Sleep(time.Minute)
		if code("/readyz") != http.StatusServiceUnavailable {
			t.Error("ready without having been ready once")
		}
		ofAgent := httptest.NewRecorder()
		h.ServeHTTP(ofAgent, httptest.NewRequestWithContext(control.WithFlags(t.Context(), strings.ToUpper), "GET", "/readyz", nil))
		if got, want := ofAgent.Body.String(), strings.ToUpper(request(h, "GET", "/readyz", "").Body.String()); got != want {
			t.Errorf("an agent gives the reason %q, want it in its own words: %q", got, want)
		}
		// No request comes until it is cut off again.
		c.start()
		time.Sleep(time.Minute)
		c.Network.Isolate("node-0")
		c.Await("no member arrives", func() bool { return c.Nodes[0].Stats().Isolated })
		if code("/readyz") != http.StatusOK || code("/readyz?now") != http.StatusServiceUnavailable || code("/livez") != http.StatusOK {
			t.Error("a cut network takes the service out of service")
		}
		_ = c.Nodes[0].Close()
		if code("/readyz") != http.StatusServiceUnavailable || code("/livez") != http.StatusServiceUnavailable {
			t.Error("ready or alive after Close")
		}
	})
}

func TestHiddenTags(t *testing.T) {
	bubble(t, 2, func(int) Options { return Options{Hide: []string{"secret"}} }, func(t *testing.T, c *cluster) {
		if err := c.Nodes[1].SetMeta("role=db&secret=5ome"); err != nil {
			t.Fatal(err)
		}
		c.AwaitMembers()
		time.Sleep(reportAge)
		for _, path := range []string{"/", "/v1/cluster", "/v1/members", "/v1/info"} {
			if body := request(c.statuses[0].Handler(), "GET", path, "").Body.String(); strings.Contains(body, "5ome") || path != "/v1/info" && !strings.Contains(body, "role=db") {
				t.Errorf("GET %s shows a hidden tag, or no other: %s", path, body)
			}
		}
	})
}

// A page of any cluster refers to nothing outside, and runs nothing that a
// member announces.
func TestPage(t *testing.T) {
	bubble(t, 4, nil, func(t *testing.T, c *cluster) {
		if err := c.Nodes[1].SetMeta(`<script>alert(1)</script>`); err != nil {
			t.Fatal(err)
		}
		c.AwaitMembers()
		c.Vanish(3)
		c.Await("it has failed", func() bool { return c.Nodes[0].Stats().Failed == 1 })
		w := request(c.statuses[0].Handler(), "GET", "/", "")
		body := w.Body.String()
		for _, bad := range []string{"<script", "http://", "https://", "src=", "href=", "url("} {
			if strings.Contains(body, bad) {
				t.Errorf("the page has %q", bad)
			}
		}
		for _, want := range []string{"3 members answered, and all see the same cluster", "<b>FAILED</b>node-3 failed", "node-0 sees node-3: failed", ">F</text>"} {
			if !strings.Contains(body, want) {
				t.Errorf("the page has no %q:\n%s", want, body)
			}
		}
		if policy := w.Header().Get("Content-Security-Policy"); !strings.HasPrefix(policy, "default-src 'none'") {
			t.Errorf("policy %q", policy)
		}
	})
}

// However many people look, the cluster is asked once in reportAge.
func TestReportsAreShared(t *testing.T) {
	bubble(t, 3, nil, func(t *testing.T, c *cluster) {
		first, _ := c.statuses[0].Report(t.Context())
		for range 50 {
			if r, err := c.statuses[0].Report(t.Context()); r != first || err != nil {
				t.Fatal("asked again")
			}
		}
		time.Sleep(reportAge)
		if r, _ := c.statuses[0].Report(t.Context()); r == first {
			t.Error("never asked again")
		}
	})
}

// The answer of a member stays short in a large cluster.
func TestViewIsShort(t *testing.T) {
	v := View{Name: "node-0"}
	peers := make([]Peer, 1000)
	for i := range peers {
		peers[i] = Peer{Name: fmt.Sprint("node-", i), State: swim.Alive}
		if i >= 500 {
			peers[i].State = swim.Failed
		}
	}
	peers[999].State, peers[999].Degraded = swim.Alive, true // the failed ones must not hide it
	v.addPeers(peers)
	text, err := json.Marshal(v)
	if err != nil || !v.Partial || len(v.Peers) != maxPeers || !v.Peers[0].Degraded || len(text) > 6<<10 {
		t.Errorf("%d bytes for %d peers, %v", len(text), len(v.Peers), err)
	}
}

// A member whose answer no correct member gives is reported as silent.
func TestWrongViews(t *testing.T) {
	bubble(t, 2, nil, func(t *testing.T, c *cluster) {
		for name, answer := range map[string]string{
			"no JSON":       `{`,
			"another name":  `{"name": "node-0"}`,
			"many refusals": `{"name": "node-1", "refusals": [` + strings.Repeat(`{},`, 1000) + `{}]}`,
			"many peers":    `{"name": "node-1", "peers": [` + strings.Repeat(`{},`, 1000) + `{}]}`,
		} {
			c.statuses[1].queries.Handle(viewQuestion, func(context.Context, swim.Member, []byte) ([]byte, error) {
				return []byte(answer), nil
			})
			r, err := c.statuses[0].Examine(t.Context(), time.Second)
			if err != nil || len(r.Silent) != 1 || len(r.Views) != 1 {
				t.Errorf("%s: %+v, %v", name, r, err)
			}
		}
	})
}
