package node

import (
	cryptorand "crypto/rand"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"
)

// newRandom returns the source of a node's random choices, for any goroutine.
// Its seed differs between nodes that start together, and a test that sets
// crypto/rand.Reader gets the same choices in each run.
func newRandom() (*rand.Rand, error) {
	var seed [32]byte
	if _, err := cryptorand.Read(seed[:]); err != nil {
		return nil, fmt.Errorf("swim: the system has no random numbers: %w", err)
	}
	return rand.New(&sharedSource{stream: rand.NewChaCha8(seed)}), nil
}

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

// between returns a random duration from low to high, both included.
func between(rng *rand.Rand, low, high time.Duration) time.Duration {
	return low + time.Duration(rng.Int64N(int64(high-low)+1))
}
