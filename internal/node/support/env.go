// Package support has what all parts of a node share: its lifetime and
// goroutines, its log, its counters and its random numbers. It knows no part.
package support

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/swim-go/swim/internal/node/ratelimit"

	cryptorand "crypto/rand"
)

// Env is what the parts of a node share. Any goroutine may use it.
type Env struct {
	Context  context.Context // ends when the node stops
	Closing  <-chan struct{} // Context.Done()
	Running  sync.WaitGroup  // all goroutines, except those that a user can block
	Log      *Log
	Counters *Counters
	Random   *rand.Rand
	Began    time.Time // when the node started

	warnings *ratelimit.Limiter
}

// NewEnv returns the Env of a node that starts now, and the function that ends
// its Context.
func NewEnv(logger Logger) (*Env, context.CancelFunc, error) {
	// The seed differs between nodes that start together, and a test that sets
	// crypto/rand.Reader gets the same choices in each run.
	var seed [32]byte
	if _, err := cryptorand.Read(seed[:]); err != nil {
		return nil, nil, fmt.Errorf("swim: the system has no random numbers: %w", err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	counters := new(Counters)
	return &Env{
		Context: ctx, Closing: ctx.Done(), Log: &Log{logger: logger, counters: counters}, Counters: counters,
		Random: rand.New(&sharedSource{stream: rand.NewChaCha8(seed)}), Began: time.Now(),
		warnings: ratelimit.New(ratelimit.Limits{Source: ratelimit.Rate{PerSecond: -1}, Total: ratelimit.Rate{PerSecond: 1, Burst: 10}}),
	}, cancel, nil
}

// Elapsed returns the time since the node started, including pauses of the
// process.
func (e *Env) Elapsed() time.Duration { return time.Since(e.Began) }

// MayWarn reports whether a warning that any host can cause is within its rate.
func (e *Env) MayWarn() bool { return e.warnings.Allow(e.Elapsed(), "") }

// sharedSource makes a rand.Rand safe for concurrent use: the source is all of
// its state.
type sharedSource struct {
	mu     sync.Mutex
	stream *rand.ChaCha8
}

func (s *sharedSource) Uint64() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.stream.Uint64()
}

// Between returns a random duration from low to high, both included.
func Between(rng *rand.Rand, low, high time.Duration) time.Duration {
	return low + time.Duration(rng.Int64N(int64(high-low)+1))
}
