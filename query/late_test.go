package query

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/swimtest"
)

// blocking returns queries whose next delegate takes a while for each message.
func blocking(takes time.Duration) *Queries {
	q := New(swim.DelegateFuncs{Message: func(swim.Member, []byte) { time.Sleep(takes) }})
	q.Handle("q", func(context.Context, swim.Member, []byte) ([]byte, error) { return nil, nil })
	return q
}

// The time that a question waits for a callback counts against its timeout.
func TestQuestionBehindSlowCallback(t *testing.T) {
	for _, blocked := range []time.Duration{time.Second, time.Minute} {
		t.Run(fmt.Sprint(blocked), func(t *testing.T) {
			testenv.Virtual(t, func(t *testing.T) {
				queries := []*Queries{New(nil), blocking(blocked)}
				c := swimtest.NewCluster(t, 2, func(i int, cfg *swim.Config) { cfg.Delegate = queries[i].Delegate() })
				_ = c.Nodes[0].Send(t.Context(), "node-1", nil)
				end := time.Now().Add(2 * time.Second)
				queries[1].Handle("q", func(ctx context.Context, _ swim.Member, _ []byte) ([]byte, error) {
					if deadline, _ := ctx.Deadline(); deadline.Sub(end).Abs() > 300*time.Millisecond {
						t.Errorf("the context ends %v after that of the asker", deadline.Sub(end))
					}
					return nil, nil
				})
				ctx, cancel := context.WithDeadline(t.Context(), end)
				defer cancel()
				queries[0].Ask(ctx, "q", nil, To("node-1"))
				time.Sleep(blocked + time.Second)
				want := Stats{Served: 1}
				if blocked == time.Minute {
					want = Stats{Dropped: 1}
				}
				if got := queries[1].Stats(); got != want {
					t.Errorf("%+v, want %+v", got, want)
				}
			})
		})
	}
}

// The failure of the process before is told while the question waits.
func TestQuestionToRestartedMember(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		queries := []*Queries{blocking(time.Second), New(nil), New(nil)}
		c := swimtest.NewCluster(t, 3, func(i int, cfg *swim.Config) { cfg.Delegate = queries[i].Delegate() })
		time.Sleep(5 * time.Second)
		_ = c.Nodes[1].Send(t.Context(), "node-0", nil)
		c.Kill(2)
		c.Start(func(_ int, cfg *swim.Config) { cfg.Name, cfg.Delegate = "node-2", blocking(0).Delegate() })
		c.AwaitMembers()
		time.Sleep(100 * time.Millisecond)
		for a := range queries[0].Ask(t.Context(), "q", nil, To("node-2")) {
			if a.Err != nil {
				t.Error(a.Err)
			}
		}
	})
}
