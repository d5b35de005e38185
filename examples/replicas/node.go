//go:build unix

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/tags"
)

const (
	// requestTimeout is the time that a node or the client waits for a response.
	requestTimeout = 5 * time.Second
	// stopTimeout is longer than a grace, which a node may have to wait for.
	stopTimeout  = 2 * time.Minute
	loadInterval = 300 * time.Millisecond
	// maxRequestBytes has room for a batch, of which JSON may escape each byte.
	maxRequestBytes = 7 * maxBatch * maxEntryBytes
)

// runNode runs a node until SIGTERM, which announces a restart, or SIGUSR1,
// which retires it. It prints its address, and its URL when it takes requests.
func runNode(name string, seeds []string) error {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGUSR1)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	url := "http://" + listener.Addr().String()
	node, err := swim.Start(swim.Config{
		Name: name, Bind: "127.0.0.1:0", Seeds: seeds, MinMembers: 3,
		Meta: tags.Encode(map[string]string{"url": url, "zone": zoneOf(name)}),
	})
	if err != nil {
		return err
	}
	defer node.Close()
	fmt.Println(node.Local().Addr)

	// Other nodes send keys as soon as this one has joined. Only clients have to
	// wait for Ready: a node that is alone would confirm a write with one copy.
	s := newStore(context.Background(), node, func(ctx context.Context, to swim.Member, entries []entry) ([]string, error) {
		return call[[]string](ctx, tags.Get(to.Meta, "url")+"/accept", entries)
	})
	go announceLoad(s)
	go http.Serve(listener, routes(s))
	if err := node.Ready(context.Background()); err != nil {
		return err
	}
	fmt.Println(url)

	prepare := s.prepareRestart
	if <-signals == syscall.SIGUSR1 {
		prepare = s.retire
	}
	ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	return errors.Join(prepare(ctx), node.Leave(context.Background()))
}

func routes(s *store) http.Handler {
	mux := http.NewServeMux()
	handle(mux, "/write", func(ctx context.Context, e entry) (bool, error) { return true, s.write(ctx, e) })
	handle(mux, "/import", func(ctx context.Context, entries []entry) (bool, error) { return true, s.write(ctx, entries...) })
	handle(mux, "/read", func(ctx context.Context, key string) (entry, error) {
		return s.read(key, func(m swim.Member) (entry, error) { return call[entry](ctx, tags.Get(m.Meta, "url")+"/copy", key) })
	})
	handle(mux, "/accept", func(_ context.Context, entries []entry) ([]string, error) { return s.accept(entries), nil })
	handle(mux, "/copy", func(_ context.Context, key string) (entry, error) { return s.get(key), nil })
	handle(mux, "/entries", func(context.Context, bool) ([]entry, error) { return s.all(), nil })
	return mux
}

// announceLoad keeps changing the metadata, as many services do.
func announceLoad(s *store) {
	for s.setTag("load", strconv.Itoa(rand.IntN(1000))) == nil {
		time.Sleep(loadInterval)
	}
}

// zoneOf returns the zone of a node, with which its name begins.
func zoneOf(name string) string {
	zone, _, _ := strings.Cut(name, "-")
	return zone
}

// handle serves a function whose argument and result are JSON.
func handle[In, Out any](mux *http.ServeMux, path string, f func(context.Context, In) (Out, error)) {
	mux.HandleFunc("POST "+path, func(w http.ResponseWriter, r *http.Request) {
		var in In
		if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxRequestBytes)).Decode(&in); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
		} else if out, err := f(r.Context(), in); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		} else {
			_ = json.NewEncoder(w).Encode(out) // the caller sees the error
		}
	})
}

// call calls such a function.
func call[Out, In any](ctx context.Context, url string, in In) (out Out, err error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	body, err := json.Marshal(in)
	if err != nil {
		return out, err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(body))
	if err != nil {
		return out, err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return out, err
	}
	defer response.Body.Close()
	if body, err = io.ReadAll(response.Body); err != nil {
		return out, err
	}
	if response.StatusCode != http.StatusOK {
		return out, fmt.Errorf("%s: %s", response.Status, bytes.TrimSpace(body))
	}
	err = json.Unmarshal(body, &out)
	return out, err
}
