package port

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/swim-go/swim/internal/net/netaddr"
	"github.com/swim-go/swim/internal/node/cause"
	"github.com/swim-go/swim/internal/test/testenv"
)

// sender is the other end of a stream that a frame arrives on.
type sender struct {
	*io.PipeWriter
	result chan error
	frame  *frameReader
}

// arrive begins to read a frame of the given length.
func (u *unopened) arrive(addr string, length int) *sender {
	r, w := io.Pipe()
	s := &sender{PipeWriter: w, result: make(chan error, 1)}
	s.frame = &frameReader{stream: r, limit: u.most, budget: u}
	s.frame.claim = claim{host: netaddr.NetworkOf(addr), unknown: true, interrupt: func() { _ = r.Close() }}
	go func() {
		err := s.frame.read(context.Background())
		if err != nil {
			_ = r.Close()
		}
		s.result <- err
	}()
	_, _ = w.Write(binary.BigEndian.AppendUint32(nil, uint32(length)))
	return s
}

// All frames that are not opened share one budget, and the host that holds the
// most of it gives way.
func TestUnopenedFramesShareABudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var shed atomic.Uint64
		u := newUnopened(minUnopenedBytes/2, &shed)
		const mega = 1 << 20
		honest := u.arrive("10.0.0.1:1", mega)
		_, _ = honest.Write(make([]byte, mega/2))
		var hostile []*sender
		for range 20 { // each holds a megabyte of a frame that never ends
			s := u.arrive("10.0.0.2:1", 4*mega)
			_, _ = s.Write(make([]byte, mega-1))
			hostile = append(hostile, s)
			synctest.Wait()
			if u.total > u.most {
				t.Fatalf("%d bytes of %d", u.total, u.most)
			}
		}
		if _, err := honest.Write(make([]byte, mega/2)); err != nil || <-honest.result != nil {
			t.Fatalf("the honest one: %v", err)
		}
		if len(honest.frame.appendTo(nil)) != mega || shed.Load() < 10 {
			t.Errorf("%d bytes, %d gave way", honest.frame.size, shed.Load())
		}
		gone := 0
		for _, s := range hostile {
			_ = s.CloseWithError(io.ErrUnexpectedEOF)
			if err := <-s.result; errors.Is(err, cause.ErrCrowded) {
				gone++
			}
		}
		if gone != int(shed.Load()) {
			t.Errorf("%d ended as crowded, and %d are counted", gone, shed.Load())
		}
		honest.frame.free()
		honest.frame.free() // does nothing
		if u.total != 0 || len(u.claims)+len(u.byHost) != 0 {
			t.Errorf("%d bytes are left, %v", u.total, u.byHost)
		}
	})
}

// One frame of the maximum size fits, whatever that is.
func TestLargestFrameFitsIntoTheBudget(t *testing.T) {
	testenv.Long(t)
	for _, size := range []int{minUnopenedBytes - 1, 9_000_000, 12 << 20, 16 << 20, 16<<20 + 1} {
		u := newUnopened(size, new(atomic.Uint64))
		s := u.arrive("a", size)
		if _, err := s.Write(make([]byte, size)); err != nil {
			t.Errorf("%d bytes: %v", size, err)
		}
		if err := <-s.result; err != nil || u.total != size-chunkBytes {
			t.Errorf("%d bytes: %v, and %d are charged", size, err, u.total)
		}
	}
}

// stutterer returns no bytes and no error from every second Read.
type stutterer struct {
	io.Reader
	pause bool
}

func (s *stutterer) Read(p []byte) (int, error) {
	if s.pause = !s.pause; s.pause {
		return 0, nil
	}
	return s.Reader.Read(p)
}

// A chunk that gets no bytes still has those of an earlier frame.
func TestEmptyReadsLeaveNoGapInAFrame(t *testing.T) {
	want := bytes.Repeat([]byte("new"), chunkBytes)
	frame := append(beginFrame(len(want)), want...)
	endFrame(frame)
	got, err := readFrame(&stutterer{Reader: bytes.NewReader(frame)}, len(want))
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(got, want) {
		t.Errorf("the frame begins with %.12q", got)
	}
}
