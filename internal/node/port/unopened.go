package port

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim/internal/net/netaddr"
	"github.com/swim-go/swim/internal/node/cause"
)

// A frame on a stream can be as large as Limits.StreamBytes, and a node knows
// only when it has all of it whether the sender has the key. So all frames that
// are not opened yet share one budget. If it is used up, a frame of the host
// with the most such bytes gives way. Its sender is told, and joins again.
//
// Frames arrive in chunks of one size, which are reused. A buffer that grows
// would leave garbage behind, and a flood more of it than is collected in time.

const (
	// minUnopenedBytes is the least budget. It is larger if one frame of the
	// maximum size takes most of that.
	minUnopenedBytes = 8 << 20
	chunkBytes       = 8 << 10
)

type chunk [chunkBytes]byte

var chunks = sync.Pool{New: func() any { return new(chunk) }}

// unopened is the budget for the frames that are not opened yet.
type unopened struct {
	most int
	shed *atomic.Uint64

	mu     sync.Mutex
	total  int // bytes
	frames map[*unopenedFrame]struct{}
	byHost map[netaddr.Network]int // bytes
}

// unopenedFrame is a frame on its way from a stream to the Envelope. One
// goroutine uses it.
type unopenedFrame struct {
	all       *unopened
	host      netaddr.Network
	interrupt func() // ends the reading
	began     time.Time
	size      int
	chunks    []*chunk

	// Guarded by all.mu.
	bytes    int // size of the chunks
	complete bool
	replaced bool
}

func newUnopened(maxFrameBytes int, shed *atomic.Uint64) *unopened {
	return &unopened{
		most: max(maxFrameBytes+maxFrameBytes/4+chunkBytes, minUnopenedBytes), shed: shed,
		frames: make(map[*unopenedFrame]struct{}), byHost: make(map[netaddr.Network]int),
	}
}

// read reads a frame of up to limit bytes from a peer with the given address.
// It calls interrupt to end a read of r. The frame has to be freed when it is
// opened. Memory grows with the bytes that arrive, never with the length that
// the frame claims.
func (u *unopened) read(r io.Reader, addr string, interrupt func(), limit int) (*unopenedFrame, error) {
	size, err := readFrameHead(r, limit)
	if err != nil {
		return nil, err
	}
	f := &unopenedFrame{all: u, host: netaddr.NetworkOf(addr), interrupt: interrupt, began: time.Now(), size: size}
	if err = f.fill(r); err != nil {
		f.free()
		return nil, err
	}
	return f, nil
}

// fill reads the body of the frame.
func (f *unopenedFrame) fill(r io.Reader) error {
	for read := 0; read < f.size; {
		at := read % chunkBytes
		if read == len(f.chunks)*chunkBytes { // a Read may return nothing
			if !f.reserve() {
				return cause.ErrCrowded
			}
			f.chunks = append(f.chunks, chunks.Get().(*chunk))
		}
		n, err := r.Read(f.chunks[len(f.chunks)-1][at:min(chunkBytes, at+f.size-read)])
		read += n
		switch {
		case read == f.size:
		case f.wasReplaced():
			return cause.ErrCrowded
		case errors.Is(err, io.EOF):
			return io.ErrUnexpectedEOF
		case err != nil:
			return err
		}
	}
	f.all.mu.Lock()
	defer f.all.mu.Unlock()
	f.complete = true
	return nil
}

// first returns the first bytes of the frame. They are valid until it is freed.
func (f *unopenedFrame) first() []byte {
	if f.size == 0 {
		return nil
	}
	return f.chunks[0][:min(f.size, chunkBytes)]
}

// packet returns the whole frame in one piece, which replaces the chunks. It is
// called once.
func (f *unopenedFrame) packet() []byte {
	p := make([]byte, 0, f.size)
	for _, c := range f.chunks {
		p = append(p, c[:min(f.size-len(p), chunkBytes)]...)
		chunks.Put(c)
	}
	f.chunks = nil
	return p
}

// reserve charges a chunk, and returns false if this frame has to give way.
func (f *unopenedFrame) reserve() bool {
	u := f.all
	u.mu.Lock()
	defer u.mu.Unlock()
	if f.replaced {
		return false
	}
	u.frames[f] = struct{}{}
	f.charge(chunkBytes)
	for u.total > u.most {
		v := u.slowest()
		if v == nil {
			v = f
		}
		u.shed.Add(1)
		v.replaced = true
		v.discharge()
		if v == f {
			return false
		}
		v.interrupt()
	}
	return true
}

// slowest returns the frame to give way: of the host with the most bytes, the
// frame that is closest to the end of its time. Complete frames are opened
// soon.
func (u *unopened) slowest() (v *unopenedFrame) {
	for f := range u.frames {
		switch {
		case f.complete:
		case v == nil, u.byHost[f.host] > u.byHost[v.host],
			u.byHost[f.host] == u.byHost[v.host] && f.deadline().Before(v.deadline()):
			v = f
		}
	}
	return v
}

func (f *unopenedFrame) deadline() time.Time {
	return f.began.Add(time.Duration(f.bytes) * time.Second / minStreamRate)
}

// free ends the use of the budget.
func (f *unopenedFrame) free() {
	for _, c := range f.chunks {
		chunks.Put(c)
	}
	f.chunks = nil
	f.all.mu.Lock()
	defer f.all.mu.Unlock()
	f.discharge()
}

func (f *unopenedFrame) wasReplaced() bool {
	f.all.mu.Lock()
	defer f.all.mu.Unlock()
	return f.replaced
}

func (f *unopenedFrame) discharge() {
	if _, ok := f.all.frames[f]; ok {
		f.charge(-f.bytes)
		delete(f.all.frames, f)
	}
}

func (f *unopenedFrame) charge(bytes int) {
	if _, ok := f.all.frames[f]; !ok {
		return
	}
	f.bytes += bytes
	f.all.total += bytes
	if f.all.byHost[f.host] += bytes; f.all.byHost[f.host] == 0 {
		delete(f.all.byHost, f.host)
	}
}

// readFrameHead returns the length of the next frame.
func readFrameHead(r io.Reader, limit int) (int, error) {
	var head [frameHeadBytes]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return 0, err
	}
	size := int64(binary.BigEndian.Uint32(head[:]))
	if size > int64(limit) {
		return 0, fmt.Errorf("%w: %d bytes, the maximum is %d", cause.ErrFrameSize, size, limit)
	}
	return int(size), nil
}
