package node

import (
	"context"
	"crypto/rand"
	"errors"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim/internal/node/cause"
	"github.com/swim-go/swim/internal/node/seek"
	"github.com/swim-go/swim/internal/node/support"
	"github.com/swim-go/swim/internal/protocol"
)

// longPingBytes is the padding of the ping of CheckStream. It fills a segment of
// TCP even with jumbo frames.
const longPingBytes = 12 << 10

// StreamResult is the result of CheckStream.
type StreamResult struct {
	// Accepted reports that the host has accepted a connection, and Passed that
	// the member has responded over it.
	Accepted, Passed bool
	// Reason is that of a Refusal, if the two nodes cannot talk to each other.
	Reason string
}

// CheckStream sends a member a long ping over a new stream. It waits for the
// response until ctx or the node ends.
func (i Inspector) CheckStream(ctx context.Context, name, addr string) StreamResult {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(i.node.Context, cancel)()
	defer i.node.port.BeginCheck(addr)()
	padding := make([]byte, longPingBytes)
	_, _ = rand.Read(padding) // it never fails; zeros could be compressed
	var accepted atomic.Bool
	results := make(chan error, checkTries)
	begin := func(time.Duration) { // in the loop; see askName
		ping := i.node.paths.NewPing(name, protocol.FirstSizedSeq)
		ping.Payload = padding
		i.node.RunOnce(func() {
			err := support.ErrNotReturned
			defer func() { results <- err }()
			err = i.node.port.PingOverStream(ctx, addr, &ping, func() { accepted.Store(true) })
		}, nil)
	}
	again := time.NewTimer(0)
	defer again.Stop()
	for begun := 0; ; {
		select {
		case <-again.C:
			if i.node.do(ctx, begin) != nil {
				return StreamResult{Accepted: accepted.Load()}
			}
			if begun++; begun < checkTries {
				again.Reset(seek.KnockInterval / 2)
			}
		case err := <-results:
			result := StreamResult{Accepted: accepted.Load(), Passed: err == nil}
			if err != nil && !errors.Is(err, cause.ErrUnanswered) {
				result.Reason = cause.Mismatch(err)
			}
			return result
		case <-ctx.Done():
			return StreamResult{Accepted: accepted.Load()}
		}
	}
}
