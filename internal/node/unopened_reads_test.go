package node

import (
	"bytes"
	"io"
	"sync/atomic"
	"testing"
)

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
	f, err := newUnopened(len(want), new(atomic.Uint64)).read(&stutterer{Reader: bytes.NewReader(frame)}, "a", nil, len(want))
	if err != nil {
		t.Fatal(err)
	}
	defer f.free()
	if got := f.packet(); !bytes.Equal(got, want) {
		t.Errorf("the frame begins with %.12q", got)
	}
}
