package node

import (
	"fmt"
	"testing"
)

func TestGapsAreMergedByProcess(t *testing.T) {
	q := newHeardQueue()
	old, next := Member{Name: "a", Epoch: 1}, Member{Name: "a", Epoch: 2}
	q.addGap(&heard{from: old, missed: 1})
	q.addGap(&heard{from: next, missed: 2})
	q.addGap(&heard{from: old, missed: 4})
	q.add(&heard{from: next})
	q.addGap(&heard{from: next, missed: 8})
	var got string
	for h := q.take(); h != nil; h = q.take() {
		got += fmt.Sprint(h.from.Epoch, ":", h.missed, " ")
	}
	if want := "1:5 2:2 2:0 2:8 "; got != want {
		t.Errorf("epochs and counts %q, want %q", got, want)
	}
}
