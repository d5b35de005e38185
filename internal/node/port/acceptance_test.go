package port

import (
	"context"
	"net"
	"testing"

	"github.com/swim-go/swim/transport"
)

// The acceptance is known before DialStream returns, which that of TLS does not
// while the peer is paused. TLS connects as TCP does.
func TestAcceptanceDuringDial(t *testing.T) {
	paused, err := net.Listen("tcp", "127.0.0.1:0") // it never calls Accept
	if err != nil {
		t.Fatal(err)
	}
	defer paused.Close()
	tcp, err := transport.ListenTCP(transport.TCPConfig{Bind: "127.0.0.1:0"})
	if err != nil {
		t.Fatal(err)
	}
	defer tcp.Close()
	dialed := paused.Addr().String()
	// With another member, the listener stands for a SOCKS proxy.
	for member, want := range map[string]int{dialed: 1, "127.0.0.2:7946": 0} {
		reports := 0
		a := &acceptance{report: func() { reports++ }}
		conn, err := tcp.DialStream(a.trace(context.Background(), member), dialed)
		if err != nil {
			t.Fatal(err)
		}
		_ = conn.Close()
		if reports != want {
			t.Errorf("%d reports about %s, want %d", reports, member, want)
		}
	}
}
