package peer

import (
	"bytes"
	"context"
	"errors"
	"io"

	"github.com/hashicorp/memberlist"

	overswim "github.com/swim-go/swim/memberlist"
)

// Memberlist is github.com/hashicorp/memberlist with its DefaultLANConfig, and its
// log discarded.
type Memberlist struct {
	Encrypted    bool // by AES-256-GCM
	Uncompressed bool // by default it compresses packets and streams
	// Receive, if set, gets the messages to all nodes. Broadcasts do not work
	// then, since memberlist has one callback for both.
	Receive func(payload []byte)
	// Variant describes the fields in words.
	Variant string
}

// Name implements Library.
func (l *Memberlist) Name() string {
	return named("memberlist", "github.com/hashicorp/memberlist", l.Variant)
}

// Start implements Library. Keep [OverSwim.Start] the same.
func (l *Memberlist) Start(ctx context.Context, name string, n *Network, w Watcher) (Node, error) {
	if err := errors.Join(ctx.Err(), listening()); err != nil {
		return nil, err
	}
	cfg := memberlist.DefaultLANConfig()
	queue := &memberlist.TransmitLimitedQueue{RetransmitMult: cfg.RetransmitMult}
	d := newMemberlistNode(w, queue, func(n *memberlist.Node) (string, []byte) { return n.Name, n.Meta })
	queue.NumNodes = d.members
	d.receive = l.Receive
	cfg.Name, cfg.BindAddr, cfg.BindPort = name, n.ip, 0
	cfg.Delegate, cfg.Events, cfg.LogOutput = d, d, io.Discard
	cfg.EnableCompression = !l.Uncompressed
	if l.Encrypted {
		cfg.SecretKey = bytes.Repeat([]byte{1}, 32)
	}
	if n.memory != nil {
		m, err := n.listen()
		if err != nil {
			return nil, err
		}
		cfg.Transport = newFabric[memberlist.Packet, memberlist.Address](dialer{m, n})
	}
	list, err := memberlist.Create(cfg)
	if err != nil {
		return nil, errors.Join(err, shutDown(cfg.Transport))
	}
	d.list, d.addr = list, list.LocalNode().Address()
	return d, nil
}

// Count implements Library. memberlist counts in the metrics of the whole
// process.
func (*Memberlist) Count([]Node) Counts { return counted.counts() }

// OverSwim is memberlist's interface over swim, configured as [Memberlist] is.
type OverSwim struct{}

// Name implements Library.
func (*OverSwim) Name() string { return named("overswim", "github.com/swim-go/swim/memberlist", "") }

// Start implements Library.
func (*OverSwim) Start(ctx context.Context, name string, n *Network, w Watcher) (Node, error) {
	if err := errors.Join(ctx.Err(), listening()); err != nil {
		return nil, err
	}
	cfg := overswim.DefaultLANConfig()
	queue := &overswim.TransmitLimitedQueue{RetransmitMult: cfg.RetransmitMult}
	d := newMemberlistNode(w, queue, func(n *overswim.Node) (string, []byte) { return n.Name, n.Meta })
	queue.NumNodes = d.members
	cfg.Name, cfg.BindAddr, cfg.BindPort = name, n.ip, 0
	cfg.Delegate, cfg.Events, cfg.LogOutput = d, d, io.Discard
	if n.memory != nil {
		m, err := n.listen()
		if err != nil {
			return nil, err
		}
		cfg.Transport = newFabric[overswim.Packet, overswim.Address](dialer{m, n})
	}
	list, err := overswim.Create(cfg)
	if err != nil {
		return nil, errors.Join(err, shutDown(cfg.Transport))
	}
	d.list, d.addr = list, list.LocalNode().Address()
	return d, nil
}

// Count implements Library.
func (*OverSwim) Count([]Node) Counts { return counted.counts() }

// shutDown ends the transport of a node that did not start, if it has one.
func shutDown(t interface{ Shutdown() error }) error {
	if t == nil {
		return nil
	}
	return t.Shutdown()
}

// Both modules look for these optional methods.
var (
	_ memberlist.NodeAwareTransport = (*fabric[memberlist.Packet, memberlist.Address])(nil)
	_ overswim.NodeAwareTransport   = (*fabric[overswim.Packet, overswim.Address])(nil)
	_ memberlist.UniqueBroadcast    = broadcast[memberlist.Broadcast](nil)
	_ overswim.UniqueBroadcast      = broadcast[overswim.Broadcast](nil)
)
