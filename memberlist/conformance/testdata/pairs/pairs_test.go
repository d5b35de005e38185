// Package pairs gives the same calls to both implementations, and expects the same
// results. It needs both, so it is compiled with memberlist.mod, by
// TestBothReturnTheSame of the folder above.
package pairs

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net"
	"reflect"
	"slices"
	"strings"
	"testing"

	theirs "github.com/hashicorp/memberlist"
	ours "github.com/swim-go/swim/memberlist"
)

// compare fails if the two results differ.
func compare(t *testing.T, what string, theirs, ours any) {
	t.Helper()
	if a, b := fmt.Sprintf("%v", theirs), fmt.Sprintf("%v", ours); a != b {
		t.Errorf("%s: memberlist returns\n%s\nand swim\n%s", what, a, b)
	}
}

// failed reports whether there is an error. The texts may differ.
func failed(err error) bool { return err != nil }

func TestPresets(t *testing.T) {
	for name, pair := range map[string][2]any{
		"LAN":   {*theirs.DefaultLANConfig(), *ours.DefaultLANConfig()},
		"WAN":   {*theirs.DefaultWANConfig(), *ours.DefaultWANConfig()},
		"local": {*theirs.DefaultLocalConfig(), *ours.DefaultLocalConfig()},
	} {
		a, b := reflect.ValueOf(pair[0]), reflect.ValueOf(pair[1])
		for i := range a.NumField() {
			field := a.Type().Field(i).Name
			compare(t, name+" "+field, a.Field(i).Interface(), b.FieldByName(field).Interface())
		}
	}
}

func TestConfig(t *testing.T) {
	for _, networks := range [][]string{nil, {}, {"10.0.0.0/8"}, {"10.0.0.0/8", "fd00::/8"}, {"10.0.0.0/8", "x"}, {"127.0.0.1"}, {""}} {
		a, errA := theirs.ParseCIDRs(networks)
		b, errB := ours.ParseCIDRs(networks)
		compare(t, fmt.Sprintf("ParseCIDRs(%q)", networks), []any{a, a == nil, failed(errA)}, []any{b, b == nil, failed(errB)})
		ca, cb := theirs.Config{CIDRsAllowed: a}, ours.Config{CIDRsAllowed: b}
		compare(t, "IPMustBeChecked", ca.IPMustBeChecked(), cb.IPMustBeChecked())
		for _, ip := range []string{"10.1.2.3", "11.1.2.3", "fd00::1", "fe80::1", ""} {
			compare(t, fmt.Sprintf("%q: IPAllowed(%q)", networks, ip), failed(ca.IPAllowed(net.ParseIP(ip))), failed(cb.IPAllowed(net.ParseIP(ip))))
		}
	}
	ca, cb := theirs.DefaultLANConfig(), ours.DefaultLANConfig()
	ca.DelegateProtocolMin, ca.DelegateProtocolMax, ca.DelegateProtocolVersion = 2, 5, 4
	cb.DelegateProtocolMin, cb.DelegateProtocolMax, cb.DelegateProtocolVersion = 2, 5, 4
	compare(t, "BuildVsnArray", ca.BuildVsnArray(), cb.BuildVsnArray())
	compare(t, "EncryptionEnabled", ca.EncryptionEnabled(), cb.EncryptionEnabled())
	ca.Keyring, cb.Keyring = new(theirs.Keyring), new(ours.Keyring)
	compare(t, "EncryptionEnabled without keys", ca.EncryptionEnabled(), cb.EncryptionEnabled())
}

func TestTexts(t *testing.T) {
	for _, a := range []theirs.Address{{}, {Addr: "h:1"}, {Name: "n"}, {Addr: "h:1", Name: "n"}} {
		b := ours.Address(a)
		compare(t, "Address", a.String(), b.String())
	}
	for _, ip := range []net.IP{nil, net.ParseIP("10.0.0.1"), net.ParseIP("10.0.0.1").To4(), net.ParseIP("fd00::1")} {
		a, b := theirs.Node{Name: "n", Addr: ip, Port: 9}, ours.Node{Name: "n", Addr: ip, Port: 9}
		compare(t, "Node", []any{a.String(), a.Address(), a.FullAddress()}, []any{b.String(), b.Address(), b.FullAddress()})
	}
	for _, a := range []net.Addr{nil, &net.TCPAddr{IP: net.IPv4(10, 0, 0, 1), Port: 9}} {
		compare(t, "LogAddress", theirs.LogAddress(a), ours.LogAddress(a))
	}
	compare(t, "LogConn", theirs.LogConn(nil), ours.LogConn(nil))
	compare(t, "LogStringAddress", theirs.LogStringAddress("x")+theirs.LogStringAddress(""), ours.LogStringAddress("x")+ours.LogStringAddress(""))
	var na theirs.MockNetwork
	var nb ours.MockNetwork
	for _, name := range []string{"a", "b"} {
		ipA, portA, errA := na.NewTransport(name).FinalAdvertiseAddr("", 0)
		ipB, portB, errB := nb.NewTransport(name).FinalAdvertiseAddr("", 0)
		compare(t, "MockTransport", []any{ipA, len(ipA), portA, errA}, []any{ipB, len(ipB), portB, errB})
	}
}

func TestNodesInJSON(t *testing.T) {
	a, errA := json.Marshal(theirs.Node{Name: "n", Meta: []byte("m"), State: theirs.StateLeft})
	b, errB := json.Marshal(ours.Node{Name: "n", Meta: []byte("m"), State: ours.StateLeft})
	compare(t, "JSON", []any{string(a), errA}, []any{string(b), errB})
}

func TestLabels(t *testing.T) {
	for _, label := range []string{"", "blue", strings.Repeat("x", 255), strings.Repeat("x", 256)} {
		a, errA := theirs.AddLabelHeaderToPacket([]byte("packet"), label)
		b, errB := ours.AddLabelHeaderToPacket([]byte("packet"), label)
		compare(t, "AddLabelHeaderToPacket", []any{a, failed(errA)}, []any{b, failed(errB)})
	}
	for _, p := range []string{"", "\xf4", "\xf4\x00", "\xf4\x00x", "\xf4\x01", "\xf4\x01b", "\xf4\x01bx", "\xf4\x02b", "x", "\xf4\x01b\xf4\x01cx"} {
		a, labelA, errA := theirs.RemoveLabelHeaderFromPacket([]byte(p))
		b, labelB, errB := ours.RemoveLabelHeaderFromPacket([]byte(p))
		compare(t, fmt.Sprintf("RemoveLabelHeaderFromPacket(%q)", p), []any{a, labelA, failed(errA)}, []any{b, labelB, failed(errB)})

		read := func(remove func(net.Conn) (net.Conn, string, error)) []any {
			in, out := net.Pipe()
			go func() { _, _ = out.Write([]byte(p)); _ = out.Close() }()
			conn, label, err := remove(in)
			if err != nil {
				return []any{label, true}
			}
			rest := make([]byte, 20)
			n, _ := conn.Read(rest)
			return []any{string(rest[:n]), label, false}
		}
		compare(t, fmt.Sprintf("RemoveLabelHeaderFromStream(%q)", p), read(theirs.RemoveLabelHeaderFromStream), read(ours.RemoveLabelHeaderFromStream))
	}
}

// keyring is what both types have in common.
type keyring interface {
	AddKey([]byte) error
	UseKey([]byte) error
	RemoveKey([]byte) error
	GetKeys() [][]byte
	GetPrimaryKey() []byte
}

func TestKeyring(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	keys := [][]byte{nil, []byte("short")}
	for i, size := range []int{16, 16, 24, 32, 32} {
		keys = append(keys, []byte(strings.Repeat(string(rune('a'+i)), size)))
	}
	key := func() []byte { return keys[random.IntN(len(keys))] }
	for range 500 {
		var first [][]byte
		for range random.IntN(4) {
			first = append(first, key())
		}
		primary := key()
		a, errA := theirs.NewKeyring(first, primary)
		b, errB := ours.NewKeyring(first, primary)
		compare(t, fmt.Sprintf("NewKeyring(%q, %q)", first, primary), []any{a == nil, failed(errA)}, []any{b == nil, failed(errB)})
		if errA != nil || errB != nil {
			continue
		}
		for range 12 {
			k, call := key(), random.IntN(3)
			if len(a.GetKeys()) == 0 && call != 0 {
				continue // RemoveKey would panic there
			}
			results := [2]string{}
			for i, ring := range []keyring{a, b} {
				err := []func([]byte) error{ring.AddKey, ring.UseKey, ring.RemoveKey}[call](k)
				results[i] = fmt.Sprintf("%v %q %q", failed(err), ring.GetKeys(), ring.GetPrimaryKey())
			}
			compare(t, fmt.Sprintf("call %d(%q)", call, k), results[0], results[1])
			if t.Failed() {
				return
			}
		}
	}
}

// message is a broadcast for either queue. kind is "named", "unique" or "plain".
type message struct {
	kind, name, text string
	finished         *[]string
}

func (m *message) Message() []byte { return []byte(m.text) }
func (m *message) Finished()       { *m.finished = append(*m.finished, m.text) }
func (m *message) replaces(other any) bool {
	o, ok := other.(interface{ inner() *message })
	return ok && o.inner().name == m.name
}

type theirPlain struct{ *message }

func (m theirPlain) inner() *message                     { return m.message }
func (m theirPlain) Invalidates(b theirs.Broadcast) bool { return m.replaces(b) }

type theirNamed struct{ theirPlain }

func (m theirNamed) Name() string { return m.name }

type theirUnique struct{ theirPlain }

func (theirUnique) UniqueBroadcast() {}

type ourPlain struct{ *message }

func (m ourPlain) inner() *message                   { return m.message }
func (m ourPlain) Invalidates(b ours.Broadcast) bool { return m.replaces(b) }

type ourNamed struct{ ourPlain }

func (m ourNamed) Name() string { return m.name }

type ourUnique struct{ ourPlain }

func (ourUnique) UniqueBroadcast() {}

func TestQueue(t *testing.T) {
	for seed := range uint64(300) {
		random := rand.New(rand.NewPCG(seed, 0))
		members, mult := 1+random.IntN(200), 1+random.IntN(4)
		var finishedA, finishedB []string
		a := theirs.TransmitLimitedQueue{NumNodes: func() int { return members }, RetransmitMult: mult}
		b := ours.TransmitLimitedQueue{NumNodes: func() int { return members }, RetransmitMult: mult}
		log := ""
		for step := range 120 {
			// The original may lose a message after all others were taken at once,
			// so there is always one that is too long to be taken.
			if a.NumQueued() == 0 {
				long := strings.Repeat("-", 100)
				a.QueueBroadcast(theirUnique{theirPlain{&message{"unique", "", long, &finishedA}}})
				b.QueueBroadcast(ourUnique{ourPlain{&message{"unique", "", long, &finishedB}}})
			}
			switch call := random.IntN(20); {
			case call < 10:
				m := message{
					[]string{"named", "unique", "plain"}[random.IntN(3)], fmt.Sprint(random.IntN(5)),
					fmt.Sprintf("%d%s", step, strings.Repeat("x", random.IntN(8))), &finishedA,
				}
				n := m
				n.finished = &finishedB
				log += fmt.Sprintf("queue %s %s %s\n", m.kind, m.name, m.text)
				switch pa, pb := (theirPlain{&m}), (ourPlain{&n}); m.kind {
				case "named":
					a.QueueBroadcast(theirNamed{pa})
					b.QueueBroadcast(ourNamed{pb})
				case "unique":
					a.QueueBroadcast(theirUnique{pa})
					b.QueueBroadcast(ourUnique{pb})
				default:
					a.QueueBroadcast(pa)
					b.QueueBroadcast(pb)
				}
			case call < 18:
				overhead, limit := random.IntN(4), random.IntN(60)
				log += fmt.Sprintf("get %d %d\n", overhead, limit)
				compare(t, log, fmt.Sprintf("%q", a.GetBroadcasts(overhead, limit)), fmt.Sprintf("%q", b.GetBroadcasts(overhead, limit)))
			case call == 18:
				most := random.IntN(12)
				log += fmt.Sprintf("prune %d\n", most)
				a.Prune(most)
				b.Prune(most)
			case random.IntN(4) == 0:
				log += "reset\n"
				a.Reset()
				b.Reset()
			}
			slices.Sort(finishedA)
			slices.Sort(finishedB)
			compare(t, log, []any{a.NumQueued(), finishedA}, []any{b.NumQueued(), finishedB})
			if t.Failed() {
				return
			}
		}
	}
}
