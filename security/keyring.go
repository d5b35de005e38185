package security

import (
	"crypto/fips140"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/swim-go/swim/internal/files/secret"
)

// maxKeys is the maximum number of keys in a keyring. A rotation needs two.
const maxKeys = 16

// Keyring holds the keys of a cluster. Messages are sealed with the primary key
// and opened with any key. All methods are safe for concurrent use and take
// effect at once.
//
// To rotate keys, take each step on all nodes before the next: [Keyring.Add]
// the new key, [Keyring.Use] it, and [Keyring.Remove] the old one. Then no
// packet is lost. Drops.UnknownKey grows if a node has missed a step. With a key
// file, the steps are three versions of it, each followed by [Keyring.Reload].
type Keyring struct {
	mu      sync.Mutex                 // held while the keys change
	keys    atomic.Pointer[[]*ringKey] // the primary first; the list never changes
	invalid error                      // from NewKeyring; guarded by mu
}

// ringKey is a key with the ciphers for it. It never changes.
type ringKey struct {
	id      keyID
	key     Key
	ciphers [algorithms]sessionCipher
}

func newRingKey(k Key) *ringKey {
	r := &ringKey{id: k.id(), key: k}
	for a := range r.ciphers {
		r.ciphers[a] = suites[a].bind(subkey(k, suites[a].name))
	}
	return r
}

// NewKeyring returns a keyring with the given keys: at most 16, each once. If
// they are invalid, as the zero Key is, the keyring is empty and swim.Start
// returns the reason.
func NewKeyring(primary Key, others ...Key) *Keyring {
	k := new(Keyring)
	k.invalid = k.Replace(primary, others...)
	return k
}

// load returns the keys, the primary first.
func (k *Keyring) load() []*ringKey {
	if keys := k.keys.Load(); keys != nil {
		return *keys
	}
	return nil
}

// primary returns the key to seal with, or nil if there is none.
func (k *Keyring) primary() *ringKey {
	if keys := k.load(); len(keys) > 0 {
		return keys[0]
	}
	return nil
}

// find returns the key with the given ID, or nil if there is none.
func (k *Keyring) find(id keyID) *ringKey {
	for _, key := range k.load() {
		if key.id == id {
			return key
		}
	}
	return nil
}

var errNoKey = errors.New("swim: the keyring is empty; add a key")

// check returns an error if there is no key to seal with.
func (k *Keyring) check() error {
	if k.primary() != nil {
		return nil
	}
	return k.whyEmpty()
}

// whyEmpty returns the reason for which an empty keyring has no key.
func (k *Keyring) whyEmpty() error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.invalid != nil {
		return k.invalid
	}
	return errNoKey
}

// Keys returns the IDs of all keys, the primary first.
func (k *Keyring) Keys() []string {
	var ids []string
	for _, key := range k.load() {
		ids = append(ids, key.id.String())
	}
	return ids
}

// Add adds a key to open messages with. The first key of an empty keyring
// becomes the primary.
func (k *Keyring) Add(key Key) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	keys := secrets(k.load())
	if slices.Contains(keys, key) {
		return nil
	}
	return k.store(append(keys, key))
}

// Use makes the key with the given ID the primary.
func (k *Keyring) Use(id string) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	keys := slices.Clone(k.load())
	at := indexOf(keys, id)
	if at < 0 {
		return fmt.Errorf("swim: the keyring has no key %q; add it on all nodes first", secret.Hide(id))
	}
	primary := keys[at]
	keys = slices.Insert(slices.Delete(keys, at, at+1), 0, primary)
	k.keys.Store(&keys)
	return nil
}

// Remove removes a key. The primary cannot be removed.
func (k *Keyring) Remove(id string) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	keys := slices.Clone(k.load())
	at := indexOf(keys, id)
	switch {
	case at < 0:
		return fmt.Errorf("swim: the keyring has no key %q; its keys are %v", secret.Hide(id), k.Keys())
	case at == 0:
		return fmt.Errorf("swim: key %s is the primary; use another one on all nodes first", id)
	}
	keys = slices.Delete(keys, at, at+1)
	k.keys.Store(&keys)
	return nil
}

// Replace replaces all keys at once, for example with those from a secret
// store. On an error nothing changes.
func (k *Keyring) Replace(primary Key, others ...Key) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.store(append([]Key{primary}, others...))
}

var errFIPS = errors.New("swim: GODEBUG=fips140=only forbids the ciphers of a keyring; use transport.ListenTLS, or the sealer of examples/customsealer")

// store replaces the keys if the new ones are valid. It keeps the ciphers of
// the keys that stay.
func (k *Keyring) store(wanted []Key) error {
	if fips140.Enforced() {
		return errFIPS
	}
	if len(wanted) > maxKeys {
		return fmt.Errorf("swim: %d keys are too many for a keyring; use at most %d", len(wanted), maxKeys)
	}
	old := k.load()
	keys := make([]*ringKey, 0, len(wanted))
	for i, key := range wanted {
		if key.isZero() {
			return errors.New("swim: a key of the keyring was never set; use one from GenerateKey or ParseKey")
		}
		id := key.ID()
		switch {
		case slices.Contains(wanted[:i], key):
			return fmt.Errorf("swim: key %s is twice in the keyring; remove one", id)
		case indexOf(keys, id) >= 0:
			return fmt.Errorf("swim: two keys have the ID %s by chance; generate another one", id)
		}
		if at := indexOf(old, id); at >= 0 && old[at].key == key {
			keys = append(keys, old[at])
		} else {
			keys = append(keys, newRingKey(key))
		}
	}
	k.keys.Store(&keys)
	return nil
}

// indexOf returns the index of the key with the given ID, or -1.
func indexOf(keys []*ringKey, id string) int {
	return slices.IndexFunc(keys, func(k *ringKey) bool { return k.id.String() == id })
}

func secrets(keys []*ringKey) []Key {
	var all []Key
	for _, key := range keys {
		all = append(all, key.key)
	}
	return all
}
