package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
)

type (
	embeds    struct{ swim.DelegateFuncs }
	embedsFar struct {
		*embeds
		swim.Sealer // another embedded field
	}
	overrides struct{ embeds }
	byPointer struct{ embeds }
	wraps     struct{ swim.Delegate }
)

func (overrides) NotifyMessage(swim.Member, []byte)  {}
func (*byPointer) NotifyMessage(swim.Member, []byte) {}

// A message for a member whose user takes none fails, also if the member is this
// node itself.
func TestSendToWhoTakesNoMessages(t *testing.T) {
	callback := swim.DelegateFuncs{Message: func(swim.Member, []byte) {}}
	for i, test := range []struct {
		delegate swim.Delegate
		takes    bool
	}{
		{nil, false},
		{swim.DelegateFuncs{}, false},
		{&swim.DelegateFuncs{}, false},
		{embeds{}, false},
		{&embedsFar{embeds: &embeds{}}, false},
		{wraps{embeds{}}, false},
		{callback, true},
		{&callback, true},
		{embeds{callback}, true},
		{embedsFar{embeds: &embeds{callback}}, true},
		{overrides{}, true},
		{&overrides{}, true},
		{&byPointer{}, true},
		{wraps{&byPointer{}}, true},
		{newWords(), false},
	} {
		for _, streams := range []bool{true, false} {
			bubble(t, func(t *testing.T, n network) {
				a, b := n.start("a"), n.start("b", with(test.delegate), func(c *swim.Config) {
					if !streams {
						c.Transport = packetsOnly{c.Transport}
					}
				})
				n.join(b, "a")
				n.waitLive(a, 2)
				for _, from := range []*swim.Node{a, b} {
					err := from.Send(t.Context(), "b", []byte("hello"))
					if takes := err == nil; takes != test.takes || !takes && (!errors.Is(err, swim.ErrNoDelegate) || !strings.Contains(err.Error(), `"b"`)) {
						t.Errorf("%d, %T: from %s: %v", i, test.delegate, from.Local().Name, err)
					}
				}
			})
		}
	}
}

// The error of a message that does not arrive names the cause.
func TestSendNamesTheCause(t *testing.T) {
	testenv.Long(t)
	for _, test := range []struct {
		name   string
		bytes  int
		within time.Duration // 0: ctx ends after 5 s
		says   string
	}{
		{"hung", 5000, 10 * time.Second, "most likely a firewall drops TCP"},
		{"hung", 5000, 0, "most likely a firewall drops TCP"},
		{"b", 10, 0, "its Delegate is too slow"},
	} {
		t.Run(fmt.Sprint(test.name, test.within), func(t *testing.T) {
			bubble(t, func(t *testing.T, n network) {
				a := n.start("a", func(c *swim.Config) {
					c.Transport = hungPort{c.Transport.(swim.StreamTransport), "hung", false}
				})
				slow := swim.DelegateFuncs{Message: func(swim.Member, []byte) { <-t.Context().Done() }}
				n.join(n.start(test.name, with(slow)), "a")
				n.waitLive(a, 2)
				n.pass(2 * time.Second)
				ctx, cancel := t.Context(), func() {}
				if test.within == 0 {
					ctx, cancel = context.WithTimeout(ctx, 5*time.Second)
				}
				defer cancel()
				var err error
				start := time.Now()
				for err == nil {
					err = a.Send(ctx, test.name, make([]byte, test.bytes))
				}
				if took := time.Since(start); !errors.Is(err, swim.ErrUnconfirmed) || !strings.Contains(err.Error(), test.says) || test.within > 0 && took > test.within {
					t.Errorf("after %v: %v", took, err)
				}
			})
		})
	}
}

// shortOfFiles has no file descriptor for a stream until a time.
type shortOfFiles struct {
	swim.StreamTransport
	until time.Time
}

func (s shortOfFiles) DialStream(ctx context.Context, to string) (net.Conn, error) {
	if time.Now().Before(s.until) {
		return nil, &net.OpError{Op: "dial", Err: os.NewSyscallError("socket", syscall.EMFILE)}
	}
	return s.StreamTransport.DialStream(ctx, to)
}

// A process that has no file descriptor left gets one soon. That is no firewall, so
// Send tries again.
func TestSendWaitsForFileDescriptors(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		a := n.start("a", func(c *swim.Config) {
			c.Transport = shortOfFiles{c.Transport.(swim.StreamTransport), time.Now().Add(5 * time.Second)}
		})
		n.join(n.start("b", with(swim.DelegateFuncs{Message: func(swim.Member, []byte) {}})), "a")
		n.waitLive(a, 2)
		if err := a.Send(t.Context(), "b", make([]byte, 5000)); err != nil {
			t.Error(err)
		}
	})
}

// A member that fails while a message is on its way is named as the cause.
func TestSendToMemberThatFails(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		a, b := n.start("a"), n.start("b", with(swim.DelegateFuncs{Message: func(swim.Member, []byte) {}}))
		n.join(b, "a")
		n.join(n.start("c"), "a")
		n.waitLive(a, 3)
		n.Isolate("b")
		err := a.Send(t.Context(), "b", []byte("hello"))
		if !errors.Is(err, swim.ErrUnconfirmed) || !strings.Contains(err.Error(), "it was declared failed meanwhile") {
			t.Error(err)
		}
	})
}

// Send and the Machine give up at the same time. The cause is named all the same.
func TestSendNamesTheCauseWhenTimeIsUp(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		nodes := n.cluster("a", "b", "c", "d")
		n.Cut([]string{"a"}, []string{"b"})
		results := make(chan error)
		const count = 30
		for i := range count {
			go func() {
				time.Sleep(time.Duration(i) * 7 * time.Millisecond)
				results <- nodes[0].Send(t.Context(), "b", []byte("hello"))
			}()
		}
		for range count {
			if err := <-results; !errors.Is(err, swim.ErrUnconfirmed) || !strings.Contains(err.Error(), "the last stream to") {
				t.Errorf("%v", err)
			}
		}
	})
}
