package scenario

import (
	"context"
	"crypto/tls"
	"hash/crc32"
	"maps"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/codec/gomsgpack"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/security"
	"github.com/swim-go/swim/selector"
	"github.com/swim-go/swim/transport"
	"github.com/swim-go/swim/wire"
)

// choices has the values that the header of a plan can give each layer, such as
// transport=tls. A layer that the header does not name is the default one.
var choices = map[string][]string{
	"codec":        {"gomsgpack"},
	"compression":  {"all", "none"},
	"disseminator": {"fifo"},
	"sealer":       {"aes-gcm", "hmac"}, // if the plan is sealed
	"selector":     {"random", "zoned"},
	"timing":       {"fast", "wan"},
	"transport":    {"packets", "tcp", "tls"},
}

var sealers = map[string]func(*security.Keyring) *security.KeyedSealer{
	"": security.NewSealer, "aes-gcm": security.NewAESGCM, "hmac": security.NewHMAC,
}

// authority is made in real time, so it outlasts each run: virtual time begins
// in the year 2000.
var authority = testenv.Authority()

// layers has the choices of a plan. It is never changed.
type layers map[string]string

// with returns l with another value for a layer; "" is the default.
func (l layers) with(layer, value string) layers {
	other := layers{}
	maps.Copy(other, l)
	if other[layer] = value; value == "" {
		delete(other, layer)
	}
	return other
}

func (l layers) names() []string { return slices.Sorted(maps.Keys(l)) }

// apply gives a process the layers, except the sealer. cfg has its name.
func (l layers) apply(cfg *swim.Config, s *socket) (err error) {
	cfg.Codec = map[string]swim.Codec{"gomsgpack": gomsgpack.Codec{}}[l["codec"]]
	cfg.Compression = map[string]swim.Compression{"all": swim.CompressAll, "none": swim.CompressNone}[l["compression"]]
	cfg.Disseminator = map[string]swim.Disseminator{"fifo": new(fifo)}[l["disseminator"]]
	cfg.Selector = map[string]swim.MemberSelector{"random": new(selector.Random), "zoned": newZoned(cfg.Name)}[l["selector"]]
	cfg.Timing = map[string]swim.Timing{"fast": swim.Fast(), "wan": swim.WAN()}[l["timing"]]
	tcp := transport.TCPConfig{Listener: listener{s}, Dial: s.dialTCP}
	switch cfg.Transport = s; l["transport"] {
	case "packets":
		cfg.Transport = packetsOnly{s}
	case "tcp":
		cfg.Transport, err = transport.ListenTCP(tcp)
	case "tls":
		own := testenv.TLS(testenv.Member(365*24*time.Hour, cfg.Name), &authority)
		own.CurvePreferences = []tls.CurveID{tls.X25519} // the cheapest
		cfg.Transport, err = transport.ListenTLS(transport.TLSConfig{TCPConfig: tcp, TLS: own})
	}
	return err
}

// felt returns the faults of the links as the transport experiences them.
func (l layers) felt(all links) links {
	for _, from := range all {
		for i, to := range from {
			if l["transport"] == "tcp" || l["transport"] == "tls" {
				from[i] = link{noPackets: to.noStreams, noStreams: to.noStreams, noRoute: to.noRoute, delay: to.delay}
			} else if l["transport"] == "packets" { // no stream makes up for a lost packet
				from[i].noStreams = to.noPackets || to.loss > 0 || to.mtu > 0
			}
		}
	}
	return all
}

// packetsOnly hides the streams of a socket.
type packetsOnly struct{ swim.Transport }

func (packetsOnly) Unwrap() any  { return nil }
func (packetsOnly) Prompt() bool { return true }

// listener is a socket as a TCP listener.
type listener struct{ *socket }

func (l listener) Accept() (net.Conn, error) { return l.AcceptStream() }
func (l listener) Addr() net.Addr {
	return net.TCPAddrFromAddrPort(netip.MustParseAddrPort(l.socket.Addr()))
}

func (s *socket) dialTCP(ctx context.Context, _, to string) (net.Conn, error) {
	return s.DialStream(ctx, to)
}

// zoned derives three zones from the names, since plans use the metadata.
type zoned struct{ selector.Zoned }

func newZoned(name string) *zoned {
	return &zoned{selector.Zoned{Own: zoneOf(name), Zone: func(meta string) string { return meta }}}
}

func zoneOf(name string) string { return strconv.Itoa(int(crc32.ChecksumIEEE([]byte(name)) % 3)) }

func (*zoned) Neighbours() bool { return true }

func (z *zoned) Add(ref wire.Ref, m wire.Member, rng *rand.Rand) {
	m.Meta = zoneOf(m.Name)
	z.Zoned.Add(ref, m, rng)
}

// fifo sends updates in turn, whereas the default sends the newest first.
type fifo struct{ queue []queued }

type queued struct {
	wire.Update
	sent int
}

func (f *fifo) Add(u wire.Update) {
	if !slices.ContainsFunc(f.queue, func(q queued) bool {
		return q.Name == u.Name && (wire.Supersedes(&q.Member, &u.Member) || q.Member == u.Member && q.From == u.From)
	}) {
		f.queue = slices.DeleteFunc(f.queue, func(q queued) bool { return q.Name == u.Name && wire.Supersedes(&u.Member, &q.Member) })
		f.queue = append(f.queue, queued{Update: u})
	}
}

func (f *fifo) Fill(dst []wire.Update, room wire.Room) []wire.Update {
	var skipped, sent []queued
	known := dst
	for _, q := range f.queue {
		size := room.Size(&q.Update)
		if room.Limit < 1 || size > room.Bytes || slices.ContainsFunc(known, func(u wire.Update) bool { return u.Name == q.Name }) {
			skipped = append(skipped, q)
			continue
		}
		dst, room.Bytes = append(dst, q.Update), room.Bytes-size
		if q.sent++; q.sent < room.Limit {
			sent = append(sent, q)
		}
	}
	f.queue = slices.Concat(skipped, sent)
	return dst
}

func (f *fifo) Forget(name string) {
	f.queue = slices.DeleteFunc(f.queue, func(q queued) bool { return q.Name == name })
}

func (f *fifo) Len() int { return len(f.queue) }
