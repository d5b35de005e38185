package interop_test

import (
	"fmt"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/interop"
)

// The seed is a member of a memberlist cluster. The node joins it in the
// background, as soon as it runs.
func Example() {
	node, err := joinTheirs("127.0.0.1:7946")
	if err != nil {
		fmt.Println(err)
		return
	}
	defer node.Close()
	fmt.Println(len(node.Members(swim.Alive)), "member is alive")
	// Output: 1 member is alive
}

// joinTheirs starts a node in the cluster of a memberlist node.
func joinTheirs(seed string) (*swim.Node, error) {
	t, err := interop.Listen(interop.Config{Bind: "127.0.0.1:0"})
	if err != nil {
		return nil, err
	}
	return swim.Start(swim.Config{Transport: t, Seeds: []string{seed}})
}
