package seeds

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestGatherLeavesTime(t *testing.T) {
	for _, c := range []struct {
		delays      []int // in seconds, of 10
		found, took int
	}{
		{[]int{1, 4}, 2, 4},
		{[]int{99, 1, 4}, 2, 5},
		{[]int{99, 8}, 1, 8},
		{[]int{99}, 0, 10},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
			defer cancel()
			began := time.Now()
			addrs, _ := gather(ctx, len(c.delays), func(ctx context.Context, i int) ([]string, error) {
				select {
				case <-time.After(time.Duration(c.delays[i]) * time.Second):
					return []string{"a"}, nil
				case <-ctx.Done():
					return nil, ctx.Err()
				}
			})
			if found, took := len(slices.Concat(addrs...)), time.Since(began); found != c.found || int(took.Seconds()) != c.took {
				t.Errorf("%+v: %d found after %v", c, found, took)
			}
		})
	}
}
