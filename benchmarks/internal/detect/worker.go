package detect

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"runtime/debug"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/benchmarks/internal/gauge"
	"github.com/swim-go/swim/benchmarks/internal/harness"
	"github.com/swim-go/swim/benchmarks/internal/peer"
	"github.com/swim-go/swim/benchmarks/internal/report"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/transport"
	"github.com/swim-go/swim/transport/quic"
)

// Config is the configuration of the process of a node.
type Config struct {
	Library, Name, IP string
	// The other fields apply only to swim. Port 0 selects a free one.
	Port      int
	Advertise string
	Seeds     []string // replace the joins of the Cluster
	Timing    swim.Timing
	// Majority, if set, is the size of the cluster for Node.Majority. The
	// process prints [Minority] whenever that turns false.
	Majority int
}

// worker is the process of a node.
type worker struct {
	Config
	Costs bool // see Cluster
	// Authority and Key are the DER of the authority of all certificates.
	Authority, Key []byte
}

// rolePrefix begins the role of a worker. The rest is the worker as JSON.
const rolePrefix = "node "

var authority = sync.OnceValue(testenv.Authority)

func (c *Config) role(costs bool) (string, error) {
	key, err := x509.MarshalPKCS8PrivateKey(authority().PrivateKey)
	if err != nil {
		return "", err
	}
	text, err := json.Marshal(worker{*c, costs, authority().Leaf.Raw, key})
	return rolePrefix + string(text), err
}

// Serve runs a node and exits, if a Cluster has started this process. Otherwise
// it returns at once.
func Serve() {
	text, ok := strings.CutPrefix(harness.Role(), rolePrefix)
	if !ok {
		return
	}
	var w worker
	if err := json.Unmarshal([]byte(text), &w); err != nil {
		report.Exit(err)
	}
	if err := w.run(); err != nil {
		report.Exit(err)
	}
	os.Exit(0)
}

// The kinds of lines that a worker prints, besides those of swim's events.
const (
	listens  = "listens"  // at Addr
	unjoined = "unjoined" // a join has failed, for Reason
	runs     = "runs"     // it is about to fail, but runs until now
	used     = "used"     // CPU is the time that it has used
	idled    = "idled"    // Idle is its cost, as far as it was measured
)

// Minority is the kind of the line for [Config.Majority].
const Minority = "minority"

// line is an event that a worker prints. All processes run on one host, so they
// have the same clock.
type line struct {
	At     int64 // in nanoseconds since 1970
	Kind   string
	Name   string `json:",omitempty"`
	Reason string `json:",omitempty"`
	// Addr tells a process from an earlier one with the same name.
	Addr  string         `json:",omitempty"`
	CPU   time.Duration  `json:",omitempty"`
	Stats *swim.Stats    `json:",omitempty"`
	Idle  *peer.IdleCost `json:",omitempty"`
}

func tell(l line) {
	l.At = time.Now().UnixNano()
	harness.Print(l)
}

// run runs the node until the commands end.
func (w *worker) run() error {
	// Go listens with Multipath TCP, whose sockets take no filter. Nodes dial
	// plain TCP, so their connections are the same without it.
	if err := os.Setenv("GODEBUG", os.Getenv("GODEBUG")+",multipathtcp=0"); err != nil {
		return err
	}
	cost := &peer.IdleCost{Nodes: 1}
	if w.Costs {
		tell(line{Kind: idled, Idle: cost}) // fills the caches of package json, which are no cost of the node
		cost.Empty = peer.TakeStock()
	}
	n, err := w.start()
	if err != nil {
		return err
	}
	tell(line{Kind: listens, Addr: n.Addr()})
	var joining sync.Mutex
	for text := range harness.Commands() {
		switch command, argument, _ := strings.Cut(text, " "); command {
		case "join":
			go func() {
				if w.Seeds != nil || !joining.TryLock() { // more joins would only add to the load
					return
				}
				defer joining.Unlock()
				if err := n.Join(context.Background(), argument); err != nil {
					tell(line{Kind: unjoined, Reason: err.Error()})
				}
			}()
		case "usage":
			l := line{Kind: used, CPU: gauge.CPU()}
			if ours, ok := n.(swimNode); ok {
				l.Stats = new(ours.node.Stats())
			}
			tell(l)
		case "idle":
			if cost.Spent, err = w.spend(n.(peer.Node), argument); err == nil {
				tell(line{Kind: idled, Idle: cost})
			}
		case "stock":
			cost.Full = peer.TakeStock()
			tell(line{Kind: idled, Idle: cost})
		case "exit":
			os.Exit(3)
		case "panic":
			go func() { panic("as requested") }()
		case "memory":
			go exhaustMemory()
		case "descriptors":
			exhaustDescriptors()
		case "close":
			_ = n.Kill()
		case "vanish":
			tell(line{Kind: runs})
			err = errors.Join(silenceSockets(), syscall.Kill(os.Getpid(), syscall.SIGSTOP))
		default:
			err = fmt.Errorf("unknown command %q", command)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// node is the part of a [peer.Node] that a worker needs.
type node interface {
	Addr() string
	Join(ctx context.Context, addr string) error
	Kill() error
}

// swimNode is a node with any transport, and events that have reasons.
type swimNode struct{ node *swim.Node }

func (n swimNode) Addr() string                                { return n.node.Local().Addr }
func (n swimNode) Join(ctx context.Context, addr string) error { return n.node.Join(ctx, addr) }
func (n swimNode) Kill() error                                 { return n.node.Close() }

func (w *worker) start() (_ node, err error) {
	if l := Peers[w.Library]; l != nil {
		kinds := map[peer.Kind]string{peer.Joined: "joined", peer.Failed: "failed"}
		return l.Start(context.Background(), w.Name, peer.Sockets(w.IP), func(e peer.Event) {
			tell(line{Kind: kinds[e.Kind], Name: e.Subject})
		})
	}
	cfg := swim.Config{
		Name: w.Name, Bind: fmt.Sprint(w.IP, ":", w.Port), Advertise: w.Advertise, Seeds: w.Seeds, Timing: w.Timing,
		Logger: slog.New(slog.DiscardHandler),
	}
	cfg.Delegate = swim.DelegateFuncs{Event: func(e swim.Event) {
		tell(line{Kind: e.Kind.String(), Name: e.Member.Name, Reason: e.Reason, Addr: e.Member.Addr})
	}}
	switch tcp := (transport.TCPConfig{Bind: cfg.Bind}); w.Library {
	case UDP:
	case TCP:
		cfg.Bind = ""
		cfg.Transport, err = transport.ListenTCP(tcp)
	case TLS, QUIC, QUICAndTCP:
		cfg.Bind = ""
		cfg.Transport, err = w.listenSecure(tcp)
	case Fast:
		cfg.Timing = swim.Fast()
	case Probes:
		cfg.Timing.DisableCrashDetection = true
	default:
		err = fmt.Errorf("unknown library %q", w.Library)
	}
	if err != nil {
		return nil, err
	}
	n, err := swim.Start(cfg)
	if err == nil && w.Majority > 0 {
		go watchMajority(n, w.Majority)
	}
	return swimNode{n}, err
}

// watchMajority does not poll, since 50 processes that do would load the machine.
func watchMajority(n *swim.Node, size int) {
	had := false
	for range n.Events(context.Background()) {
		has := n.Majority(size)
		if had && !has {
			tell(line{Kind: Minority})
		}
		had = has
	}
}

func (w *worker) listenSecure(c transport.TCPConfig) (swim.Transport, error) {
	leaf, err := x509.ParseCertificate(w.Authority)
	if err != nil {
		return nil, err
	}
	key, err := x509.ParsePKCS8PrivateKey(w.Key)
	if err != nil {
		return nil, err
	}
	certificate := testenv.TLS(testenv.Member(time.Hour, w.Name), &tls.Certificate{Leaf: leaf, PrivateKey: key})
	if w.Library != TLS {
		return quic.Listen(quic.Config{Bind: c.Bind, TLS: certificate, TCPStreams: w.Library == QUICAndTCP})
	}
	return transport.ListenTLS(transport.TLSConfig{TCPConfig: c, TLS: certificate})
}

// exhaustMemory allocates memory up to a limit of the process, which ends it.
func exhaustMemory() {
	const room, step = 128 << 20, 4 << 20
	debug.SetGCPercent(-1)
	var pages, resident uint64
	if statm, err := os.ReadFile("/proc/self/statm"); err == nil {
		_, _ = fmt.Sscan(string(statm), &pages, &resident)
	}
	limit := pages*uint64(os.Getpagesize()) + room
	var all syscall.Rlimit
	setLimit(&all.Cur, limit)
	setLimit(&all.Max, limit)
	if err := syscall.Setrlimit(syscall.RLIMIT_AS, &all); err != nil {
		panic(err)
	}
	var kept [][]byte
	for {
		b := make([]byte, step)
		for i := 0; i < len(b); i += 4096 {
			b[i] = 1
		}
		kept = append(kept, b)
		tell(line{Kind: runs, Name: fmt.Sprint(len(kept))})
	}
}

// setLimit sets a field of a Rlimit, whose type depends on the system.
func setLimit[T int64 | uint64](field *T, limit uint64) { *field = T(limit) }

// exhaustDescriptors uses up all file descriptors of the process.
func exhaustDescriptors() {
	var now syscall.Rlimit
	_ = syscall.Getrlimit(syscall.RLIMIT_NOFILE, &now)
	now.Cur = min(now.Cur, 256)
	_ = syscall.Setrlimit(syscall.RLIMIT_NOFILE, &now)
	for {
		if _, err := syscall.Dup(0); err != nil {
			return
		}
	}
}
