package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/swim-go/swim/internal/effort"
)

const deployed = "../../ops/deploy/"

// The flags in the unit and in the manifests exist, and systemd has nothing to
// complain about.
func TestDeployedFlagsExist(t *testing.T) {
	flags := regexp.MustCompile(`[ "\[]-([a-z-]+)[= ]`)
	for _, file := range []string{"systemd/swim.service", "kubernetes/swim.yaml"} {
		text, err := os.ReadFile(deployed + file)
		if err != nil {
			t.Fatal(err)
		}
		help := new(output)
		run(t.Context(), []string{"agent", "-h"}, help, help)
		found := 0
		for line := range strings.Lines(string(text)) {
			if !strings.HasPrefix(line, "ExecStart=") && !strings.Contains(line, "args:") {
				continue
			}
			for _, m := range flags.FindAllStringSubmatch(line, -1) {
				if found++; !strings.Contains(help.String(), "\n  -"+m[1]) {
					t.Errorf("%s: swim agent has no flag -%s", file, m[1])
				}
			}
		}
		if found < 3 {
			t.Errorf("%s: only %d flags found", file, found)
		}
	}
}

func TestUnit(t *testing.T) {
	effort.Long(t)
	analyze, err := exec.LookPath("systemd-analyze")
	if err != nil {
		t.Skip("no systemd-analyze")
	}
	text, err := os.ReadFile(deployed + "systemd/swim.service")
	if err != nil {
		t.Fatal(err)
	}
	unit := filepath.Join(t.TempDir(), "swim.service")
	installed := strings.ReplaceAll(string(text), "/usr/local/bin/swim", "/bin/true") // which has to exist
	if err := os.WriteFile(unit, []byte(installed), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.Command(analyze, "verify", unit).CombinedOutput(); strings.Contains(string(out), "swim.service") { // other lines are about the host
		t.Errorf("%v\n%s", err, out)
	}
}
