package cluster_test

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/security"
	"github.com/swim-go/swim/wire"
)

// narrow lets ten packets of a member through, and twelve of an unknown source.
func narrow(c *swim.Config) { c.Limits.MemberRate, c.Limits.SourceRate = 5, 3 }

// know makes "b" a member, by a claim of its own that its ping brings.
func (c *cable) know(t *testing.T) {
	t.Helper()
	c.exchange(c.claim(t, "b", "b"))
	if m, ok := c.node.Member("b"); !ok || m.Addr != "b" {
		t.Fatalf("b is %+v", m)
	}
}

// pour sends a packet many times, and returns how many are answered.
func (c *cable) pour(packet []byte, n int) (answered int) {
	for range n {
		c.in <- packet
	}
	for {
		synctest.Wait()
		select {
		case <-c.out:
			answered++
		default:
			return answered
		}
	}
}

// Unknown sources use up their own rate, and each member its own.
func TestPacketsAboveTheRateAreShed(t *testing.T) {
	for _, sealer := range []swim.Sealer{nil, reversingSealer{}} {
		testenv.Virtual(t, func(t *testing.T) {
			c := newCable(t, sealer, narrow)
			ping := c.ping(t, 0)
			if got := c.pour(ping, 100); got != 12 {
				t.Errorf("%d pings of an unknown source answered, want 12", got)
			}
			if d := c.node.Stats().Drops; d != (swim.Drops{SourceRate: 88}) {
				t.Errorf("dropped %+v", d)
			}
			time.Sleep(2 * time.Second) // in a bubble: until two more may pass
			c.know(t)
			if got := c.pour(ping, 100); got != 10 {
				t.Errorf("%d pings of a member answered, want 10", got)
			}
			if d := c.node.Stats().Drops; d != (swim.Drops{SourceRate: 88, MemberRate: 90}) {
				t.Errorf("dropped %+v", d)
			}
		})
	}
}

// Packets with a member's forged address cannot use up its rate, if the node
// can tell them apart.
func TestForgedPacketsLeaveAMemberItsRate(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		ring := security.NewKeyring(security.GenerateKey())
		c := newCable(t, security.NewHMAC(ring), narrow)
		c.sealer = security.NewHMAC(ring)
		c.know(t)
		forged := c.ping(t, 0)
		forged[len(forged)-1] ^= 1
		if got := c.pour(forged, 100); got != 0 {
			t.Errorf("%d forged pings answered", got)
		}
		answered := 0
		for range 10 {
			answered += c.pour(c.ping(t, 0), 1)
		}
		if d := c.node.Stats().Drops; answered != 10 || d != (swim.Drops{Forged: 100}) {
			t.Errorf("%d of 10 pings answered, dropped %+v", answered, d)
		}
		if again := c.ping(t, 0); c.pour(again, 1) != 0 || c.node.Stats().Drops.MemberRate != 1 {
			t.Errorf("the eleventh: dropped %+v", c.node.Stats().Drops)
		}
	})
}

// Asked for its credentials' sake, a stranger's claims are as many packets.
func TestClaimsOfStrangersCountWithAnAdmission(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		asked := 0
		c := newCable(t, nil, narrow, func(c *swim.Config) {
			c.Admit = func(m swim.Member, _ string) error {
				if asked++; m.Name != "a" {
					return errRefused
				}
				return nil
			}
		})
		if asked != 1 {
			t.Fatalf("asked %d times about the node itself", asked)
		}
		c.pour(c.ping(t, 4), 100)
		if asked > 1+12 {
			t.Errorf("asked about %d claims, want no more than 12", asked-1)
		}
		if s := c.node.Stats(); s.Drops.SourceRate < 97 {
			t.Errorf("dropped %+v", s.Drops)
		}
	})
}

// Responses to unknown sources leave room for packets to members, and above all
// for the node's own probes.
func TestAnswersToStrangersLeaveRoom(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := newCable(t, nil)
		packet := c.ping(t, 0)
		const forUnknown, flood = 512, 1024 + 100 // half of the outbox, and more than all of it
		for i := range flood {                    // nobody takes the answers
			c.in <- packet
			if i == 0 {
				synctest.Wait() // until the writer has it
			}
		}
		synctest.Wait()
		s := c.node.Stats()
		if want := uint64(flood - forUnknown - 1); s.Outbox.Len != forUnknown || s.Drops != (swim.Drops{ResponsesFull: want}) {
			t.Errorf("%d packets wait, dropped %+v, want %d", s.Outbox.Len, s.Drops, want)
		}
		c.in <- c.claim(t, "b", "b") // still a stranger's
		synctest.Wait()
		c.in <- packet // and now a member's
		synctest.Wait()
		if got := c.node.Stats().Outbox.Len; got != forUnknown+1 {
			t.Errorf("%d packets wait, want %d", got, forUnknown+1)
		}
		for range forUnknown + 2 {
			<-c.out
		}
	})
}

// Updates from members take a bounded part of the loop's time too, and the rest
// of their packets is processed.
func TestNewsIsBoundedWithAnAdmission(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		asked := 0
		c := newCable(t, nil, func(c *swim.Config) {
			c.Limits.SourceRate = 3
			c.Admit = func(m swim.Member, _ string) error {
				if asked++; m.Name != "a" && m.Name != "b" {
					return errRefused
				}
				return nil
			}
		})
		c.know(t)
		asked = 0
		if got := c.pour(c.ping(t, 4), 100); got != 100 {
			t.Errorf("%d pings answered, want all 100", got)
		}
		if asked < 5 || asked > 12 {
			t.Errorf("asked about %d claims, want no more than 12", asked)
		}
		if d := c.node.Stats().Drops; d.AdmitRate < 388 || d.MemberRate+d.SourceRate > 0 {
			t.Errorf("dropped %+v", d)
		}
	})
}

// Packets from unknown sources do not fill the log.
func TestStrangersLogIsBounded(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		var lines lineCounter
		c := newCable(t, nil, func(c *swim.Config) { c.Logger = hclog.New(&hclog.LoggerOptions{Output: &lines}) })
		synctest.Wait() // for the records of Start
		began := lines.n.Load()
		refusal := c.packet(t, &wire.Message{Kind: protocol.Refusal, Sender: wire.Sender{Name: "b", Epoch: 1}, Payload: []byte("no")})
		c.pour(refusal, 200)
		synctest.Wait()
		if got := lines.n.Load() - began; got < 5 || got > 12 {
			t.Errorf("%d lines of 200 forged refusals, want ten", got)
		}
	})
}

// lineCounter counts the lines that are written to it.
type lineCounter struct{ n atomic.Int64 }

func (l *lineCounter) Write(p []byte) (int, error) {
	l.n.Add(1)
	return len(p), nil
}
