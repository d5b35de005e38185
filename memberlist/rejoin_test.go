package memberlist

import (
	"sync/atomic"
	"testing"
	"time"
)

// A restarted process knows no member, so the others have to join it.
func TestARestartedMemberIsJoined(t *testing.T) {
	a := create(t, fast("a", "127.9.1.1", 0))
	port := 0
	var at atomic.Pointer[string]
	go func() {
		for t.Context().Err() == nil {
			if addr := at.Load(); addr != nil && a.NumMembers() == 1 {
				_, _ = a.Join([]string{*addr})
			}
			time.Sleep(3 * time.Millisecond)
		}
	}()
	for i := range 20 {
		c := fast("b", "127.9.1.2", port)
		b := create(t, c)
		port = c.BindPort
		addr := b.LocalNode().Address()
		at.Store(&addr)
		deadline := time.Now().Add(20 * time.Second)
		for b.NumMembers() != 2 || a.NumMembers() != 2 {
			time.Sleep(time.Millisecond)
			if time.Now().After(deadline) {
				t.Fatalf("round %d: a knows %v and b %v", i, a.Members(), b.Members())
			}
		}
		_ = b.Shutdown()
		for a.NumMembers() == 2 {
			time.Sleep(time.Millisecond)
			if time.Now().After(deadline) {
				t.Fatalf("round %d: a has not noticed the end of b", i)
			}
		}
	}
}
