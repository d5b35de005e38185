package testenv

import (
	"context"
	"crypto/rand"
	"fmt"
	"net"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/swim-go/swim"
	"github.com/swim-go/swim/transport"
)

// dials notes when a node opens a stream, and to whom.
type dials struct {
	*transport.Memory
	seen chan string
}

func (d dials) DialStream(ctx context.Context, to string) (net.Conn, error) {
	d.seen <- fmt.Sprint(time.Now().UnixNano(), " ", to)
	return d.Memory.DialStream(ctx, to)
}

// story returns what a node chose at random: when it tried a seed at which
// nothing runs, and when it probed another member.
func story(t *testing.T, seed string) (retries, probes string) {
	VirtualWith(t, seed, func(t *testing.T) {
		network := transport.NewMemoryNetwork(1)
		seen := make(chan string, 100)
		start := func(name string, seeds ...string) *swim.Node {
			end, err := network.Listen(name)
			if err != nil {
				t.Fatal(err)
			}
			cfg := swim.Config{Name: name, Transport: end, Seeds: seeds, Logger: hclog.NewNullLogger()}
			if name == "lost" {
				cfg.Transport = dials{end, seen}
			}
			node, err := swim.Start(cfg)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = node.Close() })
			return node
		}
		start("lost", "nobody")
		a := start("a")
		start("b", "a")
		time.Sleep(20 * time.Second)
		b, _ := a.Peer("b")
		probes = b.Measured.String()
		for len(seen) > 0 {
			retries += <-seen + "\n"
		}
	})
	return retries, probes
}

func TestNodesFollowTheSeed(t *testing.T) {
	retries, probes := story(t, "1")
	if r, p := story(t, "1"); r != retries || p != probes {
		t.Errorf("one seed gave\n%s%s\nand\n%s%s", retries, probes, r, p)
	}
	if r, p := story(t, "2"); r == retries || p == probes {
		t.Errorf("two seeds gave\n%s%s\nand\n%s%s", retries, probes, r, p)
	}
}

func TestProcessIsRestored(t *testing.T) {
	reader, processors := rand.Reader, runtime.GOMAXPROCS(0)
	Virtual(t, func(*testing.T) {})
	if rand.Reader != reader || runtime.GOMAXPROCS(0) != processors {
		t.Errorf("the reader is a %T, on %d processors", rand.Reader, runtime.GOMAXPROCS(0))
	}
}

const failing = "SWIM_REPEATABLE_FAILS"

// TestFailing is the process that TestReplay starts.
func TestFailing(t *testing.T) {
	if os.Getenv(failing) == "" {
		t.Skip("TestReplay runs it")
	}
	for _, name := range []string{"it's (1+1)", "it's (1+1) too"} {
		t.Run(name, func(t *testing.T) {
			var drawn []string
			for range 2 {
				Virtual(t, func(*testing.T) { drawn = append(drawn, rand.Text()) })
			}
			Virtual(t, func(t *testing.T) { t.Errorf("drew %s, drew %s", drawn[0], drawn[1]) })
		})
	}
}

// The command that a failed test prints runs that test alone, with the same
// samples. Other calls, tests and values of SWIM_SEED have other samples.
func TestReplay(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("the command is for a POSIX shell")
	}
	dir, _ := os.Getwd()
	run := func(command string) (output string, drawn []string) {
		command = strings.NewReplacer("go test -C "+quote(dir), quote(os.Args[0]), "go test", quote(os.Args[0]), "-count 10", "-test.count 1", "-run", "-test.run").Replace(command)
		out, _ := exec.Command("sh", "-c", failing+"=1 "+command).CombinedOutput()
		return string(out), regexp.MustCompile(`drew \w+`).FindAllString(string(out), -1)
	}
	output, drawn := run(`SWIM_SEED="it's 7" go test -run TestFailing`)
	_, others := run("SWIM_SEED=8 go test -run TestFailing")
	if different := len(slices.Compact(slices.Sorted(slices.Values(slices.Concat(drawn, others))))); different != 8 {
		t.Fatalf("%d different samples, want 8: %q and %q", different, drawn, others)
	}
	_, command, _ := strings.Cut(output, "replay: ")
	command, _, _ = strings.Cut(command, "\n")
	if _, again := run(command); !slices.Equal(again, drawn[:2]) {
		t.Errorf("%q drew %q, want %q", command, again, drawn[:2])
	}
}
