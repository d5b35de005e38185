package examples

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/security"
)

// drivers run the examples that need arguments, other processes or signals.
// They return the output that is compared with output.txt.
var drivers = map[string]func(ctx context.Context, program string) (string, error){
	"cache":           driveCache,
	"customtransport": driveCustomtransport,
	"encrypted":       driveEncrypted,
	"quickstart":      driveQuickstart,
	"service":         driveService,
}

// driveQuickstart runs two nodes, the second with the address of the first.
func driveQuickstart(ctx context.Context, program string) (string, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel() // kills both
	first, err := begin(ctx, nil, program)
	if err != nil {
		return "", err
	}
	addr, err := first.await(`^joined \S+ (\S+)$`)
	if err != nil {
		return "", err
	}
	second, err := begin(ctx, nil, program, addr)
	if err != nil {
		return "", err
	}
	for _, s := range []*session{second, second, first} {
		if _, err := s.await(`^joined `); err != nil {
			return "", err
		}
	}
	return first.found.String(), nil
}

// driveCustomtransport runs three nodes and kills the last, so that packets to
// it fail. One of two would take half a minute to tell that the other has failed
// from its own isolation.
func driveCustomtransport(ctx context.Context, program string) (string, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	dir, err := os.MkdirTemp("", "swim")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(dir)
	var nodes []*session
	for _, name := range []string{"a", "b", "c"} {
		args := []string{filepath.Join(dir, name)}
		if len(nodes) > 0 {
			args = append(args, filepath.Join(dir, "a"))
		}
		node, err := begin(ctx, nil, program, args...)
		if err != nil {
			return "", err
		}
		nodes = append(nodes, node)
		if _, err := nodes[0].await(`^joined .*` + name + `$`); err != nil {
			return "", err
		}
	}
	_ = nodes[2].end(os.Kill) // the error says that it was killed
	_, err = nodes[0].await(`^failed `)
	return nodes[0].found.String(), err
}

// driveCache receives the invalidation that the example broadcasts.
func driveCache(ctx context.Context, program string) (string, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	received := make(chan string, 1)
	node, err := swim.Start(swim.Config{Bind: "127.0.0.1:0", Delegate: swim.DelegateFuncs{
		Broadcast: func(_ swim.Member, channel string, payload []byte) { received <- channel + ": " + string(payload) },
	}})
	if err != nil {
		return "", err
	}
	defer node.Close()
	if _, err := begin(ctx, nil, program, node.Local().Addr); err != nil {
		return "", err
	}
	select {
	case text := <-received:
		return text, nil
	case <-ctx.Done():
		return "", ctx.Err()
	}
}

// driveEncrypted joins an encrypted node and gives it a second key.
func driveEncrypted(ctx context.Context, program string) (string, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	keys := security.NewKeyring(security.GenerateKey())
	node, err := swim.Start(swim.Config{Bind: "127.0.0.1:0", Sealer: security.NewSealer(keys)})
	if err != nil {
		return "", err
	}
	defer node.Close()
	dir, err := os.MkdirTemp("", "swim")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(dir)
	file := filepath.Join(dir, "cluster.keys")
	if err := keys.Save(file); err != nil {
		return "", err
	}
	s, err := begin(ctx, []string{"KEYS=" + file}, program, node.Local().Addr)
	if err != nil {
		return "", err
	}
	for event := range node.Events(ctx) {
		if event.Kind == swim.EventJoined && event.Member != node.Local() {
			break
		}
	}
	if err := errors.Join(keys.Add(security.GenerateKey()), keys.Save(file)); err != nil {
		return "", err
	}
	if _, err := s.await(`ready$`); err != nil {
		return "", err
	}
	if err := s.cmd.Process.Signal(syscall.SIGHUP); err != nil {
		return "", err
	}
	_, err = s.await(`keys: `)
	return s.found.String(), err
}

// driveService runs three replicas, reads the list of databases from the last
// one and stops it.
func driveService(ctx context.Context, program string) (string, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var replicas []*session
	var seeds, web string
	for range 3 {
		web = freePort()
		s, err := begin(ctx, []string{"HTTP=" + web, "SEEDS=" + seeds}, program)
		if err != nil {
			return "", err
		}
		if seeds, err = s.await(`node started.* addr=(\S+)`); err != nil {
			return "", err
		}
		replicas = append(replicas, s)
	}
	if _, err := fetch(ctx, "http://"+web+"/swim/readyz"); err != nil {
		return "", err
	}
	databases, err := fetch(ctx, "http://"+web+"/databases")
	if err != nil {
		return "", err
	}
	if err := replicas[2].end(syscall.SIGTERM); err != nil {
		return "", err
	}
	_, err = replicas[0].await(`member left`)
	return databases, err
}

// fetch gets a page as soon as a server has it.
func fetch(ctx context.Context, url string) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return "", err
	}
	for retry := time.Tick(20 * time.Millisecond); ; {
		response, err := http.DefaultClient.Do(request)
		if err == nil {
			body, err := io.ReadAll(response.Body)
			_ = response.Body.Close()
			if response.StatusCode == http.StatusOK {
				return string(body), err
			}
		}
		select {
		case <-retry:
		case <-ctx.Done():
			return "", fmt.Errorf("%s: %w", url, ctx.Err())
		}
	}
}

// freePort returns an address of the loopback interface that is not in use. Its
// port is below those that systems give out by themselves, so that it stays
// free until the example takes it.
func freePort() string {
	for {
		addr := fmt.Sprintf("127.0.0.1:%d", 10_000+rand.IntN(20_000))
		if l, err := net.Listen("tcp", addr); err == nil {
			_ = l.Close()
			return addr
		}
	}
}
