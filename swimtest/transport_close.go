package swimtest

import (
	"errors"
	"net"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

func closeEndsRead(t testing.TB, listen network) {
	a := listen()
	read := func() error {
		_, _, err := a.ReadPacket(make([]byte, largest))
		return err
	}
	waiting := make(chan error, 1)
	go safely(t, func() {
		err := read()
		for n := 0; n < maxErrors && err != nil && !errors.Is(err, net.ErrClosed); n++ {
			err = read()
		}
		waiting <- err
	})
	time.Sleep(time.Millisecond) // most likely ReadPacket waits by then; the result has to be the same if not
	_ = a.Close()
	if err := ends(t, "ReadPacket, when Close was called,", func() error { return <-waiting }); !errors.Is(err, net.ErrClosed) {
		t.Errorf("ReadPacket ended with %v, want an error that wraps net.ErrClosed", err)
	}
	if err := ends(t, "ReadPacket after Close", read); !errors.Is(err, net.ErrClosed) {
		t.Errorf("ReadPacket after Close: %v, want an error that wraps net.ErrClosed", err)
	}
}

func closeEndsWrite(t testing.TB, listen network) {
	a, b := listen(), listen()
	_ = a.Close()
	write := func() error { return a.WritePacket([]byte("hello"), b.Addr()) }
	if err := ends(t, "WritePacket after Close", write); !errors.Is(err, net.ErrClosed) {
		t.Errorf("WritePacket after Close: %v, want an error that wraps net.ErrClosed", err)
	}
}

func closeAgain(t testing.TB, listen network) {
	a := listen()
	for i := range 4 {
		if err := ends(t, "Close", a.Close); err != nil {
			t.Errorf("call %d of Close: %v", i+1, err)
		}
	}
}

// closeReleases opens and closes pairs of transports. Other tests may start
// goroutines and open files at the same time, so it only fails if as many are
// left as there were pairs.
func closeReleases(t testing.TB, listen network) {
	const pairs = 12
	goroutines, files := runtime.NumGoroutine(), openFiles()
	for range pairs {
		a, b := open(t, listen), open(t, listen)
		b.deliver(t, a, b.Addr(), "hello")
		for _, tr := range []*inbox{a, b} {
			_ = tr.Close()
		}
		within(t, waitLimit, "ReadPacket after Close", a.reading.Wait)
		within(t, waitLimit, "ReadPacket after Close", b.reading.Wait)
	}
	wantBack(t, "goroutines", runtime.NumGoroutine, goroutines+pairs-1)
	wantBack(t, "open files", openFiles, files+pairs-1)
}

// openFiles returns the number of file descriptors of this process, or 0 if the
// system does not tell.
func openFiles() int {
	files, _ := os.ReadDir("/proc/self/fd")
	return len(files)
}

// wantBack waits until count returns at most most: goroutines end a moment
// after they were told to.
func wantBack(t testing.TB, label string, count func() int, most int) {
	t.Helper()
	tick := time.NewTicker(time.Millisecond)
	defer tick.Stop()
	for end := time.Now().Add(waitLimit); ; <-tick.C {
		n := count()
		if n <= most {
			return
		}
		if time.Now().After(end) {
			t.Fatalf("%d %s, want at most %d: Close leaves some behind", n, label, most)
		}
	}
}

// methodsConcurrent gives the race detector something to find, and finds
// deadlocks.
func methodsConcurrent(t testing.TB, listen network) {
	for round := range 20 {
		a, b := listen(), listen()
		var wg sync.WaitGroup
		var closed atomic.Bool
		untilClosed := func(label string, call func() error) {
			spawn(t, &wg, func() {
				for t.Context().Err() == nil {
					last := closed.Load()
					err := call()
					if errors.Is(err, net.ErrClosed) {
						return
					}
					if last {
						t.Errorf("%s after Close: %v", label, err)
						return
					}
				}
			})
		}
		buf := make([]byte, 64)
		untilClosed("ReadPacket", func() error { _, _, err := a.ReadPacket(buf); return err })
		untilClosed("WritePacket", func() error {
			return errors.Join(a.WritePacket([]byte("to a"), a.Addr()), a.WritePacket([]byte("to b"), b.Addr()))
		})
		for range round {
			runtime.Gosched()
		}
		for range 2 {
			spawn(t, &wg, func() {
				if err := a.Close(); err != nil {
					t.Errorf("concurrent Close: %v", err)
				}
				closed.Store(true)
			})
		}
		within(t, waitLimit, "a method called concurrently with Close", wg.Wait)
		_ = b.Close()
		if t.Failed() {
			return
		}
	}
}
