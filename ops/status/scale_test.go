package status

import (
	"fmt"
	"net/http"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
)

// crowd returns the report of a healthy cluster of n members in three zones.
func crowd(n int) *Report {
	r := &Report{At: time.Now(), By: "web-7d9f8b6c5d-0"}
	for i := range n {
		m := swim.Member{
			Name: fmt.Sprint("web-7d9f8b6c5d-", i), Addr: fmt.Sprintf("10.0.%d.%d:7946", i/250, i%250), State: swim.Alive,
			Meta: fmt.Sprintf("port=8080&role=web&version=1.42.0&zone=eu-%d", i%3),
		}
		r.Members = append(r.Members, swim.Peer{Member: m, Since: r.At.Add(-time.Hour), RTT: time.Millisecond})
		r.Views = append(r.Views, &View{Name: m.Name, Digest: "1", Alive: n, Partial: true, Now: r.At})
	}
	return r
}

// listNext adds the count members that follow each one to its view, as p.
func (r *Report) listNext(count int, p Peer) {
	for i, v := range r.Views {
		for k := range count {
			p.Name = r.Members[(i+k+1)%len(r.Members)].Name
			v.Peers = append(v.Peers, p)
		}
	}
}

// loseHalf gives half of the members a state, and takes their views.
func (r *Report) loseHalf(state swim.State) {
	half := len(r.Members) / 2
	r.Views = r.Views[:half]
	for i := range r.Members[half:] {
		m := &r.Members[half+i]
		if m.State, m.Since = state, r.At.Add(-time.Duration(i)*outageTime); live(state) {
			r.Silent = append(r.Silent, m.Name)
		}
		for _, v := range r.Views {
			if len(v.Peers) < maxPeers {
				v.Peers = append(v.Peers, Peer{Name: m.Name, State: state, Reason: hearsay})
			}
		}
	}
}

func (r *Report) setZones(zone func(i int) string) {
	for i := range r.Members {
		r.Members[i].Meta = "zone=" + zone(i)
	}
}

// crowds has changes of a crowd that make its report large.
var crowds = map[string]func(*Report){
	"healthy":    func(*Report) {},
	"no zones":   func(r *Report) { r.setZones(func(int) string { return "" }) },
	"many zones": func(r *Report) { r.setZones(func(i int) string { return fmt.Sprint(i) }) },
	"suspects":   func(r *Report) { r.loseHalf(swim.Suspect) },
	"failures":   func(r *Report) { r.loseHalf(swim.Failed) },
	"bad links": func(r *Report) {
		r.listNext(parallelPings-1, Peer{State: swim.Alive, Degraded: true})
		r.Views[0].Peers = nil
	},
	"bad hosts": func(r *Report) {
		r.pinged, r.overTCP = true, true
		r.listNext(maxPeers, Peer{State: swim.Alive, Degraded: true})
	},
	"narrow": func(r *Report) { r.listNext(maxDialed, Peer{State: swim.Alive, Narrow: true, StreamsBlocked: true}) },
	"views": func(r *Report) {
		for _, v := range r.Views {
			v.Digest = v.Name
		}
	},
	"refusals": func(r *Report) {
		for i, v := range r.Views {
			v.Refusals = []swim.Refusal{
				{From: r.Members[(i+1)%len(r.Members)].Addr, Reason: otherKey}, {From: fmt.Sprintf("10.1.%d.%d", i/250, i%250), Reason: otherKey},
			}
		}
	},
}

// complete does the work on a report that follows the answers and the checks.
func (r *Report) complete() *Report {
	newVerification(r, false, nil).verifyRefusals()
	r.toCheck()
	r.Findings, r.Summary = diagnose(r), r.summarize()
	return r
}

// showing returns a function that loads the page of a report.
func showing(t testing.TB, r *Report) func() {
	s := &Status{latest: r}
	return func() {
		r.At = time.Now()
		if w := request(http.HandlerFunc(s.servePage), "GET", "/", ""); w.Code != http.StatusOK {
			t.Fatal(w.Body)
		}
	}
}

func TestPageIsLinear(t *testing.T) {
	testenv.Sequential(t)
	showing(t, crowd(1).complete())() // parses the template
	for name, change := range testenv.SampleByName("healthy", crowds) {
		var each []uint64
		for _, n := range []int{260, 780} { // both beyond the samples
			r := crowd(n)
			change(r)
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			showing(t, r.complete())()
			runtime.ReadMemStats(&after)
			each = append(each, (after.TotalAlloc-before.TotalAlloc)/uint64(n))
		}
		if 2*each[1] > 3*each[0] {
			t.Errorf("%s: %d bytes are allocated for each of 260 members, and %d for each of 780", name, each[0], each[1])
		}
	}
}

// BenchmarkPage loads the page of a cached report of 1,000 members.
func BenchmarkPage(b *testing.B) {
	for name, change := range crowds {
		b.Run(name, func(b *testing.B) {
			r := crowd(1000)
			change(r)
			load := showing(b, r.complete())
			b.ReportAllocs()
			for b.Loop() {
				load()
			}
		})
	}
}

// BenchmarkFindings shows how the time for the findings grows with the cluster.
func BenchmarkFindings(b *testing.B) {
	for name, change := range crowds {
		for _, n := range []int{1000, 4000} {
			b.Run(fmt.Sprint(name, "/", n), func(b *testing.B) {
				r := crowd(n)
				change(r)
				for b.Loop() {
					r.complete()
				}
			})
		}
	}
}

func TestPageListsTheWorstFindings(t *testing.T) {
	r := crowd(1)
	r.Summary, r.Findings = "summary", slices.Repeat([]Finding{{Kind: "LINK", Next: "next"}}, pageFindings+2)
	body := request(http.HandlerFunc((&Status{latest: r}).servePage), "GET", "/", "").Body.String()
	if strings.Count(body, "<b>LINK") != pageFindings || !strings.Contains(body, "202 problems") || !strings.Contains(body, "2 more findings") {
		t.Error(body)
	}
}

// The cells and the table of members are written without the template.
func TestPageEscapesMembers(t *testing.T) {
	r := crowd(2)
	m := &r.Members[1]
	m.Name, m.Addr, m.Meta = "<x\x00x", "<x\x00x", "<x\x00x"
	body := request(http.HandlerFunc((&Status{latest: r.complete()}).servePage), "GET", "/", "").Body.String()
	if strings.Contains(body, "<x") || strings.Contains(body, "x\nx") {
		t.Error(body)
	}
}
