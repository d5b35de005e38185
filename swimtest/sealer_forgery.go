package swimtest

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"hash"
	"hash/crc32"
	"iter"
	"slices"
	"testing"
	"time"

	"github.com/swim-go/swim"
)

const (
	// minTagBytes is the minimum number of bytes that can authenticate a
	// message.
	minTagBytes = 8
	// usualOverhead is that of a nonce and a full tag. A sealer with as much
	// gets guesses for guessTime only.
	usualOverhead, guessTime = 12 + 16, 150 * time.Millisecond
	// slowSealer is the maximum time for thousands of calls. A sealer with keys
	// in hardware is too slow for all of them.
	slowSealer = patience / 6
)

// sealerResistsGuesses tries each value of the last two bytes, with another
// header. One of them opens if the tag has only those. A tag that short in
// another place is hit by chance, in two runs of three.
func sealerResistsGuesses(t testing.TB, newSealer func() swim.Sealer) {
	a, b, header := newSealer(), newSealer(), []byte("another header")
	if a.Overhead() < minTagBytes {
		t.Fatalf("Overhead is %d, so a tag can be guessed; use one of 16 bytes, or at least %d", a.Overhead(), minTagBytes)
	}
	sealed := bytes.Clone(seal(t, a, secret(16)))
	form, room := make([]byte, len(sealed)), make([]byte, 0, len(sealed))
	limit := slowSealer
	if a.Overhead() >= usualOverhead {
		limit = guessTime
	}
	for guess := range countFor(1<<16, limit) {
		copy(form, sealed)
		binary.BigEndian.PutUint16(form[len(form)-2:], uint16(guess))
		if _, err := b.Open(room, form, header); err == nil {
			t.Fatalf("a message opened with another header at guess %d of its last two bytes; "+
				"compare a tag of 16 bytes, which covers the header", guess+1)
		}
	}
}

// countFor counts from 0 to n-1, and stops early after limit.
func countFor(n int, limit time.Duration) iter.Seq[int] {
	return func(yield func(int) bool) {
		for i, start := 0, time.Now(); i < n && time.Since(start) < limit && yield(i); i++ {
		}
	}
}

// forger seals without a secret, in one of the usual formats.
type forger struct {
	with string
	// zeroKey is set if it has a key, which a test may also give its sealers.
	zeroKey bool
	// reseal returns sealed with a new tag.
	reseal func(sealed []byte) []byte
}

// sealerNeedsKey alters each byte and renews the tag without a secret. That
// finds a checksum in place of a MAC, and a key number that selects an empty
// slot. Only a second key would find them in any format.
func sealerNeedsKey(t testing.TB, newSealer func() swim.Sealer) {
	a, b := newSealer(), newSealer()
	opens := func(form []byte) bool {
		_, err := b.Open(nil, form, sampleHeader)
		return err == nil
	}
	sealed := bytes.Clone(seal(t, a, secret(16)))
	if len(sealed) < 16+minTagBytes {
		return // sealerResistsGuesses reports it
	}
	for _, f := range slices.Concat(tagForgers(), gcmForgers()) {
		if f.zeroKey && opens(f.reseal(sealed)) {
			t.Logf("a message opens that was sealed with %s; unless that is the key of this test, the sealer ignores its key", f.with)
			return
		}
		for at := range min(len(sealed), 24) {
			form := bytes.Clone(sealed)
			form[at] ^= 1
			// The new tag may have replaced the altered byte.
			if form = f.reseal(form); !bytes.Equal(form, sealed) && opens(form) {
				t.Fatalf("Open accepted a message that was altered at byte %d and sealed again with %s; "+
					"use the key for the tag, and reject the number of a key that is not set", at, f.with)
			}
		}
	}
}

// withHeader returns the usual ways to authenticate the header with body.
func withHeader(body []byte) [][]byte {
	all := [][]byte{slices.Concat(sampleHeader, body), slices.Concat(body, sampleHeader)}
	length := binary.BigEndian.AppendUint64(nil, uint64(len(sampleHeader)))
	for _, width := range []int{1, 2, 4, 8} {
		all = append(all, slices.Concat(length[8-width:], sampleHeader, body))
	}
	return all
}

// tagForgers returns the forgers for a digest at the end of a message.
func tagForgers() (all []forger) {
	for _, d := range []struct {
		with    string
		zeroKey bool
		hash    hash.Hash
		sizes   []int
	}{
		{"CRC-32 and no key", false, crc32.NewIEEE(), []int{4}},
		{"SHA-256 and no key", false, sha256.New(), []int{8, 16, 32}},
		{"HMAC-SHA-256 and a key of zeros", true, hmac.New(sha256.New, make([]byte, 32)), []int{8, 16, 32}},
	} {
		for _, size := range d.sizes {
			for way := range withHeader(nil) {
				all = append(all, forger{d.with, d.zeroKey, func(sealed []byte) []byte {
					body := sealed[:max(0, len(sealed)-size)]
					d.hash.Reset()
					d.hash.Write(withHeader(body)[way])
					return slices.Concat(body, d.hash.Sum(nil)[:size])
				}})
			}
		}
	}
	return all
}

// gcmForgers returns the forgers for 16 bytes in AES-GCM, after a prefix that
// ends with the nonce.
func gcmForgers() (all []forger) {
	for _, keyBytes := range []int{16, 32} {
		block, _ := aes.NewCipher(make([]byte, keyBytes)) // the sizes are valid
		gcm, err := cipher.NewGCM(block)
		if err != nil {
			return nil // GODEBUG=fips140=only
		}
		for way := range 5 {
			all = append(all, forger{"AES-GCM and a key of zeros", true, func(sealed []byte) []byte {
				end := max(gcm.NonceSize(), len(sealed)-16-gcm.Overhead())
				prefix, start := bytes.Clone(sealed[:end]), end-gcm.NonceSize()
				bound := slices.Concat([][]byte{sampleHeader}, withHeader(prefix)[:2], withHeader(prefix[:start])[:2])[way]
				return gcm.Seal(prefix, sealed[start:end], secret(16), bound)
			}})
		}
	}
	return all
}
