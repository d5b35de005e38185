package seek

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/swim-go/swim/internal/net/address"
	"github.com/swim-go/swim/internal/node/support"
)

const (
	// discoverTimeout is the maximum duration of a call of Config.Discover.
	// After it, the call has discoverGrace to return the seeds that it has.
	discoverTimeout = 10 * time.Second
	discoverGrace   = time.Second
)

var errDiscoverBusy = errors.New("swim: the previous call of Config.Discover has not returned")

// discovery calls Config.Discover, or one of its parts, one call at a time.
type discovery struct {
	*support.Env
	source  address.Source
	calling chan struct{} // has a token while source is called
	parts   []*discovery  // see address.Search; only the pending request uses it

	mu      sync.Mutex
	pending *request // or nil
}

// request is a request for seeds, which overlapping rounds share.
type request struct {
	result discovered
	done   chan struct{} // closed when result is set
}

// discovered is the result of a call.
type discovered struct {
	texts []string
	err   error
	// See address.Search for these.
	searches bool
	parts    []*discovery
}

func newDiscovery(e *support.Env, source address.Source) *discovery {
	return &discovery{Env: e, source: source, calling: make(chan struct{}, 1)}
}

// request returns the pending request, or begins one.
func (d *discovery) request() *request {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.pending == nil {
		d.pending = &request{done: make(chan struct{})}
		go d.serve(d.pending)
	}
	return d.pending
}

// serve sets the result of the pending request, and ends it.
func (d *discovery) serve(r *request) {
	r.result = d.call()
	d.mu.Lock()
	defer d.mu.Unlock()
	d.pending = nil
	close(r.done)
}

// call calls the source. A call that does not return in time is left alone, and
// no other call begins until it has returned.
func (d *discovery) call() discovered {
	search := new(address.Search)
	ctx, cancel := context.WithTimeout(address.WithSearch(d.Context, search), discoverTimeout+discoverGrace)
	defer cancel()
	select {
	case d.calling <- struct{}{}:
	default:
		return discovered{err: errDiscoverBusy}
	}
	var texts []string
	called := d.Log.Call("Config.Discover", func() error {
		defer func() { <-d.calling }()
		ctx, cancel := context.WithTimeout(ctx, discoverTimeout)
		defer cancel()
		found, err := d.source(ctx)
		texts = append(texts, found...) // the next call may reuse the slice
		return err
	})
	select {
	case err := <-called:
		if errors.Is(err, support.ErrNotReturned) {
			return discovered{err: fmt.Errorf("swim: Config.Discover: %w", err)}
		}
		if d.parts == nil {
			for _, part := range search.Parts {
				d.parts = append(d.parts, newDiscovery(d.Env, part))
			}
		}
		return discovered{texts: texts, err: err, searches: search.Marked.Load(), parts: d.parts}
	case <-ctx.Done():
		return discovered{err: fmt.Errorf("swim: Config.Discover takes too long: %w", ctx.Err())}
	}
}
