//go:build !unix

package script

import (
	"context"
	"os"
	"os/exec"
	"strconv"
)

func isolate(*exec.Cmd) {}

// terminate ends p and its descendants at once: Windows has no SIGTERM.
func terminate(p *os.Process) {
	ctx, cancel := context.WithTimeout(context.Background(), stopTime)
	defer cancel()
	_ = exec.CommandContext(ctx, "taskkill", "/T", "/F", "/PID", strconv.Itoa(p.Pid)).Run()
}

func groupRuns(*os.Process) bool { return false }

func kill(p *os.Process) { _ = p.Kill() }

// readNow is not reached, since pipes have no deadlines here.
func readNow(*os.File, []byte) int { return 0 }
