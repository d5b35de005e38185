package main

import (
	"context"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/transport"
)

func TestSilentSourceOfSeedsDelaysNoOther(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		network := transport.NewMemoryNetwork(1)
		start := func(name string, source discover) *swim.Node {
			endpoint, err := network.Listen(name)
			if err != nil {
				t.Fatal(err)
			}
			node, err := swim.Start(swim.Config{Transport: endpoint, Discover: source})
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = node.Close() })
			return node
		}
		silent := func(ctx context.Context) ([]string, error) { <-ctx.Done(); return nil, ctx.Err() }
		answers := func(context.Context) ([]string, error) { return []string{"a"}, nil }
		start("a", nil)
		b := start("b", both(both(silent, answers), silent))
		time.Sleep(time.Second)
		if len(b.Members()) != 2 {
			t.Error("it has not joined")
		}
	})
}
