package envelope_test

import (
	"errors"
	"testing"

	"github.com/swim-go/swim/internal/protocol/envelope"
)

// smallSealer adds less than the checksum that stands in for it.
type smallSealer struct{ xorSealer }

func (smallSealer) Overhead() int { return 1 }

func TestOverheadCoversPlainPackets(t *testing.T) {
	if got, want := envelope.New("", smallSealer{}).Overhead(), envelope.New("", nil).Overhead(); got != want {
		t.Errorf("%d, want %d: a plain packet may be sent too", got, want)
	}
}

// rollingSealer is a Sealer that is being introduced.
type rollingSealer struct {
	xorSealer
	accept, send bool
}

func (s *rollingSealer) Plain() (accept, send bool) { return s.accept, s.send }

// A Sealer with a Plain method decides for each packet, and may change its
// mind.
func TestSealerDecidesAboutPlainPackets(t *testing.T) {
	s := &rollingSealer{xorSealer: xorSealer{7}}
	e, never := envelope.New("prod", s), envelope.New("prod", nil)
	for _, stage := range []struct{ accept, send bool }{{true, true}, {true, false}, {false, false}, {true, false}, {true, true}} {
		s.accept, s.send = stage.accept, stage.send
		packet := seal(t, e, "hello")
		if sealed := packet[1] == 1; sealed == stage.send {
			t.Errorf("%+v: sealed %v", stage, sealed)
		}
		plain, err := e.Open(nil, seal(t, never, "hello"))
		switch {
		case stage.accept && (err != nil || string(plain) != "hello"):
			t.Errorf("%+v: %q, %v", stage, plain, err)
		case !stage.accept && !errors.Is(err, envelope.ErrPlain):
			t.Errorf("%+v: %v, want %v", stage, err, envelope.ErrPlain)
		}
		if plain, err = e.Open(nil, seal(t, envelope.New("prod", xorSealer{7}), "hello")); err != nil || string(plain) != "hello" {
			t.Errorf("%+v: sealed: %q, %v", stage, plain, err)
		}
	}
}
