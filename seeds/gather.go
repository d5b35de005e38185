package seeds

import (
	"context"
	"sync"
	"time"
)

// gather makes count look-ups at the same time and returns the results of each.
// Once one has found an address, the others get no more than half the time that
// ctx had left: a silent name must leave time to use the addresses of the rest.
// lookUp has to return when its context ends.
func gather(ctx context.Context, count int, lookUp func(ctx context.Context, i int) ([]string, error)) ([][]string, []error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	found := make(chan struct{}, count)
	if end, ok := ctx.Deadline(); ok && ctx.Err() == nil {
		defer time.AfterFunc(max(time.Until(end)/2, 1), func() {
			select {
			case <-found:
				cancel()
			case <-ctx.Done():
			}
		}).Stop()
	}
	addrs, errs := make([][]string, count), make([]error, count)
	var all sync.WaitGroup
	for i := range count {
		all.Go(func() {
			if addrs[i], errs[i] = lookUp(ctx, i); len(addrs[i]) > 0 {
				found <- struct{}{}
			}
		})
	}
	all.Wait()
	return addrs, errs
}
