package main

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/harness"
	"github.com/swim-go/swim/internal/test/scenario"
)

// workerRole is the role of a worker.
const workerRole = "worker"

// serve reads cases from standard input, one a line, and prints the result of
// each as JSON. Virtual time needs a testing.T, which testing.Main provides.
func serve() {
	os.Args = os.Args[:1]
	testing.Main(
		func(string, string) (bool, error) { return true, nil },
		[]testing.InternalTest{{Name: "worker", F: func(t *testing.T) {
			for line := range harness.Commands() {
				c, err := scenario.ParseCase(line)
				if err != nil {
					t.Fatal(err)
				}
				harness.Print(c.Run(t, nil))
			}
		}}}, nil, nil,
	)
}

// worker is a process that runs cases, one at a time. Each case takes the whole
// process for itself, and one that never ends or panics does no harm to others.
type worker struct {
	harness.Group
	process *harness.Process
	result  *scenario.Result // of the current case, once it has arrived
}

// caseLimit is the maximum real time of a case. The largest take seconds.
const caseLimit = 10 * time.Minute

func startWorker() (w *worker, err error) {
	w = new(worker)
	w.process, err = w.Start(harness.Spec{
		Name: "the worker", Role: workerRole, Line: harness.JSON(func(r scenario.Result) { w.result = &r }),
	})
	return w, err
}

// run returns the result of a case, and whether the worker can run another.
func (w *worker) run(c scenario.Case) (result scenario.Result, usable bool) {
	w.result = nil
	w.process.Say(c.String())
	err := w.Until(context.Background(), caseLimit, "the case ends", func() bool { return w.result != nil })
	if err == nil {
		return *w.result, true
	}
	w.Kill()
	reason, _, _ := strings.Cut(err.Error(), "\n")
	return scenario.Result{Problems: []string{fmt.Sprint("it ended without a result: ", reason)}}, false
}
