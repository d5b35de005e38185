package main

import (
	"context"
	"encoding/binary"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/transport"
)

const (
	// hosts is the number of addresses that an attacker has, in addition to
	// those of the victim and of honest nodes.
	hosts = 4
	// limitBytes is the default of Limits.StreamBytes. The attacker sends
	// unopenedBytes at a time, so that a frame takes almost as long as a
	// stream may.
	limitBytes    = 16 << 20
	unopenedBytes = 64 << 10
	unopenedPause = 25 * time.Millisecond
	// unopenedStreams is the number of such frames at a time.
	unopenedStreams = 64
	// reopen is the time after which a connection that was closed is replaced.
	reopen = time.Second
)

// overTCP gives a node a transport.TCP.
func overTCP(string) (swim.Transport, error) {
	return transport.ListenTCP(transport.TCPConfig{Bind: "127.0.0.1:0"})
}

var authority = testenv.Authority()

// overTLS gives a node a transport.TLS.
func overTLS(name string) (swim.Transport, error) {
	c := testenv.TLS(testenv.Member(time.Hour, name), &authority)
	return transport.ListenTLS(transport.TLSConfig{TCPConfig: transport.TCPConfig{Bind: "127.0.0.1:0"}, TLS: c})
}

// silentConnections keeps plan.streams connections open that send nothing, from
// a few hosts, and replaces those that are closed.
func silentConnections(ctx context.Context, p *plan, v *victim) error {
	return v.holders(ctx, p.streams, reopen, func(i int) {
		if conn, end := v.dialFrom(ctx, i%hosts); conn != nil {
			defer end()
			_, _ = conn.Read(make([]byte, 1))
		}
	})
}

// unopenedFrames sends frames that are one byte short of the largest and do not
// open. Half of them are never complete.
func unopenedFrames(ctx context.Context, _ *plan, v *victim) error {
	noise := make([]byte, unopenedBytes)
	return v.holders(ctx, unopenedStreams, reopen, func(i int) {
		conn, end := v.dialFrom(ctx, i%hosts)
		if conn == nil {
			return
		}
		defer end()
		_, err := conn.Write(binary.BigEndian.AppendUint32(nil, limitBytes-1))
		for left := limitBytes - 1 - i/hosts%2; left > 0 && err == nil; left -= len(noise) {
			_, err = conn.Write(noise[:min(left, len(noise))])
			rest(ctx, unopenedPause)
		}
		if err == nil {
			_, _ = conn.Read(make([]byte, 1))
		}
	})
}

// holders calls hold in n goroutines, again after each pause, until ctx ends.
func (v *victim) holders(ctx context.Context, n int, pause time.Duration, hold func(i int)) error {
	var all sync.WaitGroup
	for i := range n {
		all.Go(func() {
			v.own.Add(1)
			defer v.own.Add(-1)
			for ctx.Err() == nil {
				hold(i)
				rest(ctx, pause)
			}
		})
	}
	all.Wait()
	return nil
}

// dialFrom opens a connection from one of the attacker's hosts. It returns nil
// if that fails. Systems other than Linux have one host on loopback.
func (v *victim) dialFrom(ctx context.Context, host int) (conn net.Conn, end func()) {
	if conn, end = v.dial(ctx, &net.TCPAddr{IP: net.ParseIP(fmt.Sprintf("127.0.1.%d", 1+host))}); conn != nil {
		return conn, end
	}
	return v.dial(ctx, nil)
}

// dial opens a connection that closes when ctx ends, or returns nil. from is
// nil for any local address.
func (v *victim) dial(ctx context.Context, from net.Addr) (conn net.Conn, end func()) {
	conn, err := (&net.Dialer{LocalAddr: from}).DialContext(ctx, "tcp", v.addr)
	if err != nil {
		return nil, nil
	}
	v.did.Add(1)
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	return conn, func() { stop(); _ = conn.Close() }
}
