package control

import (
	"iter"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"
)

// Payload is bytes in JSON, whose strings hold only text. It has one of its
// fields, so that no reader takes a changed text for the payload.
type Payload struct {
	Text   text   `json:"payload,omitzero"`
	Base64 []byte `json:"payloadBase64,omitempty"`
}

// text is a string in JSON, or nil for none. As bytes, a payload needs no further
// copy.
type text []byte

func (t text) MarshalText() ([]byte, error) { return t, nil }

func (t *text) UnmarshalText(b []byte) error {
	*t = append(text{}, b...)
	return nil
}

// NewPayload returns b as text if it is UTF-8. It retains b.
func NewPayload(b []byte) Payload {
	switch {
	case !utf8.Valid(b):
		return Payload{Base64: b}
	case b == nil:
		return Payload{Text: text{}}
	}
	return Payload{Text: b}
}

// Bytes returns the payload.
func (p Payload) Bytes() []byte {
	if p.Text != nil {
		return p.Text
	}
	return p.Base64
}

// Len returns the number of bytes.
func (p Payload) Len() int { return len(p.Bytes()) }

func (p Payload) check() error {
	if p.Text != nil && p.Base64 != nil {
		return Invalid("the request has both payload and payloadBase64; leave one out")
	}
	return nil
}

// isText reports whether all strings of a JSON value are Unicode. Package json
// would silently replace what is not.
func isText(value []byte) bool {
	next := -1 // where the second half of a surrogate pair has to be
	var first rune
	for at, r := range escapes(value) {
		switch {
		case next >= 0:
			if at != next || utf16.DecodeRune(first, r) == utf8.RuneError {
				return false
			}
			next = -1
		case utf16.IsSurrogate(r):
			first, next = r, at+len(`\u0000`)
		}
	}
	return next < 0 && utf8.Valid(value)
}

// Replaced reports whether json.Marshal, which has returned value, replaced bytes
// that were not UTF-8. It escapes the replacement character only then.
func Replaced(value []byte) bool {
	for _, r := range escapes(value) {
		if r == utf8.RuneError {
			return true
		}
	}
	return false
}

// escapes yields the position and number of each \u in a JSON value.
func escapes(value []byte) iter.Seq2[int, rune] {
	return func(yield func(int, rune) bool) {
		for i := 0; i+len(`\u0000`) <= len(value); i++ {
			if value[i] != '\\' {
				continue
			}
			if value[i+1] == 'u' {
				if n, err := strconv.ParseUint(string(value[i+2:i+6]), 16, 16); err == nil && !yield(i, rune(n)) {
					return
				}
			}
			i++ // it may be another backslash
		}
	}
}
