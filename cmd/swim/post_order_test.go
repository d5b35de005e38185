package main

import (
	"bytes"
	"runtime"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/control"
)

// A broadcast holds the token from before it is sent until this host has it.
// Otherwise another could overtake it in one of the two steps.
func TestBroadcastHoldsTheTokenThroughout(t *testing.T) {
	inPair(t, func(t *testing.T, p *pair) {
		p.post.sending <- struct{}{}
		sent := make(chan error, 1)
		go func() {
			_, err := p.post.broadcast(t.Context(), &control.Broadcast{Channel: "c"})
			sent <- err
		}()
		time.Sleep(10 * time.Second)
		if len(p.heard) > 0 || len(sent) > 0 {
			t.Fatal("the broadcast was sent without the token")
		}

		// Stop it within the local delivery. synctest.Wait does not return
		// while a goroutine waits for a mutex.
		p.post.feed.mu.Lock()
		<-p.post.sending
		stacks := make([]byte, 1<<20)
		for len(sent) == 0 && !bytes.Contains(stacks[:runtime.Stack(stacks, true)], []byte("(*feed).publish")) {
			runtime.Gosched()
		}
		if len(p.post.sending) == 0 {
			t.Error("the token is free before the local delivery has ended")
		}
		p.post.feed.mu.Unlock()
		if err := <-sent; err != nil {
			t.Error(err)
		}
	})
}
