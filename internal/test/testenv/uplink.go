package testenv

import (
	"net"
	"slices"
	"sync"
	"time"
)

// Uplink is a slow link that the writes of several streams share.
type Uplink struct {
	Rate int // bytes per second

	mu   sync.Mutex
	free time.Time
}

// Carry returns a stream whose writes take the link.
func (u *Uplink) Carry(c net.Conn) net.Conn { return paced{c, u} }

// reserve returns the time until some more bytes have passed.
func (u *Uplink) reserve(bytes int) time.Duration {
	u.mu.Lock()
	defer u.mu.Unlock()
	wait := max(time.Until(u.free), 0) + time.Duration(bytes)*time.Second/time.Duration(u.Rate)
	u.free = time.Now().Add(wait)
	return wait
}

type paced struct {
	net.Conn
	link *Uplink
}

func (c paced) Write(p []byte) (written int, err error) {
	for segment := range slices.Chunk(p, 1400) {
		time.Sleep(c.link.reserve(len(segment)))
		n, err := c.Conn.Write(segment)
		written += n
		if err != nil {
			return written, err
		}
	}
	return written, nil
}
