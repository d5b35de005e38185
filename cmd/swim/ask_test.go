package main

import (
	"net/http"
	"testing"

	"github.com/swim-go/swim/internal/control"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/ops/status"
)

// An agent is set up with flags, and a program of memberlist with Go fields.
func TestDoctorNamesFlagsOnlyForSwim(t *testing.T) {
	findings := []status.Finding{{Kind: "SETTINGS", Text: "another Config.Name", Next: "change Config.Name"}}
	for _, c := range []struct{ protocol, want string }{
		{"", `another -name\n +change -name\n`},
		{"memberlist", `another Config\.Name\n +change Config\.Name\n`},
	} {
		testenv.Virtual(t, func(t *testing.T) {
			serveCommands(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				control.Respond(w, status.Report{Protocol: c.protocol, Findings: findings}, nil)
			}))
			expect(t, "doctor", exitNo, c.want)
		})
	}
}
