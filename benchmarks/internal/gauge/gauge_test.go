package gauge

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/test/testenv"
)

func TestCanary(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := StartCanary()
		time.Sleep(time.Second)
		if rarely, most := c.Stop(); rarely != 0 || most != 0 || len(c.late) < 198 {
			t.Errorf("late by %v and %v, of %d", rarely, most, len(c.late))
		}
		if rarely, most := (&Canary{stop: make(chan struct{}), ended: closed(), late: []time.Duration{1, 3, 2}}).Stop(); rarely != 3 || most != 3 {
			t.Errorf("late by %v and %v, want 3 and 3", rarely, most)
		}
	})
}

func closed() chan struct{} {
	c := make(chan struct{})
	close(c)
	return c
}
