package protocol

import (
	"errors"
	"fmt"
	"unicode"
	"unicode/utf8"

	"github.com/swim-go/swim/wire"
)

// ErrInvalid is wrapped by all errors of the Check functions.
var ErrInvalid = errors.New("swim: invalid claim")

// Live reports whether a member in state s takes part in the protocol: it is
// probed and counted, and gets gossip. Suspect members do, since most of them
// are healthy.
func Live(s wire.State) bool { return s == wire.Alive || s == wire.Suspect }

// ValidState reports whether s is one of the four states.
func ValidState(s wire.State) bool { return s >= wire.Alive && s <= wire.Left }

// CheckMessage returns nil if a correct node may send m, and otherwise an error
// that names the field. It does not check the updates and broadcasts in m; see
// [CheckUpdate] and [CheckBroadcast].
func CheckMessage(m *wire.Message) error {
	if !ValidKind(m.Kind) {
		return fmt.Errorf("%w: message kind %d", ErrInvalid, m.Kind)
	}
	if err := CheckName(m.Sender.Name); err != nil {
		return fmt.Errorf("sender: %w", err)
	}
	switch m.Kind {
	case Ack:
		if m.Target == "" { // the sender; see AckTarget
			break
		}
		fallthrough
	case Ping, PingReq, Nack, User, UserState, UserStateReply, Watch, Watched, Look, Looked:
		if err := CheckName(m.Target); err != nil {
			return fmt.Errorf("target: %w", err)
		}
	}
	switch {
	case len(m.Updates) > wire.MaxUpdates:
		return fmt.Errorf("%w: %d claims, want at most %d", ErrInvalid, len(m.Updates), wire.MaxUpdates)
	case len(m.Broadcasts) > wire.MaxBroadcasts:
		return fmt.Errorf("%w: %d broadcasts, want at most %d", ErrInvalid, len(m.Broadcasts), wire.MaxBroadcasts)
	case len(m.Payload) > MaxPayloadBytes:
		return fmt.Errorf("%w: payload of %d bytes, want at most %d", ErrInvalid, len(m.Payload), MaxPayloadBytes)
	}
	return nil
}

// CheckUpdate returns nil if a correct node may send u, and otherwise an error
// that names the field.
func CheckUpdate(u *wire.Update) error {
	if err := CheckName(u.Name); err != nil {
		return err
	}
	switch {
	case !ValidState(u.State):
		return fmt.Errorf("%w: state %d", ErrInvalid, u.State)
	case len(u.Addr) == 0 || len(u.Addr) > MaxAddrBytes:
		return fmt.Errorf("%w: address of %d bytes, want 1 to %d", ErrInvalid, len(u.Addr), MaxAddrBytes)
	case len(u.Meta) > MaxMetaBytes:
		return fmt.Errorf("%w: metadata of %d bytes, want at most %d", ErrInvalid, len(u.Meta), MaxMetaBytes)
	case len(u.Token) > MaxTokenBytes:
		return fmt.Errorf("%w: token of %d bytes, want at most %d", ErrInvalid, len(u.Token), MaxTokenBytes)
	case u.From != "":
		if err := CheckName(u.From); err != nil {
			return fmt.Errorf("%w, for the accuser", err)
		}
	}
	return nil
}

// CheckName returns nil if name is a valid member name: 1 to [MaxNameBytes]
// bytes of UTF-8 without control characters, so that it can be logged as it is.
func CheckName(name string) error {
	if len(name) == 0 || len(name) > MaxNameBytes {
		return fmt.Errorf("%w: name of %d bytes, want 1 to %d", ErrInvalid, len(name), MaxNameBytes)
	}
	for i, r := range name {
		if ' ' <= r && r <= '~' { // nearly all, and each packet has several names
			continue
		}
		if r == utf8.RuneError {
			if _, size := utf8.DecodeRuneInString(name[i:]); size <= 1 {
				return fmt.Errorf("%w: name %q is not UTF-8", ErrInvalid, name)
			}
		}
		if unicode.IsControl(r) {
			return fmt.Errorf("%w: name %q holds a control character", ErrInvalid, name)
		}
	}
	return nil
}
