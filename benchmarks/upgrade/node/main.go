// Command node is one member for the command upgrade. It is compiled with two
// versions of swim, so it uses only what both have. It prints what it sees, and
// each line of its standard input is a broadcast. At the end of that, it leaves.
package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"time"

	"github.com/swim-go/swim"
)

type printer struct{ swim.DelegateFuncs }

func (printer) NotifyEvent(e swim.Event) { fmt.Println(e.Kind, e.Member.Name) }

func (printer) NotifyBroadcast(_ swim.Member, _ string, payload []byte) {
	fmt.Println("received", string(payload))
}

func main() {
	name, bind, seeds := os.Args[1], os.Args[2], os.Args[3:]
	node, err := swim.Start(swim.Config{Name: name, Bind: bind, Seeds: seeds, Delegate: printer{}})
	check(err)
	fmt.Println("started", name)
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		check(node.Broadcast(context.Background(), "upgrade", lines.Bytes()))
	}
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	check(node.Leave(ctx))
	check(node.Close())
}

func check(err error) {
	if err != nil {
		fmt.Println("error", err)
		os.Exit(1)
	}
}
