package interop

import (
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/transport"
)

// relayed are sockets whose proxy carries the packets too.
type relayed struct {
	proxied
	source string // of the packets that it passes on
}

func (relayed) Datagrams() bool { return true }

func (r relayed) ReadPacket(p []byte) (int, string, error) {
	for {
		n, from, err := r.Memory.ReadPacket(p)
		if err != nil || r.Addr() != r.front.addr {
			return n, from, err
		}
		r.front.mu.Lock()
		down := r.front.down
		r.front.mu.Unlock()
		if !down {
			return n, r.source, nil
		}
	}
}

func TestProxyOfPacketsThatRestartsFailsNoMember(t *testing.T) {
	for _, source := range []string{"10.9.9.9:40000", troopAddr(3)} {
		testenv.Virtual(t, func(t *testing.T) {
			front := &fronts{addr: troopAddr(3)}
			c := newTroop(t, 6, func(_ int, m *transport.Memory, c *Config, _ *swim.Config) {
				c.Sockets = relayed{proxied{m, front}, source}
			})
			for _, gap := range []time.Duration{200 * time.Millisecond, 2 * time.Second} {
				front.setDown(true)
				time.Sleep(gap)
				front.setDown(false)
				time.Sleep(30 * time.Second)
			}
			c.wantFailed()
			if took := c.kill(4); took > 150*time.Millisecond {
				t.Errorf("the end of another member is known to all after %v", took)
			}
		})
	}
}

// The letters are pings: direct ones, and those from another port.
func TestPathOfPings(t *testing.T) {
	run := strings.Repeat("r", relayedRun-1)
	for pings, want := range map[string]bool{
		"": true, "r": false, "rd": true, "d" + run: true, "d" + run + "r": false, "d" + run + "d" + run: true,
	} {
		for _, direct := range []bool{false, true} {
			b := newBenchWith(t, Config{DirectPackets: direct})
			b.host.Watches = true
			for _, p := range pings {
				b.notePing(&record{sourceNode: "a", sourcePort: 17946}, map[rune]string{'d': peerAddr, 'r': "127.7.1.1:9"}[p])
			}
			if got := b.abilities()&keepsWatches != 0; got != (want || direct) {
				t.Errorf("%q, DirectPackets %v: watched is %v", pings, direct, got)
			}
		}
	}
}
