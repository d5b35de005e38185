package query

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/swimtest"
	"github.com/swim-go/swim/transport"
)

func TestQuestionAfterChangeOfTag(t *testing.T) {
	for name, selected := range map[string]Option{"dropped": Tagged("role", "db"), "added": Tagged("state", "")} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, 2, func(t *testing.T, c *cluster) {
				c.Network.SetFaults(transport.Faults{MinDelay: time.Millisecond, MaxDelay: time.Millisecond})
				c.Nodes[1].SetMeta("state=draining")
				began := time.Now()
				err := c.ask(0, "name", selected)["node-1"].Err
				if took := time.Since(began); !errors.Is(err, ErrNoAnswer) || took > time.Second {
					t.Errorf("after %v: %v", took, err)
				}
				if s := c.queries[1].Stats(); s.Served != 0 {
					t.Errorf("the function has run: %+v", s)
				}
			})
		})
	}
}

func TestFunctionDropsTheTag(t *testing.T) {
	inCluster(t, 2, func(t *testing.T, c *cluster) {
		c.queries[1].Handle("drain", func(context.Context, swim.Member, []byte) ([]byte, error) {
			c.Nodes[1].SetMeta("")
			time.Sleep(4 * time.Second)
			return []byte("drained"), nil
		})
		if a := c.ask(0, "drain", Tagged("role", "db"))["node-1"]; string(a.Payload) != "drained" {
			t.Errorf("%+v", a)
		}
	})
}

// Packets fill the queue of the asker while its callback is slow.
func TestRefusalSurvivesFullQueue(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		slow := swim.DelegateFuncs{Message: func(_ swim.Member, payload []byte) {
			if len(payload) > 0 {
				time.Sleep(time.Second)
			}
		}}
		queries := []*Queries{New(slow), New(nil)}
		c := swimtest.NewCluster(t, 2, func(i int, cfg *swim.Config) { cfg.Delegate = queries[i].Delegate() })
		_ = c.Nodes[1].Send(t.Context(), "node-0", []byte("slow"))
		for range 1300 {
			_ = c.Nodes[1].SendPacket(t.Context(), "node-0", nil)
			time.Sleep(300 * time.Microsecond)
		}
		for a := range queries[0].Ask(t.Context(), "unknown", nil, To("node-1")) {
			if a.Err != ErrUnhandled {
				t.Error(a.Err)
			}
		}
	})
}
