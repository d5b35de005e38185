package swimtest

import (
	"slices"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/disseminator"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/wire"
)

func TestGoodDisseminator(t *testing.T) {
	testenv.Long(t)
	TestDisseminator(t, func() swim.Disseminator { return new(faultyDisseminator) })
}

// faultyDisseminator is a Piggyback except for the given methods.
type faultyDisseminator struct {
	disseminator.Piggyback
	add      func(p *disseminator.Piggyback, u wire.Update)
	fill     func(p *disseminator.Piggyback, dst []wire.Update, room wire.Room) []wire.Update
	forget   func(p *disseminator.Piggyback, name string)
	len      func(p *disseminator.Piggyback) int
	validate error
}

func (s *faultyDisseminator) Add(u wire.Update) {
	if s.add != nil {
		s.add(&s.Piggyback, u)
		return
	}
	s.Piggyback.Add(u)
}

func (s *faultyDisseminator) Fill(dst []wire.Update, room wire.Room) []wire.Update {
	if s.fill != nil {
		return s.fill(&s.Piggyback, dst, room)
	}
	return s.Piggyback.Fill(dst, room)
}

func (s *faultyDisseminator) Forget(name string) {
	if s.forget != nil {
		s.forget(&s.Piggyback, name)
		return
	}
	s.Piggyback.Forget(name)
}

func (s *faultyDisseminator) Len() int {
	if s.len != nil {
		return s.len(&s.Piggyback)
	}
	return s.Piggyback.Len()
}

func (s *faultyDisseminator) Validate() error { return s.validate }

// endless is a Piggyback with a very high limit.
func endless() swim.Disseminator {
	return &faultyDisseminator{Piggyback: disseminator.Piggyback{Max: 1 << 30}}
}

func TestBrokenDisseminators(t *testing.T) {
	testenv.Long(t)
	like := func(s func() swim.Disseminator) func(*testing.T) func() swim.Disseminator { return always(s) }
	catches(t, disseminatorSentences, false, slices.Concat(subtleDisseminators(), []broken[func() swim.Disseminator]{
		{
			fault: "tokens are dropped", sentence: "Add queues an update",
			bind: like(func() swim.Disseminator {
				return &faultyDisseminator{add: func(p *disseminator.Piggyback, u wire.Update) { u.Token = ""; p.Add(u) }}
			}),
		},
		{
			fault: "the first update about a member is kept", sentence: "Add drops superseded updates",
			also: []string{"Add keeps updates of several accusers", "Fill counts each update as sent once", "Members that dst has an update about are skipped", "Len returns the number of updates"},
			bind: like(func() swim.Disseminator {
				known := make(map[string]bool)
				return &faultyDisseminator{
					add: func(p *disseminator.Piggyback, u wire.Update) {
						if !known[u.Name] {
							p.Add(u)
						}
						known[u.Name] = true
					},
					forget: func(p *disseminator.Piggyback, name string) { known[name] = false; p.Forget(name) },
				}
			}),
		},
		{
			fault: "one accuser replaces another", sentence: "Add keeps updates of several accusers",
			also: []string{"Add ignores an update that a queued one supersedes", "Fill counts each update as sent once", "Members that dst has an update about are skipped", "Len returns the number of updates"},
			bind: like(func() swim.Disseminator {
				return &faultyDisseminator{add: func(p *disseminator.Piggyback, u wire.Update) {
					if u.From != "" {
						p.Forget(u.Name)
					}
					p.Add(u)
				}}
			}),
		},
		{
			fault: "the last update replaces all others", sentence: "Add ignores an update that a queued one supersedes",
			bind: like(func() swim.Disseminator {
				last := make(map[string]wire.Member)
				return &faultyDisseminator{add: func(p *disseminator.Piggyback, u wire.Update) {
					if last[u.Name] != u.Member {
						p.Forget(u.Name)
					}
					last[u.Name] = u.Member
					p.Add(u)
				}}
			}),
		},
		{
			fault: "outdated updates are sent as well", sentence: "Add ignores an update that a queued one supersedes",
			bind: like(besideNews),
		},
		{
			fault: "nothing is sent while the first update is too large", sentence: "An update that does not fit is skipped",
			bind: like(func() swim.Disseminator { return holdsUp(func(first, _ *wire.Update) *wire.Update { return first }) }),
		},
		{
			fault: "nothing is sent while the last update is too large", sentence: "An update that does not fit is skipped",
			bind: like(func() swim.Disseminator { return holdsUp(func(_, last *wire.Update) *wire.Update { return last }) }),
		},
		{
			fault: "an update that is too large is dropped", sentence: "An update that does not fit is skipped",
			bind: like(func() swim.Disseminator {
				var names []wire.Update
				return &faultyDisseminator{
					add: func(p *disseminator.Piggyback, u wire.Update) {
						names = append(names, alive(u.Name, 1))
						p.Add(u)
					},
					fill: func(p *disseminator.Piggyback, dst []wire.Update, room wire.Room) []wire.Update {
						for i := range names {
							if room.Size(&names[i]) > room.Bytes {
								p.Forget(names[i].Name)
							}
						}
						return p.Fill(dst, room)
					},
				}
			}),
		},
		{
			fault: "Fill overwrites dst", sentence: "Fill appends to dst",
			bind: like(func() swim.Disseminator {
				return &faultyDisseminator{fill: func(p *disseminator.Piggyback, dst []wire.Update, room wire.Room) []wire.Update {
					if len(dst) > 1 {
						return append(dst[:0], p.Fill(dst, room)[1:]...)
					}
					return p.Fill(dst, room)
				}}
			}),
		},
		{
			fault: "a packet is a byte too large", sentence: "Updates fit into the room",
			bind: like(func() swim.Disseminator {
				return &faultyDisseminator{fill: func(p *disseminator.Piggyback, dst []wire.Update, room wire.Room) []wire.Update {
					room.Bytes++
					return p.Fill(dst, room)
				}}
			}),
		},
		{
			fault: "an update is sent once too often", sentence: "Fill counts each update as sent once",
			bind: like(func() swim.Disseminator {
				return &faultyDisseminator{fill: func(p *disseminator.Piggyback, dst []wire.Update, room wire.Room) []wire.Update {
					if room.Limit > 0 {
						room.Limit++
					}
					return p.Fill(dst, room)
				}}
			}),
		},
		{
			fault: "a packet has an update twice", sentence: "Fill counts each update as sent once",
			bind: like(func() swim.Disseminator {
				return &faultyDisseminator{fill: func(p *disseminator.Piggyback, dst []wire.Update, room wire.Room) []wire.Update {
					got := p.Fill(dst, room)
					if room.Limit == 3 && len(got) > 1 {
						got = append(got, got[1])
					}
					return got
				}}
			}),
		},
		{
			fault: "dst is ignored", sentence: "Members that dst has an update about are skipped",
			bind: like(func() swim.Disseminator {
				return &faultyDisseminator{fill: func(p *disseminator.Piggyback, dst []wire.Update, room wire.Room) []wire.Update {
					return append(dst, p.Fill(nil, room)...)
				}}
			}),
		},
		{
			fault: "skipped updates count as sent", sentence: "Members that dst has an update about are skipped",
			bind: like(func() swim.Disseminator {
				return &faultyDisseminator{fill: func(p *disseminator.Piggyback, dst []wire.Update, room wire.Room) []wire.Update {
					for _, u := range dst {
						p.Forget(u.Name)
					}
					return p.Fill(dst, room)
				}}
			}),
		},
		{
			fault: "a Limit below 1 is taken as 1", sentence: "A Limit below 1 sends nothing",
			bind: like(func() swim.Disseminator {
				return &faultyDisseminator{fill: func(p *disseminator.Piggyback, dst []wire.Update, room wire.Room) []wire.Update {
					room.Limit = max(room.Limit, 1)
					return p.Fill(dst, room)
				}}
			}),
		},
		{
			fault: "Forget does nothing", sentence: "Forget drops all updates about a member",
			bind: like(func() swim.Disseminator {
				return &faultyDisseminator{forget: func(*disseminator.Piggyback, string) {}}
			}),
		},
		{
			fault: "Len counts members", sentence: "Len returns the number of updates",
			bind: like(func() swim.Disseminator {
				return &faultyDisseminator{len: func(p *disseminator.Piggyback) int { return min(p.Len(), 2) }}
			}),
		},
		{
			fault: "no update is dropped", sentence: "Memory is bounded",
			bind: like(endless),
		},
		{
			fault: "dropped updates stay in memory", sentence: "Memory is bounded",
			bind: like(func() swim.Disseminator {
				var all []wire.Update
				return &faultyDisseminator{add: func(p *disseminator.Piggyback, u wire.Update) { all = append(all, u); p.Add(u) }}
			}),
		},
		{
			fault: "Forget sleeps", sentence: "No method blocks",
			bind: like(func() swim.Disseminator {
				return &faultyDisseminator{forget: func(p *disseminator.Piggyback, name string) {
					time.Sleep(time.Nanosecond)
					p.Forget(name)
				}}
			}),
		},
		{
			fault: "it is invalid", sentence: "Validate accepts a valid layer",
			bind: like(func() swim.Disseminator { return &faultyDisseminator{validate: errBroken} }),
		},
	}))
}

// besideNews is a Piggyback with a second one for outdated updates.
func besideNews() swim.Disseminator {
	var old disseminator.Piggyback
	newest := make(map[string]wire.Member)
	return &faultyDisseminator{
		add: func(p *disseminator.Piggyback, u wire.Update) {
			if n, known := newest[u.Name]; known && wire.Supersedes(&n, &u.Member) {
				old.Add(u)
				return
			}
			newest[u.Name] = u.Member
			p.Add(u)
		},
		fill: func(p *disseminator.Piggyback, dst []wire.Update, room wire.Room) []wire.Update {
			return append(p.Fill(dst, room), old.Fill(dst, room)[len(dst):]...)
		},
		forget: func(p *disseminator.Piggyback, name string) {
			delete(newest, name)
			old.Forget(name)
			p.Forget(name)
		},
	}
}

// holdsUp is a Piggyback that sends nothing until one of two updates fits.
func holdsUp(which func(first, last *wire.Update) *wire.Update) swim.Disseminator {
	var all []wire.Update
	return &faultyDisseminator{
		add: func(p *disseminator.Piggyback, u wire.Update) { all = append(all, alive(u.Name, 1)); p.Add(u) },
		fill: func(p *disseminator.Piggyback, dst []wire.Update, room wire.Room) []wire.Update {
			if len(all) == 2 && room.Size(which(&all[0], &all[1])) > room.Bytes {
				return dst
			}
			return p.Fill(dst, room)
		},
	}
}
