// Package delivery calls the user's Delegate, from one goroutine. Bounded
// queues feed that goroutine, so that the protocol never waits for a callback.
// Each callback is called in Delivery.call.
package delivery

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim/internal/broadcast"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/node/directory"
	"github.com/swim-go/swim/internal/node/support"
	"github.com/swim-go/swim/wire"
)

// Callbacks are the methods of a user's Delegate. A nil callback is not called,
// and without Event there is no Delegate at all.
type Callbacks struct {
	Event      func(*directory.Event)
	Message    func(from *wire.Member, payload []byte)
	Broadcast  func(from *wire.Member, channel string, payload []byte)
	Missed     func(from *wire.Member, count int)
	Ping       func(member *wire.Member, rtt time.Duration, payload []byte)
	LocalState func(join bool) []byte
	MergeState func(from *wire.Member, state []byte, join bool)
}

// MaxMessages is the limit of the queue of messages; see shares.
const MaxMessages = 1024

// The kinds of callbacks take turns. A turn ends after turnCalls calls, or with
// the call during which turnTime has passed. With a single call in each turn,
// fast callbacks would run no more often than the slowest kind.
const (
	turnCalls = 1024
	turnTime  = 10 * time.Millisecond
)

// Delivery is the goroutine that calls a Delegate, and its queues.
type Delivery struct {
	*support.Env
	delegate   Callbacks
	sub        *directory.Subscription
	heard      *heardQueue
	messages   chan *message
	pings      *pings
	stateCalls chan *stateCall
	events     []directory.Event // to deliver before any other change
	next       func()            // the call to make after the events, or nil
	nextFrom   string            // the member that next is about
	nextCame   arrival           // of its payload
	kind       int               // index of the kind of callbacks that has the next turn
	waited     atomic.Int64      // see Waited
	began      atomic.Int64      // Elapsed at the start of the running callback, or 0

	mu      sync.Mutex
	senders shares    // of messages
	waiting []waiter  // for room in messages, the oldest first
	movedAt time.Time // when a message last left it, or came to an empty one
}

type message struct {
	from    wire.Member
	payload []byte
	came    arrival
}

// arrival is the moment at which a payload was queued.
type arrival struct {
	at      time.Time // zero if it does not matter
	version uint64    // of the directory
}

func (d *Delivery) arrival() arrival { return arrival{time.Now(), d.sub.Version()} }

// New returns a Delivery that makes no call until Start.
func New(e *support.Env, delegate Callbacks, d *directory.Directory) *Delivery {
	var messages chan *message // takes 10 KiB
	senders := shares{limit: MaxMessages}
	if delegate.Message != nil {
		messages = make(chan *message, senders.capacity())
	}
	return &Delivery{
		Env: e, delegate: delegate, sub: d.Subscribe(),
		messages: messages, senders: senders,
		pings: newPings(&e.Counters.PingsFull), stateCalls: make(chan *stateCall, maxStateCalls),
		heard: newHeardQueue(),
	}
}

// Publish queues an event of the Machine for the Delegate. The callers of
// Publish, Message and Broadcast hold the node's lock.
func (d *Delivery) Publish(e *step.Event) {
	switch e.Kind {
	case step.Delivered:
		d.Message(e.After, e.Payload)
	case step.Pinged:
		d.pings.add(e.After, e.Took, e.Payload)
	}
}

// Message queues a copy of a message.
func (d *Delivery) Message(from wire.Member, payload []byte) {
	if d.delegate.Message == nil {
		return
	}
	d.mu.Lock()
	if d.senders.used == 0 {
		d.movedAt = time.Now()
	}
	fits := d.senders.fits(from.Name, 1)
	if fits {
		d.senders.add(from.Name, 1)
	}
	d.mu.Unlock()
	if !fits {
		d.Counters.MessagesFull.Add(1)
		return
	}
	d.messages <- &message{from, append([]byte{}, payload...), d.arrival()}
}

// Start starts the goroutine, and waits until its first call has returned.
func (d *Delivery) Start(first func()) {
	started := make(chan struct{})
	go d.serve(func() {
		defer close(started) // also if the callback ends its goroutine
		d.call(first)
	})
	<-started
}

// serve calls first, and then the Delegate until the node closes. Node.Close
// does not wait for serve: a callback may block.
func (d *Delivery) serve(first func()) {
	defer d.replace()
	first()
	d.goOn()
	// Each function makes the next call of its kind, or returns false.
	kinds := [...]func() bool{d.notifyChange, d.nextMessage, d.notifyHeard, d.notifyPing, d.nextStateCall}
	for {
		for idle := 0; idle < len(kinds); {
			if d.closed() {
				return
			}
			next := kinds[d.kind]
			d.kind = (d.kind + 1) % len(kinds)
			if idle++; takeTurn(next) {
				idle = 0
			}
		}
		select {
		case <-d.Closing:
			return
		case <-d.sub.Wake():
		case <-d.heard.wake:
		case <-d.pings.wake:
		case m := <-d.messages:
			d.notifyMessage(m)
		case c := <-d.stateCalls:
			d.notifyState(c)
		}
	}
}

// takeTurn calls next for one turn, and reports whether it had any work.
func takeTurn(next func() bool) bool {
	began := time.Now()
	for calls := range turnCalls {
		if !next() {
			return calls > 0
		}
		if time.Since(began) >= turnTime {
			break
		}
	}
	return true
}

func (d *Delivery) nextMessage() bool {
	select {
	case m := <-d.messages:
		d.notifyMessage(m)
		return true
	default:
		return false
	}
}

func (d *Delivery) notifyMessage(m *message) {
	d.freeRoom(m.from.Name)
	d.callAfter(m.came, m.from.Name, func() { d.delegate.Message(&m.from, m.payload) })
}

func (d *Delivery) nextStateCall() bool {
	select {
	case c := <-d.stateCalls:
		d.notifyState(c)
		return true
	default:
		return false
	}
}

// replace continues in a new goroutine if a callback has ended this goroutine
// with runtime.Goexit, as t.FailNow does.
func (d *Delivery) replace() {
	if !d.closed() {
		go d.serve(func() {})
	}
}

func (d *Delivery) closed() bool {
	select {
	case <-d.Closing:
		return true
	default:
		return false
	}
}

// callAfter makes a call about a member after the events of its join, and of
// the changes that waited when the payload came. Later changes do not delay it:
// there may be no end to them.
func (d *Delivery) callAfter(came arrival, from string, call func()) {
	d.next, d.nextFrom, d.nextCame = call, from, came
	d.goOn()
}

// afterEvents makes a call after the events of the changes that wait now.
func (d *Delivery) afterEvents(call func()) {
	d.callAfter(arrival{version: d.sub.Version()}, "", call)
}

// goOn makes the calls that are due. Each call is removed before it begins: if
// it ends its goroutine, it is not repeated and no other call is lost.
func (d *Delivery) goOn() {
	d.notifyEvents()
	call := d.next
	if call == nil {
		return
	}
	for d.sub.Behind(d.nextCame.version, d.nextFrom) {
		d.notifyChange()
	}
	d.next = nil
	if at := d.nextCame.at; !at.IsZero() {
		d.waited.Store(int64(time.Since(at)))
		defer d.waited.Store(0)
	}
	d.call(call)
}

// notifyChange delivers the oldest change, if any.
func (d *Delivery) notifyChange() bool {
	c, ok := d.sub.Next()
	if ok {
		d.events = c.Events()
		d.notifyEvents()
	}
	return ok
}

// notifyEvents delivers the remaining events of a change.
func (d *Delivery) notifyEvents() {
	for len(d.events) > 0 {
		e := d.events[0]
		d.events = d.events[1:]
		d.call(func() { d.delegate.Event(&e) })
	}
}

// call runs a callback, and logs if it does not return.
func (d *Delivery) call(f func()) {
	if d.closed() {
		return
	}
	returned := false
	d.began.Store(int64(max(d.Elapsed(), 1)))
	defer func() {
		d.began.Store(0)
		if p := recover(); !returned {
			d.Log.Ended("delegate", p)
		}
	}()
	f()
	returned = true
}

// Broadcast queues a copy of a broadcast, or a gap.
func (d *Delivery) Broadcast(b *broadcast.Delivery) {
	h := &heard{from: b.From, channel: b.Channel, missed: b.Missed, came: d.arrival()}
	if b.Missed > 0 {
		d.heard.addGap(h)
		return
	}
	if h.payload = append([]byte{}, b.Payload...); !d.heard.add(h) {
		d.Counters.BroadcastsFull.Add(1)
	}
}

// notifyHeard passes the next broadcast or gap to the Delegate, if any.
func (d *Delivery) notifyHeard() bool {
	h := d.heard.take()
	switch {
	case h == nil:
		return false
	case h.missed > 0:
		d.callAfter(h.came, h.from.Name, func() { d.delegate.Missed(&h.from, h.missed) })
	default:
		d.callAfter(h.came, h.from.Name, func() { d.delegate.Broadcast(&h.from, h.channel, h.payload) })
	}
	return true
}

// notifyPing delivers the oldest ack, if any.
func (d *Delivery) notifyPing() bool {
	if d.delegate.Ping == nil {
		return false
	}
	p, ok := d.pings.take()
	if ok {
		d.callAfter(arrival{}, p.member.Name, func() { d.delegate.Ping(&p.member, p.rtt, p.payload) })
	}
	return ok
}

// Waited returns how long the payload of the running callback was queued.
func (d *Delivery) Waited() time.Duration { return time.Duration(d.waited.Load()) }

// Delay returns Waited plus the time for which the callback has run, or 0 between
// callbacks.
func (d *Delivery) Delay() time.Duration {
	began := time.Duration(d.began.Load())
	if began == 0 {
		return 0
	}
	return d.Waited() + d.Elapsed() - began
}

// Queued returns the numbers of messages and of broadcasts that wait.
func (d *Delivery) Queued() (messages, broadcasts int) { return len(d.messages), d.heard.len() }
