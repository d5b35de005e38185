package main

import (
	"slices"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/wire"
)

// maxUpdates bounds the queue, since other members can cause any number of
// updates.
const maxUpdates = 1000

// fifo sends updates in turn: one that was sent goes to the end of the queue,
// until it has been sent often enough. The default, disseminator.Piggyback,
// sends new updates first, which is faster when there are many. The zero value
// is ready to use.
type fifo struct {
	queue   []queued
	dropped int // because the queue was full
}

type queued struct {
	update wire.Update
	sent   int
}

var _ swim.Disseminator = (*fifo)(nil)

// Add ignores an update that a queued one supersedes or equals. Updates of
// several accusers are all kept: a suspect that has more accusers fails sooner.
func (f *fifo) Add(u wire.Update) {
	if slices.ContainsFunc(f.queue, func(q queued) bool {
		return q.update.Name == u.Name &&
			(wire.Supersedes(&q.update.Member, &u.Member) || q.update.Member == u.Member && q.update.From == u.From)
	}) {
		return
	}
	f.queue = slices.DeleteFunc(f.queue, func(q queued) bool {
		return q.update.Name == u.Name && wire.Supersedes(&u.Member, &q.update.Member)
	})
	if len(f.queue) == maxUpdates {
		f.dropOne()
	}
	f.queue = append(f.queue, queued{update: u})
}

// dropOne drops the update that was sent most often: others are likely to know
// it.
func (f *fifo) dropOne() {
	most := 0
	for i, q := range f.queue {
		if q.sent > f.queue[most].sent {
			most = i
		}
	}
	f.queue = slices.Delete(f.queue, most, most+1)
	f.dropped++
}

func (f *fifo) Fill(dst []wire.Update, room wire.Room) []wire.Update {
	if room.Limit < 1 {
		return dst
	}
	known := dst // Updates of several accusers of one member may go together.
	var skipped, sent []queued
	for _, q := range f.queue {
		size := room.Size(&q.update)
		if size > room.Bytes || slices.ContainsFunc(known, func(u wire.Update) bool { return u.Name == q.update.Name }) {
			skipped = append(skipped, q)
			continue
		}
		room.Bytes -= size
		dst = append(dst, q.update)
		if q.sent++; q.sent < room.Limit { // which grows with the cluster
			sent = append(sent, q)
		}
	}
	f.queue = append(skipped, sent...)
	return dst
}

func (f *fifo) Forget(name string) {
	f.queue = slices.DeleteFunc(f.queue, func(q queued) bool { return q.update.Name == name })
}

func (f *fifo) Len() int { return len(f.queue) }
