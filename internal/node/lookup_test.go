package node_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"io"
	"net"
	"testing"
	"time"

	"github.com/swim-go/swim"
)

// useSlowDNS replaces the resolver by one in memory. Each name has the address
// 10.0.0.1 after a delay.
func useSlowDNS(t *testing.T, delay time.Duration) {
	usual := net.DefaultResolver
	t.Cleanup(func() { net.DefaultResolver = usual })
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
		if delay > 0 {
			select {
			case <-time.After(delay):
			case <-ctx.Done():
				return nil, ctx.Err()
			}
		}
		near, far := net.Pipe()
		go answerDNS(far)
		return near, nil
	}}
}

func answerDNS(conn net.Conn) {
	defer conn.Close()
	var size uint16
	_ = binary.Read(conn, binary.BigEndian, &size)
	m := make([]byte, size)
	if _, err := io.ReadFull(conn, m); err != nil || size == 0 {
		return
	}
	const header, typeA = 12, 1
	m = m[:header+bytes.IndexByte(m[header:], 0)+5] // up to the end of the question
	m[2], m[3], m[11] = 0x81, 0x80, 0
	if m[len(m)-3] == typeA {
		m[7] = 1
		m = append(m, 0xc0, header, 0, typeA, 0, 1, 0, 0, 0, 1, 0, 4, 10, 0, 0, 1)
	}
	_, _ = conn.Write(append(binary.BigEndian.AppendUint16(nil, uint16(len(m))), m...))
}

func TestJoinContactsEachSeedWhenItIsLookedUp(t *testing.T) {
	// Package net makes its channels at the first look-up, which must not
	// be in a bubble.
	useSlowDNS(t, 0)
	if _, err := net.DefaultResolver.LookupHost(t.Context(), "seed.test."); err != nil {
		t.Fatal(err)
	}
	const delay = 800 * time.Millisecond
	useSlowDNS(t, delay)
	for other, within := range map[string]time.Duration{"10.0.0.1:1": delay / 2, "10.0.0.9:1": 3 * delay / 2} {
		bubble(t, func(t *testing.T, n network) {
			n.start("10.0.0.1:1")
			b := n.start("10.0.0.2:1", func(c *swim.Config) { c.Name = "b" })
			ctx, cancel := context.WithTimeout(t.Context(), within)
			defer cancel()
			if err := b.Join(ctx, "seed.test.:1", other); err != nil || ctx.Err() != nil {
				t.Errorf("beside %s: %v, %v", other, err, ctx.Err())
			}
			n.pass(time.Minute)
		})
	}
}
