package cluster_test

import (
	"bytes"
	"runtime/debug"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/transport"
)

// traced notes who writes packets.
type traced struct {
	*transport.Memory
	byWriter, others *atomic.Int32
}

func (t traced) WritePacket(p []byte, to string) error {
	if bytes.Contains(debug.Stack(), []byte("writePackets")) {
		t.byWriter.Add(1)
	} else {
		t.others.Add(1)
	}
	return t.Memory.WritePacket(p, to)
}

type prompt struct {
	traced
	is    bool
	takes time.Duration
}

func (p prompt) Prompt() bool { return p.is }

func (p prompt) WritePacket(b []byte, to string) error {
	if p.takes > 0 {
		// Virtual time stands still while the loop waits for the turn, so
		// the reader must not sleep with it.
		if bytes.Contains(debug.Stack(), []byte("readPackets")) {
			return p.Memory.WritePacket(b, to)
		}
		pause(p.takes)
	}
	return p.traced.WritePacket(b, to)
}

// The protocol only waits for a Transport that says that it never waits. One that embeds a
// transport of ours may do so. If one waits after all, the protocol tries it again every ten
// seconds.
func TestWhoWritesPackets(t *testing.T) {
	for name, test := range map[string]struct {
		transport func(traced) swim.Transport
		prompt    bool
	}{
		"says nothing":    {func(t traced) swim.Transport { return t }, false},
		"may wait":        {func(t traced) swim.Transport { return prompt{t, false, 0} }, false},
		"never waits":     {func(t traced) swim.Transport { return prompt{t, true, 0} }, true},
		"waits after all": {func(t traced) swim.Transport { return prompt{t, true, 10 * time.Millisecond} }, false},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, n network) {
				written := traced{n.listen("a"), new(atomic.Int32), new(atomic.Int32)}
				a := n.start("a2", func(c *swim.Config) { c.Name, c.Transport = "a", test.transport(written) })
				n.start("b")
				n.join(a, "b")
				n.pass(time.Minute)
				byWriter, others := written.byWriter.Load(), written.others.Load()
				if byWriter+others == 0 || test.prompt && byWriter > others || !test.prompt && others > 7 {
					t.Errorf("the writer has written %d packets, and others %d", byWriter, others)
				}
			})
		})
	}
}
