package registry

import (
	"bytes"
	"slices"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/node"
)

// delegate handles the payloads of this package, and passes all else on.
type delegate struct{ r *Registry }

func (d delegate) NotifyStart(n *swim.Node) {
	d.r.start(n)
	d.r.next.NotifyStart(n)
}

func (d delegate) NotifyEvent(e swim.Event) {
	d.r.observe(e.Member.Name)
	if e.Kind == swim.EventDeclaredFailed { // owners that had forgotten this node report no gap
		d.r.mu.Lock()
		for _, c := range d.r.replicas {
			d.r.advance(c, unknownBatch)
		}
		d.r.mu.Unlock()
	}
	d.r.next.NotifyEvent(e)
}

func (d delegate) NotifyMessage(from swim.Member, payload []byte) {
	if message, ours := bytes.CutPrefix(payload, []byte(magic)); ours {
		d.r.receiveMessage(from, message)
		return
	}
	d.r.next.NotifyMessage(from, payload)
}

func (d delegate) NotifyBroadcast(from swim.Member, name string, payload []byte) {
	if name == channel {
		d.r.receiveBatch(from, payload)
		return
	}
	d.r.next.NotifyBroadcast(from, name, payload)
}

// NotifyMissed does not say on which channel, so it concerns next as well.
func (d delegate) NotifyMissed(from swim.Member, count int) {
	d.r.mu.Lock()
	if c := d.r.replicas[from.Name]; c != nil {
		d.r.advance(c, unknownBatch)
	}
	d.r.mu.Unlock()
	d.r.next.NotifyMissed(from, count)
}

// start gives this node's table its owner, and starts the goroutines.
func (r *Registry) start(n *swim.Node) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.node != nil {
		n.Logger().Error("registry: used by a second node", "remedy", "call registry.New for each node")
		return
	}
	entries, version := r.own.list(), r.own.version
	slices.SortFunc(entries, byKey)
	r.replace(&r.own, 0, nil)
	r.node, r.own.owner = n, n.Local().Name
	r.replace(&r.own, version, entries)
	r.nextBatch() // all readers begin with a fetch
	close(r.started)
	node.Of(n).SetRegistry(r.lateCopies)

	go r.broadcastBatches()
	// NotifyEvent alone would keep the entries of a dead member while another
	// callback blocks.
	go func() {
		for e := range n.Events(r.running) {
			r.observe(e.Member.Name)
		}
		r.stop()
	}()
}

func (r *Registry) receiveMessage(from swim.Member, message []byte) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if q, ok := decodeRequest(message); ok {
		r.receiveRequest(from.Name, q)
	} else if p, ok := decodePage(message); !ok || !r.receivePage(from.Name, p) {
		r.drop(from.Name)
	}
}

// drop counts an invalid payload. It logs fewer and fewer of them.
func (r *Registry) drop(from string) {
	if r.dropped++; r.dropped&(r.dropped-1) == 0 {
		r.node.Logger().Warn("registry: dropped an invalid payload", "from", from, "dropped", r.dropped)
	}
}
