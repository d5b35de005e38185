package scenario

import (
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// How is the way in which members go.
type How uint8

const (
	// Killed processes end without a word. Their ports refuse connections.
	Killed How = iota
	// HostGone is a loss of power: nothing responds at the address.
	HostGone
	// Stopped processes are frozen, as by SIGSTOP: the kernel still accepts
	// their connections, and nothing responds.
	Stopped
	// Left members call Leave, all at the same time.
	Left
	// Restarted processes are killed and start again at the same address. They
	// have no seeds: the other members know where they are.
	Restarted
	// Moved processes start again on another host, with seeds, while their old
	// host is gone.
	Moved
)

// Network is the fault of the network. It begins shortly before the members go,
// and stays until the end.
type Network uint8

const (
	// Sound networks only have delays.
	Sound Network = iota
	// Lossy networks lose a fifth of the packets.
	Lossy
	// PacketsBlocked is a firewall that drops UDP.
	PacketsBlocked
	// StreamsBlocked is a firewall that drops TCP.
	StreamsBlocked
	// OneWay networks let pairs of members send in one direction only: the first
	// and the last, the second and the last but one, and so on. The last members
	// go, so two that stay are only a pair if others can relay between them.
	OneWay
	// NoRoute is as if pairs of members had no route to each other, and none
	// led to the members that are gone: sending fails at once.
	NoRoute
)

// names are those in a [Case]'s text, and the words for people.
var (
	hows     = []string{"killed", "host-gone", "stopped", "left", "restarted", "moved"}
	networks = []string{"sound", "lossy", "udp-blocked", "tcp-blocked", "one-way", "no-route"}

	howWords = []string{
		"killed", "host gone", "stopped", "left", "restarted at once", "restarted elsewhere",
	}
	networkWords = []string{
		"sound", "loses a fifth", "UDP blocked", "TCP blocked", "one way", "no route",
	}
)

func (h How) String() string     { return howWords[h] }
func (n Network) String() string { return networkWords[n] }

// Sizes are the numbers of members in the matrix.
var Sizes = []int{2, 3, 5, 10, 32, 100}

// Case is a cell of the fault matrix: some members go while the network has a
// fault. The others have to agree, to become ready, to take in a new member, to
// receive a broadcast and to leave. No running member may be declared failed.
type Case struct {
	How     How
	Network Network
	Members int // at the start
	Gone    int // of them, at least 1 and less than Members
	// Seed decides the moments, the packets lost, and the choices of the nodes.
	Seed uint64
}

// String returns the text that [ParseCase] reads, such as "killed/sound/10/5/1" for
// 5 of 10 members and the seed 1.
func (c Case) String() string {
	return fmt.Sprintf("%s/%s/%d/%d/%d", hows[c.How], networks[c.Network], c.Members, c.Gone, c.Seed)
}

// ParseCase returns the case that String has written.
func ParseCase(text string) (Case, error) {
	parts := strings.Split(text, "/")
	if len(parts) != 5 {
		return Case{}, fmt.Errorf(`case %q: want how/network/members/gone/seed, such as "killed/sound/10/5/1"`, text)
	}
	how, network := slices.Index(hows, parts[0]), slices.Index(networks, parts[1])
	if how < 0 || network < 0 {
		return Case{}, fmt.Errorf("case %q: want one of %v, and one of %v", text, hows, networks)
	}
	members, err1 := strconv.Atoi(parts[2])
	gone, err2 := strconv.Atoi(parts[3])
	seed, err3 := strconv.ParseUint(parts[4], 10, 64)
	if err1 != nil || err2 != nil || err3 != nil || gone < 1 || gone >= members {
		return Case{}, fmt.Errorf("case %q: want three numbers, of which the second is from 1 to less than the first", text)
	}
	return Case{How(how), Network(network), members, gone, seed}, nil
}

// Matrix returns all cases with a seed: each way to go, on each network, for
// each size, and for one, half, all but two and all but one of the members.
func Matrix(seed uint64) []Case {
	var all []Case
	for how := range hows {
		for network := range networks {
			for _, members := range Sizes {
				gone := []int{1, members / 2, members - 2, members - 1}
				slices.Sort(gone)
				for _, n := range slices.Compact(gone) {
					if n > 0 {
						all = append(all, Case{How(how), Network(network), members, n, seed})
					}
				}
			}
		}
	}
	return all
}

// plan returns the plan of a case. Its clock stands still while a step waits, so
// all steps after the members have gone have the same time.
func (c Case) plan() string {
	rng := rand.New(rand.NewPCG(c.Seed, uint64(crc32.ChecksumIEEE([]byte(c.String())))))
	text := fmt.Sprintf("seed=%d nodes=%d places=%d", rng.Uint32(), c.Members, c.Members+1)
	at := time.Duration(rng.IntN(20_000)) * time.Millisecond
	add := func(format string, args ...any) { text += fmt.Sprintf("; %v ", at) + fmt.Sprintf(format, args...) }
	stay, late, paired := c.Members-c.Gone, c.Members, c.Network >= OneWay
	gone, running := fmt.Sprint(stay, "-", late-1), sequence(stay)
	if c.How >= Restarted {
		running = sequence(c.Members)
	}
	wait := time.Duration(1+rng.IntN(5_000)) * time.Millisecond
	if fault, ok := map[Network]string{Lossy: "loss n=20", PacketsBlocked: "no-packets", StreamsBlocked: "no-streams"}[c.Network]; ok {
		add("%s a=0- b=0- for=10s", fault)
	}
	for a, b := 0, late-1; paired && a < b; a, b = a+1, b-1 {
		lasts := 10 * time.Second
		if c.How == Moved && b >= stay { // the fault belongs to the old host
			lasts = wait
		}
		if c.Network == OneWay {
			add("one-way a=%d b=%d for=%v", a, b, lasts)
		} else {
			add("no-route a=%d,%d b=%[1]d,%[2]d for=%v", a, b, lasts)
		}
	}

	at += wait
	leave := func(places string, mayBeUnconfirmed bool) {
		add("leave a=%s", places)
		add("await a=%s for=5s every=10ms open=0 errors=0", places)
		if !mayBeUnconfirmed {
			add("expect a=%s unconfirmed=0", places)
		}
	}
	switch {
	case c.How == Killed || c.How == Restarted:
		add("kill a=%s", gone)
	case c.How == Stopped:
		add("pause a=%s for=5s", gone)
	case c.How == Left: // the only member that stays may be unable to confirm
		leave(gone, paired && (c.Members == 2 || c.Gone > 1))
	case c.Network == NoRoute:
		add("unplug a=%s", gone)
	default:
		add("vanish a=%s", gone)
	}
	switch {
	case c.How == Restarted:
		add("start-without-seeds a=%s", gone)
	case c.How == Moved:
		add("start-moved a=%s b=0-%d", gone, stay-1)
	case c.Network == NoRoute:
		add("no-route a=0- b=%s for=5s", gone)
	}

	// A member that is left alone cannot tell silence from being cut off, unless
	// the ports of the others refuse connections.
	alone := len(running) == 1
	silent := alone && (c.How != Killed || c.Network > PacketsBlocked)
	agree := func(slowly bool) {
		limit := 30 * time.Second
		if slowly || c.Network > Lossy {
			limit = time.Minute
		}
		add("await a=%s for=%v agreed", formatPlaces(running), limit)
		add("expect a=%s missed-leaves=0", formatPlaces(running))
	}
	some := func(n int) string {
		rng.Shuffle(len(running), func(i, j int) { running[i], running[j] = running[j], running[i] })
		defer slices.Sort(running)
		return formatPlaces(slices.Sorted(slices.Values(running[:min(n, len(running))])))
	}
	through := "0"
	// Two members that are cut from each other only agree through a third.
	if c.Members > 2 || !paired || c.How != Restarted {
		agree(silent)
		switch asked := some(maxSeeds); {
		case alone && c.How == Left:
			add("expect a=0 ready+Stats.Isolated=1")
		case alone:
			add("expect a=0 ready=0")
		default:
			add("ready a=%s; %v await a=%[1]s for=10s open=0 errors=0", asked, at)
			add("await a=%s for=10s ready", asked)
		}
		through = some(1)
	}
	add("start-without-seeds a=%d; %v join a=%[1]d b=%[3]s", late, at, through)
	add("await a=%d for=10s every=10ms open=0 errors=0", late)
	running = append(running, late)
	agree(false)
	add("ready a=%d; %v await a=%[1]d for=10s open=0 errors=0", late, at)

	i := rng.IntN(len(running))
	one := running[i]
	running = slices.Delete(running, i, i+1)
	add("broadcast a=%d; %v await a=%s for=10s heard=1", one, at, formatPlaces(running))
	// The new member may have heard of some that went in silence. Then it is
	// alone in turn, and cannot tell whether they would confirm.
	leave(strconv.Itoa(one), paired && c.Members == 2)
	agree(silent)
	// The others exit as soon as their Leave returns. Without streams, the last
	// one cannot tell that from silence.
	leave(formatPlaces(running), silent || paired && c.Members == 2 || c.Network >= StreamsBlocked && len(running) > 1)
	all := formatPlaces(slices.Sorted(slices.Values(append(running, one))))
	add("expect a=%s b=%[1]s false-failures=0", all)
	add("kill a=0-") // the stopped processes
	return text
}

// Result is how a [Case] went.
type Result struct {
	// Agreed is the time until all members that run saw exactly each other.
	Agreed time.Duration
	// Ready, Join and Leave are the times of the slowest calls, and Broadcast is
	// the time until all others had the payload.
	Ready, Join, Leave, Broadcast time.Duration
	// Problems are broken promises. A case without any has passed.
	Problems []string
}

// Run runs the plan of a case with all checkers. Only one can run at a time.
// log receives all that happens, and may be nil.
func (c Case) Run(t *testing.T, log func(format string, args ...any)) (result Result) {
	p, err := parse(c.plan())
	if err != nil {
		t.Fatal(err)
	}
	h := execute(t, p, options{log: log})
	for _, b := range check(h) {
		result.Problems = append(result.Problems, b.String())
	}
	waited := func(condition string) time.Duration {
		return h.waited[&p.steps[slices.IndexFunc(p.steps, func(s step) bool { return strings.HasSuffix(s.String(), condition) })]]
	}
	result.Agreed, result.Broadcast = waited("agreed"), waited("heard=1")
	for method, slowest := range map[string]*time.Duration{"Ready": &result.Ready, "Join": &result.Join, "Leave": &result.Leave} {
		for _, c := range h.callsOf(method) {
			*slowest = max(*slowest, min(c.span.to, h.end)-c.from)
		}
	}
	return result
}
