package swim

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"
	"unsafe"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/node"
	"github.com/swim-go/swim/internal/node/directory"
	"github.com/swim-go/swim/internal/node/support"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/transport"
	"github.com/swim-go/swim/wire"
)

// Two nodes find each other, exchange messages, and part. The callbacks come in
// the order that Delegate promises, beginning with NotifyStart within Start.
func TestTwoNodes(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		network := transport.NewMemoryNetwork(1)
		calls := make(chan string, 99)
		begin := func(name string, seeds ...string) *Node {
			endpoint, err := network.Listen(name)
			if err != nil {
				t.Fatal(err)
			}
			call := func(format string, args ...any) { calls <- name + " " + fmt.Sprintf(format, args...) }
			var given *Node
			n, err := Start(Config{
				Name: name, Transport: endpoint, Seeds: seeds,
				Delegate: DelegateFuncs{
					Start:   func(n *Node) { given = n; call("starts as %s", n.Local().Name) },
					Event:   func(e Event) { call("sees %s %s", e.Member.Name, e.Kind) },
					Message: func(from Member, payload []byte) { call("gets %s from %s", payload, from.Name) },
					Broadcast: func(from Member, channel string, payload []byte) {
						call("hears %s on %s from %s", payload, channel, from.Name)
					},
				},
			})
			if err != nil || n != given {
				t.Fatalf("%v, and NotifyStart has got another node: %v", err, n != given)
			}
			t.Cleanup(func() { _ = n.Close() })
			return n
		}
		a := begin("a")
		b := begin("b", "a")
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if err := errors.Join(b.Ready(ctx), a.Ready(ctx)); err != nil {
			t.Fatal(err)
		}
		for _, err := range []error{
			a.Send(ctx, "b", []byte("hello")), b.Broadcast(ctx, "news", []byte("all")), a.Send(ctx, "a", []byte("note")),
		} {
			if err != nil {
				t.Error(err)
			}
		}
		pause := func() { time.Sleep(5 * time.Second) } // in a bubble
		pause()
		left := b.Leave(ctx)
		pause() // Close would drop the event
		if err := errors.Join(left, b.Close()); err != nil || b.Err() != ErrClosed || a.Err() != nil {
			t.Errorf("%v; Err of the closed one is %v, and of the other %v", err, b.Err(), a.Err())
		}
		pause()
		got := map[string][]string{}
		for range len(calls) {
			name, call, _ := strings.Cut(<-calls, " ")
			got[name] = append(got[name], call)
		}
		want := map[string][]string{
			"a": {"starts as a", "sees a joined", "sees b joined", "gets note from a", "hears all on news from b", "sees b left"},
			"b": {"starts as b", "sees b joined", "sees a joined", "gets hello from a", "sees b left"},
		}
		slices.Sort(got["a"][3:5]) // which of the two is first is not promised
		slices.Sort(want["a"][3:5])
		if !reflect.DeepEqual(got, want) {
			t.Errorf("got %q\nwant %q", got, want)
		}
	})
}

// NotifyStart may start goroutines that use the node at once.
func TestGoroutinesOfNotifyStart(t *testing.T) {
	used := make(chan Member)
	n, err := Start(Config{Bind: "127.0.0.1:0", Delegate: DelegateFuncs{
		Start: func(n *Node) { go func() { used <- n.Local() }() },
	}})
	if err != nil {
		t.Fatal(err)
	}
	defer n.Close()
	if m := <-used; m != n.Local() {
		t.Errorf("it has %+v", m)
	}
}

// Config.Admit may keep its arguments. Those of the Machine point into a
// packet, whose buffer is used again.
func TestAdmitMayKeepItsArguments(t *testing.T) {
	var kept Member
	var token string
	cfg := Config{Admit: func(m Member, with string) error {
		kept, token = m, with
		return nil
	}}
	packet := []byte("nameaddrmetatoken")
	view := unsafe.String(&packet[0], len(packet))
	if err := cfg.admit()(wire.Member{Name: view[:4], Addr: view[4:8], Meta: view[8:12], Token: view[12:]}); err != nil {
		t.Fatal(err)
	}
	clear(packet)
	if want := (Member{Name: "name", Addr: "addr", Meta: "meta"}); kept != want || token != "token" {
		t.Errorf("kept %+v with token %q", kept, token)
	}
}

// The constants have text forms, also in JSON, and no others are accepted.
func TestTextForms(t *testing.T) {
	event := Event{Kind: EventConflict, Member: Member{Name: "a", Addr: "b", State: Suspect, Epoch: 1 << 63}}
	text, err := json.Marshal(event)
	if want := `{"kind":"conflict","member":{"name":"a","addr":"b","state":"suspect","epoch":"9223372036854775808"}}`; string(text) != want || err != nil {
		t.Errorf("%s, %v\nwant %s", text, err, want)
	}
	var back Event
	if err := json.Unmarshal(text, &back); err != nil || back != event {
		t.Errorf("%+v, %v", back, err)
	}
	for _, k := range eventKinds {
		text, err := k.MarshalText()
		var back EventKind
		if err != nil || back.UnmarshalText(text) != nil || back != k || string(text) != k.String() {
			t.Errorf("%v: %q, %v", k, text, err)
		}
	}
	for _, err := range []error{
		new(State).UnmarshalText([]byte("dead")), new(State).UnmarshalText(nil), new(EventKind).UnmarshalText([]byte("EventKind(7)")),
		second(State(0).MarshalText()), second(EventKind(7).MarshalText()),
	} {
		if err == nil || !strings.HasPrefix(err.Error(), "swim: ") {
			t.Errorf("no error, but %v", err)
		}
	}
}

func second[T any](_ T, err error) error { return err }

// manyMembers returns a directory of n members.
func manyMembers(n int) *directory.Directory {
	all := make([]step.Event, n)
	for i := range all {
		all[i] = step.Event{Kind: step.Changed, After: wire.Member{
			Name: fmt.Sprintf("member-%06d", i*7919%n), Addr: "10.0.0.1:7946", Token: "secret", State: wire.State(i*7919%n%4 + 1),
		}}
	}
	d := directory.New(all[0].After, false, func(id step.Identity) *step.Identity { return &id })
	d.Apply(all[1:])
	return d
}

// Members costs one allocation, and All none for a member.
func TestListsAllocateLittle(t *testing.T) {
	all := manyMembers(1000)
	if n := testing.AllocsPerRun(10, func() { list(all.Borrow(), nil) }); n > 1 {
		t.Errorf("Members allocates %v times", n)
	}
	count := 0
	few := testing.AllocsPerRun(10, func() {
		for m := range iterate(all.Borrow, nil) {
			count += len(m.Name)
		}
	})
	if few > 4 {
		t.Errorf("All allocates %v times", few)
	}
	if got := list(all.Borrow(), []State{Failed, Left}); len(got) != 500 || got[0].State != Failed || strings.Contains(fmt.Sprintf("%+v", got), "secret") {
		t.Errorf("%d members, the first %+v", len(got), got[0])
	}
}

func BenchmarkMembers(b *testing.B) {
	for _, size := range []int{100, 10_000} {
		all := manyMembers(size)
		b.Run(fmt.Sprintf("copy/%d", size), func(b *testing.B) {
			b.ReportAllocs()
			members := list(all.Borrow(), states)
			for b.Loop() {
				_ = slices.Clone(members) // to compare with
			}
		})
		b.Run(fmt.Sprintf("Members/%d", size), func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				_ = list(all.Borrow(), states)
			}
		})
		b.Run(fmt.Sprintf("All/%d", size), func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				for m := range iterate(all.Borrow, states) {
					_, _ = io.Discard.Write(unsafe.Slice(unsafe.StringData(m.Name), 1))
				}
			}
		})
	}
}

// Each counter of the node and its Machine is in one field of Stats, and each
// field of Stats has a source.
func TestStatsHaveAllCounters(t *testing.T) {
	filled := make(map[string]bool)
	added := []string{"ClaimsRefused", "MessagesRefused", "LooksDropped"} // to a counter of the node
	for part := range 5 {
		for i := 0; ; i++ {
			from := node.Stats{Counters: new(support.Counters)}
			v := reflect.ValueOf([]any{&from, from.Counters, &from.Machine, &from.Broadcasts, &from.Watches}[part]).Elem()
			if i == v.NumField() {
				break
			}
			switch f := v.Field(i).Addr().Interface().(type) {
			case *atomic.Uint64:
				f.Store(7)
			case *uint64:
				*f = 7
			case *int:
				*f = 7
			case *time.Duration:
				*f = 7
			case *node.Queue:
				f.Len, f.Cap = 7, 7
			case *[Left + 1]int:
				*f = [Left + 1]int{0, 7, 7, 7, 7}
			default:
				continue
			}
			before := len(filled)
			for name, n := range numbers(reflect.ValueOf(stats(from)), "Stats") {
				if n == 7 {
					filled[name] = true
				}
			}
			if name := v.Type().Field(i).Name; len(filled) == before && !slices.Contains(added, name) {
				t.Errorf("%s.%s is not in Stats, or in the place of another", v.Type(), name)
			}
		}
	}
	for name := range numbers(reflect.ValueOf(Stats{}), "Stats") {
		if !filled[name] {
			t.Errorf("nothing fills %s", name)
		}
	}
}

// numbers returns all numbers in v by name.
func numbers(v reflect.Value, name string) map[string]int64 {
	all := make(map[string]int64)
	switch {
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			maps.Copy(all, numbers(v.Field(i), name+"."+v.Type().Field(i).Name))
		}
	case v.CanInt():
		all[name] = v.Int()
	case v.CanUint():
		all[name] = int64(v.Uint())
	}
	return all
}
