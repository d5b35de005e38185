package scenario

import (
	"context"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/swim-go/swim/security"
)

// sendsInRow is the number of messages of one step, for a test of their order.
const sendsInRow = 2

// call makes the call of a step. It does not wait for the network.
func (r *run) call(p *process, s *step) {
	ctx := context.Background()
	switch s.kind {
	case setMeta:
		c := r.begin(p, "SetMeta", s.n)
		r.finish(c, p.node.SetMeta(c.meta()))
	case broadcast:
		c := r.begin(p, "Broadcast", s.n)
		ctx, cancel := context.WithTimeout(ctx, 2*callLimits[c.method]) // the next steps wait for it
		defer cancel()
		r.finish(c, p.node.Broadcast(ctx, "test", c.payload()))
	case ask:
		c := r.begin(p, "Ask", s.n)
		answers := p.queries.Ask(ctx, "echo", c.payload())
		r.background.Go(func() {
			for a := range answers {
				r.locked(func() { c.answers = append(c.answers, answer{a, r.now()}) })
			}
			r.finish(c, nil)
		})
	case join:
		c, seeds := r.begin(p, "Join", 0), r.addresses(s.b...)
		r.background.Go(func() { r.finish(c, p.node.Join(ctx, seeds...)) })
	case publish:
		r.publish(p, s.n)
	case ready:
		r.awaitTables(p)
		c := r.begin(p, "Ready", 0)
		ctx, cancel := context.WithTimeout(ctx, callLimits[c.method])
		r.background.Go(func() { r.finish(c, p.node.Ready(ctx)); cancel() })
	case dismiss:
		r.dismissGone(p, s.every > 0)
	case send:
		for _, at := range s.b {
			if to := r.lastAt(at); to != nil {
				r.background.Go(func() { r.send(p, to, s.n) })
			}
		}
	}
}

func (r *run) send(p *process, to *record, bytes int) {
	var before *call
	for range sendsInRow {
		c := r.begin(p, "Send", bytes)
		r.locked(func() { c.to, c.after = to, before })
		err := p.node.Send(context.Background(), to.name, c.payload())
		if r.finish(c, err); err != nil {
			return
		}
		before = c
	}
}

// lastAt returns the last process of a place, also if it has ended.
func (r *run) lastAt(place int) *record {
	for _, p := range slices.Backward(r.processes) {
		if p.place == place {
			return p
		}
	}
	return nil
}

func (r *run) begin(p *process, method string, bytes int) *call {
	r.mu.Lock()
	defer r.mu.Unlock()
	c := &call{span: span{r.now(), never}, id: len(r.calls), method: method, by: p.record, bytes: bytes}
	r.calls = append(r.calls, c)
	return c
}

func (r *run) finish(c *call, err error) {
	r.locked(func() { c.span.to, c.err = r.now(), err })
	r.logf("%v returns %v", c, err)
}

func (c *call) String() string { return fmt.Sprintf("%s of %v at %v", c.method, c.by, round(c.from)) }

// payload returns bytes that identify the call.
func (c *call) payload() []byte {
	p := make([]byte, max(c.bytes, 4))
	binary.BigEndian.PutUint32(p, uint32(c.id))
	return p
}

// callWith returns the call that has sent a payload. The caller holds r.mu.
func (r *run) callWith(payload []byte) *call { return r.calls[binary.BigEndian.Uint32(payload)] }

// meta returns metadata that sorts after that of earlier calls.
func (c *call) meta() string {
	return fmt.Sprintf("%06d", c.id) + strings.Repeat(".", max(c.bytes-6, 0))
}

// rotationStep is the time between the steps of a key rotation. The places
// take each of them one after another, within half of that time.
const rotationStep = 2 * time.Second

func (r *run) scheduleRotation(at time.Duration) {
	old, key := r.key, security.GenerateKey()
	r.key = key
	for i, change := range []func(*security.Keyring) error{
		func(k *security.Keyring) error { return k.Add(key) },
		func(k *security.Keyring) error { return k.Use(key.ID()) },
		func(k *security.Keyring) error { return k.Remove(old.ID()) },
	} {
		for place := range r.places {
			turn := rotationStep / 2 * time.Duration(place) / time.Duration(len(r.places))
			r.schedule(at+time.Duration(i)*rotationStep+turn, func() {
				if err := change(r.places[place].keys); err != nil {
					r.t.Errorf("rotating the key: %v", err)
				}
			})
		}
	}
}
