package address

import (
	"context"
	"sync/atomic"
)

type searchKey struct{}

// WithSearch returns a context for a source of seeds, and the flag that
// [MarkSearch] sets.
func WithSearch(ctx context.Context) (context.Context, *atomic.Bool) {
	marked := new(atomic.Bool)
	return context.WithValue(ctx, searchKey{}, marked), marked
}

// MarkSearch tells the caller of a source of seeds that it searches for running
// members. Unlike an empty list, an empty result is no mistake then.
func MarkSearch(ctx context.Context) {
	if marked, ok := ctx.Value(searchKey{}).(*atomic.Bool); ok {
		marked.Store(true)
	}
}
