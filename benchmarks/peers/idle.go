package main

import (
	"context"
	"errors"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/benchmarks/internal/peer"
	"github.com/swim-go/swim/benchmarks/internal/progress"
	"github.com/swim-go/swim/security"
)

// idle measures nodes in a cluster in which nothing changes.
func idle(ctx context.Context, b *bench) error {
	b.Title("What an idle node costs")
	b.idleNote()
	var errs []error
	type size struct {
		nodes   int
		network func() *peer.Network
	}
	memory := func() *peer.Network { return peer.Memory(b.Seed) }
	sizes := pick(b, []size{{32, peer.Loopback}}, []size{
		{8, peer.Loopback}, {32, peer.Loopback}, {64, peer.Loopback}, {128, peer.Loopback}, {256, peer.Loopback}, {256, memory}, {512, memory},
	})
	if b.nodes != nil {
		sizes = nil
		for _, n := range b.nodes {
			sizes = append(sizes, size{n, peer.Loopback})
		}
	}
	b.Note("Bare sockets send a ping a second and answer it, which is the least that any failure detector costs here.")
	for s := range progress.Parts(b.Progress, sizes, nil) {
		libs := libraries()
		if s.network().String() == peer.Loopback().String() {
			libs = append(libs, new(peer.Bare))
		}
		errs = append(errs, b.inTurn(ctx, libs, func(l peer.Library) error {
			return b.rest(ctx, l, s.network(), s.nodes)
		}))
	}
	return errors.Join(errs...)
}

// variants measures idle nodes with encryption, and with more and less
// compression.
func variants(ctx context.Context, b *bench) error {
	b.Title("What encryption and compression cost an idle node")
	b.idleNote()
	b.Note("By default swim compresses streams, and memberlist streams and packets. memberlist's key is one of 32 bytes, for AES-GCM.")
	libs := []peer.Library{
		new(peer.Swim),
		&peer.Swim{Seal: security.NewSealer, Variant: "XChaCha20-Poly1305"},
		&peer.Swim{Seal: security.NewAESGCM, Variant: "AES-GCM"},
		&peer.Swim{Compression: swim.CompressAll, Variant: "packets compressed"},
		&peer.Swim{Compression: swim.CompressNone, Variant: "nothing compressed"},
		new(peer.Memberlist),
		&peer.Memberlist{Encrypted: true, Variant: "AES-GCM"},
		&peer.Memberlist{Uncompressed: true, Variant: "nothing compressed"},
		&peer.Memberlist{Encrypted: true, Uncompressed: true, Variant: "AES-GCM, nothing compressed"},
	}
	if b.Quick { // encryption, and no compression
		libs = []peer.Library{libs[1], libs[2], libs[4], libs[6], libs[7]}
	}
	return b.inTurn(ctx, libs, func(l peer.Library) error {
		return b.rest(ctx, l, peer.Loopback(), pick(b, 8, 64))
	})
}

func (b *bench) idleNote() {
	b.Note("Nodes join a few at a time. At least %v after all see all, the measurement begins; it takes %v. The cost of the whole process is divided", b.settling(), b.window())
	b.Note("by the number of nodes, each of which has callbacks that count. Bytes are payloads of packets and streams, without headers of IP, UDP and TCP. The heap is")
	b.Note("measured after a garbage collection. Over sockets memberlist allocates 64 KiB for each packet; in memory a packet has a buffer of its size.")
	b.Note("Nodes in one process share their wake-ups, so each takes less CPU than it would alone. go run . gives each node a process.")
}

func (b *bench) settling() time.Duration { return pick(b, time.Second/2, 5*time.Second) }
func (b *bench) window() time.Duration   { return pick(b, time.Second, 20*time.Second) }

// rest measures an idle cluster of one library at one size.
func (b *bench) rest(ctx context.Context, l peer.Library, network *peer.Network, n int) error {
	b.begin(ctx, l, network, n)
	empty := peer.TakeStock()
	c, err := peer.Start(ctx, l, network, n)
	if err != nil {
		return err
	}
	defer c.Close()
	if _, err := c.Gather(ctx); err != nil && ctx.Err() == nil {
		b.Note("%s: %v", peer.Setting(l, network, n), err) // its cost can still be measured
	}
	if err := peer.Wait(ctx, b.settling()); err != nil {
		return err
	}
	if b.Quick { // whose settling is shorter than the gossip about the joins
		if err := c.Quieten(ctx); err != nil {
			return err
		}
	}
	return c.Idle(ctx, empty, b.window(), b.figures.of(peer.Setting(l, network, n)))
}
