// Customsealer runs nodes with a Sealer of its own, for programs that may use
// only the cryptography of Go's FIPS 140-3 module. Try it with
// GODEBUG=fips140=only, in which examples/encrypted does not start.
package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"log"

	"github.com/swim-go/swim"
)

func main() {
	ctx := context.Background()
	old, key := newKey(), newKey()

	// During a rotation, ann already seals with the new key, and bob still
	// with the old one. Both open messages with either key.
	ann := start("ann", key, old)
	defer ann.Close()
	bob := start("bob", old, key)
	defer bob.Close()
	check(bob.Join(ctx, ann.Local().Addr))
	fmt.Println("members with either key:", len(bob.Members()))

	eve := start("eve", newKey())
	defer eve.Close()
	err := eve.Join(ctx, ann.Local().Addr)
	fmt.Println("eve has another key and can join:", err == nil)
	fmt.Println("ann dropped eve's packets:", ann.Stats().Drops.Unopened > 0)

	_, err = swim.Start(swim.Config{Name: "cid", Bind: "127.0.0.1:0", Sealer: &fipsSealer{Keys: [][]byte{[]byte("secret")}}})
	fmt.Println("cid:", err)
}

func newKey() []byte {
	key := make([]byte, keyBytes)
	rand.Read(key)
	return key
}

func start(name string, keys ...[]byte) *swim.Node {
	node, err := swim.Start(swim.Config{Name: name, Bind: "127.0.0.1:0", Sealer: &fipsSealer{Keys: keys}})
	check(err)
	return node
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
