package interop

import (
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/transport"
)

// ordeal does random things to a troop.
type ordeal struct {
	*troop
	random *rand.Rand
	// running has the nodes by the number of their address, and names the
	// name of each process.
	running map[int]*swim.Node
	names   map[int]string
	ended   []string // the names of those that were killed, or left
	cut     bool     // it has partitions
}

func (o *ordeal) pick() int {
	all := slices.Sorted(maps.Keys(o.running))
	return all[o.random.IntN(len(all))]
}

func (o *ordeal) sleep(choices ...time.Duration) {
	time.Sleep(time.Duration(o.random.Int64N(int64(choices[o.random.IntN(len(choices))]))))
}

func (o *ordeal) note(format string, args ...any) {
	o.Logf(time.Now().Format("04:05.000 ")+format, args...)
}

// end ends the process at an address.
func (o *ordeal) end(i int, leave bool) {
	o.note("%s at %d ends, leave %v", o.names[i], i, leave)
	if leave {
		_ = o.running[i].Leave(o.Context())
	}
	_ = o.running[i].Close()
	delete(o.running, i)
	o.ended = append(o.ended, o.names[i])
}

// begin starts a process, and joins it.
func (o *ordeal) begin(i int, name string) {
	o.names[i] = name
	node := o.start(i, fmt.Sprint(o.random.IntN(3)))
	// A node whose only seed ends before it has told others stays alone.
	seeds := slices.Sorted(maps.Keys(o.running))
	if o.disagreement() == "" {
		seeds = []int{o.pick()}
	}
	o.note("%s at %d joins %d", name, i, seeds)
	for _, seed := range seeds {
		for node.Join(o.Context(), troopAddr(seed)) != nil {
			time.Sleep(time.Second)
		}
	}
	o.running[i] = node
}

func (o *ordeal) step() {
	const ms, s = time.Millisecond, time.Second
	i, unused := o.pick(), len(o.names)
	switch kind := o.random.IntN(8); {
	case kind < 5:
		o.end(i, o.random.IntN(3) == 0)
		o.sleep(ms, 200*ms, 5*s, 50*s)
		switch kind {
		case 0:
			o.begin(unused, o.names[i])
		case 1:
			o.begin(i, fmt.Sprint("m", len(o.ended)))
		case 2:
			o.begin(unused, fmt.Sprint("m", len(o.ended)))
		default:
			o.begin(i, o.names[i])
		}
	case kind == 5:
		o.note("meta %d", i)
		_ = o.running[i].SetMeta(fmt.Sprint(o.random.Int()))
	case o.cut:
		var sides [2][]string
		for j := range unused {
			side := o.random.IntN(2)
			sides[side] = append(sides[side], troopAddr(j))
		}
		o.note("cut %v", sides)
		o.network.Partition(sides[0], sides[1])
		o.sleep(3*s, 20*s, 120*s)
		o.network.Heal()
		o.note("healed")
	}
	o.sleep(ms, 200*ms, 5*s)
}

// disagreement returns a difference between a view and the truth, or "".
func (o *ordeal) disagreement() string {
	for _, n := range o.running {
		for _, other := range o.running {
			want := other.Local()
			if m, _ := n.Member(want.Name); m.State != swim.Alive || m.Addr != want.Addr || m.Meta != want.Meta {
				return fmt.Sprintf("%s has %+v for %+v", n.Local().Name, m, want)
			}
		}
		if len(n.Members()) != len(o.running) {
			return fmt.Sprintf("%s lists %v", n.Local().Name, n.Members())
		}
	}
	return ""
}

// newOrdeal starts a cluster whose kind the bits of the seed choose.
func newOrdeal(t *testing.T, seed uint64) *ordeal {
	cut, mixed, watchAll, lossy, sealed := seed&1 != 0, seed&2 != 0, seed&4 != 0, seed&8 != 0, seed&16 != 0
	o := &ordeal{random: rand.New(rand.NewPCG(seed, 0)), running: map[int]*swim.Node{}, names: map[int]string{}, cut: cut}
	for i := range 2 + o.random.IntN(7) {
		o.names[i] = fmt.Sprint("n", i)
	}
	o.troop = newTroop(t, len(o.names), func(i int, m *transport.Memory, c *Config, s *swim.Config) {
		s.Name, s.Logger, c.WatchAll = o.names[i], slog.New(slog.DiscardHandler), watchAll
		if mixed {
			oddStrangers(i, m, c, s)
		} else if sealed {
			c.Label, c.Keys = "blue", [][]byte{[]byte("0123456789abcdef")}
		}
	})
	maps.Insert(o.running, slices.All(o.nodes))
	if lossy {
		o.network.SetFaults(transport.Faults{MinDelay: time.Millisecond, MaxDelay: 5 * time.Millisecond, Loss: 0.03})
	}
	return o
}

func TestRandomHistories(t *testing.T) {
	for _, seed := range testenv.Seeds(16, 300) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			testenv.Virtual(t, func(t *testing.T) {
				o := newOrdeal(t, seed)
				for range 8 {
					o.step()
				}
				// News of a process that has ended may still be on its way.
				for began, agreed := time.Now(), 0; agreed < 30; agreed++ {
					if d := o.disagreement(); d != "" {
						if agreed = 0; time.Since(began) > 3*time.Minute {
							t.Fatal(d)
						}
					}
					time.Sleep(time.Second)
				}
				if !o.cut {
					o.wantFailed(o.ended...)
				}
			})
		})
	}
}
