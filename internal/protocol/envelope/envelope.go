package envelope

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
)

// The versions of the envelope that this package supports. It opens packets of
// all of them and rejects others packet by packet.
const (
	// Version is the newest one, which it sends.
	Version = 1
	// OldestVersion is the oldest one.
	OldestVersion = 1
)

const (
	// HeaderBytes is the length of the header of a sealed message.
	HeaderBytes = 6
	// sumBytes is the length of the checksum, which follows in an unsealed
	// one.
	sumBytes = 4

	// flagSealed is set if the rest of the packet is sealed.
	flagSealed = 1 << 0
	// flagsKnown are the flags of this version. Packets with others are
	// rejected, because their meaning is unknown.
	flagsKnown = flagSealed
)

// Sealer encrypts or authenticates messages. The interface Sealer of the root
// package documents the contract.
type Sealer interface {
	Seal(dst, plain, header []byte) ([]byte, error)
	Open(dst, sealed, header []byte) ([]byte, error)
	Overhead() int
}

// rollout is an optional interface of a [Sealer] that is being introduced to a
// running cluster. Plain reports whether unsealed packets are accepted and sent
// at present. It is called for each packet, from any goroutine.
type rollout interface {
	Plain() (accept, send bool)
}

// KeepsOldTime reports whether a sealer ignores that the wall clock was set back. With
// except, its next message has the time of that clock all the same. Package security
// sets it.
var KeepsOldTime = func(sealer Sealer, except bool) bool { return false }

// Envelope frames the packets of one cluster. It is safe for concurrent use if
// its Sealer is.
type Envelope struct {
	sealer Sealer
	plain  func() (accept, send bool)
	// tag is a hash of the cluster's name.
	tag [4]byte
	// bound is the header that a Sealer authenticates, for each version:
	// that of the packet and the whole name of the cluster, because the tag
	// is a hash of 32 bits only.
	bound [Version - OldestVersion + 1][]byte
}

// New returns the envelope of the cluster with that name, which may be empty.
// Without a sealer, it accepts and sends unsealed packets only. With one, it
// accepts and sends sealed packets only, unless the sealer has a method
// Plain() (accept, send bool) that reports otherwise.
func New(cluster string, sealer Sealer) *Envelope {
	e := &Envelope{sealer: sealer, plain: func() (accept, send bool) { return sealer == nil, sealer == nil }}
	if r, ok := sealer.(rollout); ok {
		e.plain = r.Plain
	}
	tag := sha256.Sum256([]byte("swim cluster " + cluster))
	e.tag = [4]byte(tag[:])
	for i := range e.bound {
		e.bound[i] = append(e.appendHeader(nil, byte(OldestVersion+i), flagSealed), cluster...)
	}
	return e
}

// Plain reports whether unsealed packets are accepted and sent at present.
func (e *Envelope) Plain() (accept, send bool) { return e.plain() }

func (e *Envelope) appendHeader(dst []byte, version, flags byte) []byte {
	return append(append(dst, version, flags), e.tag[:]...)
}

// Sealed reports whether the envelope has a Sealer.
func (e *Envelope) Sealed() bool { return e.sealer != nil }

// Overhead returns the maximum number of bytes that Seal adds, at any stage of
// the Sealer.
func (e *Envelope) Overhead() int {
	if e.sealer != nil {
		return HeaderBytes + max(sumBytes, e.sealer.Overhead())
	}
	return HeaderBytes + sumBytes
}

// Seal appends the packet that carries plain to dst. The two must not overlap.
// An error is that of the Sealer, and dst is then returned unchanged.
func (e *Envelope) Seal(dst, plain []byte) ([]byte, error) {
	if _, plainly := e.Plain(); !plainly {
		out, err := e.sealer.Seal(e.appendHeader(dst, Version, flagSealed), plain, e.bound[Version-OldestVersion])
		if err != nil {
			return dst, fmt.Errorf("swim: sealing a packet: %w", err)
		}
		return out, nil
	}
	begin := len(dst)
	dst = slices.Grow(dst, HeaderBytes+sumBytes+len(plain))
	dst = e.appendHeader(dst, Version, 0)
	dst = append(dst, 0, 0, 0, 0)
	dst = append(dst, plain...)
	binary.BigEndian.PutUint32(dst[begin+HeaderBytes:], checksum(dst[begin:]))
	return dst, nil
}

// Open returns the message in a packet. Without a Sealer, the message is a part
// of the packet; with one it is appended to dst, which must not overlap with
// the packet, also if the message was not sealed. The packet may be
// overwritten. The error wraps one of those of this package, and nothing of a
// rejected packet is returned.
//
// The order of the checks matters. The version is first, because the rest of
// the layout depends on it. The checksum of an unsealed packet is next, because
// a flipped bit could look like another cluster, for example.
func (e *Envelope) Open(dst, packet []byte) ([]byte, error) {
	if len(packet) < HeaderBytes {
		return nil, ErrCorrupt
	}
	version := int(packet[0])
	if version < OldestVersion || version > Version {
		return nil, ErrVersion
	}
	sealed := packet[1]&flagSealed != 0
	if !sealed {
		if len(packet) < HeaderBytes+sumBytes ||
			binary.BigEndian.Uint32(packet[HeaderBytes:]) != checksum(packet) {
			return nil, ErrCorrupt
		}
	}
	switch {
	case packet[1]&^flagsKnown != 0:
		return nil, ErrVersion
	case [4]byte(packet[2:]) != e.tag:
		return nil, ErrCluster
	case sealed && e.sealer == nil:
		return nil, ErrSealed
	case !sealed && e.sealer == nil:
		return packet[HeaderBytes+sumBytes:], nil
	case !sealed:
		if accept, _ := e.Plain(); !accept {
			return nil, ErrPlain
		}
		// This has to be a copy. With a Sealer, the caller reuses the
		// result as dst for the next packet, which may be read into the
		// buffer of this one.
		return append(dst, packet[HeaderBytes+sumBytes:]...), nil
	}
	plain, err := e.sealer.Open(dst, packet[HeaderBytes:], e.bound[version-OldestVersion])
	switch {
	case err == nil:
		return plain, nil
	case errors.Is(err, ErrOpen):
		return nil, err
	}
	return nil, fmt.Errorf("%w: %w", ErrOpen, err)
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// checksum returns the CRC-32C of an unsealed packet without the checksum in
// it.
func checksum(packet []byte) uint32 {
	sum := crc32.Update(0, castagnoli, packet[:HeaderBytes])
	return crc32.Update(sum, castagnoli, packet[HeaderBytes+sumBytes:])
}
