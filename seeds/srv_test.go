package seeds

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
)

const (
	recordA    = 1
	recordAAAA = 28
	recordSRV  = 33
)

// zone is a DNS server for one test, with its records by name and type.
type zone struct {
	mu      sync.Mutex
	records map[string]map[uint16][][]byte
	asked   chan struct{} // has a token after the first query
}

func (z *zone) set(name string, kind uint16, data ...[]byte) {
	z.mu.Lock()
	defer z.mu.Unlock()
	if z.records == nil {
		z.records = make(map[string]map[uint16][][]byte)
	}
	if z.records[name] == nil {
		z.records[name] = make(map[uint16][][]byte)
	}
	z.records[name][kind] = data
}

func ip(s string) []byte { return netip.MustParseAddr(s).AsSlice() }

// record is the data of an SRV record.
func record(priority, port uint16, target string) []byte {
	data := binary.BigEndian.AppendUint16(nil, priority)
	data = binary.BigEndian.AppendUint16(data, 1)
	data = binary.BigEndian.AppendUint16(data, port)
	for label := range strings.SplitSeq(target, ".") {
		data = append(append(data, byte(len(label))), label...)
	}
	return append(data, 0)
}

// resolver starts the server and returns a resolver that uses only this one.
func (z *zone) resolver(t *testing.T) *net.Resolver {
	z.asked = make(chan struct{}, 1)
	server, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Close() })
	go func() {
		query := make([]byte, 1500)
		for {
			n, from, err := server.ReadFrom(query)
			if err != nil {
				return
			}
			if bytes.Contains(query[:n], []byte("silent")) {
				continue
			}
			_, _ = server.WriteTo(z.answer(query[:n]), from)
			select {
			case z.asked <- struct{}{}:
			default:
			}
		}
	}()
	return &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "udp", server.LocalAddr().String())
	}}
}

// answer answers a query with one question (RFC 1035, 4.1).
func (z *zone) answer(query []byte) []byte {
	z.mu.Lock()
	defer z.mu.Unlock()
	var labels []string
	end := 12
	for query[end] != 0 {
		next := end + 1 + int(query[end])
		labels = append(labels, string(query[end+1:next]))
		end = next
	}
	kind := binary.BigEndian.Uint16(query[end+1:])
	known, ok := z.records[strings.Join(labels, ".")]

	reply := append([]byte{query[0], query[1], 0x81, 0x80, 0, 1, 0, 0, 0, 0, 0, 0}, query[12:end+5]...)
	if !ok {
		reply[3] |= 3 // there is no such name
		return reply
	}
	binary.BigEndian.PutUint16(reply[6:], uint16(len(known[kind])))
	for _, data := range known[kind] {
		reply = append(reply, 0xc0, 12) // the name in the question
		reply = binary.BigEndian.AppendUint16(reply, kind)
		reply = append(reply, 0, 1, 0, 0, 0, 0)
		reply = binary.BigEndian.AppendUint16(reply, uint16(len(data)))
		reply = append(reply, data...)
	}
	return reply
}

func TestSRVSeeds(t *testing.T) {
	z := new(zone)
	resolver := z.resolver(t)
	z.set("one.test", recordA, ip("127.0.0.1"))
	z.set("two.test", recordA, ip("127.0.0.2"), ip("127.0.0.3"))
	z.set("_swim._udp.test", recordSRV, record(2, 102, "two.test"), record(1, 101, "one.test"), record(3, 103, "none.test"))
	z.set("_gone._udp.test", recordSRV, record(1, 1, "none.test"))
	for name, want := range map[string][]string{
		"_swim._udp.test.": {"127.0.0.1:101", "127.0.0.2:102", "127.0.0.3:102"},
		"_gone._udp.test.": nil,
		"_none._udp.test.": nil,
	} {
		got, err := srv(name, resolver)(t.Context())
		if !slices.Equal(got, want) || (err == nil) != (want != nil) {
			t.Errorf("%s: %q, %v, want %q", name, got, err, want)
		}
	}
}

// A name is looked up each time, so a node finds members that were started later.
func TestSRVIsLookedUpAgain(t *testing.T) {
	z := new(zone)
	resolver := z.resolver(t)
	start := func(cfg swim.Config) *swim.Node {
		node, err := swim.Start(cfg)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = node.Close() })
		return node
	}
	first := start(swim.Config{Name: "first", Bind: "127.0.0.1:0"})
	addr := netip.MustParseAddrPort(first.Local().Addr)
	second := start(swim.Config{
		Name: "second", Bind: "127.0.0.1:0", Discover: srv("_swim._udp.test.", resolver),
		Timing: swim.Timing{SeedInterval: 50 * time.Millisecond},
	})
	<-z.asked
	z.set("first.test", recordA, addr.Addr().AsSlice())
	z.set("_swim._udp.test", recordSRV, record(1, addr.Port(), "first.test"))
	for e := range second.Events(t.Context()) {
		if e.Member.Name == "first" {
			return
		}
	}
	t.Error("it has not found the first")
}

func TestSilentTargetLeavesTheOthers(t *testing.T) {
	testenv.Slow(t)
	z := new(zone)
	z.set("_swim._udp.test", recordSRV, record(1, 1, "silent.test"), record(2, 2, "good.test"))
	z.set("good.test", recordA, ip("127.0.0.1"))
	ctx, cancel := context.WithTimeout(t.Context(), 6*time.Second)
	defer cancel()
	got, err := srv("_swim._udp.test.", z.resolver(t))(ctx)
	if !slices.Equal(got, []string{"127.0.0.1:2"}) || err != nil || ctx.Err() != nil {
		t.Errorf("%q, %v; the context: %v", got, err, ctx.Err())
	}
}

// Without its final dot, a name goes through the search list.
func TestTargetsAreAbsolute(t *testing.T) {
	z := new(zone)
	z.set("_swim._udp.test", recordSRV, record(1, 1, "none.test"))
	_, err := srv("_swim._udp.test.", z.resolver(t))(t.Context())
	if e, ok := errors.AsType[*net.DNSError](err); !ok || e.Name != "none.test." {
		t.Error(err)
	}
}
