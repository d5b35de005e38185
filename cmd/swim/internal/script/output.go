package script

import (
	"errors"
	"os"
	"strings"
	"sync"
	"time"
)

const (
	// maxAnswerBytes is the limit of package query.
	maxAnswerBytes = 1023 << 10
	// maxTailBytes is the maximum size of the output in a log line or an
	// error. Package query cuts errors at 1 KiB.
	maxTailBytes = 900
	// lateTime is the maximum wait for output after the exit of a script. A
	// filter as in "exec > >(tee log)" is a little late; a daemon never ends.
	lateTime = 500 * time.Millisecond
	// maxPipeBytes is the maximum capacity of a pipe.
	maxPipeBytes = 1 << 20
)

// output reads a pipe until the last process has closed it. That can be long
// after the run: closing it earlier would kill a daemon that the script has
// started, at its next write.
type output struct {
	r, w *os.File
	// tooLong is called when an answer exceeds its limit. If it is nil, the
	// output is no answer, and only its end is kept.
	tooLong  func()
	caughtUp chan struct{} // closed when all that the script wrote is read
	closed   chan struct{} // closed when the pipe is

	mu    sync.Mutex
	bytes []byte
	taken bool
}

func newOutput(tooLong func()) (*output, error) {
	r, w, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	o := &output{r: r, w: w, tooLong: tooLong, caughtUp: make(chan struct{}), closed: make(chan struct{})}
	go o.read()
	return o, nil
}

func (o *output) read() {
	defer close(o.closed)
	defer func() { _ = o.r.Close() }()
	buf := make([]byte, 16<<10)
	if err := o.copy(buf); !errors.Is(err, os.ErrDeadlineExceeded) {
		close(o.caughtUp)
		return
	}
	o.catchUp(buf)
	_ = o.r.SetReadDeadline(time.Time{})
	close(o.caughtUp)
	_ = o.copy(buf)
}

// catchUp reads all that is in the pipe now. If the agent was paused, the
// deadline has passed with output unread.
func (o *output) catchUp(buf []byte) {
	for total, n := 0, 1; n > 0 && total < maxPipeBytes; total += n {
		n = readNow(o.r, buf)
		o.keep(buf[:n])
	}
}

func (o *output) copy(buf []byte) error {
	for {
		n, err := o.r.Read(buf)
		if o.keep(buf[:n]); err != nil {
			return err
		}
	}
}

func (o *output) keep(p []byte) {
	o.mu.Lock()
	defer o.mu.Unlock()
	switch {
	case o.taken:
	case o.tooLong == nil:
		o.bytes = append(o.bytes, p...)
		o.bytes = append(o.bytes[:0], o.bytes[max(0, len(o.bytes)-maxTailBytes):]...)
	case len(o.bytes)+len(p) > maxAnswerBytes:
		o.bytes, o.taken = nil, true
		o.tooLong()
	default:
		o.bytes = append(o.bytes, p...)
	}
}

// take returns the output of a script that has exited, and discards all later
// output. It waits up to late for children that hold the pipe.
func (o *output) take(late time.Duration) []byte {
	if o.r.SetReadDeadline(time.Now().Add(late)) == nil {
		<-o.caughtUp
	} else {
		await(o.caughtUp, lateTime)
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	bytes := o.bytes
	o.bytes, o.taken = nil, true
	return bytes
}

func (o *output) isClosed() bool {
	select {
	case <-o.closed:
		return true
	default:
		return false
	}
}

// text returns the end of an output for a message. It does not grow.
func text(tail []byte) string { return strings.TrimSpace(strings.ToValidUTF8(string(tail), "?")) }
