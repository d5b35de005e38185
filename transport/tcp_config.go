package transport

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"time"
)

// TCPConfig configures a [TCP]. Zero fields have their defaults.
type TCPConfig struct {
	// Bind is the address to listen on, in any form that [ListenUDP]
	// accepts. Leave it empty if Listener is set.
	Bind string
	// Listener replaces the socket at Bind, for example to share a port with
	// a web server; see package upgrade. Its Addr has to print as "ip:port".
	// Its connections may be of any type with working deadlines. Optional.
	//
	// Deadlines work if they end a call with os.ErrDeadlineExceeded, and Read
	// works again afterwards. Copy other connections through a [net.Pipe].
	// Close and RemoteAddr may block. A method PeerIdentity protects streams
	// only: use [ListenTLS] to bind names to peers. With a Listener or a Dial,
	// a killed process is suspected first, and not declared failed at once.
	//
	// The transport closes it in Close. After an error of ListenTCP or
	// ListenTLS, it still belongs to the caller. An error of Accept that
	// wraps [net.ErrClosed] closes the transport, which stops its node.
	// After others, Accept is called again, with pauses of up to a second.
	// Trouble gets both kinds.
	Listener net.Listener
	// Dial opens all connections in place of a [net.Dialer]. network is
	// "tcp", and addr the "ip:port" of a peer. TLS runs inside the
	// connection, which needs working deadlines and has to outlive ctx. Dial
	// is called concurrently. Optional.
	//
	// It should succeed only if the host of the peer has accepted, and wrap
	// syscall.ECONNREFUSED if no process listens. If it also waits for a
	// handshake, pass ctx on to a net.Dialer: that tells a paused process
	// from a vanished host, except through a proxy such as SOCKS. A connection
	// that it returns after the end of ctx is closed.
	Dial func(ctx context.Context, network, addr string) (net.Conn, error)
	// MaxOutgoing is the maximum number of connections for packets that
	// this side opens. For another one, the one that was idle for longest
	// is closed. Each takes a file descriptor and a goroutine. An attempt
	// to replace a silent one counts too. Default 1024.
	MaxOutgoing int
	// MaxIncoming is the maximum number of connections for packets that
	// peers open. For another one, one of the network with the most is
	// closed: an idle one, one without a packet yet, or any if the network
	// has more than its share. Otherwise the new one is rejected. An IPv6
	// network is a /64. Default 2048.
	MaxIncoming int
	// MaxPerHost is the maximum number of connections to and from each IP
	// address. For another one, the one that was idle for longest is
	// closed. Another one from it is rejected if none is idle. It also
	// limits the connections without a purpose yet, such as those in a TLS
	// handshake, of which the oldest is closed. Default 256.
	MaxPerHost int
	// IdleTimeout is the time without packets after which this side closes
	// a connection that it has opened. Those that peers have opened last
	// twice as long, so that no packet is sent while the peer closes. A node
	// probes each of n other members after 2n seconds on average, and a
	// closed connection costs it a handshake. Firewalls of large clouds
	// forget idle ones after 350 seconds. Default 5m.
	IdleTimeout time.Duration
	// Timeout is the maximum time to open a connection, to receive the rest
	// of a packet, to write, and to respond to an echo request. After it,
	// the connection is closed. Default 5s.
	Timeout time.Duration
	// Trouble is called with the reason when a connection is rejected,
	// cannot be opened, or ends with an error. peer is the "ip:port" of the
	// other side. It is called concurrently, and by hostile peers as often
	// as they like, and must not block. Optional; [TCPStats] counts the
	// same.
	Trouble func(peer string, err error)
}

// withDefaults returns c with defaults for zero fields.
func (c TCPConfig) withDefaults() TCPConfig {
	c.MaxOutgoing = cmp.Or(c.MaxOutgoing, 1024)
	c.MaxIncoming = cmp.Or(c.MaxIncoming, 2048)
	c.MaxPerHost = cmp.Or(c.MaxPerHost, 256)
	c.IdleTimeout = cmp.Or(c.IdleTimeout, 5*time.Minute)
	c.Timeout = cmp.Or(c.Timeout, 5*time.Second)
	return c
}

// check returns an error for each invalid field.
func (c TCPConfig) check() error {
	var wrong []error
	if c.Listener != nil && c.Bind != "" {
		wrong = append(wrong, fmt.Errorf("%w: Bind is %q, and Listener is set: leave one out; to announce another address, set Config.Advertise", errConfig, c.Bind))
	}
	for _, f := range []struct {
		name  string
		value int
	}{{"MaxOutgoing", c.MaxOutgoing}, {"MaxIncoming", c.MaxIncoming}, {"MaxPerHost", c.MaxPerHost}} {
		if f.value < 0 {
			wrong = append(wrong, fmt.Errorf("%w: %s is %d: want 1 or more, or 0 for the default", errConfig, f.name, f.value))
		}
	}
	for _, f := range []struct {
		name  string
		value time.Duration
	}{{"IdleTimeout", c.IdleTimeout}, {"Timeout", c.Timeout}} {
		if f.value < 0 {
			wrong = append(wrong, fmt.Errorf("%w: %s is %v: want more than 0, or 0 for the default", errConfig, f.name, f.value))
		}
	}
	return errors.Join(wrong...)
}
