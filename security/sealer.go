package security

import (
	"cmp"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim/internal/layer/unwrap"
	"github.com/swim-go/swim/internal/protocol/envelope"
)

// A sealed message, with numbers in network byte order:
//
//	bytes 0-3    key ID
//	bytes 4-11   session, a random number that the sender chose
//	bytes 12-18  salt, another random number for each message
//	bytes 19-23  counter of the messages in the session, from 1
//	bytes 24-27  time of the sender, in seconds since 1970 modulo 2^32
//	the body     as long as the message
//	16 bytes     tag
//
// The tag authenticates all of it and the header. The bytes before the body are
// the prefix.
//
// The salt is a part of the nonce for the copies of a process: of a virtual
// machine that is resumed twice from one snapshot, for example. They continue
// with the same session and counter, and a nonce that is used twice reveals
// both messages. The system has fresh random numbers for each message within
// 0.1 µs; numbers that were read before would be copied too.
const (
	sessionAt   = len(keyID{})
	saltAt      = sessionAt + 8
	counterAt   = saltAt + 7
	timeAt      = counterAt + 5
	prefixBytes = timeAt + 4
	tagBytes    = 16
	sealBytes   = prefixBytes + tagBytes
)

// KeyedSealer is a [swim.Sealer] that uses a [Keyring] and rejects replayed
// messages. All nodes of a cluster use the same constructor. A KeyedSealer
// belongs to one node.
//
// # Replay
//
// Each message opens once at each receiver, which remembers the last 4,096 of
// each sender. A withheld message opens until its sender is that far ahead.
// The first message of an unknown sender has to be within the maximum skew of
// the receiver's clock; see [KeyedSealer.SetMaxSkew]. For that long, a recorded
// message opens at a restarted node, or at one that it was not meant for. That
// does no harm to membership, since newer claims override old ones, and a
// message of Node.Send is bound to one process of its receiver.
//
// Nodes that know each other do not need clocks. If a clock that peers agreed with
// is set back by more than the maximum skew, the sealer ignores that until a peer
// agrees with the new time, or for an hour. Recorded messages of a sender whose
// clock was ahead open at a restarted node when their time has come, and with them
// its later ones.
//
// A sender becomes unknown again after an hour of silence, or longer in a large
// cluster, once 128 sessions have fallen silent after it. A sender whose clock
// disagreed stays known until 16,384 sessions are. The messages of a forgotten
// sender do not open again, even if the clock is set back. The price is that the
// sealer admits no sender at a time before its last 2,048 forgotten sessions.
//
// # Copies of a process
//
// A virtual machine that is rolled back to a memory snapshot uses counters again.
// Its messages open as soon as its clock is right, and the node then renews the
// sealer. A snapshot that is resumed twice continues as two nodes with the same
// name and keys, and a message that one has opened still opens at the other. Start
// the node after resuming such a snapshot, or restart it then.
//
// A nonce that both used would reveal its messages, so each nonce has 56 fresh
// random bits. Those differ only if the system notices that it was copied, as
// Linux does from version 5.18 with a VM generation ID. Otherwise, for up to
// some minutes, only the time in nanoseconds tells the copies apart.
type KeyedSealer struct {
	keys      *Keyring
	algorithm algorithm
	stage     atomic.Uint32 // a Stage; 0 counts as RequireSealed
	received  sessions

	mu      sync.Mutex
	sending [lanes]sending // guarded by mu
	random  func([]byte)
}

// NewSealer returns a sealer that encrypts with XChaCha20-Poly1305. Use it
// unless you need one of the others.
func NewSealer(keys *Keyring) *KeyedSealer { return newSealer(keys, xchacha20Poly1305) }

// NewAESGCM returns a sealer that encrypts with AES-256-GCM, for environments
// that require it.
func NewAESGCM(keys *Keyring) *KeyedSealer { return newSealer(keys, aes256GCM) }

// NewHMAC returns a sealer that authenticates with HMAC-SHA256 and does not
// encrypt, for networks in which packets are inspected.
func NewHMAC(keys *Keyring) *KeyedSealer { return newSealer(keys, hmacSHA256) }

func newSealer(keys *Keyring, a algorithm) *KeyedSealer {
	if keys == nil {
		keys = new(Keyring)
	}
	s := &KeyedSealer{keys: keys, algorithm: a, random: fresh}
	s.received.init(systemTime())
	s.received.retired = func(id keyID) bool { return keys.find(id) == nil }
	return s
}

func init() {
	envelope.KeepsOldTime = func(sealer envelope.Sealer, except bool) bool {
		s, ok := unwrap.Find[*KeyedSealer](sealer)
		return ok && s.received.keepsOldTime(except)
	}
}

// fresh fills b with random numbers that a copy of this process does not have. A
// system that does not notice that it was copied too repeats its random numbers
// for a while, so the time in nanoseconds is mixed in.
func fresh(b []byte) {
	rand.Read(b)
	now := uint64(time.Now().UnixNano())
	for i := range b {
		b[i] ^= byte(now >> (8 * (i % 8)))
	}
}

// Validate returns an error if the keyring has no key to seal with. swim.Start
// calls it.
func (s *KeyedSealer) Validate() error {
	if s.keys == nil {
		return errors.New("swim: the KeyedSealer has no keyring; make it with NewSealer")
	}
	return s.keys.check()
}

// The limits and the default of [KeyedSealer.SetMaxSkew].
const (
	defaultMaxSkew = 2 * time.Minute
	leastMaxSkew   = time.Second
	mostMaxSkew    = 24 * time.Hour
)

// SetMaxSkew sets the maximum difference between the clocks of two nodes. A
// recorded packet can be replayed to a restarted node for as long. Default 2
// minutes. Values are limited to between 1 second and 24 hours.
func (s *KeyedSealer) SetMaxSkew(d time.Duration) {
	d = cmp.Or(d, defaultMaxSkew)
	d = (min(max(d, leastMaxSkew), mostMaxSkew) + time.Second - 1).Truncate(time.Second)
	s.received.setMaxSkew(d)
}

// Prompt reports that Seal never waits, as [swim.Sealer] describes.
func (*KeyedSealer) Prompt() bool { return true }

// Renew begins new sessions, with new counters. The node calls it, as [swim.Sealer]
// describes.
func (s *KeyedSealer) Renew() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sending = [lanes]sending{}
}

// Overhead implements [swim.Sealer].
func (s *KeyedSealer) Overhead() int { return sealBytes }

// Seal implements [swim.Sealer]. It fails only without a key.
func (s *KeyedSealer) Seal(dst, plain, header []byte) ([]byte, error) {
	begin := len(dst)
	dst = slices.Grow(dst, sealBytes+len(plain))
	dst, box, err := s.appendPrefix(dst, len(plain))
	if err != nil {
		return dst, err
	}
	return box.seal(dst, dst[begin:], plain, header), nil
}

// Open implements [swim.Sealer]. A message that was opened does not open again.
func (s *KeyedSealer) Open(dst, sealed, header []byte) ([]byte, error) {
	if len(sealed) < sealBytes {
		return nil, envelope.ErrForged
	}
	key := s.keys.find(keyID(sealed))
	if key == nil {
		return nil, envelope.ErrKey
	}
	prefix := sealed[:prefixBytes]
	arrival := arrival{
		id:      sessionID(prefix[sessionAt:]),
		counter: binary.BigEndian.Uint64(prefix[timeAt-8:]) & sessionMessages,
		time:    binary.BigEndian.Uint32(prefix[timeAt:]),
		key:     key,
	}
	if arrival.box = s.received.box(arrival.id, key); arrival.box == nil {
		// Anyone can invent a session, so its box is kept only after
		// messages have proved that the sender has the key.
		arrival.box = key.ciphers[s.algorithm](prefix[sessionAt:saltAt])
	}
	plain, ok := arrival.box.open(dst, prefix, sealed[prefixBytes:], header)
	if !ok {
		return nil, envelope.ErrForged
	}
	if err := s.received.accept(&arrival); err != nil {
		clear(plain[len(dst):])
		return nil, err
	}
	return plain, nil
}

const (
	// sessionMessages is the maximum number of messages in a session: years
	// of them, and the largest counter. AES-GCM has then encrypted 2^46
	// blocks with a key, far fewer than would be needed to distinguish it
	// from a random function.
	sessionMessages = 1<<40 - 1

	// bulkBytes is the size above which a message is sent in a session of
	// its own. Such a message is a frame of a stream, which may take
	// seconds to arrive. In the session of the packets, thousands of them
	// would have arrived before it, and the receiver would reject it as too
	// old.
	bulkBytes = 2 << 10

	// lanes is the number of sessions that a sealer sends in at a time: one
	// for packets, and one for bulk.
	lanes = 2
)

// sending is a session that this node sends in. Its times only go back if peers
// know it by the old ones; see clock. A recorded message with a time in the future
// admits its session once that time has come, and with it all later messages.
type sending struct {
	id      sessionID
	counter uint64
	turn    uint // turn of the clock when the session began

	key *ringKey
	box box // for key
}

// appendPrefix appends the prefix of the next message, which has the given
// size, to dst. It returns the box to seal the message with.
func (s *KeyedSealer) appendPrefix(dst []byte, plainBytes int) ([]byte, box, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	key := s.keys.primary()
	if key == nil {
		return dst, nil, s.keys.whyEmpty()
	}
	lane := 0
	if plainBytes > bulkBytes {
		lane = 1
	}
	out, now := &s.sending[lane], s.received.stamp()
	if out.id == (sessionID{}) || out.turn != now.turn || out.counter >= sessionMessages {
		s.beginSessions(now.turn)
	}
	if out.key != key {
		out.key, out.box = key, key.ciphers[s.algorithm](out.id[:])
	}
	out.counter++
	dst = append(dst, key.id[:]...)
	dst = append(dst, out.id[:]...)
	// The counter leaves the first three of its eight bytes to the salt.
	dst = append(dst, 0, 0, 0, 0)
	dst = binary.BigEndian.AppendUint64(dst, out.counter)
	s.random(dst[len(dst)-timeAt+saltAt:][:counterAt-saltAt])
	dst = binary.BigEndian.AppendUint32(dst, uint32(now.unix))
	return dst, out.box, nil
}

// beginSessions replaces the sessions of both lanes by a pair of twins.
func (s *KeyedSealer) beginSessions(turn uint) {
	packets, bulk := &s.sending[0], &s.sending[1]
	*packets = sending{turn: turn}
	s.random(packets.id[:])
	*bulk = sending{id: packets.id.twin(), turn: turn}
	s.received.own(packets.id, bulk.id)
}
