package cluster_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/transport"
)

// useSlowDNS replaces the resolver by one in memory. A name such as "800ms.test."
// has the address 10.0.0.1 after that time.
func useSlowDNS(t *testing.T) {
	usual := net.DefaultResolver
	t.Cleanup(func() { net.DefaultResolver = usual })
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		near, far := net.Pipe()
		go answerDNS(far)
		return near, nil
	}}
	// Package net makes its channels at the first look-up, which must not
	// be in a bubble.
	if _, err := net.DefaultResolver.LookupHost(t.Context(), "0s.test."); err != nil {
		t.Fatal(err)
	}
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
	delay, _ := time.ParseDuration(string(m[header+1:][:m[header]]))
	time.Sleep(delay)
	m[2], m[3], m[11] = 0x81, 0x80, 0
	if m[len(m)-3] == typeA {
		m[7] = 1
		m = append(m, 0xc0, header, 0, typeA, 0, 1, 0, 0, 0, 1, 0, 4, 10, 0, 0, 1)
	}
	_, _ = conn.Write(append(binary.BigEndian.AppendUint16(nil, uint16(len(m))), m...))
}

func TestJoinContactsEachSeedWhenItIsLookedUp(t *testing.T) {
	useSlowDNS(t)
	const delay = 800 * time.Millisecond
	for other, within := range map[string]time.Duration{"10.0.0.1:1": delay / 2, "10.0.0.9:1": 3 * delay / 2} {
		t.Run(other, func(t *testing.T) {
			bubble(t, func(t *testing.T, n network) {
				n.start("10.0.0.1:1")
				b := n.start("10.0.0.2:1", func(c *swim.Config) { c.Name = "b" })
				ctx, cancel := context.WithTimeout(t.Context(), within)
				defer cancel()
				if err := b.Join(ctx, "800ms.test.:1", other); err != nil || ctx.Err() != nil {
					t.Errorf("beside %s: %v, %v", other, err, ctx.Err())
				}
				n.pass(time.Minute)
			})
		})
	}
}

func TestJoinEndsDuringALookup(t *testing.T) {
	useSlowDNS(t)
	bubble(t, func(t *testing.T, n network) {
		ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		defer cancel()
		err := n.start("10.0.0.2:1").Join(ctx, "800ms.test.:1")
		if !errors.As(err, new(*net.DNSError)) || !errors.Is(err, context.DeadlineExceeded) || !errors.Is(err, swim.ErrNotJoined) {
			t.Error(err)
		}
		n.pass(time.Minute)
	})
}

// onlyFirstPort reaches no other port than 1.
type onlyFirstPort struct{ *transport.Memory }

func (o onlyFirstPort) DialStream(ctx context.Context, to string) (net.Conn, error) {
	if !strings.HasSuffix(to, ":1") {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return o.Memory.DialStream(ctx, to)
}

// No batch is a crowd by itself, but two would take all streams.
func TestSilentSeedsOfEarlierBatchesLeaveStreams(t *testing.T) {
	useSlowDNS(t)
	seeds := []string{"800ms.test.:1"}
	for i := range 32 {
		seeds = append(seeds, fmt.Sprint("10.0.0.1:", 100+i), fmt.Sprint("200ms.test.:", 200+i))
	}
	bubble(t, func(t *testing.T, n network) {
		n.start("10.0.0.1:1")
		b := n.start("10.0.0.2:1", func(c *swim.Config) { c.Transport = onlyFirstPort{c.Transport.(*transport.Memory)} })
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		if err := b.Join(ctx, seeds...); err != nil {
			t.Errorf("%.300v", err)
		}
		n.pass(2 * time.Minute)
	})
}

// Each name times out by itself, but all together take longer than a round.
func TestSilentNamesLeaveTimeForOtherSeeds(t *testing.T) {
	useSlowDNS(t)
	seeds := []string{"10.0.0.1:1"}
	for i := range 1000 {
		seeds = append(seeds, fmt.Sprintf("100s.%d.test.:1", i))
	}
	bubble(t, func(t *testing.T, n network) {
		a := n.start("10.0.0.1:1")
		b := n.start("10.0.0.2:1", func(c *swim.Config) { c.Seeds = seeds })
		if n.pass(time.Minute); a.Stats().Alive != 2 {
			t.Error("it has not joined")
		}
		_ = b.Close()
		n.pass(5 * time.Minute)
	})
}
