package peer

import (
	"crypto/rand"
	mathrand "math/rand/v2"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/benchmarks/internal/gauge"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/transport"
	"github.com/swim-go/swim/transport/quic"
)

// BenchmarkSend measures the table of messages in docs/performance.md.
func BenchmarkSend(b *testing.B) {
	const ms = time.Millisecond
	unlimited := swim.Limits{MemberRate: -1}
	for _, row := range []struct {
		name string
		run  func(*testing.B, side)
	}{
		{"to-39", virtual(ms, paced{receivers: 39, bytes: 4000, every: 50 * ms}.run)},
		{"to-128", virtual(ms, paced{receivers: 128, bytes: 4000, every: 50 * ms}.run)},
		{"random-32", steady{receivers: 32, bytes: 100}.run},
		{"far", virtual(20*ms, paced{receivers: 1, bytes: 100, every: 250 * ms}.run)},
		{"slow-callback", virtual(ms, slowCallback)},
		{"from-32", virtual(ms, gather)},
		{"1MB", steady{receivers: 1, bytes: 1e6}.run},
		{"100B", steady{receivers: 1, bytes: 100, limits: unlimited}.run},
	} {
		for _, s := range sides {
			b.Run(row.name+"/"+s.name, func(b *testing.B) { row.run(b, s.start) })
		}
	}
}

// figures are the results of a trial by their units.
type figures map[string]float64

// virtual returns a benchmark that runs one trial in virtual time, whatever b.N
// is.
func virtual(roundTrip time.Duration, trial func(*testing.T, side, *Network) figures) func(*testing.B, side) {
	var results figures
	return func(b *testing.B, start side) {
		bubble := func(t *testing.T) {
			// Goroutines of memberlist outlive their nodes.
			t.Cleanup(func() { time.Sleep(time.Minute) })
			n := Memory(1)
			n.memory.SetFaults(transport.Faults{MinDelay: roundTrip / 2, MaxDelay: roundTrip / 2})
			results = trial(t, start, n)
		}
		// Virtual needs a testing.T. RunTests would repeat it with -count.
		var once sync.Once
		test := testing.InternalTest{Name: "trial", F: func(t *testing.T) {
			once.Do(func() { testenv.Virtual(t, bubble) })
		}}
		all := func(string, string) (bool, error) { return true, nil }
		if b.N == 1 && !testing.RunTests(all, []testing.InternalTest{test}) {
			b.FailNow()
		}
		b.ReportMetric(0, "ns/op") // hides it
		for unit, value := range results {
			b.ReportMetric(value, unit)
		}
	}
}

func noise(bytes int) []byte {
	p := make([]byte, bytes)
	rand.Read(p)
	return p
}

func millisecondsSince(t time.Time) float64 { return time.Since(t).Seconds() * 1e3 }

// calls starts the members, and returns a call from the first to each other
// member, or the reverse. A call also waits for the delivery, since memberlist
// confirms nothing.
func (s setup) calls(t testing.TB, start side, bytes int, reverse bool) (calls []func()) {
	arrived := make([]chan struct{}, s.members)
	for i := range arrived {
		arrived[i] = make(chan struct{}, 1)
	}
	s.receive = func(p []byte) { arrived[p[0]] <- struct{}{} }
	route := start(t, s)
	for i := 1; i < s.members; i++ {
		from, to := 0, i
		if reverse {
			from, to = i, 0
		}
		send, payload := route(from, to), noise(bytes)
		payload[0] = byte(i)
		calls = append(calls, func() {
			if err := send(payload); err != nil {
				t.Error(err)
				return
			}
			<-arrived[i]
		})
	}
	return calls
}

// paced has a caller for each receiver, which sends at intervals.
type paced struct {
	receivers, bytes int
	every            time.Duration
}

func (p paced) run(t *testing.T, start side, n *Network) figures {
	const each = 60
	calls := setup{network: n, members: 1 + p.receivers}.calls(t, start, p.bytes, false)
	times := make([]float64, each*len(calls))
	n.dials.Store(0)
	var callers sync.WaitGroup
	for i, call := range calls {
		callers.Go(func() {
			tick := time.Tick(p.every)
			for j := range each {
				<-tick
				began := time.Now()
				call()
				times[i*each+j] = millisecondsSince(began)
			}
		})
	}
	callers.Wait()
	slices.Sort(times)
	return figures{
		"median-ms":     times[len(times)/2],
		"slowest-ms":    times[len(times)-1],
		"dials/message": float64(n.dials.Load()) / float64(len(times)),
	}
}

// gather lets 32 members send 1 MB to one at the same moment.
func gather(t *testing.T, start side, n *Network) figures {
	calls := setup{network: n, members: 33}.calls(t, start, 1e6, true)
	began := time.Now()
	var callers sync.WaitGroup
	for _, call := range calls {
		callers.Go(call)
	}
	callers.Wait()
	return figures{"slowest-ms": millisecondsSince(began)}
}

// slowCallback lets eight callers send 4 kB to a callback that takes 4,000
// messages a second. They do not wait for the delivery, so queues fill up.
func slowCallback(t *testing.T, start side, n *Network) figures {
	const lasts = 2 * time.Second
	var sent, delivered atomic.Int64
	busy := make(chan struct{}, 1) // only swim makes one call at a time
	route := start(t, setup{network: n, members: 2, receive: func([]byte) {
		busy <- struct{}{}
		time.Sleep(time.Second / 4000)
		delivered.Add(1)
		<-busy
	}})
	slowest := make([]float64, 8)
	end := time.Now().Add(lasts)
	var callers sync.WaitGroup
	for i := range slowest {
		callers.Go(func() {
			send, payload := route(0, 1), noise(4000)
			for began := time.Now(); began.Before(end); began = time.Now() {
				if err := send(payload); err != nil {
					t.Error(err)
					return
				}
				sent.Add(1)
				slowest[i] = max(slowest[i], millisecondsSince(began))
			}
		})
	}
	time.Sleep(lasts)
	pace := float64(delivered.Load()) / lasts.Seconds()
	callers.Wait()
	return figures{
		"messages/s": pace,
		"slowest-ms": slices.Max(slowest),
		"waiting":    float64(sent.Load() - delivered.Load()),
	}
}

// steady has one caller on loopback, which sends to random receivers without a
// pause.
type steady struct {
	receivers, bytes int
	limits           swim.Limits
}

func (s steady) run(b *testing.B, start side) {
	calls := setup{network: Loopback(), members: 1 + s.receivers, limits: s.limits}.calls(b, start, s.bytes, false)
	for _, call := range calls {
		call() // opens the connection
	}
	b.ReportAllocs()
	before := gauge.CPU()
	for b.Loop() {
		calls[mathrand.N(len(calls))]()
	}
	b.ReportMetric((gauge.CPU()-before).Seconds()*1e6/float64(b.N), "CPU-µs/op")
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "messages/s")
}

// BenchmarkMember measures what an idle transport holds for each member, after
// all members have sent each other a full packet and a response.
func BenchmarkMember(b *testing.B) {
	tcp := transport.TCPConfig{Bind: "127.0.0.1:0"}
	authority := testenv.Authority()
	config := testenv.TLS(testenv.Member(time.Hour, "member"), &authority)
	b.Run("TCP", mesh(func() (swim.Transport, error) { return transport.ListenTCP(tcp) }))
	b.Run("TLS", mesh(func() (swim.Transport, error) {
		return transport.ListenTLS(transport.TLSConfig{TCPConfig: tcp, TLS: config})
	}))
	b.Run("QUIC", mesh(func() (swim.Transport, error) {
		return quic.Listen(quic.Config{Bind: tcp.Bind, TLS: config})
	}))
}

func mesh(listen func() (swim.Transport, error)) func(*testing.B) {
	const members, pairs = 32, 32 * 31
	return func(b *testing.B) {
		var all []swim.Transport
		for range members {
			t := must(listen())
			defer t.Close()
			all = append(all, t)
		}
		packet := make([]byte, 1400)
		pass := func(from, to swim.Transport, addr string) (source string) {
			must(0, from.WritePacket(packet, addr))
			_, source, err := to.ReadPacket(packet)
			return must(source, err)
		}
		bytesBefore, goroutinesBefore := held()
		for b.Loop() {
			for _, from := range all {
				for _, to := range all {
					if from != to {
						source := pass(from, to, to.Addr())
						pass(to, from, source)
					}
				}
			}
		}
		bytes, goroutines := held()
		b.ReportMetric(0, "ns/op")
		b.ReportMetric((bytes-bytesBefore)/1024/pairs, "KiB/member")
		b.ReportMetric((goroutines-goroutinesBefore)/pairs, "goroutines/member")
	}
}

// held returns the bytes of heap and stacks, and the number of goroutines.
func held() (bytes, goroutines float64) {
	time.Sleep(time.Second) // for the goroutines that are about to end
	stock := TakeStock()
	var mem runtime.MemStats
	runtime.ReadMemStats(&mem)
	return float64(stock.HeapBytes + mem.StackInuse), float64(stock.Goroutines)
}
