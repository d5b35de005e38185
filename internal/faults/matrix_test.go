package faults

import (
	"flag"
	"testing"

	"github.com/swim-go/swim/internal/test/testenv"
)

var only = flag.String("case", "", "run only this case, such as killed/sound/10/5/1; with -v it prints what all members see")

// chosen are the cases of the matrix that always run: each way to go on each
// network, for different sizes.
var chosen = []string{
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

// failed are further cases that once failed.
var failed = []string{
	"killed/no-route/5/1/1",
	"left/one-way/5/1/1",
	"left/lossy/5/1/5",
	"restarted/one-way/2/1/1",
	"restarted/no-route/2/1/1",
}

func TestMatrix(t *testing.T) {
	testenv.Long(t)
	if *only != "" {
		run(t, *only)
		return
	}
	for _, text := range testenv.Sample(append(chosen, failed...)) {
		t.Run(text, func(t *testing.T) { run(t, text) })
	}
}

func run(t *testing.T, text string) {
	c, err := Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	log := func(string, ...any) {}
	if *only != "" {
		log = t.Logf
	}
	for _, problem := range Run(t, c, log).Problems {
		t.Errorf("%s\nreplay: go test ./internal/faults -run TestMatrix -v -case %v", problem, c)
	}
}
