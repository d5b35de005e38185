package protocol

import (
	"errors"
	"strings"
	"testing"

	"github.com/swim-go/swim/wire"
)

func TestCheckName(t *testing.T) {
	for name, ok := range map[string]bool{
		"a":                                  true,
		"host:7946":                          true,
		"schön 東京":                           true,
		"\ufffd is a character like another": true,
		strings.Repeat("n", MaxNameBytes):    true,
		"":                                   false,
		strings.Repeat("n", MaxNameBytes+1):  false,
		"new\nline":                          false,
		"\x00":                               false,
		"\x7f":                               false,
		"\xff":                               false,
		"half a rune \xe6\x9d":               false,
	} {
		err := CheckName(name)
		if (err == nil) != ok {
			t.Errorf("CheckName(%q) = %v", name, err)
		}
		if err != nil && !errors.Is(err, ErrInvalid) {
			t.Errorf("CheckName(%q) = %v, does not wrap ErrInvalid", name, err)
		}
	}
}

func TestUpdateCheck(t *testing.T) {
	good := wire.Update{Member: wire.Member{Name: "a", Addr: "x", State: wire.Alive}}
	if err := CheckUpdate(&good); err != nil {
		t.Fatal(err)
	}
	good.Token = strings.Repeat("t", MaxTokenBytes)
	if err := CheckUpdate(&good); err != nil {
		t.Fatal(err)
	}
	for field, spoil := range map[string]func(*wire.Update){
		"name":     func(u *wire.Update) { u.Name = "" },
		"state":    func(u *wire.Update) { u.State = 0 },
		"state 5":  func(u *wire.Update) { u.State = wire.Left + 1 },
		"address":  func(u *wire.Update) { u.Addr = "" },
		"address ": func(u *wire.Update) { u.Addr = strings.Repeat("a", MaxAddrBytes+1) },
		"metadata": func(u *wire.Update) { u.Meta = strings.Repeat("m", MaxMetaBytes+1) },
		"token":    func(u *wire.Update) { u.Token = strings.Repeat("t", MaxTokenBytes+1) },
		"accuser":  func(u *wire.Update) { u.From = strings.Repeat("f", MaxNameBytes+1) },
	} {
		u := good
		spoil(&u)
		if err := CheckUpdate(&u); !errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), strings.TrimSpace(field)) {
			t.Errorf("%s: %v", field, err)
		}
	}
}

func TestMessageCheck(t *testing.T) {
	for k := Ping; ValidKind(k); k++ {
		m := wire.Message{Kind: k, Sender: wire.Sender{Name: "a"}, Target: "b"}
		if err := CheckMessage(&m); err != nil {
			t.Errorf("%v: %v", KindName(k), err)
		}
		if strings.HasPrefix(KindName(k), "Kind") {
			t.Errorf("kind %d has no name", k)
		}
	}
	good := wire.Message{Kind: Ping, Sender: wire.Sender{Name: "a"}, Target: "b"}
	for field, spoil := range map[string]func(*wire.Message){
		"kind":       func(m *wire.Message) { m.Kind = 0 },
		"kind 23":    func(m *wire.Message) { m.Kind = Looked + 1 },
		"sender":     func(m *wire.Message) { m.Sender.Name = "" },
		"target":     func(m *wire.Message) { m.Target = "" },
		"claims":     func(m *wire.Message) { m.Updates = make([]wire.Update, wire.MaxUpdates+1) },
		"broadcasts": func(m *wire.Message) { m.Broadcasts = make([]wire.Broadcast, wire.MaxBroadcasts+1) },
		"payload":    func(m *wire.Message) { m.Payload = make([]byte, MaxPayloadBytes+1) },
	} {
		m := good
		spoil(&m)
		if err := CheckMessage(&m); !errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), field) {
			t.Errorf("%s: %v", field, err)
		}
	}
}

func TestCheckAllocatesNothingForWhatIsGood(t *testing.T) {
	m := wire.Message{Kind: Ping, Sender: wire.Sender{Name: "a"}, Target: "b"}
	u := wire.Update{Member: wire.Member{Name: "a", Addr: "x", State: wire.Alive}}
	if n := testing.AllocsPerRun(100, func() {
		if CheckMessage(&m) != nil || CheckUpdate(&u) != nil {
			t.Fatal("refused")
		}
	}); n != 0 {
		t.Fatalf("%v allocations", n)
	}
}

func TestNames(t *testing.T) {
	for _, r := range []Reason{0, Announced, ProbeFailed, Accused, Expired, Refuted, Restarted, PortClosed, Forgotten} {
		if r.String() == "" {
			t.Errorf("reason %d without a name", r)
		}
	}
	if Restarted.String() != "restarted" || KindName(PingReq) != "ping-req" || KindName(Visit) != "visit" ||
		KindName(Looked) != "looked" || KindName(kinds+1) != "Kind(23)" || KindName(0) != "Kind(0)" {
		t.Error("wrong names")
	}
}

func TestLive(t *testing.T) {
	for s, live := range map[wire.State]bool{wire.Alive: true, wire.Suspect: true, wire.Failed: false, wire.Left: false, 0: false, 5: false} {
		if Live(s) != live {
			t.Errorf("Live(%v) = %v", s, !live)
		}
	}
}
