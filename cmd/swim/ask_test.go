package main

import (
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/ops/status"
	"github.com/swim-go/swim/query"
	"github.com/swim-go/swim/swimtest"
)

// A program has no flags. TestAgentNamesFlagsInFindings is the counterpart.
func TestDoctorNamesGoFieldsForAProgram(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := swimtest.NewCluster(t, 0, nil)
		for i, name := range []string{"ada", "bob"} {
			queries := query.New(nil)
			node := c.Start(func(_ int, cfg *swim.Config) {
				cfg.Name, cfg.Delegate, cfg.Timing.SuspicionMult = name, queries.Delegate(), i+1
			})
			if s := status.New(node, queries, status.Options{}); name == "ada" {
				serveCommands(t, s.Control())
			}
		}
		time.Sleep(time.Minute)
		expect(t, "doctor", exitNo, `Timing\.SuspicionMult is 2 on bob, but 1 on ada\n +use the same Timing\.SuspicionMult on`)
	})
}
