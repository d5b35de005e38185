package progress

import (
	"errors"
	"runtime"
	"sync"
)

// Parallel calls run for 0 to n-1, on all processors. Calls must not share
// state. Each is a step of the current part of line, which is nil for calls of
// very different length.
func Parallel(line *Line, n int, run func(i int)) {
	ended := line.Steps(n)
	next := make(chan int)
	var workers sync.WaitGroup
	for range runtime.NumCPU() {
		workers.Go(func() {
			for i := range next {
				run(i)
				ended()
			}
		})
	}
	for i := range n {
		next <- i
	}
	close(next)
	workers.Wait()
}

// Each is [Parallel] for the elements of a list, and returns the results in
// their order.
func Each[T, R any](line *Line, list []T, run func(T) R) []R {
	results := make([]R, len(list))
	Parallel(line, len(list), func(i int) { results[i] = run(list[i]) })
	return results
}

// Together calls f for all elements at the same time, for work that mostly
// waits. It returns the results in their order, and all errors.
func Together[T, R any](list []T, f func(int, T) (R, error)) ([]R, error) {
	results, errs := make([]R, len(list)), make([]error, len(list))
	var running sync.WaitGroup
	for i, element := range list {
		running.Go(func() { results[i], errs[i] = f(i, element) })
	}
	running.Wait()
	return results, errors.Join(errs...)
}
