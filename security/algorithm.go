package security

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"hash"
	"sync"

	"golang.org/x/crypto/chacha20poly1305"
)

// box seals and opens messages with one key. It is safe for concurrent use.
type box interface {
	// seal appends the body and the tag for plain to dst. The prefix
	// precedes them in the message.
	seal(dst, prefix, plain, header []byte) []byte
	// open appends the content of a body and a tag to dst. It returns
	// false, and no content, if the tag is wrong. sealed has at least
	// tagBytes.
	open(dst, prefix, sealed, header []byte) ([]byte, bool)
}

// sessionCipher returns the box for a session. It is called for messages that
// are not authenticated yet, so it has to be cheap.
type sessionCipher func(session []byte) box

// algorithm is an index into suites.
type algorithm int

const (
	hmacSHA256 algorithm = iota
	aes256GCM
	xchacha20Poly1305
	algorithms
)

// suites are the algorithms. Each derives a key of its own from the name, so
// one keyring can serve all of them, and none opens the messages of another.
var suites = [algorithms]struct {
	name string
	bind func(subkey []byte) sessionCipher
}{
	hmacSHA256:        {"hmac-sha256", bindHMAC},
	aes256GCM:         {"aes-256-gcm", bindGCM},
	xchacha20Poly1305: {"xchacha20-poly1305", bindXChaCha},
}

// subkey derives the key for the algorithm with the given name.
func subkey(k Key, name string) []byte {
	return must(hkdf.Key(sha256.New, k.bytes(), nil, "swim sealer v1 "+name, keyBytes))
}

// must returns value. The errors that it is used for occur only if a constant
// of this package is wrong.
func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// xchachaBox authenticates the header as associated data. It does not add the
// prefix, because the key and the nonce depend on all bytes of the prefix: if
// one is altered, the message does not open.
type xchachaBox struct{ cipher.AEAD }

func (b *xchachaBox) seal(dst, prefix, plain, header []byte) []byte {
	return b.Seal(dst, prefix[sessionAt:], plain, header)
}

func (b *xchachaBox) open(dst, prefix, sealed, header []byte) ([]byte, bool) {
	plain, err := b.Open(dst, prefix[sessionAt:], sealed, header)
	return plain, err == nil
}

// bindXChaCha uses one key for all sessions: the session is a part of the
// nonce, which has 24 bytes.
func bindXChaCha(subkey []byte) sessionCipher {
	b := &xchachaBox{must(chacha20poly1305.NewX(subkey))}
	return func([]byte) box { return b }
}

// gcmBox has a nonce of 12 bytes, the salt and the counter. The session is in
// the key. The time is not in either, so it is authenticated with the header.
type gcmBox struct{ cipher.AEAD }

func (b *gcmBox) seal(dst, prefix, plain, header []byte) []byte {
	data := associate(header, prefix)
	defer associated.Put(data)
	return b.Seal(dst, prefix[saltAt:timeAt], plain, *data)
}

func (b *gcmBox) open(dst, prefix, sealed, header []byte) ([]byte, bool) {
	data := associate(header, prefix)
	defer associated.Put(data)
	plain, err := b.Open(dst, prefix[saltAt:timeAt], sealed, *data)
	return plain, err == nil
}

// associated has buffers for the associated data of gcmBox.
var associated = sync.Pool{New: func() any { return new([]byte) }}

// associate returns the header and the time. The time has a fixed length, so no
// other header and time give the same.
func associate(header, prefix []byte) *[]byte {
	data := associated.Get().(*[]byte)
	*data = append(append((*data)[:0], header...), prefix[timeAt:prefixBytes]...)
	return data
}

// bindGCM derives a key for each session. The nonce has 12 bytes, which is too
// short for a session and a salt.
func bindGCM(subkey []byte) sessionCipher {
	return func(session []byte) box {
		// The subkey is uniformly random, so HKDF does not need its
		// first step.
		key := must(hkdf.Expand(sha256.New, subkey, "swim session "+string(session), keyBytes))
		return &gcmBox{must(cipher.NewGCM(must(aes.NewCipher(key))))}
	}
}

// macBox does not encrypt. The tag is the first half of the HMAC-SHA256 of
//
//	length of the header (8 bytes) | header | prefix | plain
//
// Without the length, the last byte of a header could be taken for the first
// byte of a prefix.
type macBox struct{ states sync.Pool }

type macState struct {
	hash   hash.Hash
	length [8]byte
	sum    [sha256.Size]byte
}

func bindHMAC(subkey []byte) sessionCipher {
	b := &macBox{sync.Pool{New: func() any { return &macState{hash: hmac.New(sha256.New, subkey)} }}}
	return func([]byte) box { return b }
}

// tag returns the tag, which is valid until m is used again.
func (m *macState) tag(prefix, plain, header []byte) []byte {
	m.hash.Reset()
	binary.BigEndian.PutUint64(m.length[:], uint64(len(header)))
	m.hash.Write(m.length[:])
	m.hash.Write(header)
	m.hash.Write(prefix)
	m.hash.Write(plain)
	return m.hash.Sum(m.sum[:0])[:tagBytes]
}

func (b *macBox) seal(dst, prefix, plain, header []byte) []byte {
	m := b.states.Get().(*macState)
	defer b.states.Put(m)
	dst = append(dst, plain...)
	return append(dst, m.tag(prefix, plain, header)...)
}

func (b *macBox) open(dst, prefix, sealed, header []byte) ([]byte, bool) {
	m := b.states.Get().(*macState)
	defer b.states.Put(m)
	plain, tag := sealed[:len(sealed)-tagBytes], sealed[len(sealed)-tagBytes:]
	if !hmac.Equal(tag, m.tag(prefix, plain, header)) {
		return nil, false
	}
	return append(dst, plain...), true
}
