package memberlist

import (
	"strings"
	"testing"
	"time"
)

func labelled(label string, skipCheck bool) func(*member) {
	return func(m *member) { m.config.Label, m.config.SkipInboundLabelCheck = label, skipCheck }
}

func TestAClusterCanChangeItsLabel(t *testing.T) {
	t.Setenv("SWIM_ANY_LABEL", "on")
	simulate(t, func(c *cluster) {
		a := c.start("a", labelled("", true))
		c.check(c.start("b", labelled("old", true)).join(a))
		c.check(c.start("c", labelled("new", true)).join(a))
		time.Sleep(time.Minute)
		for i, m := range c.members {
			c.check(c.members[(i+1)%3].SendBestEffort(m.LocalNode(), []byte("hello")))
			time.Sleep(time.Second)
			if m.NumMembers() != 3 || len(m.recorded("message")) != 1 {
				c.Errorf("the node with the label %q has %d members, and the messages %q", m.config.Label, m.NumMembers(), m.recorded("message"))
			}
			c.never("leave", m)
		}
	})
}

func TestAnyLabelNeedsTheSkippedCheck(t *testing.T) {
	t.Setenv("SWIM_ANY_LABEL", "on")
	simulate(t, func(c *cluster) {
		if c.start("b", labelled("staging", true)).join(c.start("a", labelled("prod", false))) == nil {
			c.Error("a node with another label has joined")
		}
	})
}

func TestADroppedLabelLogsTheRemedyOnce(t *testing.T) {
	for _, key := range [][]byte{nil, make([]byte, 32)} {
		simulate(t, func(c *cluster) {
			var log journal
			keyed := func(m *member) { m.config.SecretKey = key }
			a, b := c.start("a", labelled("", true), keyed, log.keep), c.start("b", labelled("new", true), keyed)
			for range 3 {
				c.check(b.SendBestEffort(a.LocalNode(), []byte("hello")))
				time.Sleep(time.Minute)
				log.mu.Lock()
				text := strings.Join(log.lines, "")
				log.mu.Unlock()
				if n := strings.Count(text, "SWIM_ANY_LABEL=on"); n != 1 {
					c.Fatalf("the log has the remedy %d times:\n%s", n, text)
				}
				_ = b.join(a) // a stream is dropped too
			}
			if !log.has("dropped a stream") {
				c.Error("later drops are not logged")
			}
		})
	}
}
