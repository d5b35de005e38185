package interop

import (
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/swim-go/swim/internal/guest"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// No user has asked for the join of a failed member, so it has to be safe
// against any process with that name and address. An ordinary join is not: each
// side sends its list before it decides, and tells no refusal. If only one side
// refuses, the other one merges, and its next periodic exchange unites the
// clusters without a check. So Rejoin has four steps:
//
//  1. It reads the other list, and this node decides.
//  2. It joins, and the other member decides.
//  3. It reads that list again. If this node is not in it, it was refused.
//  4. It merges the list, and tells the members of both sides; see unite.go.
//
// Neither side gets the failures and suspicions in the list of the other one.
// They date from the partition, and would put living members at risk.

var (
	errNotListed = errors.New("swim: the member has left, or another one has its address")
	errNotTaken  = errors.New("swim: the member has not accepted this node")
	errLeft      = errors.New("swim: this node has left")
)

// mergeTime is the maximum time to wait for the other member to decide about a
// join. It closes the stream then.
const mergeTime = 2 * time.Second

// Rejoin is called by the node.
func (t *Transport) Rejoin(ctx context.Context, m wire.Member) error {
	theirs, err := t.pushPull(ctx, m.Addr, nil)
	if err != nil {
		if t.knows(m.Name) { // a refutation needs no stream
			t.wake(ctx, []wire.Member{m}, &m)
		}
		return err
	}
	if err := t.checkRejoin(&theirs, &m); err != nil {
		return theirs.refusal(err)
	}
	s, err := t.joinSide(ctx, &m)
	if err == nil && pause(ctx, wakeTime) {
		t.introduce(ctx, s.here, s.there)
		t.introduce(ctx, s.there, s.here)
	}
	return err
}

// joinSide joins a member, and merges its list if it has accepted this node.
func (t *Transport) joinSide(ctx context.Context, m *wire.Member) (union, error) {
	self, _ := t.host.Member(t.host.Name)
	if self.State == wire.Left {
		return union{}, errLeft
	}
	defer t.Join(m.Addr)()
	ours := t.aliveMembers()
	theirs, err := t.pushPull(ctx, m.Addr, ours)
	if err != nil {
		return union{}, err
	}
	if !theirs.has(&self) {
		after, err := t.pushPull(ctx, m.Addr, nil)
		if err != nil {
			return union{}, err
		}
		if !after.has(&self) {
			return union{}, after.refusal(errNotTaken)
		}
	}
	s, err := t.unite(ctx, m, ours, &theirs)
	if err == nil {
		t.mergeState(m.Name, theirs.state, true)
	}
	return s, err
}

// checkRejoin returns an error unless this node accepts a member and its list.
func (t *Transport) checkRejoin(theirs *table, m *wire.Member) error {
	if !theirs.lists(m) {
		return errNotListed
	}
	if err := t.checkMerge(theirs, true); err != nil || t.cfg.Callbacks.Alive == nil {
		return err
	}
	p, err := t.peer(&theirs.find(m.Name).Member)
	if err != nil {
		return err
	}
	return t.cfg.Callbacks.Alive(p)
}

// find returns the row with a name, or nil.
func (all *table) find(name string) *row {
	if i := slices.IndexFunc(all.rows, func(r row) bool { return r.Name == name }); i >= 0 {
		return &all.rows[i]
	}
	return nil
}

// has reports whether a member has a row with its address. Another cluster of
// the same program may have its name.
func (all *table) has(m *wire.Member) bool {
	r := all.find(m.Name)
	return r != nil && r.Addr == m.Addr
}

// lists reports whether a member is live at its address.
func (all *table) lists(m *wire.Member) bool {
	return all.has(m) && protocol.Live(all.find(m.Name).State)
}

func (all *table) refusal(reason error) error {
	names := make(map[string]bool, len(all.rows))
	for i := range all.rows {
		names[all.rows[i].Name] = true
	}
	return &guest.Refusal{Members: names, Reason: reason}
}

// pushPull returns the list of the member at an address. With members, it is a
// join. Without, it changes nothing there.
func (t *Transport) pushPull(ctx context.Context, to string, members []wire.Member) (theirs table, err error) {
	join := members != nil
	request := appendPushPull(nil, 0, 0, false)
	if join {
		updates := make([]wire.Update, len(members))
		for i := range members {
			updates[i].Member = members[i]
		}
		if request, err = t.appendTable(updates, true, t.localState(true)); err != nil {
			return table{}, err
		}
		t.joins.startHold()
	}
	err = t.roundTrip(ctx, to, request, func(conn *metered) (err error) {
		if theirs, err = t.readList(conn); err == nil && join {
			defer time.AfterFunc(mergeTime, func() { _ = conn.Close() }).Stop()
			_, _ = io.CopyN(io.Discard, conn, 1)
		}
		return err
	})
	return theirs, err
}

// Responds is called by the node.
func (t *Transport) Responds(ctx context.Context, m wire.Member, stream bool) bool {
	self, _ := t.host.Member(t.host.Name)
	seq := rand.Uint32()
	ping, err := t.newPing(seq, m.Name)
	heir, _ := t.host.Member(t.sources.name(m.Addr))
	if err != nil || m.Addr == self.Addr || heir.Addr == m.Addr && protocol.Live(heir.State) { // a member has its address
		return false
	}
	t.sources.add(m.Addr, m.Name) // for sockets that need the name
	if s := t.sparing(); s != nil {
		switch socket, rejected := s.DialSpare(ctx, m.Addr); {
		case socket != nil && t.skipsStreamPing(m.Name):
			// The host is there, so a packet does not wait. A ping over the stream
			// would bring back a member that fails its next probe.
			_ = socket.Close()
		case socket != nil:
			return t.roundTripOver(ctx, socket, ping, func(conn *metered) error {
				_, _, err := t.readAck(conn, seq)
				return err
			}) == nil
		case rejected && t.knows(m.Name):
			// A firewall may reject only streams. Packets are tried for as long
			// as memberlist gossips to the dead.
		default:
			return false
		}
	} else if stream {
		if t.skipsStreamPing(m.Name) {
			return false
		}
		_, err := t.pingOverStream(ctx, &m, seq, aside{})
		return err == nil
	}
	acked := make(chan struct{})
	t.searches.waiting.Store(seq, acked)
	defer t.searches.waiting.Delete(seq)
	if t.sockets.WritePacket(t.wrap(ping), m.Addr) != nil {
		return false
	}
	select {
	case <-acked:
		return true
	case <-ctx.Done():
		return false
	}
}

// searches has the calls of Responds that wait for a packet.
type searches struct {
	waiting sync.Map // chan struct{} by the number of the ping
	// acked reports that the packet in hand has such an ack. The gossip behind
	// it is dropped: it would add members before either side has agreed.
	acked bool
}

// end reports whether a call waits for an ack, and ends it.
func (s *searches) end(seq uint32) bool {
	acked, ok := s.waiting.LoadAndDelete(seq)
	if ok {
		s.acked = true
		close(acked.(chan struct{}))
	}
	return ok
}
