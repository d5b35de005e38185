package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"runtime/debug"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/benchmarks/internal/authority"
	measure "github.com/swim-go/swim/benchmarks/internal/cluster"
	"github.com/swim-go/swim/benchmarks/internal/peer"
	"github.com/swim-go/swim/transport"
	"github.com/swim-go/swim/transport/quic"
)

// These are set in the environment of a worker: the name, the host and the library
// of its node, and the authority of its certificates.
const (
	workerVariable    = "SWIM_CRASH_WORKER"
	authorityVariable = "SWIM_CRASH_AUTHORITY"
)

// The kinds of lines that a worker prints, besides those of swim's events.
const (
	listens = "listens" // Name is the address
	runs    = "runs"    // it is about to end, but runs until now
	used    = "used"    // CPU is the time that it has used
)

// line is what a worker prints: an event, in JSON. All processes run on one
// host, so they have the same clock.
type line struct {
	At     int64 // in nanoseconds since 1970
	Kind   string
	Name   string
	Reason string `json:",omitempty"`
	By     string `json:",omitempty"`
	// Addr tells a process from an earlier one with the same name.
	Addr string        `json:",omitempty"`
	CPU  time.Duration `json:",omitempty"`
}

// output prints lines. Delegates call it from several goroutines.
type output struct {
	sync.Mutex
	*json.Encoder
}

func (o *output) print(l line) {
	l.At = time.Now().UnixNano()
	o.Lock()
	defer o.Unlock()
	if o.Encode(l) != nil { // the parent has ended
		os.Exit(1)
	}
}

// work runs one node until standard input ends. The commands are lines.
func work(spec string) error {
	name, rest, _ := strings.Cut(spec, " ")
	host, library, _ := strings.Cut(rest, " ")
	out := &output{Encoder: json.NewEncoder(os.Stdout)}
	join, leave, err := startNode(library, name, host, out)
	if err != nil {
		return err
	}
	for commands := bufio.NewScanner(os.Stdin); commands.Scan(); {
		command, argument, _ := strings.Cut(commands.Text(), " ")
		switch command {
		case "join":
			if err := join(argument); err != nil {
				return err
			}
		case "usage":
			out.print(line{Kind: used, CPU: measure.CPU()})
		case "exit":
			os.Exit(3)
		case "panic":
			go func() { panic("as requested") }()
		case "memory":
			go exhaustMemory(out)
		case "descriptors":
			exhaustDescriptors()
		case "close":
			leave()
		default:
			return fmt.Errorf("unknown command %q", command)
		}
	}
	return nil
}

// startNode starts a node of a library. The functions let it join, and close it
// without a departure.
func startNode(library, name, host string, out *output) (join func(addr string) error, closeNode func(), err error) {
	if library == memberlist || library == bare {
		var l peer.Library = new(peer.Memberlist)
		if library == bare {
			l = new(peer.Bare)
		}
		node, err := l.Start(context.Background(), name, peer.Loopback(), func(e peer.Event) {
			kind := map[peer.Kind]string{peer.Joined: "joined", peer.Failed: "failed"}[e.Kind]
			out.print(line{Kind: kind, Name: e.Subject})
		})
		if err != nil {
			return nil, nil, err
		}
		out.print(line{Kind: listens, Name: node.Addr()})
		return func(addr string) error { return node.Join(context.Background(), addr) }, func() { _ = node.Kill() }, nil
	}
	cfg := swim.Config{Name: name, Bind: host + ":0", Logger: slog.New(slog.DiscardHandler)}
	cfg.Delegate = swim.DelegateFuncs{Event: func(e swim.Event) {
		out.print(line{Kind: e.Kind.String(), Name: e.Member.Name, Reason: e.Reason, By: e.By, Addr: e.Member.Addr})
	}}
	switch tcp := (transport.TCPConfig{Bind: cfg.Bind}); library {
	case swimTCP:
		cfg.Bind = ""
		cfg.Transport, err = transport.ListenTCP(tcp)
	case swimTLS, swimQUIC:
		cfg.Bind = ""
		cfg.Transport, err = listenSecure(library, name, tcp)
	case swimFast:
		cfg.Timing = swim.Fast()
	case swimProbes:
		cfg.Timing.DisableCrashDetection = true
	}
	if err != nil {
		return nil, nil, err
	}
	node, err := swim.Start(cfg)
	if err != nil {
		return nil, nil, err
	}
	out.print(line{Kind: listens, Name: node.Local().Addr})
	return func(addr string) error { return node.Join(context.Background(), addr) }, func() { _ = node.Close() }, nil
}

func listenSecure(library, name string, c transport.TCPConfig) (swim.Transport, error) {
	a, err := authority.Parse(os.Getenv(authorityVariable))
	if err != nil {
		return nil, err
	}
	certificate, err := a.Config(name)
	if err != nil {
		return nil, err
	}
	if library == swimQUIC {
		return quic.Listen(quic.Config{Bind: c.Bind, TLS: certificate})
	}
	return transport.ListenTLS(transport.TLSConfig{TCPConfig: c, TLS: certificate})
}

// exhaustMemory allocates memory up to a limit of the process, which ends it.
func exhaustMemory(out *output) {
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
		out.print(line{Kind: runs, Name: fmt.Sprint(len(kept))})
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
