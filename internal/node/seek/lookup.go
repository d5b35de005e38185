package seek

import (
	"context"
	"fmt"
	"iter"
	"net"
	"slices"
	"time"

	"github.com/swim-go/swim/internal/core/bootstrap"
	"github.com/swim-go/swim/internal/files/secret"
	"github.com/swim-go/swim/internal/net/address"
)

const (
	// maxSeedAddrs is the maximum number of addresses in a list of seeds. A
	// host name can have any number of them.
	maxSeedAddrs = 4096
	// maxLookups is the maximum number of host names that are looked up at
	// the same time.
	maxLookups = 64
	// batchTime is the maximum time that the addresses of one seed wait for the
	// other look-ups.
	batchTime = 100 * time.Millisecond
	// lookUpTimeout is the maximum time for the look-ups of a round. It leaves
	// time to contact a late result.
	lookUpTimeout = bootstrap.SeedTimeout / 2
)

// lookedUp is the result for the seed with an index.
type lookedUp struct {
	index int
	addrs []string
	err   error
}

// sample returns the seeds in random order. If there are too many, it returns a
// random selection, so that no seed is left out for good.
func (j *Joiner) sample(texts []string) []string {
	texts = slices.DeleteFunc(slices.Clone(texts), func(text string) bool { return text == "" })
	j.Random.Shuffle(len(texts), func(a, b int) { texts[a], texts[b] = texts[b], texts[a] })
	return texts[:min(len(texts), maxSeedAddrs)]
}

// resolve yields the addresses of all seeds, without repetitions and the
// address of this node. They come in batches, so that a slow name neither
// delays the others nor has to be given up for them.
func (j *Joiner) resolve(ctx context.Context, texts []string) iter.Seq2[[]seed, []error] {
	texts = slices.DeleteFunc(slices.Clone(texts), func(text string) bool { return text == "" })
	return func(yield func([]seed, []error) bool) {
		results, slots := make(chan lookedUp, len(texts)), make(chan struct{}, maxLookups)
		for i, text := range texts {
			go func() {
				addrs, err := j.lookUpSeed(ctx, text, slots)
				results <- lookedUp{i, addrs, err}
			}()
		}
		seen := make(map[string]bool)
		for pending := len(texts); pending > 0; {
			var found []seed
			var problems []error
			for _, result := range nextBatch(results, pending) {
				pending--
				text := texts[result.index]
				if result.err != nil {
					problems = append(problems, seedError{fmt.Errorf("seed %q: %w", secret.Hide(text), result.err), nowhere})
				}
				for _, addr := range result.addrs {
					if seen[addr] || j.isOwn(addr) {
						continue
					}
					if len(seen) == maxSeedAddrs {
						problems = append(problems, fmt.Errorf("seed %q: there are more than %d addresses in all", text, maxSeedAddrs))
						break
					}
					found, seen[addr] = append(found, seed{text: text, addr: addr}), true
				}
			}
			if !yield(found, problems) {
				return
			}
		}
	}
}

// nextBatch waits for one of the pending results, and returns it with the
// results that follow within batchTime, in the order of their seeds.
func nextBatch(results <-chan lookedUp, pending int) []lookedUp {
	batch := []lookedUp{<-results}
	timer := time.NewTimer(batchTime)
	defer timer.Stop()
	for waiting := true; waiting && len(batch) < pending; {
		select {
		case r := <-results:
			batch = append(batch, r)
		case <-timer.C:
			waiting = false
		}
	}
	slices.SortFunc(batch, func(a, b lookedUp) int { return a.index - b.index })
	return batch
}

// lookUpSeed returns the addresses of a seed. A host name takes one of the slots
// meanwhile.
func (j *Joiner) lookUpSeed(ctx context.Context, text string, slots chan struct{}) ([]string, error) {
	if !isIPPort(j.Layers.Transport.Addr()) {
		return []string{text}, nil
	}
	if err := CheckSeed(text); err != nil {
		return nil, err
	}
	if !isIPPort(text) && net.ParseIP(text) == nil {
		slots <- struct{}{}
		defer func() { <-slots }()
	}
	addrs, err := address.Resolve(ctx, text, address.DefaultPort)
	if err != nil && ctx.Err() != nil {
		err = fmt.Errorf("no response from DNS in time: %w", err)
	}
	return addrs, err
}
