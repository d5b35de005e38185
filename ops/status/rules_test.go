package status

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim"
)

// healthy returns the report of a cluster of ada, bob, cora, dan and eva.
func healthy() *Report {
	r := &Report{At: time.Now(), By: "ada"}
	names := []string{"ada", "bob", "cora", "dan", "eva"}
	for i, name := range names {
		r.Members = append(r.Members, swim.Peer{
			Member: swim.Member{Name: name, Addr: "10.0.0." + string(rune('1'+i)) + ":7946", State: swim.Alive},
			Since:  r.At.Add(-time.Hour),
		})
		v := &View{Name: name, Digest: "1", Alive: 5, Keys: []string{"k1"}, Sealing: "required", Version: "v1", Now: r.At}
		for _, other := range names {
			if other != name {
				v.Peers = append(v.Peers, Peer{Name: other, State: swim.Alive, Direct: 8, Probed: 8})
			}
		}
		r.Views = append(r.Views, v)
	}
	return r
}

// peer returns a member as another one sees it.
func (r *Report) peer(from, to int) *Peer {
	for i := range r.Views[from].Peers {
		if p := &r.Views[from].Peers[i]; p.Name == r.Views[to].Name {
			return p
		}
	}
	return nil
}

func (r *Report) cut(a, b int) {
	for _, p := range []*Peer{r.peer(a, b), r.peer(b, a)} {
		p.Direct, p.Degraded = 0, true
	}
}

// fail makes a member fail some time ago.
func (r *Report) fail(i int, ago time.Duration, reason string) {
	m := &r.Members[i]
	m.State, m.Since, m.Reason = swim.Failed, r.At.Add(-ago), reason
}

// Each rule names its problem, and no other rule has anything to say about it.
func TestRules(t *testing.T) {
	for name, c := range map[string]struct {
		damage func(r *Report)
		want   []string // beginnings of the findings, with a * for notes
	}{
		"healthy":   {func(*Report) {}, nil},
		"conflict":  {func(r *Report) { r.Views[1].Conflict = "10.0.0.9:7946" }, []string{"NAME two processes use the name bob: one at 10.0.0.2:7946, one at 10.0.0.9:7946"}},
		"isolated":  {func(r *Report) { r.Views[1].Isolated = true }, []string{"ISOLATED bob receives nothing"}},
		"two views": {func(r *Report) { r.Views[4].Digest, r.Views[4].Alive = "2", 1 }, []string{"VIEWS members see different clusters: ada, bob, cora and dan see 5 live members; eva sees 1 live member"}},
		"a change": {func(r *Report) {
			r.Views[4].Digest = "2"
			r.Members[2].Since = r.At.Add(-time.Second)
		}, []string{"*VIEWS "}},
		"killed":  {func(r *Report) { r.fail(1, time.Minute, "its process has ended") }, []string{"FAILED bob failed 1 min ago: its process has ended"}},
		"stopped": {func(r *Report) { r.Silent = []string{"bob"} }, []string{"SILENT bob is listed as live"}},
		"an outage": {func(r *Report) {
			r.fail(1, 61*time.Second, "")
			r.fail(2, 60*time.Second, "")
			r.fail(4, 55*time.Second, "")
			r.fail(3, time.Second, "")
		}, []string{"OUTAGE 3 members failed together, 1 min ago: bob, cora and eva", "FAILED dan failed 1 s ago"}},
		"many silent": {func(r *Report) { r.Silent = []string{"bob", "cora", "dan"} }, []string{"SILENT 3 live members did not answer in time: bob, cora and dan"}},
		"suspect":     {func(r *Report) { r.Members[1].State, r.Members[1].Reason = swim.Suspect, "no response to probes" }, []string{"SUSPECT bob is suspected: no response"}},
		"a cut link":  {func(r *Report) { r.cut(1, 2) }, []string{"LINK bob and cora do not hear each other (0 of 8 pings answered)"}},
		"a bad link":  {func(r *Report) { r.cut(1, 2); r.peer(1, 2).Direct, r.peer(2, 1).Direct = 3, 2 }, []string{"LINK bob and cora hardly hear each other (2 of 8"}},
		"a bad host":  {func(r *Report) { r.cut(1, 0); r.cut(1, 2); r.cut(1, 3) }, []string{"HOST pings are lost between bob and 3 of 4 other members"}},
		"two problems": {
			func(r *Report) { r.cut(1, 0); r.cut(1, 2); r.cut(1, 3); r.cut(2, 4) },
			[]string{"HOST pings are lost between bob", "LINK cora and eva"},
		},
		"TCP": {func(r *Report) { r.peer(0, 1).StreamsBlocked, r.peer(2, 1).StreamsBlocked = true, true }, []string{"TCP bob responds to ada and cora over UDP, but not over TCP"}},
		"a foreign key": {func(r *Report) {
			r.Views[0].Refusals = []swim.Refusal{{From: "10.0.0.9:7946", Reason: "UnknownKey"}, {From: "10.0.0.9", Reason: "UnknownKey"}, {From: "10.0.0.8:1", Reason: "Malformed"}}
			r.Views[1].Refusals = []swim.Refusal{{From: "10.0.0.9:7946", Reason: "UnknownKey"}}
		}, []string{"KEY ada and bob refuse 10.0.0.9:7946: it has another key"}},
		"a member without its token": {
			func(r *Report) { r.Views[0].Refusals = []swim.Refusal{{From: "10.0.0.3:7946", Reason: "Refused"}} },
			[]string{"ADMIT ada refuses cora at 10.0.0.3:7946"},
		},
		"missing key":   {func(r *Report) { r.Views[3].Keys = []string{"k0"} }, []string{"KEYS the keys are k0 on dan, but k1 on the other 4 members"}},
		"other primary": {func(r *Report) { setKeys(r); r.Views[3].Keys = []string{"k0", "k1"} }, []string{"KEYS the key that encrypts is k0 on dan, but k1 on the other 4 members"}},
		"rotation":      {func(r *Report) { r.Views[3].Rotating = "k2" }, []string{"KEYS a rotation to key k2 has not ended"}},
		"stage":         {func(r *Report) { r.Views[3].Sealing = "accepted" }, []string{`*SEALER the stage of encryption is "accepted" on dan, but "required" on`}},
		"clock":         {func(r *Report) { r.Views[3].Now = r.At.Add(-3 * time.Minute) }, []string{"CLOCK the clocks of dan and ada differ by 3m0s"}},
		"delayed":       {func(r *Report) { r.Views[3].Delayed = true }, []string{"DELAYED dan was declared failed, and"}},
		"stalled":       {func(r *Report) { r.Views[3].Stalled, r.Views[3].Health = 0.3, 4 }, []string{"STALLED dan did not run for 30 %"}},
		"slow":          {func(r *Report) { r.Views[3].Health = 4 }, []string{"SLOW dan"}},
		"full queue":    {func(r *Report) { r.Views[3].Full = []string{"messages"} }, []string{"QUEUE dan is about to drop messages, as these queues are over 80 % full: messages"}},
		"settings":      {func(r *Report) { r.Views[3].Timing.ProbeInterval = time.Minute }, []string{"SETTINGS Timing.ProbeInterval is 1m0s on dan, but 0s on the other 4 members"}},
		"version":       {func(r *Report) { r.Views[3].Version = "v2" }, []string{`*VERSION the version of the program is "v2" on dan, but "v1" on`}},
		"mute":          {func(r *Report) { r.Mute = []string{"eva"} }, []string{"*MUTE eva"}},
	} {
		wantFindings(t, name, c.damage, c.want...)
	}
}

func wantFindings(t *testing.T, name string, damage func(*Report), want ...string) {
	t.Helper()
	r := healthy()
	damage(r)
	var got []string
	for _, f := range diagnose(r) {
		wantGoNames(t, f)
		text := f.Kind + " " + f.Text
		if f.Note {
			text = "*" + text
		}
		if got = append(got, text); f.Next == "" || len(f.Members) == 0 {
			t.Errorf("%s: %q has no next step, or names no member", name, text)
		}
	}
	if !slices.EqualFunc(got, want, strings.HasPrefix) {
		t.Errorf("%s:\n%s\nwant:\n%s", name, strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestOneCauseIsOneFinding(t *testing.T) {
	wantFindings(t, "no UDP", func(r *Report) {
		for a := range 5 {
			for b := range a {
				r.cut(a, b)
			}
		}
	}, "UDP ")
	wantFindings(t, "no TCP", func(r *Report) {
		for a := range 5 {
			r.peer(a, (a+1)%5).StreamsBlocked = true
		}
	}, "TCP 5 members")
	wantFindings(t, "stopped", func(r *Report) {
		for a := range 4 {
			r.cut(a, 4)
		}
		r.Views, r.Silent = r.Views[:4], []string{"eva"}
	}, "SILENT eva")
	wantFindings(t, "another preset", func(r *Report) { r.Views[3].Timing = swim.WAN() }, "SETTINGS Timing.ProbeInterval")
	wantFindings(t, "locked out", func(r *Report) {
		r.fail(4, time.Minute, "")
		r.Views[0].Refusals = []swim.Refusal{{From: "10.0.0.5:7946", Reason: "UnknownKey"}}
	}, "KEY ada refuses eva")
	wantFindings(t, "a host that loses packets", func(r *Report) {
		r.cut(0, 3)
		r.peer(1, 3).Lost, r.peer(3, 2).Lost, r.peer(1, 2).Lost = 1, 2, 1
	}, "HOST pings are lost between dan")
	wantFindings(t, "a scanner", func(r *Report) {
		r.Views[0].Refusals = []swim.Refusal{{From: "10.0.0.9:1", Reason: "OtherVersion"}}
	}, "*VERSION ")
	wantFindings(t, "ignored by the others", func(r *Report) {
		r.Views[0].Delayed, r.Silent = true, []string{"bob"}
	}, "DELAYED ada")
	wantFindings(t, "IPv6", func(r *Report) {
		r.Views[0].Refusals = []swim.Refusal{{From: "[fd00::1]:7946", Reason: "UnknownKey"}, {From: "[fd00::1]", Reason: "UnknownKey"}}
	}, "KEY ada refuses [fd00::1]:7946")
}

func setKeys(r *Report) {
	for _, v := range r.Views {
		v.Keys = []string{"k1", "k0"}
	}
}

func TestNamesInOrder(t *testing.T) {
	want := []string{"", "a", "a-1", "a-2", "a-2b", "a-10", "a-010", "a-10-1", "a-11", "a-99999999999999999999998", "a-99999999999999999999999", "ab", "b", "é"}
	for i, a := range want {
		for j, b := range want {
			if got := compareNames(a, b); got != cmp.Compare(i, j) {
				t.Errorf("%q and %q: %d", a, b, got)
			}
		}
	}
}
