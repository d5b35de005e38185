package guest

import (
	"context"
	"errors"
)

// The results of a question without an answer.
var (
	ErrMute    = errors.New("swim: the member does not answer questions")
	ErrBusy    = errors.New("swim: the member gets too many questions; ask again")
	ErrUnknown = errors.New("swim: the member does not count this node as a member")
	ErrKey     = errors.New("swim: the process has another key")
	ErrHungUp  = errors.New("swim: the process closes streams without a response")
)

// Answerer returns the answer to a question of a member. If it returns an
// error, the member gets ErrBusy.
type Answerer func(question []byte) ([]byte, error)

// Questions connect package ops/status to other swim nodes in the cluster. A
// question may be replayed, so its answer must not change the node. All methods
// can be called concurrently.
type Questions interface {
	// Ask returns the answer of a member. For one that is known to run other
	// software, it returns ErrMute and sends nothing.
	Ask(ctx context.Context, name string, question []byte) ([]byte, error)
	// Check pings a member over a stream, also one that has failed. It returns
	// nil, ErrKey, ErrHungUp, or the error of the dial or of ctx.
	Check(ctx context.Context, name, addr string) error
	// Answer sets the Answerer of this node, which is mute until then.
	Answer(Answerer)
	// Conflict returns another address with which the name of a member was
	// announced in the last minute, or "". The node is not told of those.
	Conflict(name string) string
}
