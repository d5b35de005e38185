package scenario

import (
	"bufio"
	"flag"
	"fmt"
	"maps"
	"math"
	"os"
	"os/exec"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/test/testenv"
)

var (
	seedFlag    = flag.Uint64("seed", 0, "run and shrink only the plan of this seed; for TestHunt, the first seed")
	planFlag    = flag.String("plan", "", "run only this plan; with -v it prints all steps, events and warnings")
	promiseFlag = flag.String("promise", "", "report only this promise")
	shrinkFlag  = flag.Int("shrink", 300, "the maximum number of runs for shrinking a plan")
	seedsFlag   = flag.Uint64("seeds", 0, "the number of plans of TestHunt")
	leastFlag   = flag.Int("least", 0, "TestHunt skips the seeds of plans with fewer nodes")
	mostFlag    = flag.Int("most", math.MaxInt, "TestHunt skips the seeds of plans with more nodes")
	workersFlag = flag.Int("workers", runtime.NumCPU(), "the number of processes of TestHunt")
	strideFlag  = flag.Uint64("stride", 0, "set by TestHunt for its workers")
)

func TestMain(m *testing.M) {
	// Each run replaces the heap. With much more than this it would grow without
	// end: a sync.Pool keeps its closed node for two collections.
	debug.SetGCPercent(200)
	m.Run()
}

// broken executes a plan and returns the broken promises that -promise selects.
func broken(t *testing.T, p plan, o options) []breach {
	return slices.DeleteFunc(check(execute(t, p, o)), func(b breach) bool { return *promiseFlag != "" && b.promise != *promiseFlag })
}

// replays is the maximum number of runs of the plan of -seed. Some failures
// depend on choices of the runtime.
const replays = 20

func TestRandom(t *testing.T) {
	if *planFlag != "" {
		p, err := parse(*planFlag)
		if err != nil {
			t.Fatalf("-plan: %v", err)
		}
		var o options
		if testing.Verbose() {
			o.log = func(format string, args ...any) { fmt.Printf(format+"\n", args...) }
		}
		for _, b := range broken(t, p, o) {
			t.Error(b)
		}
		return
	}
	testenv.Long(t)
	var seeds []uint64
	for i := range uint64(testenv.Rounds(40, 300)) {
		if seeds = append(seeds, 1+i); i%10 == 0 {
			seeds = append(seeds, firstDismissingSeed+i/10)
		} else if i%3 == 0 {
			seeds = append(seeds, firstLayeredSeed+i/3)
		} else if i%3 == 1 {
			seeds = append(seeds, firstColdSeed+i/3)
		} else if i%2 == 0 {
			seeds = append(seeds, firstPublishingSeed+i/6)
		} else {
			seeds = append(seeds, firstLoadSeed+i/6, firstStandingSeed+i/6)
		}
	}
	if *seedFlag != 0 {
		seeds = []uint64{*seedFlag}
	}
	shrunk := false // only the first failure is: it takes many runs
	for _, seed := range testenv.Sample(seeds) {
		all := broken(t, generate(seed), options{})
		for try := 1; *seedFlag != 0 && len(all) == 0 && try < replays; try++ {
			all = broken(t, generate(seed), options{})
		}
		for _, b := range all {
			t.Errorf("seed %d breaks %v\nshrink: go test ./internal/test/scenario -run TestRandom -seed %d -promise %s", seed, b, seed, b.promise)
			if !shrunk {
				shrunk = true
				reportShrunk(t, generate(seed), b)
			}
		}
	}
}

func reportShrunk(t *testing.T, p plan, b breach) {
	p = shrink(p, *shrinkFlag, func(smaller plan) bool {
		all := broken(t, smaller, options{})
		i := slices.IndexFunc(all, func(other breach) bool { return other.promise == b.promise })
		if i >= 0 {
			b = all[i]
		}
		return i >= 0
	})
	t.Logf("shrunk, it breaks %v\n\t%s\nreplay: go test ./internal/test/scenario -run TestRandom -v -plan '%v'",
		b, strings.ReplaceAll(p.String(), "; ", "\n\t"), p)
}

// TestHunt runs many seeds, and lists those that break each promise. A process
// can only run one plan at a time, so it starts several.
func TestHunt(t *testing.T) {
	if *seedsFlag == 0 {
		t.Skip("runs with -seeds")
	}
	first := max(*seedFlag, 1)
	end := first + *seedsFlag
	if *strideFlag > 0 {
		for seed := first; seed < end; seed += *strideFlag {
			if !isHunted(seed) {
				continue
			}
			fmt.Printf("hunt %d\n", seed)
			for _, b := range broken(t, generate(seed), options{}) {
				fmt.Printf("hunt %d %s %q\n", seed, b.promise, b.how)
			}
		}
		return
	}
	largest := maxNodes
	if first >= firstLoadSeed {
		largest = hugeNodes
	}
	if *leastFlag > min(*mostFlag, largest) || *mostFlag < 2 {
		t.Fatalf("-least %d -most %d: these plans have 2 to %d nodes", *leastFlag, *mostFlag, largest)
	}
	for seed := first; seed < end; seed++ {
		if !isHunted(seed) {
			end++
		}
	}
	h := hunt{seeds: make(map[string][]uint64)}
	began := time.Now()
	var workers sync.WaitGroup
	for seed := first; seed < min(first+uint64(*workersFlag), end); seed++ {
		workers.Go(func() { h.work(t, seed, end) })
	}
	workers.Wait()
	failed := make(map[uint64]bool)
	for _, name := range slices.Sorted(maps.Keys(h.seeds)) {
		seeds := slices.Sorted(slices.Values(h.seeds[name]))
		for _, seed := range seeds {
			failed[seed] = true
		}
		t.Errorf("%-24s %5d %v", name, len(seeds), seeds[:min(len(seeds), shownSeeds)])
	}
	fmt.Printf("%d of %d runs broke a promise, in %v; the last seed is %d\n", len(failed), *seedsFlag, time.Since(began).Round(time.Second), end-1)
}

// isHunted reports whether -least and -most select the plan of a seed.
func isHunted(seed uint64) bool {
	nodes := generate(seed).nodes
	return *leastFlag <= nodes && nodes <= *mostFlag
}

// shownSeeds is the maximum number of seeds in the summary of a promise. -v
// prints all, as they fail.
const shownSeeds = 20

type hunt struct {
	mu    sync.Mutex
	seeds map[string][]uint64 // by promise
}

func (h *hunt) note(seed uint64, promise, how string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.seeds[promise] = append(h.seeds[promise], seed)
	if testing.Verbose() {
		fmt.Println("seed", seed, promise, how)
		fmt.Println("replay: go test ./internal/test/scenario -run TestRandom -seed", seed)
	}
}

// work runs a share of the seeds in another process. If that crashes, it goes
// on with the next seed.
func (h *hunt) work(t *testing.T, seed, end uint64) {
	for stride := uint64(*workersFlag); seed < end; seed += stride {
		cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestHunt$", "-promise="+*promiseFlag,
			fmt.Sprint("-seed=", seed), fmt.Sprint("-seeds=", end-seed), fmt.Sprint("-stride=", stride),
			fmt.Sprint("-least=", *leastFlag), fmt.Sprint("-most=", *mostFlag))
		cmd.Stderr, cmd.Env = os.Stderr, append(os.Environ(), "GOMAXPROCS=1")
		out, err := cmd.StdoutPipe()
		if err == nil {
			err = cmd.Start()
		}
		if err != nil {
			t.Error(err)
			return
		}
		for lines := bufio.NewScanner(out); lines.Scan(); {
			var promise, how string
			if n, _ := fmt.Sscanf(lines.Text(), "hunt %d %s %q", &seed, &promise, &how); n == 3 {
				h.note(seed, promise, how)
			} else if n == 0 && lines.Text() != "PASS" {
				fmt.Println(lines.Text())
			}
		}
		if err = cmd.Wait(); err == nil {
			return
		}
		h.note(seed, "(the run crashed)", err.Error())
	}
}
