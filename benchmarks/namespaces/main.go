// Command namespaces runs three nodes on hosts of their own: processes in Linux
// network namespaces, which virtual Ethernet cables connect to a bridge. It
// pulls out the cable of one host for a while and plugs it in again. So UDP and
// TCP of a real kernel meet a missing route, a lost carrier and
// retransmissions. The nodes have to detect the failure, declare no reachable
// node failed, and become one cluster again by themselves.
//
//	go run ./namespaces            cuts of 15 s and of a minute, in about three minutes
//	go run ./namespaces -quick     cuts of 15 s, in about 40 seconds
//
// It needs Linux, the program ip, and permission to create namespaces, which
// root has and on many systems all users. Without them it prints so and ends.
// It does not touch the network of the machine, and leaves nothing behind even
// if it is killed, since the namespaces end with their processes.
package main

import (
	"errors"
	"fmt"
	"os"

	"github.com/swim-go/swim/benchmarks/internal/harness"
	"github.com/swim-go/swim/benchmarks/internal/report"
)

// The roles of this program, besides that which the user starts.
const (
	labRole  = "lab"
	hostRole = "host"
)

// errUnsupported is returned if this system has no namespaces for this user.
var errUnsupported = errors.New("cannot create network namespaces")

func main() {
	ctx := report.Context()
	var err error
	switch harness.Role() {
	case labRole:
		err = experiment(ctx, report.Parse())
	case hostRole:
		err = runHost(ctx, os.Args[1])
	default:
		err = enterLab()
	}
	if errors.Is(err, errUnsupported) {
		fmt.Println("skipped:", err)
		return
	}
	if err != nil {
		report.Exit(err)
	}
}
