package port

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"

	"github.com/swim-go/swim/internal/node/cause"
)

// Frames arrive in chunks, which are reused. A buffer that grows would leave
// garbage behind, and a flood more of it than is collected in time. Memory grows
// with the bytes that arrive, never with the length that a frame claims.
const (
	// chunkBytes is the size of the first chunks. The very first is outside the
	// budget, so that probes and receipts never wait for payloads.
	chunkBytes = 8 << 10
	// largeChunkBytes is the size of a chunk after as many bytes have arrived.
	// It saves system calls.
	largeChunkBytes = 64 << 10
)

var (
	chunks      = sync.Pool{New: func() any { return new([chunkBytes]byte) }}
	largeChunks = sync.Pool{New: func() any { return new([largeChunkBytes]byte) }}
)

// frameReader reads the frames of a stream. It holds one at a time, until free.
// One goroutine uses it.
type frameReader struct {
	stream io.Reader
	limit  int // the maximum size of a frame
	budget *unopened
	claim  claim

	head    [frameHeadBytes]byte
	size    int
	chunks  [][]byte
	claimed bool
}

// read reads the next frame.
func (f *frameReader) read(ctx context.Context) error {
	if err := f.readHead(); err != nil {
		return err
	}
	return f.readBody(ctx)
}

// readHead waits for the next frame, and reads its length.
func (f *frameReader) readHead() error {
	if _, err := io.ReadFull(f.stream, f.head[:]); err != nil {
		return err
	}
	size := int64(binary.BigEndian.Uint32(f.head[:]))
	if size > int64(f.limit) {
		return fmt.Errorf("%w: %d bytes, the maximum is %d", cause.ErrFrameSize, size, f.limit)
	}
	f.size = int(size)
	return nil
}

// readBody reads the rest of the frame. ctx ends a wait for the budget.
func (f *frameReader) readBody(ctx context.Context) error {
	if f.size > chunkBytes {
		f.budget.begin(&f.claim, f.size-chunkBytes)
		f.claimed = true
	}
	err := f.fill(ctx)
	if err != nil {
		f.free()
	}
	return err
}

func (f *frameReader) fill(ctx context.Context) (err error) {
	var room []byte // in the last chunk
	for read := 0; read < f.size; {
		if len(room) == 0 {
			if room, err = f.addChunk(ctx, read); err != nil {
				return err
			}
		}
		n, err := f.stream.Read(room)
		room = room[n:]
		read += n
		switch {
		case f.claimed && !f.budget.arrived(&f.claim, n, read == f.size):
			return cause.ErrCrowded
		case read == f.size:
		case errors.Is(err, io.EOF):
			return io.ErrUnexpectedEOF
		case err != nil:
			return err
		}
	}
	return nil
}

// addChunk adds the chunk that begins at an offset of the frame.
func (f *frameReader) addChunk(ctx context.Context, offset int) ([]byte, error) {
	size := chunkBytes
	if offset >= largeChunkBytes && f.size-offset >= largeChunkBytes {
		size = largeChunkBytes
	}
	if offset > 0 {
		if err := f.budget.pay(ctx, &f.claim, size); err != nil {
			return nil, err
		}
	}
	var chunk []byte
	if size == largeChunkBytes {
		chunk = largeChunks.Get().(*[largeChunkBytes]byte)[:]
	} else {
		chunk = chunks.Get().(*[chunkBytes]byte)[:min(size, f.size-offset)]
	}
	f.chunks = append(f.chunks, chunk)
	return chunk, nil
}

// first returns the first bytes of the frame. They are valid until it is freed.
func (f *frameReader) first() []byte {
	if f.size == 0 {
		return nil
	}
	return f.chunks[0]
}

// appendTo appends the whole frame to buf.
func (f *frameReader) appendTo(buf []byte) []byte {
	buf = slices.Grow(buf, f.size)
	for _, c := range f.chunks {
		buf = append(buf, c...)
	}
	return buf
}

// free gives up the frame, if there is one.
func (f *frameReader) free() {
	for _, c := range f.chunks {
		if len(c) == largeChunkBytes {
			largeChunks.Put((*[largeChunkBytes]byte)(c))
		} else {
			chunks.Put((*[chunkBytes]byte)(c[:chunkBytes]))
		}
	}
	clear(f.chunks)
	f.chunks = f.chunks[:0]
	if f.claimed {
		f.budget.free(&f.claim)
		f.claimed = false
	}
}
