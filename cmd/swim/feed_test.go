package main

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/control"
)

// Neither tiny broadcasts nor those of many senders grow a reader without bound,
// and each is counted.
func TestGapsAreBounded(t *testing.T) {
	f := &newPost(nil, "", "").feed
	r, _ := f.subscribe(nil, nil)
	const lost = 3 * maxGaps
	for i := range lost + maxUnread {
		f.publish(&control.Received{From: fmt.Sprint(i / 2), Missed: 5 * (i % 2)})
	}
	lines, total := 0, 0
	for line := f.next(r); line != nil; line = f.next(r) {
		lines, total = lines+1, total+max(line.Missed, 1)
	}
	if lines != maxUnread+maxGaps+1 || total != (lost+maxUnread)*3 {
		t.Errorf("%d lines stand for %d broadcasts", lines, total)
	}
}

// With a high -payload-bytes, one broadcast can exceed what waits for a reader.
func TestReaderGetsAnyOneBroadcast(t *testing.T) {
	f := &newPost(nil, "", "").feed
	r, _ := f.subscribe(nil, nil)
	f.publish(&control.Received{Payload: control.Payload{Base64: make([]byte, maxUnreadBytes+1)}})
	if line := f.next(r); line.Missed != 0 {
		t.Errorf("missed: %s", line.Reason)
	}
	f.next(r) // the line has been written
	for range 3 {
		f.publish(&control.Received{Payload: control.Payload{Base64: make([]byte, maxUnreadBytes/2)}})
	}
	if line := f.next(r); line.Missed != 1 {
		t.Errorf("of three halves of the limit, %d were missed", line.Missed)
	}
}

func TestGapsAreCountedByChannel(t *testing.T) {
	f := &feed{maxBytes: 1}
	r, _ := f.subscribe(nil, nil)
	for _, channel := range []string{"a", "b", "a", "c"} {
		f.publish(&control.Received{From: "ada", Channel: channel, Payload: control.NewPayload([]byte("x"))})
	}
	got := ""
	for line := f.next(r); line != nil; line = f.next(r) {
		got += fmt.Sprint(line.Channel, line.Missed, " ")
	}
	if got != "a2 b1 c0 " {
		t.Error(got)
	}
}

// Readers of different channels stop within their first lines. Together they hold
// no more than one budget, and the reader that keeps up misses nothing.
func TestStalledReadersShareOneBudget(t *testing.T) {
	const stalled = 14
	f, payload := &newPost(nil, "", "").feed, control.Payload{Text: []byte(strings.Repeat("x", 1<<20))}
	healthy, _ := f.subscribe(nil, func() { t.Error("the healthy reader is disconnected") })
	var disconnected []int
	for i := range stalled {
		channel := fmt.Sprint(i)
		r, _ := f.subscribe([]string{channel}, func() { disconnected = append(disconnected, i) })
		for j := range 2 {
			f.publish(&control.Received{At: time.Unix(int64(i), int64(j)), Channel: channel, Payload: payload})
			if j == 0 {
				f.next(r)
			}
			if f.next(healthy).Len() < payload.Len() || f.bytes > maxFeedBytes {
				t.Fatalf("the healthy reader has a gap, or %d bytes are too many", f.bytes)
			}
		}
	}
	for len(f.readers) > 0 {
		f.unsubscribe(f.readers[0])
	}
	if fmt.Sprint(disconnected) != "[0 1 2 3]" || f.bytes != 0 {
		t.Errorf("disconnected %v; %d bytes stay", disconnected, f.bytes)
	}
}
