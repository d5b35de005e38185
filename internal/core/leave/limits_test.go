package leave

import (
	"fmt"
	"testing"
	"time"

	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/disseminator"
	"github.com/swim-go/swim/internal/core/gossip"
	"github.com/swim-go/swim/internal/core/member"
	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/core/partition"
	"github.com/swim-go/swim/internal/core/request"
	"github.com/swim-go/swim/internal/core/route"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/core/suspicion"
	"github.com/swim-go/swim/selector"
	"github.com/swim-go/swim/wire"
)

// A departure without a response continues until the process ends. The list of
// notices stays bounded, and so does the number of packets.
func TestNoticesAreBounded(t *testing.T) {
	e := step.NewEnv(step.Config{
		Params: params.LAN(), Selector: new(selector.Random), Disseminator: new(disseminator.Piggyback),
		MessageSize: codec.Msgpack{}.Size, UpdateSize: codec.Msgpack{}.UpdateSize, PacketBytes: 1000,
	}, 0)
	editor := member.New(member.Identity{Name: "self"}, 0, nil)
	for i := range 2 * params.MaxLeaveNotices {
		u := wire.Update{Member: wire.Member{Name: fmt.Sprint("m", i), Addr: "y", State: wire.Alive}}
		ref := editor.Add(editor.IdentityOf(&u))
		editor.Set(ref, &u, 0, 0)
		e.Cfg.Selector.Add(ref, u.Member, e.Rand)
	}
	table := &editor.Table
	out := step.NewOutbox(&e, table)
	router := route.New(&e, table, nil, new(suspicion.Set))
	tracker := partition.NewTracker(&e, table, &out, nil, nil, nil, nil, nil, nil)
	d := New(&e, table, &out, nil, &router, &gossip.Gossip{Env: &e}, &tracker)
	d.Start()
	most, first := 0, d.notices[0].seq
	for e.Now() < 3*time.Minute {
		e.Advance(d.Deadline())
		out.Reset()
		d.Tick()
		most = max(most, len(d.notices))
		if open := e.Requests.Find(first+params.MaxLeaveNotices-1).Purpose == request.Leave; open && d.notices[0].seq != first {
			t.Fatal("the request of a dropped notice stays open")
		}
		if n := len(out.Packets()); n > maxNotices || e.Now() > time.Minute && n > 20 {
			t.Fatalf("%d packets at once", n)
		}
	}
	if most < params.MaxLeaveNotices-maxNotices || most > params.MaxLeaveNotices {
		t.Errorf("%d remembered, want nearly the limit of %d", most, params.MaxLeaveNotices)
	}
}
