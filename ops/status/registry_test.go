package status

import (
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/registry"
)

func TestDoctorReportsCopiesThatStayBehind(t *testing.T) {
	withSite(t, "UDP", 0, func(s *site) {
		blocking := swim.DelegateFuncs{Message: func(swim.Member, []byte) { <-s.Context().Done() }}
		start := func(id string, bytes int) *registry.Registry {
			r := registry.New(blocking, registry.Options{Bytes: bytes})
			s.start(id, func(c *setup) { c.Delegate = r.Delegate() })
			return r
		}
		want := func(text string) {
			s.Helper()
			time.Sleep(20 * time.Second)
			if got := strings.Join(s.doctor("a"), "\n"); !strings.Contains(got, text) || text == "" && got != "" {
				s.Errorf("the doctor says %q, want %q", got, text)
			}
		}
		owner := start("a", 0)
		start("b", 1000)
		want("")
		s.check(owner.Set("key", strings.Repeat("v", 1000)))
		want("the registry of b is missing the tables of a (its 1067 bytes do not fit")
		owner.Delete("key")
		want("")
		s.start("c", nil)
		want("the registry of a is missing the tables of c (no response")
		s.check(s.agents["b"].Send(s.Context(), "a", []byte("block")))
		want("the registry of a is not updating any copy")
	})
}
