package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/benchmarks/internal/peer"
	"github.com/swim-go/swim/benchmarks/internal/report"
)

const (
	// regulars is the number of members that stay. Each of them broadcasts
	// perMember times a second.
	regulars  = 12
	perMember = 5
	// contractPatience is the maximum time from the last broadcast to its last
	// delivery.
	contractPatience = 20 * time.Second
	// hearingAfter is the time after which two members that have joined hear
	// each other.
	hearingAfter = time.Second
	finalBytes   = 20_000
)

// contracts checks over real networks that each member gets each broadcast once
// and in order, or is told how many are missing, while others join and leave.
func contracts(ctx context.Context, b *bench) error {
	length := pick(b, 3*time.Second, 8*time.Second)
	b.Title("what becomes of each broadcast, over real sockets of one machine")
	b.Note("%d members broadcast %d times a second each for %v. In each second one more joins and broadcasts too, and another one joins, broadcasts", regulars, perMember, length)
	b.Note("%d bytes and leaves at once. Delivered and told are pairs of a broadcast and a member; neither is a pair of which the member knows nothing.", finalBytes)
	b.Note("Lost are packets, not what streams carry. Behind a translator, packets come from another port than the one that their sender announces.")
	var errs []error
	for _, network := range []struct {
		name   string
		listen listen
	}{{"UDP", listenUDP}, {"TCP", listenTCP}, {"TLS", listenTLS}, {"UDP, translated", listenTranslated}} {
		for _, loss := range []float64{0, 0.3} {
			setting := fmt.Sprintf("%s, %.0f %% lost", network.name, 100*loss)
			errs = append(errs, checkContract(ctx, b, setting, length, func(name string) (swim.Transport, error) { return network.listen(name, loss) }))
			b.Flush()
		}
	}
	return errors.Join(errs...)
}

func checkContract(ctx context.Context, b *bench, setting string, length time.Duration, listen peer.Listen) error {
	f := &forum{library: peer.Swim{Listen: listen}, members: make(map[string]*member)}
	defer f.close()
	if err := f.run(ctx, length); err != nil {
		return fmt.Errorf("%s: %w", setting, err)
	}
	r := f.settle(ctx, contractPatience)
	add := b.adder("contract", setting)
	add("broadcasts", float64(r.said), "", "", "")
	add("delivered", float64(len(r.took)), "", "", "")
	add("told as missing", float64(r.told), "", "", "")
	add("neither", float64(r.neither), "", "0", "aim")
	add("repeated or out of order", float64(r.disorder), "", "0", "aim")
	add("until delivered, mean", milliseconds(report.Mean(r.took)), "ms", "", "")
	add("until delivered, 99 %", milliseconds(float64(report.Quantile(r.took, 0.99))), "ms", "", "")
	add("joined", float64(r.joined), "", "", "")
	add("left", float64(r.left), "", "", "")
	if r.neither+r.disorder > 0 {
		return fmt.Errorf("%s: of %d pairs, members know nothing, and %d were repeated or out of order", setting, r.neither, r.disorder)
	}
	return nil
}

// forum is a cluster whose members come and go, and what each has delivered.
type forum struct {
	library peer.Swim

	mu      sync.Mutex
	members map[string]*member
	names   []string
	result
}

type result struct {
	said, told, neither, disorder int
	joined, left                  int
	took                          []time.Duration
}

// member is one member of the forum. Its Delegate adds to the forum.
type member struct {
	swim.DelegateFuncs
	f        *forum
	node     *swim.Node
	joined   time.Time
	gone     bool
	said     []time.Time
	accounts map[string]*account
}

// account is what a member has delivered of another one.
type account struct{ first, last, missed int }

func (m *member) of(name string) *account {
	if m.accounts[name] == nil {
		m.accounts[name] = new(account)
	}
	return m.accounts[name]
}

func (m *member) NotifyBroadcast(from swim.Member, _ string, payload []byte) {
	m.f.mu.Lock()
	defer m.f.mu.Unlock()
	var number int
	_, err := fmt.Sscanf(string(payload), "%d ", &number)
	a, said := m.of(from.Name), m.f.members[from.Name].said
	switch {
	case err != nil || number < 1 || number > len(said):
		m.f.disorder++
		return
	case a.first == 0:
		a.first = number - a.missed
	case number != a.last+a.missed+1:
		m.f.disorder++
	}
	a.last, a.missed = number, 0
	m.f.took = append(m.f.took, time.Since(said[number-1]))
}

func (m *member) NotifyMissed(from swim.Member, count int) {
	m.f.mu.Lock()
	defer m.f.mu.Unlock()
	m.of(from.Name).missed += count
	m.f.told += count
}

// join starts a member and lets it join.
func (f *forum) join(ctx context.Context, name string) (m *member, err error) {
	m = &member{f: f, accounts: make(map[string]*account)}
	f.mu.Lock()
	var seed string
	if len(f.names) > 0 {
		seed = f.members[f.names[0]].node.Local().Addr
	}
	f.members[name] = m
	f.mu.Unlock()
	if m.node, err = f.library.StartNode(swim.Config{Name: name, Delegate: m}); err != nil {
		return nil, err
	}
	if seed != "" {
		if err := m.node.Join(ctx, seed); err != nil {
			return nil, errors.Join(err, m.node.Close())
		}
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	m.joined = time.Now()
	f.names = append(f.names, name)
	f.result.joined++
	return m, nil
}

func (f *forum) say(ctx context.Context, m *member, bytes int) error {
	f.mu.Lock()
	m.said = append(m.said, time.Now())
	f.said++
	text := fmt.Appendf(nil, "%d ", len(m.said))
	f.mu.Unlock()
	return m.node.Broadcast(ctx, "forum", append(text, make([]byte, bytes)...))
}

// run lets the members broadcast while others come and go.
func (f *forum) run(ctx context.Context, length time.Duration) error {
	var speakers []*member
	for i := range regulars {
		m, err := f.join(ctx, fmt.Sprint("m", i))
		if err != nil {
			return err
		}
		speakers = append(speakers, m)
	}
	var guests sync.WaitGroup
	defer guests.Wait()
	failed := make(chan error, 1)
	step := time.NewTicker(time.Second / perMember / regulars)
	defer step.Stop()
	seconds := 0
	for begin, i := time.Now(), 0; time.Since(begin) < length; i++ {
		select {
		case <-step.C:
		case err := <-failed:
			return err
		case <-ctx.Done():
			return ctx.Err()
		}
		if err := f.say(ctx, speakers[i%len(speakers)], payloadBytes); err != nil {
			return err
		}
		if int(time.Since(begin).Seconds()) == seconds {
			continue
		}
		seconds++
		late, err := f.join(ctx, fmt.Sprint("late", seconds))
		if err != nil {
			return err
		}
		speakers = append(speakers, late)
		name := fmt.Sprint("guest", seconds)
		guests.Go(func() {
			if err := f.visit(ctx, name); err != nil {
				select {
				case failed <- err:
				default:
				}
			}
		})
	}
	return nil
}

// visit joins, broadcasts and leaves at once.
func (f *forum) visit(ctx context.Context, name string) error {
	m, err := f.join(ctx, name)
	if err != nil {
		return err
	}
	if err := f.say(ctx, m, finalBytes); err != nil {
		return err
	}
	f.mu.Lock()
	m.gone = true
	f.left++
	f.mu.Unlock()
	err = m.node.Leave(ctx)
	return errors.Join(err, m.node.Close())
}

// settle waits until each broadcast was delivered or told as missing.
func (f *forum) settle(ctx context.Context, patience time.Duration) *result {
	for end := time.Now().Add(patience); ; {
		f.mu.Lock()
		r := f.result
		r.neither = f.open()
		f.mu.Unlock()
		if r.neither == 0 || time.Now().After(end) || ctx.Err() != nil {
			return &r
		}
		time.Sleep(50 * time.Millisecond)
	}
}

// open counts the pairs of which the member knows nothing. Members do not have
// to get the broadcasts from before both have joined.
func (f *forum) open() (open int) {
	for _, name := range f.names {
		m := f.members[name]
		for _, other := range f.names {
			if m.gone || name == other {
				continue
			}
			from, a := f.members[other], m.of(other)
			since := from.joined
			if m.joined.After(since) {
				since = m.joined
			}
			for i, at := range from.said {
				known := a.first > 0 && i+1 >= a.first && i+1 <= a.last+a.missed || a.first == 0 && i >= len(from.said)-a.missed
				if !known && (at.After(since.Add(hearingAfter)) || from.gone && at.After(m.joined.Add(hearingAfter))) {
					open++
				}
			}
		}
	}
	return open
}

func (f *forum) close() {
	var all sync.WaitGroup
	for _, m := range f.members {
		if m.node != nil {
			all.Go(func() { _ = m.node.Close() })
		}
	}
	all.Wait()
}
