package node

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/node/directory"
	"github.com/swim-go/swim/wire"
)

func TestNear(t *testing.T) {
	const ms = time.Millisecond
	peer := func(name, zone string, rtt time.Duration) directory.Peer {
		p := directory.Peer{Member: Member{Name: name, State: Alive}, RTT: rtt}
		if zone != "" {
			p.Member.Meta = "role=db&zone=" + zone
		}
		return p
	}
	peers := []directory.Peer{
		peer("far", "eu", 30*ms),
		peer("close", "us", 2*ms),
		peer("next", "us", ms),
		peer("slow", "us", 90*ms), // alone in its zone to be so slow
		peer("like-us", "us", 0),
		peer("like-eu", "eu", 0),
		peer("no-zone", "", 0),
		peer("new-zone", "asia", 0),
		peer("cut", "us", ms),
		peer("failed", "us", ms),
		peer("suspect", "us", ms),
	}
	peers[8].Degraded = true
	peers[9].Member.State = wire.Failed
	peers[10].Member.State = wire.Suspect
	for _, test := range []struct{ names, want string }{
		{"far close next", "next close far"},
		{"far self close", "self close far"},
		{"far like-us next slow", "next like-us far slow"},
		{"like-eu close like-us", "close like-us like-eu"},
		{"suspect failed unknown cut no-zone slow", "slow no-zone suspect failed unknown cut"},
		{"new-zone no-zone slow", "slow new-zone no-zone"},
		{"no-zone new-zone next next", "next next no-zone new-zone"},
		{"", ""},
	} {
		names := strings.Fields(test.names)
		given := slices.Clone(names)
		if got := strings.Join(near(names, "self", peers), " "); got != test.want {
			t.Errorf("%s: %s, want %s", test.names, got, test.want)
		}
		if !slices.Equal(names, given) {
			t.Errorf("%s: the argument was changed to %s", test.names, names)
		}
	}
}
