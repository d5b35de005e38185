package status

import (
	"cmp"
	"context"
	"crypto/tls"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/net/address"
	"github.com/swim-go/swim/internal/protocol/envelope"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/security"
	"github.com/swim-go/swim/seeds"
	"github.com/swim-go/swim/transport"
)

// story is a fault in a site of a, b, c and d.
type story struct {
	name, over string
	fault      func(s *site) (repair func())
	// want has the only finding of the agents that are asked; see says.
	want map[string]string
	// found and gone are the maximum times after the fault and the repair. They
	// are 10 s unless set.
	found, gone time.Duration
}

func wrongKey(c *setup)     { c.key = security.GenerateKey() }
func wrongCluster(c *setup) { c.Cluster = "other" }
func otherPort(c *setup)    { c.addr = strings.Replace(c.addr, "7946", "7000", 1) }

// restarted is the fault of an agent with a wrong setup. A restart repairs it.
func restarted(id string, wrong, right func(*setup)) func(*site) func() {
	return func(s *site) func() {
		s.start(id, wrong)
		return func() { s.start(id, right) }
	}
}

// stopped is like restarted, but an agent is only killed.
func stopped(wrong func(*setup), victim string) func(*site) func() {
	return func(s *site) func() {
		s.start("x", wrong)
		return func() { s.kill(victim) }
	}
}

func wrongCertificate(name string, trusted bool, repair func(*site)) func(*site) func() {
	return func(s *site) func() {
		signer := map[bool]*tls.Certificate{true: s.authority}[trusted]
		s.start("x", func(c *setup) { c.certificate = s.certify(name, signer) })
		return func() { repair(s) }
	}
}

// withFile restarts b with a file in a new folder, and returns its path.
func withFile(s *site, name, content string, use func(c *setup, path string)) string {
	path := filepath.Join(s.TempDir(), name)
	if filepath.Base(name) == name {
		s.check(os.WriteFile(path, []byte(content), 0o600))
	}
	s.start("b", func(c *setup) { use(c, path) })
	return path
}

func asSnapshot(c *setup, path string) { c.Snapshot = path }

// skewed is a Sealer on a host whose clock may be wrong.
type skewed struct {
	swim.Sealer
	wrong *atomic.Bool
}

func (k skewed) Open(dst, sealed, header []byte) ([]byte, error) {
	if k.wrong.Load() {
		return nil, envelope.ErrSkew
	}
	return k.Sealer.Open(dst, sealed, header)
}

const (
	keyAtSeed  = "KEY a refuses 10.0.0.24:7946: it has another key…Config.Sealer"
	keyAtX     = "ALONE x has not joined…different keys…Config.Sealer"
	twoNamedB  = "NAME two processes use the name b…10.0.0.2:7946…10.0.0.24:7946…Config.Name"
	certAtSeed = "CERT a refuses 10.0.0.24:7946"
)

func namedB(c *setup) { c.Name = "b" }

var stories = []story{
	{name: "key, restarted", fault: restarted("x", wrongKey, nil), want: map[string]string{"c": keyAtSeed, "x": keyAtX}},
	{name: "key, restarted at another port", fault: restarted("x", wrongKey, otherPort), want: map[string]string{"a": keyAtSeed}},
	{name: "key, stopped", fault: stopped(wrongKey, "x"), want: map[string]string{"a": keyAtSeed, "c": keyAtSeed}},
	{name: "key, vanished", want: map[string]string{"c": keyAtSeed}, fault: func(s *site) func() {
		s.start("x", wrongKey)
		return func() { s.network.Isolate(addrOf("x")) }
	}},
	{
		name: "key of a member without seeds", want: map[string]string{"a": "KEY a…b at 10.0.0.2:7946: it has another key"},
		fault: restarted("b", func(c *setup) { wrongKey(c); c.Seeds = nil }, nil), found: 20 * time.Second,
	},
	{name: "key over TCP, restarted", over: "TCP", fault: restarted("x", wrongKey, otherPort), want: map[string]string{"c": keyAtSeed, "x": keyAtX}},
	{name: "key over TCP, stopped", over: "TCP", fault: stopped(wrongKey, "x"), want: map[string]string{"c": keyAtSeed}},
	{
		name: "key over TCP at an unknown port, restarted", over: "TCP", want: map[string]string{"c": "KEY a refuses 10.0.0.24: "},
		fault: restarted("x", func(c *setup) { wrongKey(c); otherPort(c) }, otherPort),
	},
	{
		name: "key over TCP at an unknown port, stopped", over: "TCP", want: map[string]string{"c": "KEY a refuses 10.0.0.24: "},
		fault: stopped(func(c *setup) { wrongKey(c); otherPort(c) }, "x"), gone: 47 * time.Second,
	},
	{
		name: "cluster", fault: restarted("x", wrongCluster, nil),
		want: map[string]string{"c": "*CLUSTER a refuses 10.0.0.24:7946", "x": "ALONE x…another cluster…Config.Cluster"},
	},
	{
		name: "certificate, restarted", over: "TLS", want: map[string]string{"c": certAtSeed, "x": "ALONE x…certificate…authority"},
		fault: wrongCertificate("x", false, func(s *site) { s.start("x", otherPort) }),
	},
	{
		name: "certificate, stopped", over: "TLS", want: map[string]string{"c": certAtSeed},
		fault: wrongCertificate("x", false, func(s *site) { s.kill("x") }),
	},
	{
		name: "certificate of another name", over: "TLS", want: map[string]string{"c": certAtSeed + "…another name"},
		fault: wrongCertificate("y", true, func(s *site) { s.start("x", nil) }),
	},
	{name: "clock", want: map[string]string{"x": "ALONE x…clocks…synchronize"}, fault: func(s *site) func() {
		wrong := new(atomic.Bool)
		wrong.Store(true)
		s.start("x", func(c *setup) { c.Sealer = skewed{security.NewSealer(security.NewKeyring(c.key)), wrong} })
		return func() { wrong.Store(false) }
	}},
	{name: "seed that is down", want: map[string]string{"x": "ALONE x…refused…Config.Seeds"}, fault: func(s *site) func() {
		s.start("x", func(c *setup) { c.Seeds = []string{addrOf("y")} })
		return func() { s.start("y", nil) }
	}},
	{name: "name, the later one stopped", fault: stopped(namedB, "x"), want: map[string]string{"a": twoNamedB, "b": twoNamedB}},
	{name: "name, the earlier one stopped", fault: stopped(namedB, "b"), want: map[string]string{"c": twoNamedB, "x": twoNamedB}},
	{
		name: "name of its seed", want: map[string]string{"a": "NAME two processes use the name a", "c": "NAME…10.0.0.24:7946"},
		fault: stopped(func(c *setup) { c.Name = "a" }, "x"),
	},
	{name: "name over TCP", over: "TCP", fault: stopped(namedB, "b"), want: map[string]string{"c": twoNamedB}},
	{name: "name, the first notice lost", want: map[string]string{"x": twoNamedB}, found: 20 * time.Second, fault: func(s *site) func() {
		time.AfterFunc(5*time.Second, s.drop(func(from, to string, _ int) bool { return from == addrOf("b") && to == addrOf("x") }))
		return stopped(namedB, "b")(s)
	}},
	{
		name: "address", fault: restarted("b", func(c *setup) { c.Advertise = "172.18.0.3:7946" }, nil),
		want: map[string]string{"b": "ADDRESS b announces 172.18.0.3:7946, where…10.0.0.2:7946…Config.Advertise"},
	},
	{name: "shared address", want: map[string]string{"a": "ADDRESS b and c announce the same address, 172.18.0.3:7946…Config.Advertise"}, fault: func(s *site) func() {
		bridge := func(c *setup) { c.Advertise = "172.18.0.3:7946" }
		s.start("b", bridge)
		s.start("c", bridge)
		return func() { s.start("b", nil); s.start("c", nil) }
	}},
	{name: "link", want: map[string]string{"a": "LINK b and c"}, fault: func(s *site) func() {
		s.network.Partition([]string{addrOf("b")}, []string{addrOf("c")})
		return s.network.Heal
	}},
	{name: "isolated member", want: map[string]string{"a": "FAILED b"}, found: 20 * time.Second, fault: func(s *site) func() {
		s.network.Isolate(addrOf("b"))
		return s.network.Heal
	}},
	{name: "UDP", want: map[string]string{"a": "UDP "}, fault: func(s *site) func() {
		return s.drop(func(_, _ string, bytes int) bool { return bytes > 0 })
	}},
	{name: "TCP", want: map[string]string{"a": "TCP b responds"}, found: 5 * time.Minute, fault: func(s *site) func() {
		return s.drop(func(_, to string, bytes int) bool { return bytes == 0 && to == addrOf("b") })
	}},
	{
		name: "narrow path", want: map[string]string{"a": "MTU long packets between b and c are lost: 1252 bytes pass…Limits.PacketBytes to 1252"},
		fault: func(s *site) func() {
			return s.drop(func(from, to string, bytes int) bool { return bytes > 1252 && from == addrOf("c") && to == addrOf("b") })
		},
	},
	{
		name: "smaller limit of packets", want: map[string]string{"a": "MTU long packets between b and each of a, c and d are lost: 1000 bytes"},
		fault: restarted("b", func(c *setup) { c.Limits.PacketBytes = 1000 }, nil),
	},
	{
		name: "stopped process", want: map[string]string{"a": "FAILED b…paused…Timing.PauseGrace…Node.Dismiss"}, found: 20 * time.Second,
		fault: func(s *site) func() { return s.pause("b") },
	},
	{name: "killed process", want: map[string]string{"a": "FAILED b…its process has ended…Node.Dismiss"}, fault: func(s *site) func() {
		s.kill("b")
		return func() { s.start("b", nil) }
	}},
	{name: "snapshot without a folder", want: map[string]string{"a": "SNAPSHOT b cannot write…Config.Snapshot"}, fault: func(s *site) func() {
		path := withFile(s, "missing/snapshot", "", asSnapshot)
		return func() { s.check(os.Mkdir(filepath.Dir(path), 0o700)) }
	}},
	{name: "snapshot on another file", want: map[string]string{"b": "SNAPSHOT b…not a snapshot"}, fault: func(s *site) func() {
		path := withFile(s, "key", "secret", asSnapshot)
		return func() { s.check(os.Remove(path)) }
	}},
	{name: "snapshot that breaks later", want: map[string]string{"a": "SNAPSHOT b"}, found: time.Minute + time.Second, fault: func(s *site) func() {
		folder := filepath.Dir(withFile(s, "snapshot", "", asSnapshot))
		time.Sleep(time.Minute)
		s.check(os.RemoveAll(folder))
		return func() { s.check(os.Mkdir(folder, 0o700)) }
	}},
	{name: "empty seeds", want: map[string]string{"x": "SEEDS the seeds of x yield no address: the list is empty…Config.Seeds"}, fault: func(s *site) func() {
		path := filepath.Join(s.TempDir(), "seeds")
		s.check(os.WriteFile(path, nil, 0o600))
		s.start("x", func(c *setup) { c.Seeds, c.Discover = nil, seeds.File(path) })
		return func() { s.check(os.WriteFile(path, []byte(addrOf("x")), 0o600)) }
	}},
	{name: "empty seeds of a member", want: map[string]string{"a": "SEEDS the seeds of b"}, fault: func(s *site) func() {
		path := withFile(s, "seeds", "# none\n", func(c *setup, path string) { c.Seeds, c.Discover = nil, seeds.File(path) })
		s.check(s.agents["b"].Join(s.Context(), siteSeed))
		return func() { s.check(os.WriteFile(path, []byte(siteSeed), 0o600)) }
	}},
}

// Each fault is named soon, for as long as it lasts, and no longer.
func TestFindingsTellThePresent(t *testing.T) {
	testenv.Long(t)
	// More of the same rounds show no other race, and cost ten times as much.
	lasts := time.Duration(testenv.Rounds(1, 5)) * time.Minute
	step := time.Duration(testenv.Rounds(53, 17)) * time.Second // at all phases of a SeedInterval
	if testenv.DetectsRaces {
		lasts, step = 17*time.Second, 17*time.Second
	}
	for _, story := range testenv.Sample(stories) {
		t.Run(story.name, func(t *testing.T) {
			withSite(t, story.over, 4, func(s *site) {
				asked := slices.Sorted(maps.Keys(story.want))
				deadline := time.Now().Add(cmp.Or(story.found, 10*time.Second))
				repair := story.fault(s)
				for _, id := range asked {
					s.await(id, deadline, says(story.want[id]), story.want[id])
				}
				for began := time.Now(); time.Since(began) < lasts; {
					time.Sleep(step)
					for _, id := range asked {
						s.await(id, time.Now(), says(story.want[id]), story.want[id]+" again")
					}
				}
				repair()
				deadline = time.Now().Add(cmp.Or(story.gone, 10*time.Second))
				for _, id := range asked {
					s.await(id, deadline, nothing, "nothing")
				}
				for range 3 {
					time.Sleep(7 * time.Second)
					s.await(asked[0], time.Now(), nothing, "nothing again")
				}
			})
		})
	}
}

func nothing(lines []string) bool { return len(lines) == 0 }

func TestHealthySiteHasNoFindings(t *testing.T) {
	testenv.Long(t)
	rounds := map[string]int{"UDP": testenv.Rounds(10, 100), "TCP": 3, "TLS": 3}
	for _, over := range testenv.Sample([]string{"UDP", "TCP", "TLS"}) {
		withSite(t, over, 8, func(s *site) {
			s.network.SetFaults(transport.Faults{Loss: 0.05, MinDelay: time.Millisecond, MaxDelay: 5 * time.Millisecond})
			for range rounds[over] {
				time.Sleep(2 * time.Second)
				s.await("c", time.Now(), nothing, "nothing over "+over)
			}
		})
	}
}

// Stalls count while they recur, also with more than some seconds between them.
func TestStallsEnd(t *testing.T) {
	withSite(t, "UDP", 3, func(s *site) {
		stall := func(pause, run time.Duration) {
			resume := s.pause("b")
			time.Sleep(pause)
			resume()
			time.Sleep(run)
		}
		for round := range 8 {
			if stall(3*time.Second, 15*time.Second); round > 2 {
				s.await("a", time.Now(), says("STALLED b"), "STALLED")
			}
		}
		s.await("a", time.Now().Add(15*time.Second), nothing, "nothing")
		for range 30 {
			stall(1500*time.Millisecond, 500*time.Millisecond)
		}
		s.await("a", time.Now(), says("STALLED b"), "STALLED")
		s.await("a", time.Now().Add(10*time.Second), nothing, "nothing")
	})
}

// Nothing repeats a Join, so its error tells the past.
func TestFailedJoinBecomesANote(t *testing.T) {
	const want = "ALONE x…a join failed…refused…Node.Join"
	withSite(t, "UDP", 1, func(s *site) {
		x := s.start("x", func(c *setup) { c.Seeds = nil })
		x.status.options.Keys = security.NewKeyring(s.key)
		_ = x.Join(s.Context(), addrOf("y"))
		s.await("x", time.Now(), says(want), want)
		time.Sleep(failedJoinTime + time.Second)
		s.await("x", time.Now(), says("*"+want), "a note")
		_, err := x.status.allViews(s.Context(), nil) // as a rotation begins
		s.check(err)
		x.status.options.Keys = nil
		s.check(x.Join(s.Context(), siteSeed))
		s.await("x", time.Now(), nothing, "nothing")
	})
}

// One mistaken Join must not be a problem for an hour.
func TestSourceThatHasGivenUpIsANote(t *testing.T) {
	withSite(t, "UDP", 2, func(s *site) {
		_ = s.start("x", func(c *setup) { wrongKey(c); c.Seeds = nil }).Join(s.Context(), siteSeed)
		s.await("b", time.Now().Add(time.Second), says(keyAtSeed), "KEY")
		s.await("x", time.Now(), says(keyAtX), "ALONE")
		time.Sleep(5 * time.Minute)
		s.await("b", time.Now(), says("*KEY a refuses 10.0.0.24:7946…stopped sending"), "a note")
		s.kill("x")
		s.await("b", time.Now(), nothing, "nothing")
	})
}

func TestSettingThatAMemberLacksIsNoFinding(t *testing.T) {
	withSite(t, "UDP", 3, func(s *site) {
		b := s.agents["b"].status
		b.queries.Handle(viewQuestion, func(ctx context.Context, from swim.Member, payload []byte) ([]byte, error) {
			view, err := b.answerView(ctx, from, payload)
			earlier := regexp.MustCompile(`(?i),"PauseGrace":[^,}]+`).ReplaceAll(view, nil)
			if len(earlier) == len(view) {
				t.Errorf("no such field in %s", view)
			}
			return earlier, err
		})
		s.await("a", time.Now(), nothing, "nothing")
	})
}

// The twin was never a member, so the others still follow the first process.
func TestTwinThatJoinsItsNamesakeBlocksNoBroadcasts(t *testing.T) {
	withSite(t, "UDP", 2, func(s *site) {
		s.start("x", func(c *setup) { c.Name = "a" })
		time.Sleep(5 * time.Second)
		s.check(s.agents["a"].Broadcast(s.Context(), "news", nil))
	})
}

// The health of a member needs half a minute to recover.
func TestSlowMemberWithoutLostPingsIsWell(t *testing.T) {
	wantFindings(t, "recovering", func(r *Report) { r.pinged, r.Views[3].Health = true, 8 })
	wantFindings(t, "slow", func(r *Report) { r.pinged, r.Views[3].Health, r.peer(3, 1).Lost = true, 8, 1 }, "SLOW dan")
}

func TestSharedMistakesAreFewFindings(t *testing.T) {
	wantFindings(t, "snapshots", func(r *Report) {
		for _, v := range r.Views {
			v.Findings = []Finding{{Kind: "SNAPSHOT", Text: v.Name, Next: "mkdir"}}
		}
	}, "SNAPSHOT ada", "SNAPSHOT bob", "SNAPSHOT cora; likewise dan and eva")
	wantFindings(t, "a tunnel", func(r *Report) {
		for a := range 5 {
			for b := range a {
				r.peer(a, b).Passes = 1300 - a
			}
		}
	}, "MTU long packets are lost on paths among 5 members, as between ada and bob: 1296 bytes pass")
}

func TestEmptySeedsAreLoggedOnceAndReady(t *testing.T) {
	withSite(t, "UDP", 0, func(s *site) {
		var log records
		none := func(context.Context) ([]string, error) { return nil, nil }
		search := func(ctx context.Context) ([]string, error) { address.MarkSearch(ctx); return nil, nil }
		for id, discover := range map[string]func(context.Context) ([]string, error){"x": none, "y": search} {
			s.start(id, func(c *setup) {
				c.Seeds, c.Discover, c.Logger = nil, discover, slog.New(slog.NewTextHandler(&log, nil))
			})
		}
		time.Sleep(5 * time.Minute)
		s.await("y", time.Now(), nothing, "nothing")
		if code := request(s.agents["x"].status.Handler(), "GET", "/readyz", "").Code; code != 200 || log.empty.Load() != 1 {
			s.Errorf("/readyz gives %d, after %d warnings", code, log.empty.Load())
		}
	})
}

// records counts the warnings of empty seeds in a log.
type records struct{ empty atomic.Int32 }

func (r *records) Write(line []byte) (int, error) {
	if strings.Contains(string(line), `WARN msg="the seeds yield no address"`) {
		r.empty.Add(1)
	}
	return len(line), nil
}

func TestPageListsAllKinds(t *testing.T) {
	kinds := func(pattern string, paths ...string) (found []string) {
		for _, path := range slices.DeleteFunc(paths, func(path string) bool { return strings.HasSuffix(path, "_test.go") }) {
			text, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			for _, match := range regexp.MustCompile(pattern).FindAllSubmatch(text, -1) {
				found = append(found, string(match[1]))
			}
		}
		slices.Sort(found)
		return slices.Compact(found)
	}
	sources, _ := filepath.Glob("*.go")
	code := kinds(`(?:(?:find|note|report)\(|Kind: |": +\{)"([A-Z]+)",`, sources...)
	if page := kinds("(?m)^\\| `([A-Z]+)` \\|", "../../docs/doctor.md"); len(code) < 20 || !slices.Equal(code, page) {
		t.Errorf("the code has %v,\nand docs/doctor.md %v", code, page)
	}
}
