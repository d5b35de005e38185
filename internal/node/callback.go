package node

import (
	"errors"
	"time"

	"github.com/swim-go/swim/internal/node/support"
	"github.com/swim-go/swim/wire"
)

var errAdmitPanic = errors.New("its Config.Admit has panicked or ended its goroutine")

// guardAdmit returns admit for the loop, which must not end with it.
func (n *Node) guardAdmit(admit func(wire.Member) error) func(wire.Member) error {
	if admit == nil {
		return nil
	}
	return func(m wire.Member) error {
		err := <-n.Log.Call("Config.Admit", func() error { return admit(m) })
		if errors.Is(err, support.ErrNotReturned) {
			return errAdmitPanic
		}
		return err
	}
}

// errLoopEnded is the reason for the end of a node whose loop was ended by a
// layer. The Machine may have been in the middle of an input, so it cannot go on.
var errLoopEnded = errors.New("swim: the Codec, Sealer, Selector or Disseminator has ended the goroutine of the protocol; " + support.Advice)

// runLoop runs the loop, and stops the node if a layer ends it.
func (n *Node) runLoop() {
	returned := false
	defer support.OnGoexit(&returned, func() {
		n.Log.Ended("a layer", nil)
		n.stop(errLoopEnded)
	})
	n.loop()
	returned = true
}

// Waited returns how long the payload of the running callback was queued.
func (n *Node) Waited() time.Duration {
	if n.delivery == nil {
		return 0
	}
	return n.delivery.Waited()
}
