package main

import (
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/swim-go/swim/internal/test/testenv"
)

// The page, the doctor and its JSON name the flags of an agent.
func TestAgentNamesFlagsInFindings(t *testing.T) {
	t.Parallel()
	p := newAgentProcess(t, "-http", "127.0.0.1:0")
	p.Stderr = new(testenv.Log)
	p.start()
	other := newProcess(t, "agent", "-name", "other", "-bind", "127.0.0.1:0", "-suspicion-mult", "2", "-seeds", p.logged("agent started"))
	other.start()
	doctor := func(flags ...string) func(io.Writer) {
		return func(out io.Writer) {
			run(t.Context(), append([]string{"doctor", "-socket", filepath.Join(p.Dir, "s")}, flags...), out, out)
		}
	}
	page := func(out io.Writer) {
		response, err := http.Get("http://" + p.logged("serving the status page"))
		succeed(t, err)
		defer response.Body.Close()
		_, _ = io.Copy(out, response.Body)
	}
	for _, read := range []func(io.Writer){doctor(), doctor("-json"), page} {
		var out strings.Builder
		p.await("the finding", func() bool { out.Reset(); read(&out); return strings.Contains(out.String(), "SETTINGS") })
		if text := out.String(); !strings.Contains(text, "-suspicion-mult is 2 on other, but 1 on agent") || strings.Contains(text, "Timing.") {
			t.Error(text)
		}
	}
}
