package swimtest_test

import (
	"log/slog"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/security"
	"github.com/swim-go/swim/selector"
	"github.com/swim-go/swim/swimtest"
	"github.com/swim-go/swim/transport"
	"github.com/swim-go/swim/wire"
)

func quietNodes(_ int, cfg *swim.Config) { cfg.Logger = slog.New(slog.DiscardHandler) }

// measured returns the Report of a new cluster. cfg.Transport is an endpoint of
// its network when configure is called.
func measured(t *testing.T, n int, configure func(cfg *swim.Config)) (r swimtest.Report) {
	t.Helper()
	testenv.Virtual(t, func(t *testing.T) {
		c := swimtest.NewCluster(t, 0, nil)
		for range n {
			c.Start(func(i int, cfg *swim.Config) {
				quietNodes(i, cfg)
				endpoint, err := c.Network.Listen(cfg.Name)
				if err != nil {
					t.Fatal(err)
				}
				cfg.Transport = endpoint
				configure(cfg)
			})
		}
		r = c.Measure()
	})
	return r
}

func wantDuration(t *testing.T, figure string, got, least, most time.Duration) {
	t.Helper()
	if got < least || got > most {
		t.Errorf("%s = %v, want %v to %v", figure, got, least, most)
	}
}

func wantDefaultFigures(t *testing.T, r swimtest.Report) {
	t.Helper()
	wantDuration(t, "Spread", r.Spread, time.Millisecond, 500*time.Millisecond)
	wantDuration(t, "Kill", r.Kill, 40*time.Millisecond, 300*time.Millisecond)
	wantDuration(t, "Vanish", r.Vanish, 1500*time.Millisecond, 6*time.Second)
	if r.IdleBytes < 60 || r.IdleBytes > 120 || r.ChangeBytes < 200 || r.ChangeBytes > 1200 || r.FalseFailures != 0 {
		t.Errorf("%+v, want about 85 idle bytes, 800 for a change, and no false failure", r)
	}
}

func TestMeasure(t *testing.T) {
	r := measured(t, 16, func(*swim.Config) {})
	wantDefaultFigures(t, r)
	wantDuration(t, "Vanish", r.Vanish, 2*time.Second, 6*time.Second)
	r = measured(t, 16, func(cfg *swim.Config) { cfg.Timing.GossipInterval = -1 })
	wantDuration(t, "Spread without gossip", r.Spread, 600*time.Millisecond, time.Minute)
}

// paddedCodec adds 100 bytes to the messages for which pads reports true.
type paddedCodec struct {
	codec.Msgpack
	pads func(*wire.Message) bool
}

func (c paddedCodec) Size(m *wire.Message) int { return c.Msgpack.Size(m) + 101 }

func (c paddedCodec) Append(dst []byte, m *wire.Message) ([]byte, error) {
	padding := []byte{0}
	if c.pads(m) {
		padding = append([]byte{100}, make([]byte, 100)...)
	}
	return c.Msgpack.Append(append(dst, padding...), m)
}

func (c paddedCodec) Decode(m *wire.Message, data []byte) error {
	return c.Msgpack.Decode(m, data[1+int(data[0]):])
}

// withoutStreams hides the streams of a transport.
type withoutStreams struct{ swim.Transport }

// dropping loses the given share of the packets, and has no streams.
type dropping struct {
	swim.Transport
	share float64
}

func (d dropping) WritePacket(p []byte, to string) error {
	if rand.Float64() < d.share {
		return nil
	}
	return d.Transport.WritePacket(p, to)
}

// starving never chooses one member.
type starving struct {
	selector.Random
	name string
}

func (s *starving) Add(ref wire.Ref, m wire.Member, rng *rand.Rand) {
	if m.Name != s.name {
		s.Random.Add(ref, m, rng)
	}
}

// Each figure moves when the thing that it measures does.
func TestMeasureMoves(t *testing.T) {
	testenv.Long(t)
	const n = 8
	type report = swimtest.Report
	key, base := security.GenerateKey(), measured(t, n, func(*swim.Config) {})
	for name, c := range testenv.SampleByName("fatter codec", map[string]struct {
		configure func(*swim.Config)
		moved     func(report) bool
	}{
		"fatter codec": {
			func(cfg *swim.Config) { cfg.Codec = paddedCodec{pads: func(*wire.Message) bool { return true }} },
			func(r report) bool { return r.IdleBytes > base.IdleBytes+190 && r.ChangeBytes > base.ChangeBytes+500 },
		},
		"fatter updates": {
			func(cfg *swim.Config) {
				cfg.Codec = paddedCodec{pads: func(m *wire.Message) bool { return len(m.Updates) > 0 }}
			},
			func(r report) bool { return r.IdleBytes < base.IdleBytes+10 && r.ChangeBytes > base.ChangeBytes+500 },
		},
		"sealer": {
			func(cfg *swim.Config) { cfg.Sealer = security.NewSealer(security.NewKeyring(key)) },
			func(r report) bool { return r.IdleBytes > base.IdleBytes+50 && r.ChangeBytes > base.ChangeBytes+200 },
		},
		"no gossip": { // a change takes seconds, and is not charged for their probes
			func(cfg *swim.Config) { cfg.Timing.GossipInterval = -1 },
			func(r report) bool { return r.ChangeBytes > 100 && r.ChangeBytes < base.ChangeBytes/2 },
		},
		"starved member": {
			func(cfg *swim.Config) { cfg.Selector = &starving{name: "node-2"} },
			func(r report) bool { return r.Spread > 10*base.Spread && r.Vanish > 10*time.Second },
		},
		"hidden streams": {
			func(cfg *swim.Config) { cfg.Transport = withoutStreams{cfg.Transport} },
			func(r report) bool { return r.Kill > time.Second && r.Kill < swimtest.Unmeasured },
		},
		"lossy transport": {
			func(cfg *swim.Config) { cfg.Transport = dropping{cfg.Transport, 0.25} },
			func(r report) bool { return r.IdleBytes > 1.5*base.IdleBytes },
		},
		"short timeouts": {
			func(cfg *swim.Config) {
				cfg.Timing = swim.Timing{ProbeInterval: 20 * time.Millisecond, GossipInterval: time.Millisecond, PauseGrace: -1}
			},
			func(r report) bool { return r.FalseFailures > 0 && r.FalseFailures <= n },
		},
	}) {
		t.Run(name, func(t *testing.T) {
			if name == "short timeouts" { // fifty times as many probes
				testenv.Exhaustive(t)
			}
			if r := measured(t, n, c.configure); !c.moved(r) {
				t.Errorf("%+v\nthe default has\n%+v", r, base)
			}
		})
	}
}

func TestMeasureSeesCompression(t *testing.T) {
	changeBytes := func(c swim.Compression) float64 {
		return measured(t, 4, func(cfg *swim.Config) { cfg.Meta, cfg.Compression = strings.Repeat("abc", 100), c }).ChangeBytes
	}
	if all, none := changeBytes(swim.CompressAll), changeBytes(swim.CompressNone); all > none/2 {
		t.Errorf("ChangeBytes = %v with compression, and %v without", all, none)
	}
}

// Each member sends 2,000 bytes a second that fit in no packet.
func TestMeasureCountsStreams(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := swimtest.NewCluster(t, 4, func(i int, cfg *swim.Config) {
			quietNodes(i, cfg)
			cfg.Compression, cfg.Delegate = swim.CompressNone, swim.DelegateFuncs{}
		})
		for i, n := range c.Nodes {
			peer := c.Nodes[(i+1)%4].Local().Name
			go func() {
				for t.Context().Err() == nil {
					_ = n.Send(t.Context(), peer, make([]byte, 2000)) // fails after the kills
					select {
					case <-time.After(time.Second):
					case <-t.Context().Done():
					}
				}
			}()
		}
		if r := c.Measure(); r.IdleBytes < 2000 || r.IdleBytes > 2500 {
			t.Errorf("IdleBytes = %v, want a little over 2000", r.IdleBytes)
		}
	})
}

// At 10 % loss, 19 % of the probes or their responses are lost: about 90 here.
func TestMeasureLosesPackets(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := swimtest.NewCluster(t, 8, quietNodes)
		c.Measure()
		var repeated uint64
		for _, n := range c.Nodes {
			p := n.Stats().Protocol
			repeated += p.AnsweredByRelay + p.AnsweredByStream
		}
		if repeated < 30 || repeated > 160 {
			t.Errorf("%d probes needed a second way, want 30 to 160", repeated)
		}
	})
}

func TestMeasureSaysNever(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := swimtest.NewCluster(t, 4, quietNodes)
		c.Partition([]int{0}, []int{1, 2, 3})
		r := c.Measure()
		// node-0 counts the victims as failed before they end.
		if r.Spread != swimtest.Never || r.Kill != swimtest.Never || r.Vanish != swimtest.Never ||
			!math.IsInf(r.ChangeBytes, 1) || r.FalseFailures != 4 {
			t.Errorf("%+v, want Never, +Inf and 4 false failures", r)
		}
	})
}

func TestMeasureRestores(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		metas := []string{"", "role=db", `{"role": "db"}`, "z=1&a=2"}
		c := swimtest.NewCluster(t, 8, func(i int, cfg *swim.Config) {
			quietNodes(i, cfg)
			cfg.Meta = metas[i%len(metas)]
		})
		const delay = 7 * time.Millisecond
		for _, faults := range []transport.Faults{{}, {Duplicate: 1, MinDelay: delay, MaxDelay: delay}} {
			c.Network.SetFaults(faults)
			if r := c.Measure(); r.Spread < faults.MinDelay || r.Spread > time.Second {
				t.Errorf("Spread = %v with %+v", r.Spread, faults)
			}
			running, before := c.Running(), c.Network.Stats()
			for range 50 {
				if rtt, err := running[0].Ping(t.Context(), running[1].Local().Name); err != nil || rtt != 2*faults.MinDelay {
					t.Fatalf("Ping = %v, %v after Measure with %+v", rtt, err, faults)
				}
			}
			if got := c.Network.Stats().Duplicated > before.Duplicated; got != (faults.Duplicate > 0) {
				t.Errorf("packets are duplicated: %v after Measure with %+v", got, faults)
			}
		}
		for i, n := range c.Nodes {
			if got := n.Local().Meta; got != metas[i%len(metas)] {
				t.Errorf("node-%d has the metadata %q", i, got)
			}
		}
	})
}

// fatalOf returns the message with which f ends the test.
func fatalOf(t *testing.T, f func(testing.TB)) (said string) {
	j := &judge{TB: t}
	defer func() {
		if p := recover(); p != nil && p != any(j) {
			panic(p)
		}
		said = j.said
	}()
	f(j)
	return ""
}

func TestMeasureAgain(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		said := fatalOf(t, func(tb testing.TB) {
			c := swimtest.NewCluster(tb, 8, quietNodes)
			c.Kill(0) // and not yet detected
			wantDefaultFigures(t, c.Measure())
			wantDefaultFigures(t, c.Measure())
			c.Measure()
		})
		if !strings.Contains(said, "3 nodes are running, want at least 4") {
			t.Errorf("the third call said %q", said)
		}
		said = fatalOf(t, func(tb testing.TB) {
			c := swimtest.NewCluster(tb, 5, quietNodes)
			c.Pause(1)
			c.Measure()
		})
		if !strings.Contains(said, "call Resume") {
			t.Errorf("with a paused node it said %q", said)
		}
	})
}

func TestMeasureOnAnotherNetwork(t *testing.T) {
	var other *transport.MemoryNetwork
	r := measured(t, 4, func(cfg *swim.Config) {
		if other == nil {
			other = transport.NewMemoryNetwork(1)
		}
		_ = cfg.Transport.Close()
		cfg.Transport, _ = other.Listen(cfg.Name) // the names differ
	})
	if r.Vanish != swimtest.Unmeasured || r.FalseFailures != -1 || slices.Max([]time.Duration{r.Spread, r.Kill}) > time.Second {
		t.Errorf("%+v, want all figures but Vanish and FalseFailures", r)
	}
}

func TestSocketsInABubble(t *testing.T) {
	udp, err := transport.ListenUDP("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	_ = udp.Close() // its type is enough
	testenv.Virtual(t, func(t *testing.T) {
		said := fatalOf(t, func(tb testing.TB) {
			swimtest.NewCluster(tb, 1, func(_ int, cfg *swim.Config) { cfg.Transport = withoutStreams{udp} })
		})
		if !strings.Contains(said, "outside synctest.Test") {
			t.Errorf("NewCluster said %q", said)
		}
	})
}

// The documentation of Compare shows this for a variant that wraps its endpoint.
func TestMeasureWrappedEndpoints(t *testing.T) {
	testenv.Slow(t)
	variant := func(_ int, cfg *swim.Config) {
		cfg.Transport = struct{ swim.StreamTransport }{cfg.Transport.(*transport.Memory)}
	}
	testenv.Virtual(t, func(t *testing.T) {
		c := swimtest.NewCluster(t, 0, nil)
		for range 32 {
			c.Start(func(i int, cfg *swim.Config) {
				endpoint, err := c.Network.Listen(cfg.Name)
				if err != nil {
					t.Fatal(err)
				}
				cfg.Transport = endpoint
				variant(i, cfg)
			})
		}
		c.AwaitMembers()
		report := c.Measure()
		if max(report.Spread, report.Kill, report.Vanish) >= swimtest.Unmeasured || report.FalseFailures < 0 {
			t.Errorf("a figure is missing: %+v", report)
		}
	})
}
