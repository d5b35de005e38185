package query

import (
	"context"
	cryptorand "crypto/rand"
	"encoding/binary"
	"math/rand/v2"
	"slices"

	"github.com/swim-go/swim"
)

// random returns a number from crypto/rand, which tests of whole nodes seed.
func random() uint64 {
	var b [8]byte
	cryptorand.Read(b[:])
	return binary.LittleEndian.Uint64(b[:])
}

// relays chooses up to n members to relay an answer to the asker.
func (run *running) relays(n int, asker string) []string {
	if n == 0 {
		return nil
	}
	var names []string
	self := run.node.Local().Name
	for m := range run.node.All(swim.Alive) {
		if m.Name != self && m.Name != asker {
			names = append(names, m.Name)
		}
	}
	rand.New(rand.NewPCG(random(), 0)).Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
	return slices.Clip(names[:min(n, len(names))])
}

// send waits for the confirmation of name. If there is none it also sends a
// packet, which may get through nevertheless.
func (run *running) send(ctx context.Context, name string, payload []byte) error {
	err := run.node.Send(ctx, name, payload)
	if err == nil || run.node.SendPacket(ctx, name, payload) == nil {
		return nil
	}
	return err
}

// receiveReply handles a reply to this node, and relays others. It relays only
// those that come from their origin, so that none can go in circles.
func (q *Queries) receiveReply(from swim.Member, payload []byte) {
	run := q.started.Load()
	r, ok := parseReply(payload)
	switch {
	case run == nil || !ok:
		q.counters.dropped.Add(1)
	case r.asker == run.node.Local().Name:
		q.receive(from.Name, &r)
	case r.origin == from.Name:
		q.relay(run, &r, payload)
	default:
		q.counters.dropped.Add(1)
	}
}

// relay passes a reply on to its asker. Answers need a confirmation, for which
// it waits in another goroutine than the delegate's.
func (q *Queries) relay(run *running, r *reply, payload []byte) {
	if r.status != done && r.status != failed {
		if run.node.SendPacket(run.ctx, r.asker, payload) != nil {
			q.counters.dropped.Add(1)
		}
		return
	}
	if !q.relaying.take(r.asker) {
		q.counters.dropped.Add(1)
		return
	}
	go func() {
		defer q.relaying.free(r.asker)
		ctx, cancel := context.WithTimeout(run.ctx, relayTimeout)
		defer cancel()
		if run.send(ctx, r.asker, payload) != nil {
			q.counters.dropped.Add(1)
		}
	}()
}
