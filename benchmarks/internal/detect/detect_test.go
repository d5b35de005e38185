package detect

import (
	"errors"
	"math/rand/v2"
	"net"
	"os"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestMain(m *testing.M) {
	Serve()
	os.Exit(m.Run())
}

func form(t *testing.T, n int) *Cluster {
	t.Helper()
	c := &Cluster{Library: UDP, Rand: rand.New(rand.NewPCG(1, 1))}
	t.Cleanup(c.Kill)
	if err := c.Form(t.Context(), n); err != nil {
		t.Fatal(err)
	}
	return c
}

func TestTrialsTimeEachSurvivor(t *testing.T) {
	t.Parallel()
	got, err := form(t, 1).Trials(t.Context(), 4, Kill, 2)
	if err != nil || len(got.All) != 6 || len(got.Last) != 2 || got.Missing != 0 {
		t.Fatalf("got %+v, %v", got, err)
	}
	for i, last := range got.Last {
		if last <= 0 || last != slices.Max(got.All[3*i:3*i+3]) {
			t.Errorf("%v is not the time until all knew: %v", last, got.All)
		}
	}
}

// Sealed nodes in different processes share their key, and each process counts.
func TestIdleMeasuresEachProcess(t *testing.T) {
	t.Parallel()
	c := &Cluster{Library: Sealed, Costs: true}
	t.Cleanup(c.Kill)
	got := make(map[string]float64)
	err := c.Form(t.Context(), 2)
	if err == nil {
		err = c.Idle(t.Context(), 10*time.Millisecond, func(metric string, value float64, _ string) { got[metric] = value })
	}
	if err != nil {
		t.Fatal(err)
	}
	var heap, goroutines float64
	for _, p := range c.Running {
		if p.idle.Empty.HeapBytes == 0 || p.idle.Elapsed == 0 {
			t.Errorf("%s reports %+v", p.Name, p.idle)
		}
		heap += float64(p.idle.Full.HeapBytes-p.idle.Empty.HeapBytes) / 2 / 1024
		goroutines += float64(p.idle.Full.Goroutines-p.idle.Empty.Goroutines) / 2
	}
	if got["heap per node"] != heap || got["goroutines per node"] != goroutines || goroutines <= 0 {
		t.Errorf("got %v, want the means %v KiB and %v goroutines", got, heap, goroutines)
	}
}

func TestOnlyReportsAboutRunningProcessesAreMistakes(t *testing.T) {
	p := &Process{Name: "a", live: make(map[string]bool), failed: make(map[string]int64)}
	c := &Cluster{Running: []*Process{p, {Name: "b", Addr: "new"}}}
	for _, l := range []line{{Name: "gone"}, {Name: "b", Addr: "old"}, {Name: "b", Addr: "new", Reason: "why"}} {
		l.Kind = "failed"
		c.note(p, &l)
	}
	if len(c.Mistakes) != 1 || c.Mistakes[0] != (Mistake{"a", "b", "why"}) {
		t.Errorf("got %v", c.Mistakes)
	}
}

// The kernel of a stopped process accepts connections, and that of an ended one
// refuses them.
func TestAVanishedHostDoesNeither(t *testing.T) {
	t.Parallel()
	if err := CanVanish(); err != nil {
		t.Skip(err)
	}
	p := form(t, 1).Running[0]
	if err := Vanish(p); err != nil {
		t.Fatal(err)
	}
	for end := time.Now().Add(formTime); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		conn, err := net.DialTimeout("tcp", p.Addr, time.Second)
		if timeout := net.Error(nil); errors.As(err, &timeout) && timeout.Timeout() {
			return
		} else if err != nil {
			t.Fatal(err)
		}
		_ = conn.Close()
	}
	t.Error("it accepts connections")
}

// Only the kernel of a host that is on the bridge refuses connections.
func TestAHostOutlivesItsProcessUntilItVanishes(t *testing.T) {
	t.Parallel()
	if err := CanHaveHosts(); err != nil {
		t.Skip(err)
	}
	c := &Cluster{Library: UDP, Hosts: true}
	t.Cleanup(c.Kill)
	if err := c.Form(t.Context(), 2); err != nil {
		t.Fatal(err)
	}
	from, p := c.Running[0].Host, c.Running[1]
	dial := func(limit int, want string) {
		t.Helper()
		err := from.Run("LC_ALL=C timeout %d bash -c ': </dev/tcp/%s/%d'", limit, p.IP, Port)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
	p.Kill()
	dial(60, "refused")
	if err := Vanish(p); err != nil {
		t.Fatal(err)
	}
	dial(1, "exit status 124")
}
