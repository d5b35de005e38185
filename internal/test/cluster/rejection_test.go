package cluster_test

import (
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/internal/protocol/envelope"
	"github.com/swim-go/swim/security"
	"github.com/swim-go/swim/transport"
	"github.com/swim-go/swim/wire"
)

// foreignCodec writes messages that Msgpack cannot read.
type foreignCodec struct{ codec.Msgpack }

func (c foreignCodec) Append(dst []byte, m *wire.Message) ([]byte, error) {
	return c.Msgpack.Append(append(dst, '{'), m)
}

func (c foreignCodec) Decode(m *wire.Message, data []byte) error {
	if len(data) == 0 || data[0] != '{' {
		return errors.New("no brace")
	}
	return c.Msgpack.Decode(m, data[1:])
}
func (c foreignCodec) Size(m *wire.Message) int { return c.Msgpack.Size(m) + 1 }

// The error of a failed join names the cause, which the seed has found or this
// node itself.
func TestJoinNamesTheCause(t *testing.T) {
	key := security.GenerateKey()
	sealed := func(s *security.KeyedSealer) func(*swim.Config) { return func(c *swim.Config) { c.Sealer = s } }
	none := func(*swim.Config) {}
	for name, test := range map[string]struct {
		seed, joining func(*swim.Config)
		says          string
	}{
		"another cluster": {
			func(c *swim.Config) { c.Cluster = "prod" }, func(c *swim.Config) { c.Cluster = "test" },
			`another cluster; this node has Config.Cluster "test"`,
		},
		"another key": {
			sealed(security.NewSealer(security.NewKeyring(security.GenerateKey()))), sealed(security.NewSealer(security.NewKeyring(key))),
			"different keys",
		},
		"another algorithm": {
			sealed(security.NewHMAC(security.NewKeyring(key))), sealed(security.NewSealer(security.NewKeyring(key))),
			"different keys or algorithms",
		},
		"no sealer":          {sealed(security.NewSealer(security.NewKeyring(key))), none, "set Config.Sealer on both"},
		"no sealer there":    {none, sealed(security.NewSealer(security.NewKeyring(key))), "only one of the two nodes has a Config.Sealer"},
		"another codec":      {none, func(c *swim.Config) { c.Codec = foreignCodec{} }, "different codecs"},
		"another clock":      {func(c *swim.Config) { c.Sealer = late{security.NewSealer(security.NewKeyring(key))} }, sealed(security.NewSealer(security.NewKeyring(key))), "the clocks of the two nodes differ"},
		"the same name":      {func(c *swim.Config) { c.Name = "x" }, func(c *swim.Config) { c.Name = "x" }, `it has the name of this node, "x"`},
		"nothing":            {nil, none, "connection refused; check that a node runs there"},
		"a proxy":            {listening(nil), none, "a proxy, a load balancer or another program"},
		"a web server":       {listening([]byte("HTTP/1.1 400 Bad Request\r\n\r\n")), none, "another program listens there, such as a web server"},
		"one that admits no": {func(c *swim.Config) { c.Admit = onlyItself(c.Name) }, none, "rejected by seed: go away"},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, n network) {
				if test.seed != nil {
					n.start("seed", test.seed)
				}
				joining := n.start("joining", test.joining)
				ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
				defer cancel()
				err := joining.Join(ctx, "nobody", "seed")
				if !errors.Is(err, swim.ErrNotJoined) || !strings.Contains(err.Error(), test.says) {
					t.Fatalf("%v; want it to say %q", err, test.says)
				}
				if test.seed != nil && strings.Index(err.Error(), `"nobody"`) < strings.Index(err.Error(), `"seed"`) {
					t.Errorf("%v; want the likeliest cause first", err)
				}
			})
		})
	}
}

// late is the Sealer of a node whose clock is wrong.
type late struct{ swim.Sealer }

func (late) Open([]byte, []byte, []byte) ([]byte, error) { return nil, envelope.ErrSkew }

func onlyItself(name string) func(swim.Member, string) error {
	return func(m swim.Member, _ string) error {
		if m.Name != name {
			return errors.New("go away")
		}
		return nil
	}
}

// listening replaces the node at an address by a program that sends a response
// to each stream, if it is not nil, and closes it.
func listening(response []byte) func(*swim.Config) {
	return func(c *swim.Config) {
		c.Transport = &program{c.Transport.(*transport.Memory), response}
	}
}

// program is the transport of a node that never sees a stream or packet.
type program struct {
	*transport.Memory
	response []byte
}

func (p *program) ReadPacket(b []byte) (int, string, error) {
	for {
		if _, _, err := p.Memory.ReadPacket(b); err != nil {
			return 0, "", err
		}
	}
}

func (p *program) AcceptStream() (c net.Conn, err error) {
	for {
		if c, err = p.Memory.AcceptStream(); err != nil {
			return nil, err
		}
		go func() {
			_, _ = io.ReadFull(c, make([]byte, 20))
			_, _ = c.Write(p.response)
			_ = c.Close()
		}()
	}
}
