package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"sync"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/benchmarks/internal/peer"
	"github.com/swim-go/swim/benchmarks/internal/report"
)

// child is the argument that makes this program a node.
const child = "node"

// line is the output of a node to its parent: its address, or an event.
type line struct {
	Addr string         `json:",omitempty"`
	Kind swim.EventKind `json:",omitempty"`
	Name string         `json:",omitempty"`
}

// The libraries, each with its defaults.
const (
	swimLibrary       = "swim"
	memberlistLibrary = "memberlist"
)

// runNode runs a node. The arguments are its library, its name and the address
// that it joins. It ends when its parent ends, which closes standard input.
func runNode() {
	library, name := os.Args[2], os.Args[3]
	var mu sync.Mutex
	out := json.NewEncoder(os.Stdout)
	tell := func(l line) {
		mu.Lock()
		defer mu.Unlock()
		if out.Encode(l) != nil {
			os.Exit(1)
		}
	}
	start := startSwim
	if library == memberlistLibrary {
		start = startMemberlist
	}
	addr, join, err := start(name, tell)
	if err != nil {
		report.Exit(err)
	}
	tell(line{Addr: addr})
	if len(os.Args) > 4 {
		if err := join(os.Args[4]); err != nil {
			report.Exit(fmt.Errorf("%s: %w", name, err))
		}
	}
	_, _ = bufio.NewReader(os.Stdin).ReadByte()
}

func startSwim(name string, tell func(line)) (addr string, join func(string) error, err error) {
	n, err := swim.Start(swim.Config{
		Name: name, Bind: "127.0.0.1:0", Logger: slog.New(slog.DiscardHandler),
		Delegate: swim.DelegateFuncs{Event: func(e swim.Event) { tell(line{Kind: e.Kind, Name: e.Member.Name}) }},
	})
	if err != nil {
		return "", nil, err
	}
	return n.Local().Addr, func(seed string) error { return n.Join(context.Background(), seed) }, nil
}

// startMemberlist starts a node of memberlist, which reports no suspicions.
func startMemberlist(name string, tell func(line)) (addr string, join func(string) error, err error) {
	kinds := map[peer.Kind]swim.EventKind{peer.Joined: swim.EventJoined, peer.Failed: swim.EventFailed}
	n, err := new(peer.Memberlist).Start(context.Background(), name, peer.Loopback(), func(e peer.Event) {
		tell(line{Kind: kinds[e.Kind], Name: e.Subject})
	})
	if err != nil {
		return "", nil, err
	}
	return n.Addr(), func(seed string) error { return n.Join(context.Background(), seed) }, nil
}
