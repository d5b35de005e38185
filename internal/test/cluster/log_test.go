package cluster_test

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
)

// A *slog.Logger and an hclog.Logger are Loggers as they are, and get the same
// records: fixed words, and facts as attributes.
func TestLoggers(t *testing.T) {
	for name, logger := range map[string]func(out io.Writer) swim.Logger{
		"slog": func(out io.Writer) swim.Logger { return slog.New(slog.NewJSONHandler(out, nil)) },
		"hclog": func(out io.Writer) swim.Logger {
			return hclog.New(&hclog.LoggerOptions{Output: out, JSONFormat: true})
		},
	} {
		bubble(t, func(t *testing.T, n network) {
			var out bytes.Buffer
			a := n.start("a", func(c *swim.Config) { c.Logger = logger(&out) })
			n.join(n.start("b"), "a")
			n.waitLive(a, 2)
			_ = a.Close()
			synctest.Wait()
			var got []string
			for line := range strings.Lines(out.String()) {
				var record map[string]any
				if err := json.Unmarshal([]byte(line), &record); err != nil {
					t.Fatal(err)
				}
				got = append(got, fmt.Sprint(cmp.Or(record["msg"], record["@message"]), " ", record["name"]))
			}
			want := []string{"node started a", "member joined a", "member joined b", "node closed <nil>"}
			if !slices.Equal(got, want) {
				t.Errorf("%s: logged %q, want %q", name, got, want)
			}
		})
	}
}

// A Logger that blocks for ever stops neither the protocol nor Close.
func TestBlockedLoggerHarmsNobody(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		release := make(chan struct{})
		defer close(release)
		a := n.start("a", func(c *swim.Config) {
			c.Logger = hclog.New(&hclog.LoggerOptions{Output: blocked{release}, Level: hclog.Debug})
		})
		b := n.start("b")
		n.join(b, "a")
		evil := n.attacker(a)
		for range 1000 { // each a debug line
			evil.send([]byte("noise"))
		}
		if s := a.Stats(); s.Drops.LogFull == 0 || s.Drops.Corrupt != 1000 {
			t.Errorf("dropped %+v", s.Drops)
		}
		if got := len(b.Members(swim.Alive)); got != 2 {
			t.Errorf("%d members alive", got)
		}
		if err := a.Close(); err != nil {
			t.Error(err)
		}
	})
}

type blocked struct{ release chan struct{} }

func (b blocked) Write(p []byte) (int, error) {
	<-b.release
	return len(p), nil
}

// slow is the output of a Logger that takes a while for each line.
type slow struct{ *testenv.Log }

func (s slow) Write(p []byte) (int, error) {
	pause(time.Millisecond)
	return s.Log.Write(p)
}

// The changes of members are logged, also while other records come faster than the Logger
// writes them.
func TestChangesAreLoggedAmongManyRecords(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		out := slow{new(testenv.Log)}
		a := n.start("a", func(c *swim.Config) {
			c.Logger = hclog.New(&hclog.LoggerOptions{Output: out, Level: hclog.Debug})
		})
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		evil := n.attacker(a)
		go func() {
			for ctx.Err() == nil {
				_ = evil.WritePacket([]byte("noise"), "a")
				pause(time.Millisecond / 2)
			}
		}()
		n.pass(time.Second)
		n.join(n.start("b"), "a")
		n.pass(2 * time.Second)
		if out.Count("member joined: name=b") != 1 {
			t.Error("a member has joined, and no record says so")
		}
		cancel()
		_ = a.Close()
		n.pass(time.Second) // until all is written
	})
}
