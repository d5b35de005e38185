// Codecchange changes the codec of a running cluster by restarting one node
// after the other, three times.
package main

import (
	"context"
	"fmt"
	"log"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/codec"
)

func main() {
	ctx := context.Background()
	nodes := []*swim.Node{start("ann", codec.Msgpack{}), start("bob", codec.Msgpack{})}
	check(nodes[1].Join(ctx, nodes[0].Local().Addr))

	for stage, c := range stages(codec.Msgpack{}, textCodec{}) {
		for i, old := range nodes {
			other := nodes[1-i].Local()
			check(old.Leave(ctx))
			check(old.Close())
			nodes[i] = start(old.Local().Name, c)
			check(nodes[i].Join(ctx, other.Addr))
			fmt.Printf("stage %d: %s has restarted and joined %s\n", stage+1, old.Local().Name, other.Name)
		}
	}
}

func start(name string, c swim.Codec) *swim.Node {
	node, err := swim.Start(swim.Config{Name: name, Bind: "127.0.0.1:0", Codec: c})
	check(err)
	return node
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
