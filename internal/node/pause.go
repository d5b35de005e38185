package node

import "time"

// Of returns the Node within a *swim.Node. Package swim sets it, so that
// package swimtest can pause a node without a public method.
var Of func(public any) *Node

// Pause keeps the turn until resume or kill is called, so that no Machine gets
// an input and no timer of one is served. kill stops the node without another
// input. It is for tests, which have to pause the transport too.
func (n *Node) Pause() (resume, kill func()) {
	paused, resumed := make(chan struct{}), make(chan struct{})
	wait := func(time.Duration) {
		close(paused)
		select {
		case <-resumed:
		case <-n.closing:
		}
	}
	go func() { _ = n.do(n.context, wait) }()
	select {
	case <-paused:
	case <-n.closing:
	}
	return func() { close(resumed) }, func() { n.stop(nil) }
}
