package registry

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/swim-go/swim/internal/node"
)

// Ready, the log and the doctor say why a copy is behind. The cause is derived
// from the present state of its fetch.

// lateAfter is the duration of a fetch after which the log and the doctor
// report it.
const lateAfter = lastRetry - firstRetry

var (
	errQueued      = errors.New("not requested yet, since other tables are being fetched")
	errUnconfirmed = errors.New("it has not confirmed the request; it may be paused, or the link to it may be down")
	errInvalid     = errors.New("its response is invalid")
	errUnserved    = errors.New("its registry has not responded; a callback may block there, or its messages do not reach this node")
	errNoResponse  = errors.New("no response; if the member has no registry, leave it out with Options.Owners; otherwise a callback may block there")
)

// cause returns why a fetch has not ended.
func (r *Registry) cause(c *replica, f *fetch) error {
	delay := node.Of(r.node).CallbackDelay()
	switch {
	case f.refusal != nil && delay < lastRetry: // otherwise a later response may wait
		return f.refusal
	case delay > min(time.Since(f.began)/2, firstRetry):
		return delayed(delay)
	case f.asked.IsZero():
		return errQueued
	case !f.paged.IsZero():
		return fmt.Errorf("only a part of its table has arrived, the last page %v ago", time.Since(f.paged).Round(time.Millisecond))
	case f.unsent != nil:
		return f.unsent
	case c.version > 0 || !c.written.IsZero():
		return errUnserved
	}
	return errNoResponse
}

func delayed(delay time.Duration) error {
	return fmt.Errorf("tables arrive in callbacks, which this node's delegate has delayed for %v", delay.Round(time.Millisecond))
}

// report logs why a copy is behind, once for each fetch.
func (r *Registry) report(c *replica, f *fetch) {
	if !f.logged && c.fetch == f {
		f.logged = true
		r.node.Logger().Warn("registry: missing the table of a member", "owner", c.owner, "error", r.cause(c, f))
	}
}

// lateCopies returns an error that names the copies which stay behind, or nil.
func (r *Registry) lateCopies() error {
	r.mu.RLock()
	defer r.mu.RUnlock()
	if delay := node.Of(r.node).CallbackDelay(); delay >= lateAfter && len(r.replicas) > 0 {
		return fmt.Errorf("not updating any copy: %w", delayed(delay))
	}
	var late []string
	for _, c := range r.replicas {
		if f := c.fetch; f != nil && (f.refusal != nil || time.Since(f.began) >= lateAfter) {
			late = append(late, fmt.Sprintf("%s (%v)", c.owner, r.cause(c, f)))
		}
	}
	if len(late) == 0 {
		return nil
	}
	slices.Sort(late)
	return errors.New(missingTables(late))
}

// missingTables lists owners, each with its cause.
func missingTables(owners []string) string {
	if more := len(owners) - maxNamed; more > 0 {
		owners = append(owners[:maxNamed], fmt.Sprintf("and of %d more", more))
	}
	return "missing the tables of " + strings.Join(owners, ", ")
}
