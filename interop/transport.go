package interop

import (
	"cmp"
	"crypto/cipher"
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/internal/guest"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/protocol/envelope"
	"github.com/swim-go/swim/transport"
	"github.com/swim-go/swim/wire"
)

// Transport makes a node a member of a memberlist cluster. It belongs to one
// node. See the package comment.
type Transport struct {
	cfg      Config
	sockets  Sockets
	keys     atomic.Pointer[[]cipher.AEAD]
	versions string // ours, as members announce them
	// envelope and codec are those of the node: the transport receives and
	// returns what the node would send to another swim node.
	envelope *envelope.Envelope
	codec    codec.Msgpack
	host     guest.Host

	requests requests
	looks    requests // the pings of watches, which have numbers of their own
	repeats  repeats
	joins    joins
	pings    pings
	searches searches
	sources  sources
	aliases  aliases
	kin      kin
	path     path
	limits   limits
	warnings warnings
	payloads longPayloads

	questions questions
	skipping  atomic.Bool            // see SkipsStreamPing
	probed    atomic.Pointer[string] // the member whose next stream is for a ping

	streamBytes atomic.Int64 // see maxSharedBytes

	reading sync.Mutex // held to read a packet, and for the following
	packet  []byte
	waiting []translated
	users   [][]byte // the messages of users in the packet
	budget  int      // the number of bytes that the packet may still decompress to
}

// translated is a packet for the node.
type translated struct {
	data []byte
	from string
}

// maxPacketBytes is the maximum size of a packet that we receive. Those of
// memberlist are configurable.
const maxPacketBytes = 1 << 16

// Listen opens a transport. Close it if swim.Start fails.
func Listen(cfg Config) (*Transport, error) {
	if cfg.Sockets != nil {
		return over(cfg.Sockets, cfg)
	}
	if cfg.Bind == "" {
		cfg.Bind = "127.0.0.1:7946"
	}
	sockets, err := transport.ListenUDP(cfg.Bind)
	if err != nil {
		return nil, err
	}
	t, err := over(sockets, cfg)
	if err != nil {
		_ = sockets.Close()
	}
	return t, err
}

// over returns a transport that uses the given sockets.
func over(s Sockets, cfg Config) (*Transport, error) {
	if len(cfg.Label) > maxLabelBytes {
		return nil, fmt.Errorf("swim: interop.Config.Label has %d bytes; use at most %d", len(cfg.Label), maxLabelBytes)
	}
	limits, err := newLimits(cfg.StateBytes)
	if err != nil {
		return nil, err
	}
	cfg.PacketBytes = cmp.Or(cfg.PacketBytes, packetBytes)
	cfg.ProtocolVersion = cmp.Or(cfg.ProtocolVersion, 2)
	t := &Transport{
		cfg: cfg, sockets: s, limits: limits,
		versions: string([]byte{leastProtocol, greatestProtocol, cfg.ProtocolVersion}) + string(cfg.DelegateVersions[:]),
		envelope: envelope.New("", nil),
	}
	return t, t.SetKeys(cfg.Keys...)
}

// Meet is called by swim.Start.
func (t *Transport) Meet(host guest.Host) { t.host = host }

// Pace is called by the node.
func (t *Transport) Pace() guest.Pace {
	return guest.Pace{
		SuspicionMult:    cmp.Or(t.cfg.SuspicionMult, 4),
		SuspicionMaxMult: cmp.Or(t.cfg.SuspicionMaxMult, 6),
		ForgetAfter:      cmp.Or(t.cfg.ForgetAfter, 30*time.Second),
		Watches:          t.cfg.DirectPackets || t.cfg.datagrams(),
		FewPackets:       t.sparing() != nil,
		StateBytes:       cmp.Or(t.cfg.StateBytes, guest.MaxStateBytes),
	}
}

// sparing returns the sockets if they need few packets, and otherwise nil.
func (t *Transport) sparing() guest.Sparing {
	if s, ok := t.sockets.(guest.Sparing); ok && !t.cfg.datagrams() {
		return s
	}
	return nil
}

// Addr returns the address at which other members reach this transport.
func (t *Transport) Addr() string { return t.sockets.Addr() }

// Close closes the transport.
func (t *Transport) Close() error { return t.sockets.Close() }

// ReadPacket returns the next message for the node. One packet of memberlist may
// hold several.
func (t *Transport) ReadPacket(p []byte) (n int, from string, err error) {
	t.reading.Lock()
	defer t.reading.Unlock()
	for len(t.waiting) == 0 {
		packet, from, err := t.nextPacket()
		if err = cmp.Or(err, t.met()); err != nil {
			return 0, "", err
		}
		t.waiting = t.waiting[:0]
		if err := t.receive(packet, from); err != nil {
			t.noteRejected(from, err)
			t.waiting = append(t.waiting, translated{malformed, from})
		}
	}
	next := t.waiting[0]
	t.waiting[0] = translated{}
	t.waiting = t.waiting[1:]
	return copy(p, next.data), next.from, nil
}

// nextPacket returns the next packet, which is valid until the next call.
func (t *Transport) nextPacket() (packet []byte, from string, err error) {
	if s, ok := t.sockets.(interface {
		NextPacket() ([]byte, string, error)
	}); ok {
		return s.NextPacket()
	}
	if t.packet == nil {
		t.packet = make([]byte, maxPacketBytes)
	}
	n, from, err := t.sockets.ReadPacket(t.packet)
	if err != nil {
		return nil, "", err
	}
	return t.packet[:n], from, nil
}

// malformed is the packet that the node gets in place of one that cannot be
// translated. The node drops it and counts it as corrupt.
var malformed = []byte{0}

// deliver queues a message for the node.
func (t *Transport) deliver(m *wire.Message, from string) error {
	data, err := t.seal(nil, m)
	if err != nil {
		return err
	}
	t.waiting = append(t.waiting, translated{data, from})
	return nil
}

// seal appends a message as another swim node would send it.
func (t *Transport) seal(b []byte, m *wire.Message) ([]byte, error) {
	plain, err := t.codec.Append(make([]byte, 0, probeBytes), m)
	if err != nil {
		return nil, err
	}
	return t.envelope.Seal(b, plain)
}

// open decodes a message that the node sends.
func (t *Transport) open(m *wire.Message, data []byte) error {
	plain, err := t.envelope.Open(nil, data)
	if err != nil {
		return err
	}
	return t.codec.Decode(m, plain)
}

func unsupported(m *wire.Message) error {
	return fmt.Errorf("swim: memberlist has no counterpart of a %s message, so it was not sent", protocol.KindName(m.Kind))
}

// sources has the names of members by their address, because most packets do not
// name their sender.
type sources struct {
	mu    sync.RWMutex
	names map[string]string
}

// maxSources is the maximum number of addresses. A member beyond it is treated
// as an unknown source of gossip, which changes nothing about what it says.
const maxSources = 1 << 16

func (s *sources) add(addr, name string) {
	if s.name(addr) == name {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.names == nil {
		s.names = make(map[string]string)
	}
	if _, known := s.names[addr]; !known && len(s.names) >= maxSources {
		for oldest := range s.names { // any one
			delete(s.names, oldest)
			break
		}
	}
	s.names[addr] = name
}

func (s *sources) name(addr string) string {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.names[addr]
}

// alone returns the name of the only member at the host of an address, or "".
// Streams come from other ports than packets.
func (s *sources) alone(addr string) string {
	host := addr[:strings.LastIndexByte(addr, ':')+1]
	s.mu.RLock()
	defer s.mu.RUnlock()
	only := ""
	for at, name := range s.names {
		if strings.HasPrefix(at, host) {
			if only != "" && only != name {
				return ""
			}
			only = name
		}
	}
	return only
}

// placeOf returns an address in the bytes that other members expect: IPv4 in four.
func placeOf(addr string) (place, error) {
	a, err := netip.ParseAddrPort(addr)
	if err != nil {
		return place{}, errors.Join(errAddress, err)
	}
	return place{a.Addr().Unmap().WithZone("").AsSlice(), a.Port()}, nil
}

var errAddress = errors.New("swim: memberlist needs addresses of the form ip:port")
