package transport

import (
	"fmt"
	"net"
	"net/netip"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/swim-go/swim/internal/test/testenv"
)

// Connections of which nothing comes keep out neither packets nor streams of
// others, whether they stay silent at once or after their preamble, and
// whichever hosts they come from.
func TestSilentConnectionsKeepNobodyOut(t *testing.T) {
	testenv.Long(t)
	if runtime.GOOS != "linux" {
		t.Skip("only Linux has several hosts on loopback")
	}
	ca := newAuthority(t)
	secure := func(name string, c TCPConfig) *TCP {
		config := ca.config(name)
		config.TCPConfig = c
		return &listenTLS(t, config).TCP
	}
	plain := func(_ string, c TCPConfig) *TCP { return listenTCP(t, c) }
	const limit, hosts = 32, 4
	opening := preamble(forPackets)
	stream := preamble(forStream)
	for name, c := range map[string]struct {
		listen func(string, TCPConfig) *TCP
		begin  []byte
		same   bool // the honest peer has an address of the attacker
	}{
		"TCP, nothing":            {listen: plain},
		"TCP, nothing, same host": {listen: plain, same: true},
		"TCP, streams":            {listen: plain, begin: stream[:]},
		"TCP, no packets":         {listen: plain, begin: opening[:]},
		"TCP, no packets, same":   {listen: plain, begin: opening[:], same: true},
		"TLS, nothing":            {listen: secure},
		"TLS, half a record":      {listen: secure, begin: []byte{22, 3, 1}},
	} {
		t.Run(name, func(t *testing.T) {
			a := c.listen("a", TCPConfig{Bind: loopback(1) + ":0", MaxIncoming: limit, MaxPerHost: limit / hosts})
			a.pool.mu.Lock()
			a.pool.lobby.limit = limit
			a.pool.mu.Unlock()
			for i := range 2 * limit {
				from := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(loopback(byte(2 + i%hosts)))}}
				conn, err := from.DialContext(t.Context(), "tcp", a.Addr())
				if err != nil {
					t.Fatal(err)
				}
				defer conn.Close()
				_, _ = conn.Write(c.begin) // it may have been replaced already
			}
			eventually(t, "some are replaced", func() bool { return a.Stats().Shed >= limit })
			host := loopback(2 + hosts)
			if c.same {
				host = loopback(2)
			}
			b := c.listen("b", TCPConfig{Bind: host + ":0"})
			ask(t, b, a, "hello")
			out, _ := openStream(t, b, a)
			_ = out.Close()
			if s := a.Stats(); s.Refused != 0 || s.TimedOut != 0 {
				t.Errorf("%+v", s)
			}
		})
	}
}

// The addresses of an IPv6 /64 count as one host where networks compete.
func TestLobbyPrefersTheNetworkWithFewer(t *testing.T) {
	l := newLobby(8, 4)
	enter := func(host string) *newcomer { return l.enter(new(net.TCPConn), netip.MustParseAddr(host)) }
	honest := enter("2001:db8:1::1")
	gaveWay := func(n *newcomer) bool {
		select {
		case <-n.replaced:
			return true
		default:
			return false
		}
	}
	var hostile []*newcomer
	for i := range 7 {
		hostile = append(hostile, enter(fmt.Sprintf("2001:db8:2::%d", i+1)))
	}
	for i := range hostile {
		fresh := enter(fmt.Sprintf("2001:db8:2:0:%d::", i+1))
		if gaveWay(honest) || !gaveWay(hostile[i]) || gaveWay(fresh) {
			t.Fatalf("after %d more: the honest one %v, the oldest %v", i+1, gaveWay(honest), gaveWay(hostile[i]))
		}
	}
	if l.leave(hostile[0]) || !l.leave(honest) || len(l.newcomers) != 7 {
		t.Errorf("%d are left", len(l.newcomers))
	}
	for _, n := range append([]*newcomer(nil), l.newcomers...) {
		l.leave(n)
	}
	if len(l.hosts)+len(l.networks) != 0 {
		t.Errorf("counts are left: %v, %v", l.hosts, l.networks)
	}
	// One address has its own limit.
	first := enter("10.0.0.1")
	for range 4 {
		enter("10.0.0.1")
	}
	if !gaveWay(first) || len(l.newcomers) != 4 {
		t.Errorf("%d of one host", len(l.newcomers))
	}
}

// All members of a large cluster may respond to a query at the same moment,
// faster than the node accepts their streams.
func TestStreamsOfAThousandMembers(t *testing.T) {
	testenv.Long(t)
	synctest.Test(t, func(t *testing.T) {
		n := new(pipes)
		a := n.listen(t, "10.0.0.1:1", TCPConfig{})
		members := n.listen(t, "10.0.0.2:1", TCPConfig{})
		var streams []net.Conn
		for i := range 1000 {
			n.remote = textAddr(fmt.Sprintf("10.1.%d.%d:1", i/256, i%256))
			out, err := members.DialStream(t.Context(), a.Addr())
			if err != nil {
				t.Fatal(err)
			}
			defer out.Close()
			streams = append(streams, out)
			synctest.Wait()
		}
		if shed := a.Stats().Shed; shed > 0 {
			t.Fatalf("%d streams were closed", shed)
		}
		for range streams {
			in, err := a.AcceptStream()
			if err != nil {
				t.Fatal(err)
			}
			defer in.Close()
			go in.Read(make([]byte, 1))
		}
		time.Sleep(3 * a.config.IdleTimeout)
		for _, out := range streams {
			if _, err := out.Write([]byte{1}); err != nil {
				t.Fatalf("after a long silence: %v", err)
			}
		}
	})
}
