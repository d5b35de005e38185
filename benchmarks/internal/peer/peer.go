// Package peer runs clusters of swim and of memberlist behind one small
// interface, so that the same code measures both.
package peer

import (
	"context"
	"runtime/debug"
)

// Library is a membership library with certain settings. Only one cluster may
// run at a time, since a library may count for the whole process.
type Library interface {
	// Name returns the name and version of the library, and the settings that
	// are not its defaults.
	Name() string
	// Start starts a node that knows no other. ctx limits the start.
	Start(ctx context.Context, name string, n *Network, w Watcher) (Node, error)
	// Count returns the counters of all nodes of a cluster, running or not.
	// Only the differences between two calls are defined.
	Count(nodes []Node) Counts
}

// Node is a running node of a library. Any goroutine may call it.
type Node interface {
	// Addr returns the address for the joins of others.
	Addr() string
	// Join exchanges tables with the node at an address.
	Join(ctx context.Context, addr string) error
	// SetMeta changes the metadata of the node. It may block until the change
	// was sent, or ctx ends.
	SetMeta(ctx context.Context, meta string) error
	// Broadcast sends a payload to all others. It must differ from all earlier
	// ones.
	Broadcast(ctx context.Context, payload []byte) error
	// Leave announces the departure of the node, and waits until that is sent.
	Leave(ctx context.Context) error
	// Kill ends the node without telling the others, as a crash does. It may be
	// called again.
	Kill() error
}

// Kind is the kind of an Event.
type Kind uint8

// The kinds of events. Only swim reports Suspected and Left. See Counts for the
// suspicions of memberlist.
const (
	Joined    Kind = iota + 1 // Subject is a member
	Updated                   // Subject has new metadata
	Suspected                 // Subject is suspect
	Failed                    // Subject has failed, or with memberlist has left
	Left                      // Subject has left
	Heard                     // a broadcast was delivered
)

// Event is a change that a node noticed.
type Event struct {
	Kind    Kind
	Subject string // a node's name; empty with Heard
	Text    string // metadata, or the payload of a broadcast
}

// Watcher is called for each event of one node, including its own join. It must
// return at once and not call the library, which may hold locks.
type Watcher func(Event)

// Counts are sums over nodes.
type Counts struct {
	// Packets and Bytes were sent. Bytes include those of streams, but no
	// headers of IP, UDP and TCP.
	Packets, Bytes uint64
	// Suspicions is the number of times that a node marked another as suspect,
	// rightly or not.
	Suspicions uint64
	// Stalls is the number of times that a node of swim noticed its own stall.
	Stalls uint64
}

// Version returns the version of a module in this build: "devel" for a local
// folder, and empty if the build has no such information.
func Version(module string) string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return ""
	}
	for _, m := range info.Deps {
		switch {
		case m.Path != module:
		case m.Replace != nil && m.Replace.Version == "", m.Replace != nil && m.Replace.Version == "(devel)":
			return "devel"
		case m.Replace != nil:
			return m.Replace.Version
		default:
			return m.Version
		}
	}
	return ""
}

// named returns the Name of a Library.
func named(name, module, variant string) string {
	if v := Version(module); v != "" {
		name += " " + v
	}
	if variant != "" {
		name += ", " + variant
	}
	return name
}
