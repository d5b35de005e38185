package registry_test

import (
	"context"
	"fmt"
	"log"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/query"
	"github.com/swim-go/swim/registry"
	"github.com/swim-go/swim/tags"
)

// start starts a node that has a room.
func start(name, room string, seeds ...string) (*swim.Node, *registry.Registry) {
	rooms := registry.New(nil, registry.Options{})
	if err := rooms.Set(room, name+".example.com:8080"); err != nil {
		log.Fatal(err)
	}
	node, err := swim.Start(swim.Config{
		Name: name, Bind: "127.0.0.1:0", Seeds: seeds, Delegate: rooms.Delegate(),
	})
	if err != nil {
		log.Fatal(err)
	}
	return node, rooms
}

func Example() {
	a, _ := start("a", "room/42")
	defer a.Close()
	b, rooms := start("b", "room/7", a.Local().Addr)
	defer b.Close()

	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	if err := rooms.Ready(ctx); err != nil {
		log.Fatal(err)
	}
	for e := range rooms.Lookup("room/42") {
		fmt.Println(e.Owner, "has the room at", e.Value)
	}
	// Output: a has the room at a.example.com:8080
}

func ExampleRegistry_Changes() {
	a, rooms := start("a", "lobby")
	defer a.Close()
	b, _ := start("b", "room/7", a.Local().Addr)
	defer b.Close()
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()

	open := func(owner, key string) {
		fmt.Println(owner, "has", key)
		b.Leave(ctx)
	}
	forget := func(owner, key string) {
		fmt.Println(owner, "is gone, and so is", key)
		cancel()
	}
	for change := range rooms.Changes(ctx, "room/") {
		if change.Removed {
			forget(change.Owner, change.Key)
		} else {
			open(change.Owner, change.Key)
		}
	}
	// Output:
	// b has room/7
	// b is gone, and so is room/7
}

// A registry shares a node with queries and a delegate of the program, in a
// cluster where not all members have a registry.
func ExampleNew() {
	var own swim.DelegateFuncs

	rooms := registry.New(own, registry.Options{
		Owners: func(m swim.Member) bool { return tags.Get(m.Meta, "rooms") != "" },
	})
	queries := query.New(rooms.Delegate())
	node, err := swim.Start(swim.Config{
		Bind:     "127.0.0.1:0",
		Meta:     tags.Encode(map[string]string{"rooms": "yes"}),
		Delegate: queries.Delegate(),
	})
	if err != nil {
		log.Fatal(err)
	}
	defer node.Close()
	fmt.Println(rooms.Ready(context.Background()))
	// Output: <nil>
}
