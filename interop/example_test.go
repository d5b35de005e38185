package interop_test

import (
	"context"
	"fmt"
	"log"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/interop"
)

// A node joins a cluster with memberlist's protocol.
func Example() {
	// This node stands in for a process that runs memberlist.
	theirs, err := start("127.0.0.1:0")
	if err != nil {
		log.Fatal(err)
	}
	defer theirs.Close()

	node, err := start("127.0.0.1:0", theirs.Local().Addr)
	if err != nil {
		log.Fatal(err)
	}
	defer node.Close()

	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	fmt.Println(node.Ready(ctx), len(node.Members()), "members")
	// Output: <nil> 2 members
}

// start starts a node that joins the seeds in the background.
func start(bind string, seeds ...string) (*swim.Node, error) {
	t, err := interop.Listen(interop.Config{Bind: bind})
	if err != nil {
		return nil, err
	}
	return swim.Start(swim.Config{Transport: t, Seeds: seeds})
}
