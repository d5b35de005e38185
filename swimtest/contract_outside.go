package swimtest

import (
	"math/rand/v2"
	"sync"
	"testing"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/wire"
)

// outside runs the calls that nodes in a bubble make to their layers, outside
// the bubble. A valid layer may not work inside: its goroutines would outlive
// the bubble, a channel that it makes there cannot be used later, and its clock
// would jump back to the year 2000.
//
// Virtual time stands still during a call, because the channels belong to no
// bubble.
//
// The wrappers in this file hide optional methods on purpose. Their Unwrap
// returns nil, so that Start does not warn of that.
type outside struct {
	calls    chan func()
	returned chan struct{}
}

// newOutside serves calls until close. A panic fails t, and later calls do
// nothing.
func newOutside(t testing.TB) *outside {
	o := &outside{calls: make(chan func()), returned: make(chan struct{})}
	go func() {
		for f := range o.calls {
			if !t.Failed() {
				var wg sync.WaitGroup // f may end its goroutine
				spawn(t, &wg, f)
				wg.Wait()
			}
			o.returned <- struct{}{}
		}
	}()
	return o
}

func (o *outside) close() { close(o.calls) }

func (o *outside) call(f func()) {
	o.calls <- f
	<-o.returned
}

type outsideCodec struct {
	out   *outside
	codec swim.Codec
}

func installCodec(cfg *swim.Config, out *outside, c swim.Codec) { cfg.Codec = outsideCodec{out, c} }

func (outsideCodec) Unwrap() any { return nil }

func (c outsideCodec) Append(dst []byte, m *wire.Message) (data []byte, err error) {
	c.out.call(func() { data, err = c.codec.Append(dst, m) })
	return data, err
}

func (c outsideCodec) Decode(m *wire.Message, data []byte) (err error) {
	c.out.call(func() { err = c.codec.Decode(m, data) })
	return err
}

func (c outsideCodec) Size(m *wire.Message) (n int) {
	c.out.call(func() { n = c.codec.Size(m) })
	return n
}

func (c outsideCodec) UpdateSize(u *wire.Update) (n int) {
	c.out.call(func() { n = c.codec.UpdateSize(u) })
	return n
}

// outsideSelector has no optional methods, so the selector makes all choices
// and no neighbour hides its mistakes.
type outsideSelector struct {
	out      *outside
	selector swim.MemberSelector
}

func (outsideSelector) Unwrap() any { return nil }

func installSelector(cfg *swim.Config, out *outside, s swim.MemberSelector) {
	cfg.Selector = outsideSelector{out, s}
}

func (s outsideSelector) Add(ref wire.Ref, m wire.Member, rng *rand.Rand) {
	s.out.call(func() { s.selector.Add(ref, m, rng) })
}

func (s outsideSelector) Remove(ref wire.Ref) { s.out.call(func() { s.selector.Remove(ref) }) }

func (s outsideSelector) Next(rng *rand.Rand) (ref wire.Ref, ok bool) {
	s.out.call(func() { ref, ok = s.selector.Next(rng) })
	return ref, ok
}

func (s outsideSelector) Pick(dst []wire.Ref, n int, purpose wire.Purpose, except wire.Ref, rng *rand.Rand) []wire.Ref {
	s.out.call(func() { dst = s.selector.Pick(dst, n, purpose, except, rng) })
	return dst
}

type outsideDisseminator struct {
	out   *outside
	queue swim.Disseminator
}

func installDisseminator(cfg *swim.Config, out *outside, d swim.Disseminator) {
	cfg.Disseminator = outsideDisseminator{out, d}
}

func (outsideDisseminator) Unwrap() any { return nil }

func (d outsideDisseminator) Add(u wire.Update) { d.out.call(func() { d.queue.Add(u) }) }

func (d outsideDisseminator) Fill(dst []wire.Update, room wire.Room) []wire.Update {
	d.out.call(func() { dst = d.queue.Fill(dst, room) })
	return dst
}

func (d outsideDisseminator) Forget(name string) { d.out.call(func() { d.queue.Forget(name) }) }

func (d outsideDisseminator) Len() (n int) {
	d.out.call(func() { n = d.queue.Len() })
	return n
}

type outsideSealer struct {
	out    *outside
	sealer swim.Sealer
}

func installSealer(cfg *swim.Config, out *outside, s swim.Sealer) { cfg.Sealer = outsideSealer{out, s} }

func (outsideSealer) Unwrap() any { return nil }

func (s outsideSealer) Seal(dst, plain, header []byte) (sealed []byte, err error) {
	s.out.call(func() { sealed, err = s.sealer.Seal(dst, plain, header) })
	return sealed, err
}

func (s outsideSealer) Open(dst, sealed, header []byte) (plain []byte, err error) {
	s.out.call(func() { plain, err = s.sealer.Open(dst, sealed, header) })
	return plain, err
}

func (s outsideSealer) Overhead() (n int) {
	s.out.call(func() { n = s.sealer.Overhead() })
	return n
}

func (s outsideSealer) Plain() (accept, send bool) {
	if r, ok := s.sealer.(rollout); ok {
		s.out.call(func() { accept, send = r.Plain() })
	}
	return accept, send
}
