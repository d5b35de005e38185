package transport_test

import (
	"errors"
	"io"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/swim-go/swim/transport"
)

func TestMemoryPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := transport.NewMemoryNetwork(1)
		a, _ := n.Listen("a")
		b, _ := n.Listen("b")
		ours, _ := a.DialStream(t.Context(), "b")
		theirs, _ := b.AcceptStream()
		done := make(chan error, 4)
		go func() { _, _, err := b.ReadPacket(nil); done <- err }()
		go func() { _, err := b.AcceptStream(); done <- err }()
		synctest.Wait()
		if !n.Pause("b") || n.Pause("c") {
			t.Fatal("Pause does not report which endpoints exist")
		}
		go func() { done <- b.WritePacket(nil, "a") }()
		go func() { _, err := b.DialStream(t.Context(), "a"); done <- err }()
		_ = theirs.Close()

		_ = a.WritePacket(nil, "b")
		if _, err := a.DialStream(t.Context(), "b"); err != nil {
			t.Fatal(err)
		}
		if _, err := ours.Write([]byte{1}); err != nil {
			t.Fatal(err)
		}
		_ = ours.SetReadDeadline(time.Now().Add(time.Second))
		if _, err := ours.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) || len(done) > 0 {
			t.Fatalf("during the pause: read %v, and %d calls returned", err, len(done))
		}

		n.Resume("b")
		for range cap(done) {
			if err := <-done; err != nil {
				t.Error(err)
			}
		}
		_ = ours.SetReadDeadline(time.Time{})
		if _, err := ours.Read(make([]byte, 1)); err != io.EOF {
			t.Errorf("after the pause: read %v, want EOF", err)
		}
	})
}
