package main

import (
	"context"
	"os"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/control"
)

// departed is the response to POST /v1/leave.
type departed struct {
	// Ends is set by an agent. A program with the library may go on.
	Ends bool `json:"ends,omitempty"`
}

// addLeave serves POST /v1/leave. It calls stop, since the node cannot return.
func (a *agent) addLeave(mux *control.Mux, stop func()) {
	control.Handle(mux, "POST /v1/leave", func(ctx context.Context, _ *struct{}) (departed, error) {
		err := a.node.Leave(ctx)
		if a.node.Local().State == swim.Left {
			stop()
		}
		return departed{Ends: true}, err
	})
}

func leaveCommand(c *call) func(context.Context, []string) error {
	return func(ctx context.Context, args []string) error {
		if err := want(args, 0, 0, "leave"); err != nil {
			return err
		}
		socket, _ := os.Lstat(socketPath(c.socket, fileExists))
		var d departed
		if err := c.ask(ctx, "/v1/leave", struct{}{}, &d); err != nil {
			return err
		}
		// The agent waits for its scripts, so they cannot wait for it.
		if d.Ends && os.Getenv("SWIM_EVENT") == "" {
			c.awaitEnd(ctx, socket)
		}
		if c.json {
			return c.print(struct{}{})
		}
		return nil
	}
}

// awaitEnd waits until the agent has freed its port and its socket, so that the
// next one can start.
func (c *call) awaitEnd(ctx context.Context, socket os.FileInfo) {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	for path := socketPath(c.socket, fileExists); ; {
		// A supervisor may have started the next one already.
		now, err := os.Lstat(path)
		if err != nil || socket == nil || !os.SameFile(now, socket) || !now.ModTime().Equal(socket.ModTime()) {
			return
		}
		select {
		case <-time.After(20 * time.Millisecond):
		case <-ctx.Done():
			c.warn("the agent has left the cluster, but has not ended yet")
			return
		}
	}
}
