//go:build unix

package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"net"
	"net/http"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/ring"
)

// copies is the number of nodes that keep each value.
const copies = 2

// peerTimeout is the time that a node waits for the copy of another one, before
// it asks the next. It also ensures that a node which is stopped while it
// responds delivers no old value when it runs again.
const peerTimeout = 300 * time.Millisecond

// server is the HTTP interface of a node. Any node takes any request.
type server struct {
	database string // its URL
	node     *swim.Node
	ring     *ring.Ring
	cache    *cache
}

// runNode runs a node until SIGTERM.
func runNode(name, database string, seeds []string) error {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	c := newCache(func(ctx context.Context, key string) (string, error) {
		return request(ctx, http.MethodGet, database+"/values/"+key, "")
	})
	go c.watch(context.Background())
	node, err := swim.Start(swim.Config{
		Name: name, Bind: "127.0.0.1:0", Seeds: seeds, Delegate: c,
		Meta:       listener.Addr().String(), // tells the others where to send requests
		MinMembers: 3,
	})
	if err != nil {
		return err
	}
	defer node.Close()
	fmt.Println(node.Local().Addr)

	// A node that is alone hears of no changes, so it must not keep values yet.
	if err := node.Ready(ctx); err != nil {
		return err
	}
	s := &server{database, node, ring.Follow(context.Background(), node, ring.Options{}), c}
	web := &http.Server{Handler: s.routes()}
	go web.Serve(listener)
	fmt.Println("http://" + listener.Addr().String())
	<-ctx.Done()

	// Complete all writes before Leave: the others keep their copies when a node
	// leaves. If that takes too long, end without Leave, like a crash.
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	if err := web.Shutdown(ctx); err != nil {
		return err
	}
	return node.Leave(ctx)
}

func (s *server) routes() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /values/{key}", s.get)
	mux.HandleFunc("PUT /values/{key}", s.put)
	// For other nodes: the copy of this one, whatever its own ring says. Rings
	// differ for a moment after a change, and nodes must not forward in a circle.
	mux.HandleFunc("GET /copies/{key}", func(w http.ResponseWriter, r *http.Request) {
		value, err := s.cache.get(r.Context(), r.PathValue("key"))
		respond(w, value, err)
	})
	mux.HandleFunc("GET /copies", func(w http.ResponseWriter, _ *http.Request) { json.NewEncoder(w).Encode(s.cache.kept()) })
	return mux
}

// get returns the copy of this node, if it is an owner of the value, or that of an
// owner that responds.
func (s *server) get(w http.ResponseWriter, r *http.Request) {
	key := r.PathValue("key")
	owners := s.ring.Snapshot().Owners(key, copies)
	if slices.ContainsFunc(owners, func(m swim.Member) bool { return m.Name == s.node.Local().Name }) {
		value, err := s.cache.get(r.Context(), key)
		respond(w, value, err)
		return
	}
	for _, i := range rand.Perm(len(owners)) {
		ctx, cancel := context.WithTimeout(r.Context(), peerTimeout)
		value, err := request(ctx, http.MethodGet, "http://"+owners[i].Meta+"/copies/"+key, "")
		cancel()
		if err == nil {
			respond(w, value, nil)
			return
		}
	}
	value, err := s.cache.read(r.Context(), key)
	respond(w, value, err)
}

// put writes a value to the database and tells all members, not only the
// present owners: others may be owners by now, or have been before.
func (s *server) put(w http.ResponseWriter, r *http.Request) {
	key := r.PathValue("key")
	value, err := io.ReadAll(http.MaxBytesReader(w, r.Body, 1<<20))
	if err != nil {
		respond(w, "", err)
		return
	}
	// The database may write although the client is gone or the request has
	// failed. So the others are told in any case.
	ctx := context.WithoutCancel(r.Context())
	_, err = request(ctx, http.MethodPut, s.database+"/values/"+key, string(value))
	s.cache.drop(key)
	if err := s.node.Broadcast(ctx, "changed", []byte(key)); err != nil {
		log.Fatalf("%s: cannot tell the others of a change: %v", s.node.Local().Name, err) // they notice the crash
	}
	respond(w, "", err)
}

func respond(w http.ResponseWriter, value string, err error) {
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
		return
	}
	io.WriteString(w, value)
}

// request sends a request and returns the body of the response.
func request(ctx context.Context, method, url, body string) (string, error) {
	r, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	data, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", response.Status, data)
	}
	return string(data), err
}
