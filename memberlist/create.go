package memberlist

import (
	"cmp"
	"errors"
	"fmt"
	"log"
	"net"
	"net/netip"
	"os"
	"strconv"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/interop"
)

// Create starts a node, which is alone until [Memberlist.Join] is called or
// another node joins it. It keeps conf; see [Config].
func Create(conf *Config) (*Memberlist, error) {
	if err := conf.check(); err != nil {
		return nil, err
	}
	env, err := readEnvironment()
	if err != nil {
		return nil, err
	}
	m := &Memberlist{
		config:  conf,
		started: make(chan struct{}), stop: make(chan struct{}), departed: make(chan struct{}),
		calling: make(chan struct{}, 1),
	}
	m.log = logger{conf.logger(), make(chan struct{})}
	conf.warn(m.log.Logger)
	if m.metrics, err = newMeter(conf.MetricLabels, m.log.Logger); err != nil {
		return nil, err
	}
	s, long, err := m.open()
	if err != nil {
		return nil, err
	}
	if err := m.start(s, long, env); err != nil {
		m.releaseRing()
		_ = s.Close()
		return nil, err
	}
	m.background.Go(m.gossip)
	m.background.Go(m.measure)
	m.awaitEvents()
	m.startStatus()
	return m, nil
}

func (c *Config) check() error {
	switch v := c.ProtocolVersion; {
	case v < ProtocolVersionMin:
		return fmt.Errorf("protocol version %d is too low; use %d to %d", v, ProtocolVersionMin, ProtocolVersionMax)
	case v > ProtocolVersionMax:
		return fmt.Errorf("protocol version %d is too high; use %d to %d", v, ProtocolVersionMin, ProtocolVersionMax)
	case c.LogOutput != nil && c.Logger != nil:
		return errors.New("Config.LogOutput and Logger are both set; use one of them")
	case len(c.Name) > interop.MaxNameBytes:
		return fmt.Errorf("Config.Name has %d bytes; use at most %d", len(c.Name), interop.MaxNameBytes)
	case len(c.Label) > LabelMaxSize:
		return fmt.Errorf("could not use %q as a label: too long", c.Label)
	}
	if len(c.SecretKey) > 0 {
		if c.Keyring == nil {
			ring, err := NewKeyring(nil, c.SecretKey)
			c.Keyring = ring
			return err
		}
		if err := c.Keyring.AddKey(c.SecretKey); err != nil {
			return err
		}
		return c.Keyring.UseKey(c.SecretKey)
	}
	return nil
}

func (c *Config) logger() *log.Logger {
	switch {
	case c.Logger != nil:
		return c.Logger
	case c.LogOutput != nil:
		return log.New(c.LogOutput, "", log.LstdFlags)
	}
	return log.New(os.Stderr, "", log.LstdFlags)
}

// warn logs the fields that are set and have no effect.
func (c *Config) warn(l *log.Logger) {
	if c.DNSConfigPath != "" && c.DNSConfigPath != DefaultLANConfig().DNSConfigPath {
		l.Print("[WARN] memberlist: Config.DNSConfigPath has no effect over swim: host names are resolved by package net")
	}
}

// open opens the transport. long reports whether the node announces an IPv4
// address in 16 bytes.
func (m *Memberlist) open() (s *sockets, long bool, err error) {
	c := m.config
	t := c.Transport
	if t == nil {
		n, err := NewNetTransport(&NetTransportConfig{
			BindAddrs: []string{c.BindAddr}, BindPort: c.BindPort, Logger: m.log.Logger, MetricLabels: c.MetricLabels,
		})
		if err != nil {
			return nil, false, fmt.Errorf("could not set up network transport: %w", err)
		}
		if c.BindPort == 0 {
			c.BindPort, c.AdvertisePort = n.GetAutoBindPort(), n.GetAutoBindPort()
			m.log.Printf("[DEBUG] memberlist: Using dynamic bind port %d", c.BindPort)
		}
		t = n
	}
	ip, port, err := t.FinalAdvertiseAddr(c.AdvertiseAddr, c.AdvertisePort)
	if err == nil && (ip.To16() == nil || port != int(uint16(port))) {
		err = fmt.Errorf("%v with the port %d is invalid", ip, port)
	}
	if err != nil {
		_ = t.Shutdown()
		return nil, false, fmt.Errorf("failed to get final advertise address: %w", err)
	}
	aware, ok := t.(NodeAwareTransport)
	if !ok {
		aware = nameless{t}
	}
	return &sockets{
		NodeAwareTransport: aware, addr: net.JoinHostPort(ip.String(), strconv.Itoa(port)),
		timeout: cmp.Or(max(c.TCPTimeout, 0), defaultTCPTimeout), metrics: m.metrics, closed: make(chan struct{}),
		writes: make(chan struct{}, maxWrites), writeTime: max(c.ProbeTimeout/10, 10*time.Millisecond),
		spare:  spareDials{timeout: max(c.ProbeTimeout/2, minSpareTime), fastest: make(map[string]time.Duration)},
		late:   make(map[string]int),
		nameAt: func(addr string) string { return m.wire.NameAt(addr) },
	}, len(ip) == net.IPv6len && ip.To4() != nil, nil
}

// maxStreams is the maximum number of streams that are served at a time. Each
// call of SendReliable has one, and its sender does not learn of a rejection.
const maxStreams = 1024

// minNodePacket is the minimum size of a packet between the node and its
// transport, which divides it. It holds four long names and full metadata.
const minNodePacket = 2048

// start starts the node of swim.
func (m *Memberlist) start(s *sockets, long bool, env environment) (err error) {
	c := m.config
	c.Name = cmp.Or(c.Name, s.addr)
	m.sockets = s
	m.wire, err = interop.Listen(interop.Config{
		Sockets: s, Label: c.Label,
		AnyLabel: c.SkipInboundLabelCheck && env.anyLabel, LabelRemoved: c.SkipInboundLabelCheck && !env.anyLabel,
		ProtocolVersion:  c.ProtocolVersion,
		DelegateVersions: [3]byte{c.DelegateProtocolMin, c.DelegateProtocolMax, c.DelegateProtocolVersion},
		PacketBytes:      c.UDPBufferSize, LongAddress: long, PlainStreams: !c.EnableCompression,
		SuspicionMult: c.SuspicionMult, SuspicionMaxMult: c.SuspicionMaxTimeoutMult, ForgetAfter: c.GossipToTheDeadTime,
		DirectPackets: s.Datagrams() && env.watch != "auto", WatchAll: env.watch == "all", StreamTimeout: max(c.TCPTimeout, 0),
		CompressPackets: c.EnableCompression, StateBytes: env.stateBytes,
		Callbacks: m.callbacks(),
	})
	if err != nil {
		return err
	}
	if err := m.followRing(); err != nil {
		return err
	}
	meta, err := m.meta()
	if err != nil {
		return err
	}
	timing := c.timing()
	timing.ForgetAfter, timing.DisableCrashDetection = env.searchTime(c), env.watch == "off"
	m.hidden = c.Alive != nil && c.Alive.NotifyAlive(m.self(long, meta)) != nil
	_, err = swim.Start(swim.Config{
		Name: m.wire.Alias(c.Name), Transport: m.wire, Meta: meta, Delegate: &bridge{m: m}, Logger: m.log,
		Timing: timing,
		Limits: swim.Limits{
			PacketBytes:   min(max(c.UDPBufferSize, minNodePacket), maxDatagramBytes/2),
			StreamTimeout: min(max(c.TCPTimeout, joinTime), time.Hour), Streams: maxStreams,
			MemberRate: -1, SourceRate: -1, StreamRate: -1, // there are no limits in memberlist, and its programs send bursts
		},
	})
	return err
}

// setKeys applies the keys of the Keyring. If that fails, the node stops: it
// would go on in plain text, or with a key that was removed.
func (m *Memberlist) setKeys(keys [][]byte) error {
	if err := m.wire.SetKeys(keys...); err != nil {
		_ = m.wire.Close()
		return fmt.Errorf("the node has stopped, because it cannot use its keys: %w", err)
	}
	return nil
}

// self returns this node as it announces itself, before it is started.
func (m *Memberlist) self(long bool, meta string) *Node {
	v, addr := m.config.BuildVsnArray(), netip.MustParseAddrPort(m.sockets.addr)
	ip := net.IP(addr.Addr().AsSlice())
	if long {
		ip = ip.To16()
	}
	return &Node{
		Name: m.config.Name, Addr: ip, Port: addr.Port(), Meta: bytesOrNil(meta),
		PMin: v[0], PMax: v[1], PCur: v[2], DMin: v[3], DMax: v[4], DCur: v[5],
	}
}

// meta returns the metadata that the Delegate gives now.
func (m *Memberlist) meta() (string, error) {
	if m.config.Delegate == nil {
		return "", nil
	}
	meta := m.config.Delegate.NodeMeta(MetaMaxSize)
	if len(meta) > MetaMaxSize {
		return "", fmt.Errorf("Delegate.NodeMeta has returned %d bytes; the maximum is %d", len(meta), MetaMaxSize)
	}
	return string(meta), nil
}

// timing returns the pace of the node.
func (c *Config) timing() swim.Timing {
	orOff := func(d, most time.Duration) time.Duration {
		if d <= 0 {
			return -1
		}
		return min(max(d, time.Millisecond), most)
	}
	interval := time.Hour
	if c.ProbeInterval > 0 {
		interval = min(max(c.ProbeInterval, 2*time.Millisecond), interval)
	}
	return swim.Timing{
		ProbeInterval: interval, ProbeTimeout: min(max(c.ProbeTimeout, time.Millisecond), interval-time.Millisecond),
		IndirectProbes: max(min(c.IndirectChecks, 16), 1), RetransmitMult: min(max(c.RetransmitMult, 1), 100),
		GossipInterval: orOff(c.GossipInterval, time.Hour), GossipFanout: min(max(c.GossipNodes, 1), 100),
		SyncInterval: orOff(c.PushPullInterval, 24*time.Hour), SeedInterval: -1,
	}
}
