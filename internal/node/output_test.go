package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/wire"
)

var errNoRoute = errors.New("no route")

// unrouted is a transport that fails each write at once.
type unrouted struct{ Transport }

func (unrouted) Prompt() bool                     { return true }
func (unrouted) WritePacket([]byte, string) error { return errNoRoute }

// The Machine has to learn of a request that was not sent, or it would suspect
// the receiver. It also tells a packet that the network refused from one that
// this node dropped.
func TestUnsentRequestsAreReported(t *testing.T) {
	ping := wire.Message{Kind: protocol.Ping, Seq: 7}
	oversized := wire.Message{Kind: protocol.Ping, Seq: 7, Target: strings.Repeat("x", 2000)}
	for name, test := range map[string]struct {
		msg      wire.Message
		full     bool // the queue of failures
		failures []failure
		dropped  []uint32
	}{
		"refused":             {msg: ping, failures: []failure{{seq: 7, kind: protocol.Ping, err: errNoRoute}}},
		"refused, queue full": {msg: ping, full: true, dropped: []uint32{7}},
		"dropped":             {msg: oversized, dropped: []uint32{7}},
		"no request":          {msg: wire.Message{Kind: protocol.Ack, Seq: 7}},
	} {
		t.Run(name, func(t *testing.T) {
			testenv.Virtual(t, func(t *testing.T) {
				n := startNode(t, "a", unrouted{listenAlone(t)})
				err := n.do(t.Context(), func(time.Duration) { // meanwhile the loop takes no failure
					for test.full && len(n.failures) < maxFailures {
						n.failures <- failure{}
					}
					n.transmit([]core.Packet{{To: "b", Msg: &test.msg}}, nil)
					var failures []failure
					for len(n.failures) > 0 {
						if f := <-n.failures; f.seq != 0 {
							failures = append(failures, f)
						}
					}
					if !slices.Equal(failures, test.failures) || !slices.Equal(n.unsent, test.dropped) {
						t.Errorf("failures %v and dropped %v, want %v and %v", failures, n.unsent, test.failures, test.dropped)
					}
				})
				if err != nil {
					t.Fatal(err)
				}
			})
		})
	}
}

func TestCauseOfFailure(t *testing.T) {
	for _, test := range []struct {
		stream bool
		err    error
		want   core.Cause
	}{
		{false, errNoRoute, core.Unrouted},
		{false, syscall.ECONNREFUSED, core.Unrouted},
		{true, syscall.ECONNREFUSED, core.PortClosed},
		{true, errBusy, core.Crowded},
		{true, peerRejection{findCause(errRate)}, core.Crowded},
		{true, peerRejection{findCause(errCrowded)}, core.Crowded},
		{true, syscall.EMFILE, core.Crowded},
		{true, syscall.EADDRNOTAVAIL, core.Crowded},
		{true, syscall.EADDRINUSE, core.Crowded},
		{true, syscall.ECONNRESET, core.Dropped},
		{true, errRejected, core.Dropped},
		{true, errUnanswered, core.GivenUp},
		{true, dialError{context.DeadlineExceeded}, core.GivenUp},
	} {
		f := failure{stream: test.stream, err: fmt.Errorf("wrapped: %w", test.err)}
		if got := f.cause(); got != test.want {
			t.Errorf("stream %v, %v: cause %v, want %v", test.stream, test.err, got, test.want)
		}
	}
}
