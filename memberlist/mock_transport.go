package memberlist

import (
	"fmt"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"
)

// MockNetwork is a network within a process. The zero value is ready.
type MockNetwork struct {
	mu         sync.Mutex
	transports []*MockTransport // the one at index i has the port i+1
}

// NewTransport returns a transport with an address of its own. Others can also
// reach it by its name.
func (n *MockNetwork) NewTransport(name string) *MockTransport {
	n.mu.Lock()
	defer n.mu.Unlock()
	addr := net.JoinHostPort("127.0.0.1", strconv.Itoa(len(n.transports)+1))
	t := &MockTransport{inlet: newInlet(), network: n, addr: MockAddress{addr, name}}
	n.transports = append(n.transports, t)
	return t
}

// find returns the transport with an address, or with a name.
func (n *MockNetwork) find(a Address) (*MockTransport, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, t := range slices.Backward(n.transports) { // a restarted node has the last one
		if a.Name != "" && t.addr.name == a.Name || a.Name == "" && t.addr.addr == a.Addr {
			return t, nil
		}
	}
	return nil, fmt.Errorf("no route to %v", a)
}

// MockAddress is the address of a [MockTransport].
type MockAddress struct{ addr, name string }

// Network returns "mock".
func (a *MockAddress) Network() string { return "mock" }

func (a *MockAddress) String() string { return a.addr }

// MockTransport is a [Transport] of a [MockNetwork]. A packet waits until the
// other side receives it.
type MockTransport struct {
	inlet
	network *MockNetwork
	addr    MockAddress
	close   sync.Once
}

// FinalAdvertiseAddr returns the address of the transport.
func (t *MockTransport) FinalAdvertiseAddr(string, int) (net.IP, int, error) {
	host, port, err := net.SplitHostPort(t.addr.addr)
	if err != nil {
		return nil, 0, err
	}
	n, err := strconv.Atoi(port)
	return net.ParseIP(host), n, err
}

// WriteTo sends a packet.
func (t *MockTransport) WriteTo(b []byte, addr string) (time.Time, error) {
	return t.WriteToAddress(b, Address{Addr: addr})
}

// WriteToAddress sends a packet.
func (t *MockTransport) WriteToAddress(b []byte, a Address) (time.Time, error) {
	to, err := t.network.find(a)
	if err != nil {
		return time.Time{}, err
	}
	now := time.Now()
	to.pass(&Packet{Buf: b, From: &t.addr, Timestamp: now})
	return now, nil
}

// DialTimeout opens a stream.
func (t *MockTransport) DialTimeout(addr string, timeout time.Duration) (net.Conn, error) {
	return t.DialAddressTimeout(Address{Addr: addr}, timeout)
}

// DialAddressTimeout opens a stream.
func (t *MockTransport) DialAddressTimeout(a Address, timeout time.Duration) (net.Conn, error) {
	to, err := t.network.find(a)
	if err != nil {
		return nil, err
	}
	ours, theirs := net.Pipe()
	to.passStream(&mockConn{theirs, &t.addr})
	return &mockConn{ours, &to.addr}, nil
}

// mockConn is a stream with the address of the other side.
type mockConn struct {
	net.Conn
	remote *MockAddress
}

func (c *mockConn) RemoteAddr() net.Addr { return c.remote }

// IngestPacket receives the rest of a stream as one packet.
func (t *MockTransport) IngestPacket(conn net.Conn, addr net.Addr, now time.Time, shouldClose bool) error {
	return t.ingestPacket(conn, addr, now, shouldClose)
}

// IngestStream receives a stream.
func (t *MockTransport) IngestStream(conn net.Conn) error {
	t.passStream(conn)
	return nil
}

// Shutdown ends the transport. Packets to it are dropped.
func (t *MockTransport) Shutdown() error {
	t.close.Do(func() { close(t.closed) })
	return nil
}
