package scenario

import (
	"flag"
	"testing"

	"github.com/swim-go/swim/internal/test/testenv"
)

var caseFlag = flag.String("case", "", "run only this case, such as killed/sound/10/5/1; with -v it prints what all members see")

// chosenCases are the cases of the matrix that always run: each way to go on each
// network, for different sizes.
var chosenCases = []string{
	"killed/sound/10/8/1",
	"killed/lossy/5/1/1",
	"killed/udp-blocked/10/5/1",
	"killed/tcp-blocked/3/1/1",
	"killed/one-way/2/1/1",
	"killed/no-route/5/3/1",
	"host-gone/sound/3/2/1",
	"host-gone/lossy/10/9/1",
	"host-gone/udp-blocked/5/3/1",
	"host-gone/tcp-blocked/2/1/1",
	"host-gone/one-way/10/5/1",
	"host-gone/no-route/2/1/1",
	"stopped/sound/5/3/1",
	"stopped/lossy/3/1/1",
	"stopped/udp-blocked/2/1/1",
	"stopped/tcp-blocked/10/1/1",
	"stopped/one-way/5/4/1",
	"stopped/no-route/10/8/1",
	"left/sound/10/9/1",
	"left/lossy/10/5/1",
	"left/udp-blocked/3/2/1",
	"left/tcp-blocked/5/1/1",
	"left/one-way/3/1/1",
	"left/no-route/5/1/1",
	"restarted/sound/5/3/1",
	"restarted/lossy/2/1/1",
	"restarted/udp-blocked/5/1/1",
	"restarted/tcp-blocked/10/5/1",
	"restarted/one-way/10/1/1",
	"restarted/no-route/3/2/1",
	"moved/sound/10/9/1",
	"moved/lossy/5/4/1",
	"moved/udp-blocked/2/1/1",
	"moved/tcp-blocked/3/2/1",
	"moved/one-way/5/3/1",
	"moved/no-route/10/5/1",
	"killed/sound/32/30/1",
	"host-gone/lossy/32/16/1",
	"left/sound/32/31/1",
	"restarted/sound/32/16/1",
}

// failedCases are further cases that once failed.
var failedCases = []string{
	"killed/no-route/5/1/1",
	"left/one-way/5/1/1",
	"left/lossy/5/1/5",
	"restarted/one-way/2/1/1",
	"restarted/no-route/2/1/1",
}

func TestMatrix(t *testing.T) {
	testenv.Long(t)
	if *caseFlag != "" {
		runCase(t, *caseFlag)
		return
	}
	for _, text := range testenv.Sample(append(chosenCases, failedCases...)) {
		t.Run(text, func(t *testing.T) { runCase(t, text) })
	}
}

func runCase(t *testing.T, text string) {
	c, err := ParseCase(text)
	if err != nil {
		t.Fatal(err)
	}
	var log func(string, ...any)
	if *caseFlag != "" {
		t.Log(c.plan())
		log = t.Logf
	}
	for _, problem := range c.Run(t, log).Problems {
		t.Errorf("%s\nreplay: go test ./internal/test/scenario -run TestMatrix -v -case %v", problem, c)
	}
}

func TestParseCase(t *testing.T) {
	texts := make(map[string]bool)
	for _, c := range Matrix(7) {
		if got, err := ParseCase(c.String()); err != nil || got != c {
			t.Fatalf("%+v became %q, and that %+v: %v", c, c.String(), got, err)
		}
		texts[c.String()] = true
	}
	// 2 and 3 members have one and two cases, since one is half of them, or all but
	// one.
	if want := len(hows) * len(networks) * (1 + 2 + 4*4); len(texts) != want {
		t.Errorf("the matrix has %d cases, want %d", len(texts), want)
	}
	for _, text := range []string{
		"", "killed", "killed/sound/10/5", "killed/sound/10/5/1/1", "gone/sound/10/5/1", "killed/broken/10/5/1",
		"killed/sound/x/5/1", "killed/sound/10/0/1", "killed/sound/10/10/1", "killed/sound/10/5/-1",
	} {
		if c, err := ParseCase(text); err == nil {
			t.Errorf("%q was read as %+v", text, c)
		}
	}
}
