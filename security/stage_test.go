package security

import (
	"errors"
	"fmt"
	"testing"

	"github.com/swim-go/swim/internal/protocol/envelope"
)

var stages = []Stage{AcceptSealed, SendSealed, RequireSealed}

// staged returns an envelope with a sealer at that stage, or without one at 0.
func staged(t testing.TB, stage Stage) *envelope.Envelope {
	t.Helper()
	if stage == 0 {
		return envelope.New("prod", nil)
	}
	sealer := NewSealer(ringOf(t))
	sealer.SetStage(stage)
	return envelope.New("prod", sealer)
}

// Nodes at neighbouring stages understand each other in both directions. This
// makes a roll-out safe.
func TestStages(t *testing.T) {
	const none = Stage(0)
	for _, from := range append([]Stage{none}, stages...) {
		for _, to := range append([]Stage{none}, stages...) {
			plain := from < SendSealed
			var want error
			switch {
			case plain && to == RequireSealed:
				want = envelope.ErrPlain
			case !plain && to == none:
				want = envelope.ErrSealed
			}
			if next := from - to; want != nil && (next == 1 || next == 255) {
				t.Errorf("%v and %v are neighbours", from, to)
			}
			packet := seal(t, staged(t, from), "hello")
			opened, err := staged(t, to).Open(nil, packet)
			if !errors.Is(err, want) || err == nil && string(opened) != "hello" {
				t.Errorf("%v to %v: %q, %v; want %v", from, to, opened, err, want)
			}
		}
	}
}

func TestStageWhileRunning(t *testing.T) {
	sealer := NewSealer(ringOf(t))
	e, peer := envelope.New("prod", sealer), staged(t, SendSealed)
	for _, stage := range []Stage{SendSealed, RequireSealed, SendSealed, AcceptSealed} {
		sealer.SetStage(stage)
		packet := seal(t, e, "hello")
		if sealed := packet[1] == 1; sealed != (stage != AcceptSealed) {
			t.Errorf("at %v: sealed %v", stage, sealed)
		}
		if got := len(packet) - len("hello"); got > e.Overhead() {
			t.Errorf("at %v: %d bytes longer, Overhead is %d", stage, got, e.Overhead())
		}
		if _, err := peer.Open(nil, packet); err != nil {
			t.Errorf("at %v: %v", stage, err)
		}
	}
}

// A value that is not a stage must not open the cluster to unsealed packets.
func TestStageIsRequireSealedByDefault(t *testing.T) {
	sealer := NewHMAC(ringOf(t))
	if accept, send := sealer.Plain(); accept || send {
		t.Error("the initial stage is not RequireSealed")
	}
	for _, bad := range []Stage{0, RequireSealed + 1, 255} {
		sealer.SetStage(AcceptSealed)
		sealer.SetStage(bad)
		if accept, send := sealer.Plain(); accept || send {
			t.Errorf("%v: accepts unsealed packets %v, sends them %v", bad, accept, send)
		}
	}
	if got := fmt.Sprint(stages, Stage(9)); got != "[accept sealed send sealed require sealed] Stage(9)" {
		t.Errorf("their names are %s", got)
	}
}

func TestOverheadIsThatOfAnyStage(t *testing.T) {
	if got := staged(t, AcceptSealed).Overhead(); got != envelope.HeaderBytes+sealBytes {
		t.Errorf("%d, want that of the sealer", got)
	}
}

// A node reads and opens all packets with the same two buffers. The opened
// message must not be in the buffer that the next packet is read into, or it
// would change while it is in use.
func TestOpenedIntoItsOwnRoom(t *testing.T) {
	e := staged(t, SendSealed)
	plainly, sealing := staged(t, AcceptSealed), staged(t, RequireSealed)
	read, room := make([]byte, 0, 200), make([]byte, 0, 200)
	for i := range 10 {
		message := fmt.Sprintf("message %d, and as long as a cipher's block", i)
		from := sealing
		if i%2 == 0 {
			from = plainly
		}
		read = append(read[:0], seal(t, from, message)...)
		opened, err := e.Open(room[:0], read)
		if err != nil || string(opened) != message || &opened[0] != &room[:1][0] {
			t.Fatalf("packet %d: %q, %v, in its own room: %v", i, opened, err, &opened[0] == &room[:1][0])
		}
		room = opened
	}
}

func TestPlainPacketsAreSummedAtEveryStage(t *testing.T) {
	for _, stage := range []Stage{AcceptSealed, SendSealed} {
		packet := seal(t, staged(t, AcceptSealed), "hello")
		packet[len(packet)-1] ^= 1
		if _, err := staged(t, stage).Open(nil, packet); !errors.Is(err, envelope.ErrCorrupt) {
			t.Errorf("%v: %v", stage, err)
		}
	}
}

// The versions are a range, and only they are opened.
func TestVersions(t *testing.T) {
	for _, e := range []*envelope.Envelope{staged(t, 0), staged(t, RequireSealed)} {
		for version := range 256 {
			packet := seal(t, e, "hello")
			packet[0] = byte(version)
			_, err := e.Open(nil, packet)
			spoken := envelope.OldestVersion <= version && version <= envelope.Version
			if errors.Is(err, envelope.ErrVersion) == spoken {
				t.Errorf("version %d: %v, and we speak %d to %d", version, err, envelope.OldestVersion, envelope.Version)
			}
		}
	}
}

// Why a KeyedSealer refuses stays to be seen through an Envelope, as one
// ErrOpen.
func TestEnvelopeTellsWhyItDoesNotOpen(t *testing.T) {
	e := staged(t, RequireSealed)
	packet := seal(t, e, "hello")
	if _, err := e.Open(nil, packet); err != nil {
		t.Fatal(err)
	}
	stranger := envelope.New("prod", NewSealer(ringOf(t, keyOf(7))))
	for _, test := range []struct {
		packet []byte
		want   error
	}{
		{packet, envelope.ErrReplay},
		{packet[:20], envelope.ErrForged},
		{seal(t, stranger, "hello"), envelope.ErrKey},
	} {
		_, err := e.Open(nil, test.packet)
		if !errors.Is(err, test.want) || !errors.Is(err, envelope.ErrOpen) || errors.Is(err, envelope.ErrCorrupt) {
			t.Errorf("%v, want %v and ErrOpen", err, test.want)
		}
	}
}
