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

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/node/cause"
	"github.com/swim-go/swim/internal/node/port"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/wire"
)

var errNoRoute = errors.New("no route")

// unrouted is a transport that fails each write at once.
type unrouted struct{ port.Transport }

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
		failures []port.Failure
		dropped  []uint32
	}{
		"refused":             {msg: ping, failures: []port.Failure{{Seq: 7, Kind: protocol.Ping, Err: errNoRoute}}},
		"refused, queue full": {msg: ping, full: true, dropped: []uint32{7}},
		"dropped":             {msg: oversized, dropped: []uint32{7}},
		"no request":          {msg: wire.Message{Kind: protocol.Ack, Seq: 7}},
	} {
		t.Run(name, func(t *testing.T) {
			testenv.Virtual(t, func(t *testing.T) {
				n := startNode(t, "a", unrouted{listenAlone(t)})
				err := n.do(t.Context(), func(time.Duration) { // meanwhile the loop takes no failure
					for test.full && len(n.failures) < maxFailures {
						n.failures <- port.Failure{}
					}
					n.transmit([]step.Packet{{To: "b", Msg: &test.msg}}, nil)
					var failures []port.Failure
					for len(n.failures) > 0 {
						if f := <-n.failures; f.Seq != 0 {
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
	rejected := func(err error) error {
		number, _ := cause.Number(err)
		return cause.FromNumber(number)
	}
	for _, test := range []struct {
		stream bool
		err    error
		want   step.Cause
	}{
		{false, errNoRoute, step.Unrouted},
		{false, syscall.ECONNREFUSED, step.Unrouted},
		{true, syscall.ECONNREFUSED, step.PortClosed},
		{true, cause.ErrBusy, step.Crowded},
		{true, rejected(cause.ErrRate), step.Crowded},
		{true, rejected(cause.ErrCrowded), step.Crowded},
		{true, syscall.EMFILE, step.Crowded},
		{true, syscall.EADDRNOTAVAIL, step.Crowded},
		{true, syscall.EADDRINUSE, step.Crowded},
		{true, syscall.ECONNRESET, step.Dropped},
		{true, cause.ErrRejected, step.Dropped},
		{true, cause.ErrUnanswered, step.GivenUp},
		{true, cause.DialError{Err: context.DeadlineExceeded}, step.GivenUp},
	} {
		f := port.Failure{Stream: test.stream, Err: fmt.Errorf("wrapped: %w", test.err)}
		if got := reasonOf(f); got != test.want {
			t.Errorf("stream %v, %v: cause %v, want %v", test.stream, test.err, got, test.want)
		}
	}
}
