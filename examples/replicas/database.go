//go:build unix

package main

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"sync"
	"time"
)

// database has the values that the nodes cache. It knows when each value was
// replaced, and so how stale a copy is.
type database struct {
	url      string
	mu       sync.Mutex
	values   map[string]string
	replaced map[string]time.Time // by value; no value is written twice
	reads    int
	// committed is called after the write of a value, before the response.
	committed map[string]func()
}

func newDatabase() (*database, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	d := &database{
		url:    "http://" + listener.Addr().String(),
		values: make(map[string]string), replaced: make(map[string]time.Time), committed: make(map[string]func()),
	}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /values/{key}", func(w http.ResponseWriter, r *http.Request) {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.reads++
		io.WriteString(w, d.values[r.PathValue("key")])
	})
	mux.HandleFunc("PUT /values/{key}", func(w http.ResponseWriter, r *http.Request) {
		value, err := io.ReadAll(r.Body)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		d.write(r.PathValue("key"), string(value))
	})
	go http.Serve(listener, mux)
	return d, nil
}

func (d *database) write(key, value string) {
	d.mu.Lock()
	d.replaced[d.values[key]] = time.Now()
	d.values[key] = value
	committed := d.committed[value]
	d.mu.Unlock()
	if committed != nil {
		committed()
	}
}

// staleness returns how long before a time a value was replaced, or 0.
func (d *database) staleness(value string, at time.Time) time.Duration {
	d.mu.Lock()
	defer d.mu.Unlock()
	if replaced, ok := d.replaced[value]; ok {
		return max(0, at.Sub(replaced))
	}
	return 0
}

func key(i int) string { return fmt.Sprint("user-", i) }
