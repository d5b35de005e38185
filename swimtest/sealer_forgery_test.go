package swimtest

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/swim-go/swim"
)

// macSealer is a valid sealer that only authenticates: the number of the key,
// the content, and an HMAC. flaw selects one mistake.
type macSealer struct {
	flaw     string
	keys     [256][32]byte
	verified sync.Map
}

const (
	flawTagCache    = "a tag that was verified is trusted"
	flawHeaderCache = "a message that was verified is trusted with any header"
	flawOwnCache    = "the tags of its own messages are trusted"
	flawShortTag    = "the tag has 2 bytes"
	flawNoRoom      = "Overhead leaves room for a tag of 4 bytes"
	flawChecksum    = "the tag is a hash without a key"
	flawEmptySlot   = "an unknown key number selects a key of zeros"
	// zeroKey is no flaw: a test may choose that key.
	zeroKey = "its key is zeros"
)

func macWith(flaw string) func() swim.Sealer {
	return func() swim.Sealer {
		s := &macSealer{flaw: flaw}
		if flaw != zeroKey {
			s.keys[1][0] = 1
		}
		return s
	}
}

func (s *macSealer) tagBytes() int {
	switch s.flaw {
	case flawShortTag:
		return 2
	case flawNoRoom:
		return 4
	}
	return 16
}

func (s *macSealer) Overhead() int {
	if s.flaw == flawShortTag {
		return 20 // as with a nonce
	}
	return 1 + s.tagBytes()
}

func (s *macSealer) tag(body, header []byte) []byte {
	h := sha256.New()
	if s.flaw != flawChecksum {
		h = hmac.New(sha256.New, s.keys[body[0]][:])
	}
	h.Write(slices.Concat([]byte{byte(len(header) >> 8), byte(len(header))}, header))
	h.Write(body)
	return h.Sum(nil)[:s.tagBytes()]
}

func (s *macSealer) Seal(dst, plain, header []byte) ([]byte, error) {
	body := append([]byte{1}, plain...)
	tag := s.tag(body, header)
	if s.flaw == flawOwnCache {
		s.verified.Store(string(tag), true)
	}
	return append(append(dst, body...), tag...), nil
}

func (s *macSealer) Open(dst, sealed, header []byte) ([]byte, error) {
	end := len(sealed) - s.tagBytes()
	if end < 1 || sealed[0] != 1 && s.flaw != flawEmptySlot {
		return nil, errBroken
	}
	body, tag := sealed[:end], sealed[end:]
	name := string(tag)
	if s.flaw == flawHeaderCache {
		name = string(sealed)
	}
	if _, ok := s.verified.Load(name); !ok && !hmac.Equal(tag, s.tag(body, header)) {
		return nil, errBroken
	}
	if s.flaw == flawTagCache || s.flaw == flawHeaderCache {
		s.verified.Store(name, true)
	}
	return append(dst, body[1:]...), nil
}

// slotSealer has AES-GCM, and opens with a key of zeros if the number is unknown.
type slotSealer struct{}

func (slotSealer) slot(number byte) cipher.AEAD {
	key := make([]byte, 32)
	if number == 1 {
		key = bytes.Repeat([]byte{1}, 32)
	}
	block, _ := aes.NewCipher(key)
	aead, _ := cipher.NewGCM(block)
	return aead
}

func (slotSealer) Overhead() int { return 1 + 12 + 16 }

func (s slotSealer) Seal(dst, plain, header []byte) ([]byte, error) {
	nonce := make([]byte, 12)
	rand.Read(nonce)
	return s.slot(1).Seal(append(append(dst, 1), nonce...), nonce, plain, header), nil
}

func (s slotSealer) Open(dst, sealed, header []byte) ([]byte, error) {
	if len(sealed) < s.Overhead() {
		return nil, errBroken
	}
	return s.slot(sealed[0]).Open(dst, sealed[1:13], sealed[13:], header)
}

// forgeableSealers returns sealers that open messages which no member has sealed.
func forgeableSealers() (all []broken[func() swim.Sealer]) {
	const needsKey = "A tag cannot be made without a key"
	for _, group := range [][]string{
		{"An opened message vouches for no other", flawTagCache, flawHeaderCache, flawOwnCache},
		{"A tag cannot be guessed", flawShortTag, flawNoRoom},
		{needsKey, flawChecksum, flawEmptySlot},
	} {
		for _, flaw := range group[1:] {
			b := broken[func() swim.Sealer]{fault: flaw, sentence: group[0], bind: always(macWith(flaw))}
			if flaw == flawShortTag { // a guess may be right
				b.perhaps = []string{"The header is authenticated", "Open rejects altered messages", "Open rejects other data"}
			}
			all = append(all, b)
		}
	}
	return append(all, broken[func() swim.Sealer]{
		fault: "an unknown key number selects AES with a key of zeros", sentence: needsKey,
		bind: always(func() swim.Sealer { return slotSealer{} }),
	})
}

// The suite cannot tell a sealer that ignores its key from a test with a key of
// zeros.
func TestKeyOfZerosIsLogged(t *testing.T) {
	for flaw, logs := range map[string]bool{"": false, zeroKey: true} {
		w := new(witness)
		observe(w, t, &sentence[func() swim.Sealer]{check: sealerNeedsKey}, always(macWith(flaw)))
		if w.Failed() || strings.Contains(w.said(), "ignores its key") != logs {
			t.Errorf("%q: failed: %v, want a pass with a log: %v; it said:\n%s", flaw, w.Failed(), logs, w.said())
		}
	}
}
