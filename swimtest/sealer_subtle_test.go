package swimtest

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/binary"
	"slices"
	"sync"
	"testing"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
)

// countingSealer is a valid sealer as a user may write it: AES-GCM with a nonce
// of a random session and a counter, and a record against replay. flaw selects
// one mistake.
type countingSealer struct {
	flaw    string
	aead    cipher.AEAD
	session [8]byte

	mu      sync.Mutex
	counter uint32
	opened  map[[12]byte]bool
	newest  map[[8]byte]uint32
}

const (
	flawLarge       = "a message of 1 MiB is too large"
	flawZeros       = "zeros at the end are taken for padding"
	flawOverhead    = "Overhead leaves out the padding of one size"
	flawInOrder     = "a message that was overtaken is rejected"
	flawGap         = "a gap of a thousand messages is rejected"
	flawOneWindow   = "all senders share one window"
	flawWideWindow  = "all senders share one window of 16,384"
	flawFewSenders  = "a node knows 64 senders"
	flawEarlyRecord = "a nonce is recorded before the check"
	flawOpenInPlace = "Open returns a part of sealed"
	flawHeaderSpare = "Seal appends the nonce to the header"
	flawDirty       = "Seal takes spare capacity to be zero"
	flawLongHeader  = "32 bytes of the header are authenticated"
	flawEmpty       = "an empty message has no tag"
	flawNoSession   = "all nodes count from 0"
	flawWrap        = "the counter has 16 bits"
	flawPlain       = "unsealed messages are sent but not accepted"
	flawFixedHeader = "the header has to have 8 bytes or more"
)

func sealerWith(flaw string) func() swim.Sealer {
	return func() swim.Sealer {
		block, _ := aes.NewCipher(make([]byte, 16))
		s := &countingSealer{flaw: flaw, opened: make(map[[12]byte]bool), newest: make(map[[8]byte]uint32)}
		s.aead, _ = cipher.NewGCM(block)
		if flaw != flawNoSession {
			rand.Read(s.session[:])
		}
		return s
	}
}

func (s *countingSealer) Overhead() int { return 1 + 12 + 16 }

func (s *countingSealer) Plain() (accept, send bool) { return false, s.flaw == flawPlain }

func (s *countingSealer) Seal(dst, plain, header []byte) ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.counter++; s.flaw == flawWrap {
		s.counter &= 1<<16 - 1
	}
	nonce := binary.BigEndian.AppendUint32(s.session[:], s.counter)
	version := []byte{0}
	switch {
	case s.flaw == flawLarge && len(plain) >= 1<<20, s.flaw == flawFixedHeader && len(header) < 8:
		return dst, errBroken
	case s.flaw == flawEmpty && len(plain) == 0:
		return append(dst, "empty"...), nil
	case s.flaw == flawOverhead && len(plain) == 1024:
		version = []byte{1, 0}
	case s.flaw == flawHeaderSpare:
		header = append(header, nonce...)[:len(header)]
	case s.flaw == flawDirty:
		version = slices.Grow(dst, 1)[len(dst) : len(dst)+1]
	}
	return s.aead.Seal(append(append(dst, version...), nonce...), nonce, plain, s.bound(header)), nil
}

func (s *countingSealer) bound(header []byte) []byte {
	if s.flaw == flawLongHeader {
		return header[:min(len(header), 32)]
	}
	return header
}

func (s *countingSealer) Open(dst, sealed, header []byte) ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.flaw == flawEmpty && string(sealed) == "empty" {
		return dst, nil
	}
	if s.flaw == flawOverhead && len(sealed) == 1024+s.Overhead()+1 && sealed[0] == 1 {
		sealed = sealed[1:]
	}
	if len(sealed) < s.Overhead() || sealed[0] != 0 {
		return nil, errBroken
	}
	nonce, body := [12]byte(sealed[1:]), sealed[13:]
	session, counter := [8]byte(nonce[:]), binary.BigEndian.Uint32(nonce[8:])
	if s.flaw == flawOneWindow || s.flaw == flawWideWindow {
		session = [8]byte{}
	}
	newest, known := s.newest[session]
	switch {
	case s.opened[nonce],
		s.flaw == flawInOrder && counter < newest,
		s.flaw == flawGap && counter > newest+1000,
		s.flaw == flawOneWindow && counter+128 < newest,
		s.flaw == flawWideWindow && counter+1<<14 < newest,
		s.flaw == flawFewSenders && !known && len(s.newest) == 64:
		return nil, errBroken
	case s.flaw == flawEarlyRecord:
		s.opened[nonce] = true
	case s.flaw == flawOpenInPlace && len(dst) == 0:
		dst = body[:0]
	}
	plain, err := s.aead.Open(dst, nonce[:], body, s.bound(header))
	if err != nil {
		return nil, err
	}
	s.opened[nonce], s.newest[session] = s.flaw != flawNoSession, max(newest, counter)
	if s.flaw == flawZeros {
		plain = plain[:len(dst)+len(bytes.TrimRight(plain[len(dst):], "\x00"))]
	}
	return plain, nil
}

func TestCountingSealerPasses(t *testing.T) {
	testenv.Slow(t)
	TestSealer(t, func(*testing.T) swim.Sealer { return sealerWith("")() })
}

// subtleSealers returns sealers that work for a few messages between two nodes.
func subtleSealers() (all []broken[func() swim.Sealer]) {
	for _, group := range [][]string{
		{"Messages of any size and content open", flawLarge, flawZeros, flawOverhead},
		{"Messages can be lost and reordered", flawInOrder, flawGap},
		{"New and restarted nodes are understood", flawOneWindow, flawWideWindow, flawFewSenders},
		{"A forgery does not block the real message", flawEarlyRecord},
		{"Results share no memory with arguments or each other", flawOpenInPlace},
		{"Spare capacity is neither trusted nor overwritten", flawHeaderSpare, flawDirty},
		{"Each byte is authenticated at any size", flawLongHeader, flawEmpty},
		{"No nonce is used twice", flawNoSession, flawWrap},
		{"Unsealed messages are sent only if accepted", flawPlain},
		{inCluster, flawFixedHeader},
	} {
		for _, flaw := range group[1:] {
			b := broken[func() swim.Sealer]{fault: flaw, sentence: group[0], bind: always(sealerWith(flaw))}
			if flaw == flawInOrder || flaw == flawOneWindow { // goroutines overtake each other
				b.perhaps = []string{"Methods can be called concurrently"}
			}
			all = append(all, b)
		}
	}
	return all
}
