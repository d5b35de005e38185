package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"runtime/debug"
	"syscall"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/control"
	"github.com/swim-go/swim/ops/status"
	"github.com/swim-go/swim/security"
	"github.com/swim-go/swim/seeds"
)

// leaveTime is the maximum time for the departure. Leave needs up to 5 seconds.
const leaveTime = 6 * time.Second

// gcPercent limits the garbage that busy clients leave, which would otherwise
// double the memory of a small container. The node itself hardly allocates.
const gcPercent = 25

func agentCommand(c *call) func(context.Context, []string) error {
	o := newOptions(c.flags)
	c.details = "\nThe defaults of -bind and of the timing follow -preset. Use the same timing and limits on all members.\n"
	describeAgentFlags(c.flags)
	return func(ctx context.Context, args []string) error {
		if err := o.load(args); err != nil {
			return err
		}
		ctx, stop := signal.NotifyContext(ctx, syscall.SIGTERM)
		defer stop()
		return runAgent(ctx, c, o)
	}
}

// agent is a running member with its sockets.
type agent struct {
	options *options
	log     *slog.Logger
	node    *swim.Node
	status  *status.Status
	keys    *security.Keyring
	post    *post
	servers []*http.Server
	reloadable
}

func runAgent(ctx context.Context, c *call, o *options) error {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(gcPercent)
	}
	a := &agent{options: o}
	a.level.Set(o.logLevel)
	log, flush := newLog(o.log, &a.level)
	defer flush()
	a.log = log
	slog.SetDefault(a.log)
	hangups := make(chan os.Signal, 1) // first: an early one would end the process
	signal.Notify(hangups, syscall.SIGHUP)
	defer signal.Stop(hangups)
	cfg, err := o.config(a.log)
	if err != nil {
		return err
	}
	details := status.Options{Version: thisBuild().Version, KeyFile: o.keyFile}
	o.reviewScripts(o)
	o.logWarnings(a.log)
	if o.keyFile != "" {
		if a.keys, err = security.LoadKeyring(o.keyFile); err != nil {
			return withFlags(err)
		}
		sealer := security.NewSealer(a.keys)
		cfg.Sealer, details.Keys, details.Sealer = sealer, a.keys, sealer
	}
	// Before the node: a second agent must not join and fail afterwards.
	socket, err := control.Listen(socketPath(c.socket, func(path string) bool { return fileExists(filepath.Dir(path)) }))
	if err != nil {
		return fmt.Errorf("%w with -socket", err)
	}
	defer func() { _ = socket.Close() }()
	var page net.Listener
	if o.http != "" {
		if page, err = net.Listen("tcp", o.http); err != nil {
			return fmt.Errorf("swim: -http: %w", err)
		}
		defer func() { _ = page.Close() }()
	}
	a.post = newPost(a.log, socket.Addr().String(), o.onEvent)
	a.post.scripts.Set(o.scripts, o.handlerTimeout)
	cfg.Delegate = a.post.queries.Delegate()
	nodeLog := newNodeLog(a.log)
	cfg.Logger = nodeLog
	if a.node, err = a.startNode(cfg); err != nil {
		return err
	}
	defer nodeLog.wait()
	defer a.close()
	a.status = status.New(a.node, a.post.queries, details)
	if o.lan {
		go a.answerLAN(ctx)
	}
	serving := control.WithFlags(context.Background(), inFlags)
	if page != nil {
		a.log.Info("serving the status page", "addr", page.Addr().String())
		a.servers = append(a.servers, control.Serve(serving, page, o.httpHosts.guard(a.status.Handler(), a.log), a.log))
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	a.servers = append(a.servers, control.Serve(serving, socket, a.control(stop), a.log))
	a.log.Info("agent started", "name", a.node.Local().Name, "addr", a.node.Local().Addr, "socket", socket.Addr().String())
	return a.wait(ctx, hangups)
}

// control returns the handler of the socket. It calls stop after "swim leave".
func (a *agent) control(stop func()) http.Handler {
	h := &control.Mux{Next: a.status.Control()}
	a.post.addRoutes(h)
	control.Handle(h, "POST /v1/reload", a.serveReload)
	a.addLeave(h, stop)
	return h
}

// close closes the node, and waits for the responses under way.
func (a *agent) close() {
	a.post.close()
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	for _, server := range a.servers {
		_ = server.Shutdown(ctx)
	}
}

// answerLAN lets others on the local network find this node.
func (a *agent) answerLAN(ctx context.Context) {
	if err := seeds.AnswerLAN(ctx, a.options.cluster, func() string { return a.node.Local().Addr }); err != nil {
		a.log.Warn("others cannot find this node by -seeds lan", "error", withFlags(err))
	}
}

// wait runs until a signal, the end of ctx or the node's end.
func (a *agent) wait(ctx context.Context, hangups <-chan os.Signal) error {
	service := findSystemd()
	defer service.close()
	service.send("READY=1\nSTATUS=" + summary(a.node))
	tick := time.NewTicker(service.interval())
	defer tick.Stop()
	for {
		select {
		case <-hangups:
			_, _ = a.reload() // it logs its result
		case <-tick.C:
			a.node.Stats() // waits for the node, so a node that hangs is not reported as alive
			service.send("WATCHDOG=1\nSTATUS=" + summary(a.node))
		case <-a.node.Done():
			return a.node.Err()
		case <-ctx.Done():
			service.send("STOPPING=1")
			leaving, cancel := context.WithTimeout(context.Background(), leaveTime)
			defer cancel()
			if err := a.node.Leave(leaving); err != nil && !errors.Is(err, swim.ErrClosed) {
				a.log.Warn("leaving failed", "error", err)
			}
			return nil
		}
	}
}

// summary returns the status line for systemd. It is not the sentence of the page: for
// that, each member would ask all others every few seconds.
func summary(n *swim.Node) string {
	s := n.Stats()
	text := fmt.Sprintf("%d alive, %d suspect, %d failed", s.Alive, s.Suspect, s.Failed)
	if s.Isolated {
		text += "; isolated"
	}
	return text
}
