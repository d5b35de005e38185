package address

import (
	"context"
	"sync/atomic"
)

// Source is a source of seeds, such as swim.Config.Discover.
type Source = func(context.Context) ([]string, error)

// Search is what a node and the Sources of this module tell each other about
// one call, in its context. Seeds never take this way: a user's function may
// wrap a Source, and has to see all of them.
type Search struct {
	// Marked is set by [MarkSearch].
	Marked atomic.Bool
	// Parts is set by a Source that only combines others. The node then calls
	// each of those by itself.
	Parts []Source
}

type searchKey struct{}

// WithSearch returns the context for a call of a Source.
func WithSearch(ctx context.Context, s *Search) context.Context {
	return context.WithValue(ctx, searchKey{}, s)
}

// SearchOf returns the Search in ctx, or nil if the caller is not a node.
func SearchOf(ctx context.Context) *Search {
	s, _ := ctx.Value(searchKey{}).(*Search)
	return s
}

// MarkSearch tells the caller of a source of seeds that it searches for running
// members. Unlike an empty list, an empty result is no mistake then.
func MarkSearch(ctx context.Context) {
	s := SearchOf(ctx)
	if s != nil {
		s.Marked.Store(true)
	}
}
