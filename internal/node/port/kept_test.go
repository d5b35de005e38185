package port

import (
	"context"
	"testing"
	"testing/synctest"
)

// fullDelegate lets messages wait until room is closed.
type fullDelegate struct {
	Handler
	room chan struct{}
}

func (f fullDelegate) AwaitRoom(context.Context, string) bool {
	<-f.room
	return true
}

func TestWaitingMessagesAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const size, fit = 1 << 20, maxWaitingBytes >> 20
		delegate := fullDelegate{room: make(chan struct{})}
		p := &Port{handler: delegate}
		in := &Inbound{plain: make([]byte, size)}
		waited := make(chan bool, fit+1)
		for range fit + 1 {
			go func() { waited <- p.awaitRoom(t.Context(), in) }()
		}
		synctest.Wait()
		if len(waited) != 1 || <-waited {
			t.Errorf("want one of %d messages refused, and the others waiting", fit+1)
		}
		close(delegate.room)
		synctest.Wait()
		if !p.awaitRoom(t.Context(), in) {
			t.Error("messages that have waited still count")
		}
	})
}
