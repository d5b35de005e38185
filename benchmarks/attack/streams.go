package main

import (
	"context"
	"encoding/binary"
	"io"
	"sync"
	"time"
)

const (
	// again is the time after which an attacker replaces a stream that the
	// victim has closed.
	again = 100 * time.Millisecond
	// claimedBytes is the length that the frame of a slow stream claims.
	claimedBytes = 1 << 20
	// joinRate is the number of joins over streams that begin in a second, and
	// maxJoins the maximum number at the same time.
	joinRate = 1000
	maxJoins = 64
)

// slowStreams keeps plan.streams streams open, and replaces those that are
// closed. With an interval above 0, each sends one byte in that time, of a
// frame that never ends.
func slowStreams(interval time.Duration) func(context.Context, *plan, *victim) error {
	return func(ctx context.Context, p *plan, v *victim) error {
		return v.holders(ctx, p.streams, again, func(int) { hold(ctx, v, interval) })
	}
}

// hold opens one stream and keeps it until the victim closes it or ctx ends.
func hold(ctx context.Context, v *victim, interval time.Duration) {
	conn, end := v.dial(ctx, nil)
	if conn == nil {
		return
	}
	defer end()
	if interval == 0 {
		_, _ = io.Copy(io.Discard, conn)
		return
	}
	frame := binary.BigEndian.AppendUint32(nil, claimedBytes)
	for i := 0; ; i++ {
		b := byte(i)
		if i < len(frame) {
			b = frame[i]
		}
		if _, err := conn.Write([]byte{b}); err != nil {
			return
		}
		rest(ctx, interval)
		if ctx.Err() != nil {
			return
		}
	}
}

// joinStreams requests the table over one stream after the other, as joins do,
// with the name of one unknown node, and reads it.
func joinStreams(ctx context.Context, _ *plan, v *victim) error {
	m := join(v.rng, "stranger")
	m.Updates = nil // without a member, nothing has to be probed
	packet, err := encode("", &m)
	if err != nil {
		return err
	}
	frame := append(binary.BigEndian.AppendUint32(nil, uint32(len(packet))), packet...)
	slots := make(chan struct{}, maxJoins)
	var asking sync.WaitGroup
	pace(ctx, joinRate, func(int) {
		select {
		case slots <- struct{}{}:
		default:
			return // an attacker has at most maxJoins
		}
		asking.Go(func() {
			v.own.Add(1)
			defer v.own.Add(-1)
			defer func() { <-slots }()
			askOnce(ctx, v, frame)
		})
	})
	asking.Wait()
	return nil
}

func askOnce(ctx context.Context, v *victim, frame []byte) {
	conn, end := v.dial(ctx, nil)
	if conn == nil {
		return
	}
	defer end()
	if _, err := conn.Write(frame); err == nil {
		_, _ = io.Copy(io.Discard, conn)
	}
}
