package status

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim"
)

// Its members are healthy, although they answer none of its questions.
func TestDoctorOfARejectedNode(t *testing.T) {
	withSite(t, "UDP", 0, func(s *site) {
		for _, id := range []string{"a", "b", "c"} {
			s.start(id, func(c *setup) {
				c.Admit = func(m swim.Member, _ string) error {
					if m.Meta == "new" {
						return errors.New("unknown version")
					}
					return nil
				}
			})
		}
		time.Sleep(5 * time.Second)
		s.check(s.agents["c"].SetMeta("new"))
		resume := s.pause("c")
		time.Sleep(15 * time.Second)
		resume()
		time.Sleep(2 * time.Minute)
		lines := s.doctor("c")
		if len(lines) != 1 || !strings.Contains(lines[0], "c is no member") || !strings.Contains(lines[0], "unknown version") {
			t.Errorf("the doctor says %q", lines)
		}
	})
}

func TestEarlierVersionCountsAsWithoutOutageGrace(t *testing.T) {
	r := &Report{Views: []*View{{Name: "old"}}, timings: map[string]timingFields{"old": {}}}
	if len(r.viewsWith("OutageGrace")) != 1 || len(r.viewsWith("PauseGrace")) != 0 {
		t.Error("only OutageGrace has to be compared with a member that lacks the field")
	}
}
