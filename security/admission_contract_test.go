package security

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
)

// applicant is a member that asks to be accepted.
type applicant struct {
	swim.Member
	token string
}

// applicants returns members with all sorts of names, addresses and tokens.
func applicants(t *testing.T) (all []applicant) {
	valid := sign(t, 1, Grant{Name: "node-1", Cluster: "prod"})
	odd := strings.Repeat("\x00\xff\n[.", 100)
	for _, name := range []string{"node-1", "node-2", "db.example", "intruder", "\u00e9", "", odd} {
		for _, addr := range []string{"127.0.0.1:7946", "10.0.0.1:7946", "[fd00::1]:1", "host.example:7946", "/run/a.sock", "", "[", odd} {
			for _, token := range []string{"", valid, valid[1:], ".", odd} {
				all = append(all, applicant{swim.Member{Name: name, Addr: addr, Meta: odd, State: swim.Alive, Epoch: 7}, token})
			}
		}
	}
	return all
}

// Nodes call an admission concurrently, for anything that an unknown source may
// send, and in any order. All nodes have to come to the same decision: it may
// only depend on the name, address, metadata and token.
func TestAdmissionContract(t *testing.T) {
	testenv.Long(t)
	for name, newAdmission := range map[string]func() Admission{
		"AllowNames": func() Admission { return AllowNames("node-*", "db.*") },
		"DenyNames":  func() Admission { return DenyNames("intruder") },
		"AllowNetworks": func() Admission {
			return AllowNetworks(netip.MustParsePrefix("127.0.0.0/8"), netip.MustParsePrefix("fd00::/8"))
		},
		"DenyNetworks": func() Admission { return DenyNetworks(netip.MustParsePrefix("10.0.0.0/8")) },
		"RequireToken": func() Admission { return RequireToken("prod", publicKey(1)) },
		"All":          func() Admission { return All(DenyNames("intruder"), RequireToken("prod", publicKey(1))) },
		"Any":          func() Admission { return Any(AllowNames("node-2"), RequireToken("prod", publicKey(1))) },
	} {
		t.Run(name, func(t *testing.T) {
			all, admit := applicants(t), newAdmission()
			decide := func(admit Admission, a applicant) string {
				err := admit(a.Member, a.token)
				if err == nil {
					return "accepted"
				}
				if strings.TrimSpace(err.Error()) == "" {
					t.Errorf("%+v is rejected without a reason", a)
				}
				return "rejected: " + err.Error()
			}
			want := make([]string, len(all))
			for i, a := range all {
				want[i] = decide(admit, a)
			}
			if !slices.Contains(want, "accepted") || !slices.ContainsFunc(want, func(s string) bool { return s != "accepted" }) {
				t.Fatal("all members have the same decision, so the test finds nothing")
			}
			check := func(when string, admit Admission, i int, a applicant) {
				if got := decide(admit, a); got != want[i] {
					t.Errorf("%q at %q is %s, and %s %s", a.Name, a.Addr, want[i], when, got)
				}
			}
			other := newAdmission()
			for i, a := range slices.Backward(all) {
				check("in another order", admit, i, a)
				check("on another node", other, i, a)
				a.State, a.Epoch = swim.Suspect, a.Epoch*1000
				check("in another state", admit, i, a)
			}
			var running sync.WaitGroup
			for shift := range 4 {
				running.Go(func() {
					for i := range all {
						i = (i + shift*len(all)/4) % len(all)
						check(fmt.Sprint("concurrently, in goroutine ", shift), other, i, all[i])
					}
				})
			}
			running.Wait()
		})
	}
}
