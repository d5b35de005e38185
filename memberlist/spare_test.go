package memberlist

import (
	"context"
	"crypto/rand"
	"fmt"
	"net"
	"os"
	"sync/atomic"
	"testing"
	"time"
)

// oneWriter is a Transport whose WriteTo only queues, as that of grafana/ckit.
type oneWriter struct {
	*host
	queue  chan func() // nil for a WriteTo that blocks
	inVain *atomic.Int64
}

func (w oneWriter) WriteToAddress(b []byte, a Address) (time.Time, error) {
	if _, up := w.find(a); !up {
		w.inVain.Add(1)
	}
	if w.queue == nil {
		return w.host.WriteToAddress(b, a)
	}
	select {
	case w.queue <- func() { _, _ = w.host.WriteToAddress(b, a) }:
	default:
	}
	return time.Now(), nil
}

func (w oneWriter) run(ctx context.Context) {
	for {
		select {
		case send := <-w.queue:
			send()
		case <-ctx.Done():
			return
		}
	}
}

// likeCkit sets the timing of that program and its transport.
func likeCkit(m *member) {
	c := m.config
	c.ProbeInterval, c.ProbeTimeout, c.TCPTimeout, c.DisableTcpPings = 5*time.Second, 2*time.Second, 2*time.Second, true
	m.hangs = 5 * time.Second
}

func TestAVanishedHostDoesNotJamTheTransport(t *testing.T) {
	for _, heal := range []string{"on", "off"} {
		t.Setenv(healVariable, heal)
		simulate(t, func(c *cluster) {
			var inVain atomic.Int64
			all := c.grow(5, likeCkit, func(m *member) {
				w := oneWriter{m.host, make(chan func(), 1000), &inVain}
				m.config.Transport = w
				go w.run(c.Context())
			})
			_ = all[4].Shutdown()
			time.Sleep(3 * time.Minute)
			if n := inVain.Load(); n > 40 {
				c.Fatalf("healing %s: %d packets for the vanished host; the original sends 41 to 62", heal, n)
			}
			for i, m := range all[:4] {
				next := all[(i+1)%4]
				c.check(m.SendBestEffort(next.LocalNode(), []byte("x")))
				c.await(time.Second, next, "message x")
				c.await(0, m, "leave e")
				c.never("leave "+m.config.Name, all...)
			}
		})
	}
}

// The original waits for each write, so it sends at most 12 packets a minute.
func TestBroadcastsDoNotPileUpForAVanishedHost(t *testing.T) {
	simulate(t, func(c *cluster) {
		var inVain atomic.Int64
		all := c.grow(3, likeCkit, func(m *member) { m.config.Transport = oneWriter{m.host, nil, &inVain} })
		_ = all[2].Shutdown()
		for i := range 600 {
			all[0].queue.QueueBroadcast(text(fmt.Sprint(i)))
			time.Sleep(100 * time.Millisecond)
		}
		if n := inVain.Load(); n > 2*12 {
			c.Errorf("%d packets for the vanished host", n)
		}
	})
}

// dialler is a host with another dial.
type dialler struct {
	*host
	dial func(Address, time.Duration) (net.Conn, error)
}

func (d dialler) DialAddressTimeout(a Address, timeout time.Duration) (net.Conn, error) {
	return d.dial(a, timeout)
}

func TestDialsToAVanishedHostTakeLittleTime(t *testing.T) {
	for _, least := range []time.Duration{0, 5 * time.Second} { // a Transport may ignore the timeout
		simulate(t, func(c *cluster) {
			var spent atomic.Int64
			all := c.grow(3, noSync, func(m *member) {
				m.config.Transport = dialler{m.host, func(a Address, timeout time.Duration) (net.Conn, error) {
					if _, up := m.find(a); !up && timeout > m.config.ProbeInterval {
						c.Errorf("a dial may take %v", timeout)
					}
					spent.Add(int64(max(timeout, least)))
					return m.host.DialAddressTimeout(a, max(timeout, least))
				}}
			})
			_ = all[2].Shutdown()
			time.Sleep(30 * time.Second)
			spent.Store(0)
			time.Sleep(100 * time.Second)
			if each := time.Duration(spent.Load() / 2); each == 0 || each > 10*time.Second {
				c.Errorf("each node has dialled for %v of 100 s", each)
			}
		})
	}
}

// The dials of a Transport with a pool are fast until it needs a new connection.
func TestADistantMemberIsFoundWithoutPingsOverTCP(t *testing.T) {
	for _, first := range []time.Duration{0, 1500 * time.Millisecond} {
		simulate(t, func(c *cluster) {
			var later atomic.Int64
			a, b := c.pair(func(m *member) {
				m.config.DisableTcpPings = true
				m.config.Transport = dialler{m.host, func(a Address, timeout time.Duration) (net.Conn, error) {
					handshake := max(first, time.Duration(later.Load()))
					if time.Sleep(min(timeout, handshake)); timeout < handshake {
						return nil, os.ErrDeadlineExceeded
					}
					return m.host.DialAddressTimeout(a, timeout-handshake)
				}}
			})
			b.down.Store(true)
			later.Store(int64(600 * time.Millisecond))
			time.Sleep(2 * time.Minute)
			b.down.Store(false)
			c.until(time.Minute, "both list both", func() bool { return a.NumMembers()+b.NumMembers() == 4 })
		})
	}
}

// lossy is a host that loses a tenth of its packets.
type lossy struct{ *host }

func (l lossy) WriteToAddress(b []byte, a Address) (time.Time, error) {
	var random [1]byte
	if _, _ = rand.Read(random[:]); random[0] < 256/10 { // seedNodes has seeded it
		return time.Now(), nil
	}
	return l.host.WriteToAddress(b, a)
}

func TestAPairOutlastsLossWithoutPingsOverTCP(t *testing.T) {
	simulate(t, func(c *cluster) {
		a, b := c.pair(func(m *member) { m.config.DisableTcpPings, m.config.Transport = true, lossy{m.host} })
		time.Sleep(5 * time.Minute)
		c.never("leave a", b)
		c.never("leave b", a)
	})
}
