package swimtest

import (
	"log/slog"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/selector"
	"github.com/swim-go/swim/wire"
)

// remoteSealer has its keys in another goroutine, and they expire by the clock.
// Neither would work in a bubble.
type remoteSealer struct {
	swim.Sealer
	requests chan func()
	issued   time.Time
}

func (s remoteSealer) Seal(dst, plain, header []byte) (sealed []byte, err error) {
	if time.Now().Before(s.issued) {
		return dst, errBroken
	}
	done := make(chan struct{})
	s.requests <- func() {
		defer close(done)
		sealed, err = s.Sealer.Seal(dst, plain, header)
	}
	<-done
	return sealed, err
}

func TestClusterAcceptsGoroutinesAndClocks(t *testing.T) {
	run(t, sealerSentences[len(sealerSentences)-1:], func(t *testing.T) func() swim.Sealer {
		return func() swim.Sealer {
			s := remoteSealer{goodSealer(t, 1), make(chan func()), time.Now()}
			t.Cleanup(func() { close(s.requests) })
			go func() {
				for f := range s.requests {
					f()
				}
			}()
			return s
		}
	})
}

// neighbourly is a valid selector with an optional method.
type neighbourly struct{ selector.Random }

func (*neighbourly) Neighbours() bool { return true }

func TestClusterDoesNotWarnOfItsOwnWrappers(t *testing.T) {
	out, log := newOutside(t), new(testenv.Log)
	defer out.close()
	cfg := swim.Config{Bind: "127.0.0.1:0", Logger: slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelWarn}))}
	installSelector(&cfg, out, new(neighbourly))
	installSealer(&cfg, out, goodSealer(t, 1))
	node, err := swim.Start(cfg)
	if err != nil {
		t.Fatal(err)
	}
	_ = node.Close()
	if text := log.String(); text != "" {
		t.Error(text)
	}
}

func TestSelectorMayStartGoroutines(t *testing.T) {
	TestSelector(t, func() swim.MemberSelector {
		go func() { <-t.Context().Done() }()
		return new(selector.RoundRobin)
	})
}

// A call that never returns fails its sub-test, in a cluster too.
func TestHangFails(t *testing.T) {
	for _, s := range []sentence[func() swim.MemberSelector]{selectorSentences[0], selectorSentences[len(selectorSentences)-1]} {
		t.Run(s.name, func(t *testing.T) {
			release, ended := make(chan struct{}), make(chan struct{})
			check := s.check
			s.check = func(t testing.TB, newSelector func() swim.MemberSelector) {
				defer close(ended)
				check(t, newSelector)
			}
			w := &witness{TB: t}
			returned := s.judgeWithin(w, 50*time.Millisecond, func() swim.MemberSelector {
				return &faultySelector{next: func(s *selector.RoundRobin, rng *rand.Rand) (wire.Ref, bool) {
					<-release
					return s.Next(rng)
				}}
			})
			if returned || !w.Failed() || !strings.Contains(w.said(), "the contract:") {
				t.Errorf("returned: %v, failed: %v; it said:\n%s", returned, w.Failed(), w.said())
			}
			close(release)
			<-ended
		})
	}
}
