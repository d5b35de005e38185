package registry

import (
	"fmt"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

func heap() int {
	var m runtime.MemStats
	runtime.GC()
	runtime.GC()
	runtime.ReadMemStats(&m)
	return int(m.HeapAlloc)
}

// BenchmarkRegistry reads and writes at scattered keys of a large registry.
func BenchmarkRegistry(b *testing.B) {
	for _, n := range []int{100_000, 1_000_000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) { benchmarkRegistry(b, n) })
	}
}

func benchmarkRegistry(b *testing.B, n int) {
	keys := make([]string, n)
	for i := range keys {
		keys[i] = fmt.Sprintf("room/%07d", int64(i)*7919%int64(n))
	}
	before, r := heap(), New(nil, Options{Bytes: 1 << 30})
	for _, key := range keys {
		r.Set(key, "value")
	}
	overhead := float64(heap()-before) / float64(n)
	run := func(name string, f func(key string)) {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for i := 0; b.Loop(); i++ {
				f(keys[i%n])
			}
		})
	}
	get := func(key string) { r.Get("", key) }
	ten := func(key string) {
		for range r.All(key[:len(key)-1]) {
		}
	}
	all := func(string) {
		for range r.All("") {
		}
	}
	write := func(key string) {
		r.Delete(key)
		r.Set(key, "value")
	}
	run("Get", get)
	run("Lookup", func(key string) {
		for range r.Lookup(key) {
		}
	})
	run("AllOfTen", ten)
	run("AllOfAll", all)
	run("DeleteAndSet", write)

	// A writer that waits for a reader of All would block each Get.
	var ended atomic.Bool
	var others sync.WaitGroup
	for _, f := range []func(string){all, func(key string) { write(key); time.Sleep(time.Millisecond) }} {
		others.Go(func() {
			for !ended.Load() {
				f(keys[0])
			}
		})
	}
	run("GetBesideAll", get)
	ended.Store(true)
	others.Wait()

	b.Run("DropAndFetch", func(b *testing.B) {
		entries := r.own.list()
		slices.SortFunc(entries, byKey)
		for b.Loop() {
			r.replace(&r.own, 0, nil)
			r.replace(&r.own, 1, entries)
		}
		b.ReportMetric(float64(b.Elapsed())/float64(b.N*n), "ns/entry")
		b.ReportMetric(overhead, "heap-B/entry")
	})
}
