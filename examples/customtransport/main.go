// Customtransport runs a node over Unix datagram sockets.
//
//	go run ./examples/customtransport /tmp/a
//	go run ./examples/customtransport /tmp/b /tmp/a
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"net"
	"os"
	"time"

	"github.com/swim-go/swim"
)

type unix struct{ *net.UnixConn }

func listenUnix(path string) (unix, error) {
	if info, err := os.Lstat(path); err == nil && info.Mode().Type() == os.ModeSocket {
		os.Remove(path) // that of an earlier process
	}
	conn, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: path, Net: "unixgram"})
	return unix{conn}, err
}

func (u unix) Addr() string { return u.LocalAddr().String() }

func (u unix) ReadPacket(p []byte) (int, string, error) {
	n, from, err := u.ReadFromUnix(p)
	if err != nil {
		return 0, "", err
	}
	return n, from.String(), nil
}

func (u unix) WritePacket(p []byte, to string) error {
	// Without a deadline, a peer that is paused would block all writes.
	if err := u.SetWriteDeadline(time.Now().Add(50 * time.Millisecond)); err != nil {
		return err
	}
	u.WriteToUnix(p, &net.UnixAddr{Name: to, Net: "unixgram"}) // an unreachable peer is not an error
	return nil
}

func (u unix) Close() error {
	if err := u.UnixConn.Close(); !errors.Is(err, net.ErrClosed) { // closed before
		return err
	}
	return nil
}

func main() {
	transport, err := listenUnix(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	node, err := swim.Start(swim.Config{Transport: transport, Seeds: os.Args[2:]})
	if err != nil {
		log.Fatal(err)
	}
	for event := range node.Events(context.Background()) {
		fmt.Println(event.Kind, event.Member.Name)
	}
}
