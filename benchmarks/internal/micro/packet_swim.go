package micro

import (
	"errors"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/disseminator"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/protocol/compress"
	"github.com/swim-go/swim/internal/protocol/envelope"
	"github.com/swim-go/swim/security"
	"github.com/swim-go/swim/wire"
)

// swimExchange is a node of swim, and the state with which the benchmark makes
// packets.
type swimExchange struct {
	node     *swim.Node
	port     *swimPort
	answers  chan struct{}
	silent   atomic.Int64 // the number of next answers that are only counted
	inFlight int
	sealed   bool
	message  []byte // encoded
	envelope *envelope.Envelope
	packets  [][]byte // one, or one for each operation
}

// peerAddr is the source of the benchmark's packets.
const peerAddr = "10.0.0.2:7946"

// endless is a Disseminator from whose queue no claim ever leaves.
type endless struct{ disseminator.Piggyback }

func (e *endless) Fill(dst []wire.Update, room wire.Room) []wire.Update {
	room.Limit = max(room.Limit, 0) << 20
	return e.Piggyback.Fill(dst, room)
}

var sharedKey = security.GenerateKey()

func newSealer() swim.Sealer { return security.NewSealer(security.NewKeyring(sharedKey)) }

func newSwimExchange(v variant, t traffic) (_ task, err error) {
	x := &swimExchange{port: newSwimPort("10.0.0.1:7946"), answers: make(chan struct{}, maxInFlight), inFlight: t.inFlight, sealed: v.sealed}
	config := quietSwim(x.port)
	var sealer swim.Sealer
	if v.sealed {
		config.Sealer, sealer = newSealer(), newSealer()
	}
	switch {
	case v.compressed:
		config.Compression = swim.CompressAll
	case !v.defaults:
		config.Compression = swim.CompressNone
	}
	if t.queued > 0 {
		config.Disseminator = new(endless)
	}
	x.envelope = envelope.New("", sealer)
	x.port.prompt = true
	x.port.out = func([]byte) {
		if x.silent.Add(-1) < 0 {
			x.answers <- struct{}{}
		}
	}
	if x.node, err = swim.Start(config); err != nil {
		return nil, err
	}
	if err = x.introduce(v.compressed, t); err != nil {
		_ = x.node.Close() // the first error is the cause
		return nil, err
	}
	return x, nil
}

// introduce tells the node of the benchmark's peer and of all members in its
// claims.
func (x *swimExchange) introduce(compressed bool, t traffic) error {
	message := func(updates []wire.Update) ([]byte, error) {
		message, err := codec.Msgpack{}.Append(nil, &wire.Message{
			Kind: protocol.Ping, Seq: 1, Target: "a", Sender: wire.Sender{Name: "b", Epoch: birth}, Updates: updates,
		})
		if err == nil && compressed {
			message = compress.New().Compress(message)
		}
		return message, err
	}
	all := []wire.Update{{Member: wire.Member{Name: "b", Addr: peerAddr, Epoch: birth, State: wire.Alive}}}
	for i := range max(t.updates, t.queued) {
		all = append(all, claimAbout(i).update())
	}
	for len(all) > 0 {
		some := all[:min(len(all), fillPerPacket)]
		all = all[len(some):]
		var err error
		if x.message, err = message(some); err != nil {
			return err
		}
		if err := x.once(); err != nil {
			return err
		}
	}
	// The node checks the path of its long packets, and those pings count as
	// answers.
	for began := time.Now(); len(x.node.Members()) != 2+max(t.updates, t.queued); time.Sleep(time.Millisecond) {
		if time.Since(began) > patience {
			return errUntold
		}
	}
	updates := make([]wire.Update, t.updates)
	for i := range updates {
		updates[i] = claimAbout(i).update()
	}
	var err error
	x.message, err = message(updates)
	return err
}

// once hands in the message and waits for the answer.
func (x *swimExchange) once() error {
	if err := x.prepare(1); err != nil {
		return err
	}
	return x.run(1)
}

func (x *swimExchange) prepare(n int) (err error) {
	if !x.sealed {
		n = 1
	}
	each := len(x.message) + x.envelope.Overhead()
	arena := make([]byte, 0, n*each)
	x.packets = make([][]byte, n)
	for i := range x.packets {
		from := len(arena)
		if arena, err = x.envelope.Seal(arena, x.message); err != nil {
			return err
		}
		x.packets[i] = arena[from:len(arena):len(arena)]
	}
	return nil
}

func (x *swimExchange) run(n int) error {
	return exchange(n, x.inFlight, x.answers, func(i int, end <-chan time.Time) error {
		return x.port.push(x.packets[i%len(x.packets)], peerAddr, end)
	})
}

func (x *swimExchange) end() error {
	err := swimDrops(x.node)
	_ = x.node.Close() // the transport belongs to the benchmark
	return err
}

// swimBacklog is an exchange in which pings wait for the node, as in a socket. So
// the benchmark switches goroutines once for many of them.
type swimBacklog struct{ *swimExchange }

func newSwimBacklog() (task, error) {
	x, err := newSwimExchange(variants[0], traffics[0])
	if err != nil {
		return nil, err
	}
	return swimBacklog{x.(*swimExchange)}, nil
}

func (x swimBacklog) run(n int) error {
	for ; n > 0; n -= maxInFlight {
		pings := min(n, maxInFlight)
		x.silent.Store(int64(pings - 1))
		x.port.in <- arrival{x.packets[0], peerAddr, pings - 1}
		select {
		case <-x.answers:
		case <-time.After(patience):
			return errors.New("not all pings were answered")
		}
	}
	return nil
}
