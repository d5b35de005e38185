package main

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/swimtest"
	"github.com/swim-go/swim/wire"
)

func TestContract(t *testing.T) {
	testenv.Long(t)
	for i, c := range testenv.Sample(stages(codec.Msgpack{}, textCodec{})) {
		t.Run(fmt.Sprint("stage ", i+1), func(t *testing.T) {
			swimtest.TestCodec(t, func() swim.Codec { return c })
		})
	}
}

// Neighbouring stages understand each other, and no stage can be left out.
func TestOnlyNeighbouringStagesShareACluster(t *testing.T) {
	all := append([]swim.Codec{codec.Msgpack{}}, stages(codec.Msgpack{}, textCodec{})...)
	reads := func(reader, writer swim.Codec) bool {
		data, err := writer.Append(nil, &wire.Message{Target: "bob"})
		var m wire.Message
		return err == nil && reader.Decode(&m, data) == nil && m.Target == "bob"
	}
	for i, a := range all {
		for j, b := range all[i:] {
			if got := reads(a, b) && reads(b, a); got != (j <= 1) {
				t.Errorf("stages %d and %d understand each other: %v", i, i+j, got)
			}
		}
	}
}

// rollout is a cluster that records the broadcasts that each process receives.
type rollout struct {
	*swimtest.Cluster
	t        *testing.T
	sent     int
	received sync.Map // of delivery
}

type delivery struct {
	to      int // an index in Nodes
	payload string
}

func (r *rollout) configure(i int, cfg *swim.Config) {
	cfg.Delegate = swim.DelegateFuncs{
		Broadcast: func(_ swim.Member, _ string, p []byte) { r.received.Store(delivery{i, string(p)}, true) },
		Event: func(e swim.Event) {
			// At the end of the test, nodes are closed without leaving.
			if e.Kind == swim.EventFailed && r.t.Context().Err() == nil {
				r.t.Errorf("%s reports that %s has failed: %s", cfg.Name, e.Member.Name, e.Reason)
			}
		},
	}
}

// broadcast lets each running node send, and returns the deliveries that are due
// at all of them but except. Some payloads fit into a packet in one format only.
func (r *rollout) broadcast(except *swim.Node) (due []delivery) {
	running := r.Running()
	for _, from := range running {
		for _, size := range []int{0, 600 + r.sent*7%800, 5000} {
			r.sent++
			payload := fmt.Sprint(r.sent, strings.Repeat("x", size))
			if err := from.Broadcast(r.t.Context(), "news", []byte(payload)); err != nil {
				r.t.Fatal(err)
			}
			for _, to := range running {
				if to != from && to != except {
					due = append(due, delivery{slices.Index(r.Nodes, to), payload})
				}
			}
		}
	}
	return due
}

// restart replaces a node by one with the codec c, while broadcasts are in flight.
func (r *rollout) restart(old *swim.Node, c swim.Codec) {
	due := r.broadcast(old)
	if err := old.Leave(r.t.Context()); err != nil {
		r.t.Fatal(err)
	}
	if d := old.Stats().Drops; d.Malformed+d.EncodeErrors > 0 {
		r.t.Errorf("%s dropped messages: %+v", old.Local().Name, d)
	}
	if err := old.Close(); err != nil {
		r.t.Fatal(err)
	}
	due = append(due, r.broadcast(nil)...)
	r.Start(func(i int, cfg *swim.Config) {
		cfg.Name, cfg.Codec = old.Local().Name, c
		r.configure(i, cfg)
	})
	r.AwaitMembers()
	for _, d := range append(due, r.broadcast(nil)...) {
		r.Await(fmt.Sprintf("broadcast %.8s of %d bytes at process %d", d.payload, len(d.payload), d.to), func() bool {
			_, ok := r.received.Load(d)
			return ok
		})
	}
}

func TestRollingChangeAndBack(t *testing.T) {
	testenv.Long(t)
	testenv.Virtual(t, func(t *testing.T) {
		r := &rollout{t: t}
		r.Cluster = swimtest.NewCluster(t, 5, r.configure)
		for _, c := range slices.Concat(stages(codec.Msgpack{}, textCodec{}), stages(textCodec{}, codec.Msgpack{})) {
			for _, old := range r.Running() {
				r.restart(old, c)
			}
		}
		<-time.After(time.Minute) // for failures that are declared late
	})
}
