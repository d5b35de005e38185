// Package memberlist creates nodes of both implementations behind one interface,
// so that the tests of the module memberlist run over mixed clusters. It has
// the names that they use. See the command rules of the folder above.
package memberlist

import (
	"errors"
	"net"
	"os"
	"reflect"
	"time"

	theirs "github.com/hashicorp/memberlist"
	ours "github.com/swim-go/swim/memberlist"
)

type (
	Address              = ours.Address
	Broadcast            = ours.Broadcast
	Keyring              = ours.Keyring
	Config               = ours.Config
	MockNetwork          = ours.MockNetwork
	Node                 = ours.Node
	NoPingResponseError  = ours.NoPingResponseError
	Packet               = ours.Packet
	TransmitLimitedQueue = ours.TransmitLimitedQueue
)

const MetaMaxSize = ours.MetaMaxSize

var (
	DefaultLANConfig = ours.DefaultLANConfig
	ParseCIDRs       = ours.ParseCIDRs
)

// Memberlist is a node of either implementation.
type Memberlist struct{ node }

type node interface {
	Join([]string) (int, error)
	Leave(time.Duration) error
	UpdateNode(time.Duration) error
	Shutdown() error
	NumMembers() int
	Members() []*Node
	LocalNode() *Node
	SendReliable(*Node, []byte) error
	SendBestEffort(*Node, []byte) error
	Ping(string, net.Addr) (time.Duration, error)
}

// Create starts a node of the original for every second letter at the start of a
// name, beginning with that in the environment variable ORIGINAL.
func Create(c *Config) (*Memberlist, error) {
	if (c.Name[0]-os.Getenv("ORIGINAL")[0])%2 != 0 {
		m, err := ours.Create(c)
		return &Memberlist{m}, err
	}
	conf, d := convert[theirs.Config](c), delegates{c}
	if c.Events != nil { // the tests set all four or none
		conf.Events, conf.Merge, conf.Alive, conf.Conflict = d, d, d, d
	}
	if c.Ping != nil {
		conf.Ping = d
	}
	if c.Transport != nil {
		t := transport{c.Transport.(ours.NodeAwareTransport), make(chan *theirs.Packet), make(chan struct{})}
		go t.forward()
		conf.Transport = t
	}
	m, err := theirs.Create(conf)
	return &Memberlist{original{m}}, err
}

// convert copies the fields of a struct that have the same name and type in T.
func convert[T any](from any) *T {
	to := new(T)
	for field, value := range reflect.ValueOf(to).Elem().Fields() {
		if v := reflect.ValueOf(from).Elem().FieldByName(field.Name); v.CanConvert(field.Type) {
			value.Set(v.Convert(field.Type))
		}
	}
	return to
}

func convertAll(from []*theirs.Node) (to []*Node) {
	for _, n := range from {
		to = append(to, convert[Node](n))
	}
	return to
}

type original struct{ *theirs.Memberlist }

func (o original) Members() []*Node { return convertAll(o.Memberlist.Members()) }
func (o original) LocalNode() *Node { return convert[Node](o.Memberlist.LocalNode()) }

func (o original) SendReliable(to *Node, p []byte) error {
	return o.Memberlist.SendReliable(convert[theirs.Node](to), p)
}

func (o original) SendBestEffort(to *Node, p []byte) error {
	return o.Memberlist.SendBestEffort(convert[theirs.Node](to), p)
}

func (o original) Ping(name string, addr net.Addr) (time.Duration, error) {
	rtt, err := o.Memberlist.Ping(name, addr)
	if errors.As(err, new(theirs.NoPingResponseError)) {
		err = NoPingResponseError{}
	}
	return rtt, err
}

type delegates struct{ *Config }

func (d delegates) NotifyJoin(n *theirs.Node)          { d.Events.NotifyJoin(convert[Node](n)) }
func (d delegates) NotifyLeave(n *theirs.Node)         { d.Events.NotifyLeave(convert[Node](n)) }
func (d delegates) NotifyUpdate(n *theirs.Node)        { d.Events.NotifyUpdate(convert[Node](n)) }
func (d delegates) NotifyAlive(n *theirs.Node) error   { return d.Alive.NotifyAlive(convert[Node](n)) }
func (d delegates) NotifyMerge(n []*theirs.Node) error { return d.Merge.NotifyMerge(convertAll(n)) }
func (d delegates) AckPayload() []byte                 { return d.Ping.AckPayload() }

func (d delegates) NotifyConflict(a, b *theirs.Node) {
	d.Conflict.NotifyConflict(convert[Node](a), convert[Node](b))
}

func (d delegates) NotifyPingComplete(n *theirs.Node, rtt time.Duration, p []byte) {
	d.Ping.NotifyPingComplete(convert[Node](n), rtt, p)
}

type transport struct {
	ours.NodeAwareTransport
	packets chan *theirs.Packet
	closed  chan struct{}
}

func (t transport) forward() {
	for {
		select {
		case p := <-t.NodeAwareTransport.PacketCh():
			select {
			case t.packets <- (*theirs.Packet)(p):
			case <-t.closed:
			}
		case <-t.closed:
			return
		}
	}
}

func (t transport) PacketCh() <-chan *theirs.Packet { return t.packets }

func (t transport) Shutdown() error {
	defer close(t.closed)
	return t.NodeAwareTransport.Shutdown()
}

func (t transport) WriteToAddress(p []byte, a theirs.Address) (time.Time, error) {
	return t.NodeAwareTransport.WriteToAddress(p, Address(a))
}

func (t transport) DialAddressTimeout(a theirs.Address, d time.Duration) (net.Conn, error) {
	return t.NodeAwareTransport.DialAddressTimeout(Address(a), d)
}
