// Snappy runs two nodes that compress their messages with Snappy, in a wrapper
// around the codec.
package main

import (
	"bytes"
	"context"
	"fmt"
	"log"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/wire"
)

func main() {
	ann, bob := start("ann"), start("bob")
	check(bob.Join(context.Background(), ann.Local().Addr))
	fmt.Println("bob knows", len(bob.Members()), "members")

	m := &wire.Message{Payload: bytes.Repeat([]byte("role=db "), 100)}
	data, err := snappyCodec{codec.Msgpack{}}.Append(nil, m)
	check(err)
	fmt.Printf("a payload of %d bytes is sent in %d\n", len(m.Payload), len(data))
}

func start(name string) *swim.Node {
	cfg := swim.Config{Name: name, Bind: "127.0.0.1:0"}
	cfg.Codec = snappyCodec{codec.Msgpack{}}
	cfg.Compression = swim.CompressNone // or streams are compressed twice
	node, err := swim.Start(cfg)
	check(err)
	return node
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
