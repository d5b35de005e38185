package swimtest

import (
	"fmt"
	"iter"
	"reflect"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// fieldSamples yields each field alone, and all fields but each, in each kind
// of message and each state.
func fieldSamples(yield func(*wire.Message) bool) {
	fields := messageFields()
	full := fullMessage(fields)
	shapes := []*wire.Message{leastMessage(protocol.Ping), full}
	for _, f := range fields {
		shapes = append(shapes, f.with(leastMessage(protocol.Ping), f.typical()))
		if !f.required {
			shapes = append(shapes, f.with(full, reflect.Zero(f.typ)))
		}
	}
	for _, m := range shapes {
		for _, kind := range kinds() {
			for _, state := range states[:max(1, len(states)*len(m.Updates))] {
				if !yield(variant(m, kind, state)) {
					return
				}
			}
		}
	}
}

// valueSamples yields each value of each field, alone and among all others.
// Those of an update come in each state. The kinds take turns.
func valueSamples(yield func(*wire.Message) bool) {
	fields, kinds, turn := messageFields(), kinds(), 0
	full := fullMessage(fields)
	for _, f := range fields {
		for _, value := range f.values() {
			turn++
			kind := kinds[turn%len(kinds)]
			if !yield(f.with(variant(full, kind, states[turn%len(states)]), value)) {
				return
			}
			for i, state := range states {
				alone := leastMessage(kind)
				if f.inUpdate() {
					alone.Updates = []wire.Update{leastUpdate(state)}
				}
				if f.set(alone, value); (i == 0 || f.inUpdate()) && !yield(alone) {
					return
				}
			}
		}
	}
}

// mixedSamples yields messages with random subsets of fields, and random
// values. Half of them repeat a value in the fields that can hold it: a codec
// may leave out a name that equals that of the sender.
func mixedSamples(yield func(*wire.Message) bool) {
	fields, rng := messageFields(), seeded(1)
	values := make([][]reflect.Value, len(fields))
	for i, f := range fields {
		values[i] = f.values()
	}
	mixed := func(repeats bool) *wire.Message {
		m, share := leastMessage(protocol.Ping), rng.Float64()
		for i, f := range fields {
			value := values[i][rng.IntN(len(values[i]))]
			switch {
			case f.name != "Kind" && rng.Float64() > share:
				continue
			case repeats && !f.isNumber():
				value = reflect.ValueOf("s")
			case repeats && f.most == 0:
				value = reflect.ValueOf(7)
			}
			f.set(m, value)
		}
		return m
	}
	for i := range 1000 {
		m := mixed(i%2 == 0)
		for range i % 3 { // an element must not inherit from the one before
			more := mixed(i%2 == 0)
			m.Updates, m.Broadcasts = append(m.Updates, more.Updates...), append(m.Broadcasts, more.Broadcasts...)
		}
		if !yield(m) {
			return
		}
	}
}

// listed returns a message with lists of the given lengths, in no order. Their
// elements differ, except that the second equals the first and the last.
func listed(updates, broadcasts int) *wire.Message {
	m := leastMessage(protocol.Sync)
	id := func(i, n int) uint32 {
		if i == 1 || i == n-1 && n > 3 {
			i = 0
		}
		return uint32(i+1) * 2654435761
	}
	m.Updates, m.Broadcasts = make([]wire.Update, updates), make([]wire.Broadcast, broadcasts)
	for i := range m.Updates {
		n := id(i, updates)
		m.Updates[i] = leastUpdate(states[n>>30])
		m.Updates[i].Name, m.Updates[i].Incarnation = fmt.Sprint(n%99991), n%100
	}
	for i := range m.Broadcasts {
		n := id(i, broadcasts)
		m.Broadcasts[i] = wire.Broadcast{Origin: fmt.Sprint(n % 7), Seq: uint64(n), Channel: "c"}
	}
	return m
}

func listSamples(yield func(*wire.Message) bool) {
	for n := range 301 {
		if (n < 8 || crossing(n)) && !(yield(listed(n, 0)) && yield(listed(0, n)) && yield(listed(n, n))) {
			return
		}
	}
}

// largeSamples yields the long values of each field, and the longest lists.
func largeSamples(yield func(*wire.Message) bool) {
	for _, f := range messageFields() {
		if f.isNumber() {
			continue
		}
		for _, n := range []int{1<<14 - 1, 1 << 14, 1<<15 - 1, 1<<16 - 1, 1 << 16, 1<<16 + 1, f.maxBytes()} {
			if n <= f.maxBytes() && !yield(f.with(leastMessage(protocol.Fetched), reflect.ValueOf(f.ofLength(n)))) {
				return
			}
		}
	}
	zeros := leastMessage(protocol.User) // a codec that compresses has to expand them
	zeros.Payload = make([]byte, 100_000)
	_ = yield(zeros) && yield(listed(0, wire.MaxBroadcasts)) && yield(listed(wire.MaxUpdates, 0))
}

// allOf yields the messages of several sequences.
func allOf(all ...iter.Seq[*wire.Message]) iter.Seq[*wire.Message] {
	return func(yield func(*wire.Message) bool) {
		for _, samples := range all {
			for m := range samples {
				if !yield(m) {
					return
				}
			}
		}
	}
}
