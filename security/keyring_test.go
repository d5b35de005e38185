package security

import (
	"crypto/fips140"
	"encoding/binary"
	"errors"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/swim-go/swim/internal/protocol/envelope"
)

func TestKeyring(t *testing.T) {
	one, two, three := keyOf(1), keyOf(2), keyOf(3)
	ring := ringOf(t, one, two)
	wants := func(step string, err error, keys ...Key) {
		t.Helper()
		var ids []string
		for _, k := range keys {
			ids = append(ids, k.ID())
		}
		if err != nil || !slices.Equal(ring.Keys(), ids) {
			t.Errorf("%s: %v, %v; want %v", step, ring.Keys(), err, ids)
		}
	}
	wants("as made", nil, one, two)
	wants("Add", ring.Add(three), one, two, three)
	wants("Add again", ring.Add(three), one, two, three)
	wants("Use", ring.Use(three.ID()), three, one, two)
	wants("Use again", ring.Use(three.ID()), three, one, two)
	wants("Remove", ring.Remove(one.ID()), three, two)
	wants("Replace", ring.Replace(one, three), one, three)

	ids := ring.Keys()
	ids[0] = ""
	wants("after a write to what Keys returned", nil, one, three)
}

// A sealer that looks at the keys meanwhile sees all of one state, and the
// ciphers of the keys that stay are not built again.
func TestKeyringCopiesOnWrite(t *testing.T) {
	one, two, three := keyOf(1), keyOf(2), keyOf(3)
	ring := ringOf(t, one, two, three)
	for what, step := range map[string]func() error{
		"Use":     func() error { return ring.Use(three.ID()) },
		"Remove":  func() error { return ring.Remove(two.ID()) },
		"Add":     func() error { return ring.Add(keyOf(4)) },
		"Replace": func() error { return ring.Replace(two, one) },
	} {
		change(t, ring.Replace(one, two, three))
		held := ring.load()
		before := slices.Clone(held)
		change(t, step())
		if !slices.Equal(held, before) {
			t.Errorf("%s changes what others look at", what)
		}
		for _, key := range ring.load() {
			if what != "Add" && !slices.Contains(before, key) {
				t.Errorf("%s builds ciphers anew", what)
			}
		}
	}
}

func TestEmptyKeyring(t *testing.T) {
	var ring Keyring
	if ring.Keys() != nil {
		t.Errorf("%v", ring.Keys())
	}
	key := keyOf(1)
	if err := ring.Add(key); err != nil || ring.primary().id != key.id() {
		t.Errorf("%v, %v; want the first that was added as the primary", ring.Keys(), err)
	}
}

func TestKeyringRefusals(t *testing.T) {
	one, two, unknown := keyOf(1), keyOf(2), keyOf(3)
	ring := ringOf(t, one, two)
	full := ringOf(t)
	for n := byte(2); n <= maxKeys; n++ {
		change(t, full.Add(keyOf(n)))
	}
	many := make([]Key, maxKeys)
	for i := range many {
		many[i] = keyOf(byte(i + 2))
	}
	for _, test := range []struct {
		what   string
		err    error
		remedy string
	}{
		{"remove the primary", ring.Remove(one.ID()), "use another"},
		{"remove an unknown one", ring.Remove(unknown.ID()), "its keys are"},
		{"use an unknown one", ring.Use(unknown.ID()), "add it"},
		{"add none", ring.Add(Key{}), "GenerateKey"},
		{"replace by none", ring.Replace(one, Key{}), "GenerateKey"},
		{"one key twice", NewKeyring(one, two, one).check(), "remove one"},
		{"no key", NewKeyring(Key{}).check(), "GenerateKey"},
		{"too many", NewKeyring(one, many...).check(), "at most 16"},
		{"one too many", full.Add(keyOf(100)), "at most 16"},
		{"a missing file", ring.Reload(t.TempDir() + "/none"), ""},
	} {
		if test.err == nil || !strings.Contains(test.err.Error(), test.remedy) {
			t.Errorf("%s: %v; want %q", test.what, test.err, test.remedy)
		}
	}
	if got := ring.Keys(); len(got) != 2 || got[0] != one.ID() || len(full.Keys()) != maxKeys {
		t.Errorf("changed by what was refused: %v, %v", got, full.Keys())
	}
	if err := full.Add(keyOf(1)); err != nil {
		t.Errorf("a full keyring refuses a key that it holds: %v", err)
	}
}

// Changing the keys does not forget the sessions of those that stay: replayed
// packets are still rejected.
func TestReplaceKeepsSessions(t *testing.T) {
	for _, s := range sealers {
		ring := ringOf(t)
		a, b := s.make(ringOf(t)), s.make(ring)
		packet := sealOf(t, a, "a message")
		expect(t, b, packet, nil)
		change(t, ring.Replace(keyOf(2), keyOf(1)))
		expect(t, b, packet, envelope.ErrReplay)
		expect(t, b, sealOf(t, a, "another"), nil)
		if got, _ := b.sessions(); got != 1 {
			t.Errorf("%s: %d sessions, want 1", s.name, got)
		}
	}
}

// Two keys of one id, by chance, are not confused: not in a keyring, and not by
// a sealer that has known the first and is given the second.
func TestKeysOfOneID(t *testing.T) {
	numbered := func(n uint32) Key {
		return newKey(binary.BigEndian.AppendUint32(make([]byte, keyBytes-4), n))
	}
	one, two := numbered(73856), numbered(78890)
	if one.ID() != two.ID() || one == two {
		t.Fatalf("want two keys of one id, and have %v and %v", one, two)
	}
	if err := NewKeyring(one, two).check(); err == nil || !strings.Contains(err.Error(), "generate another") {
		t.Errorf("both in a keyring: %v", err)
	}
	for _, s := range sealers {
		ring := ringOf(t, one)
		a, b, c := s.make(ringOf(t, one)), s.make(ring), s.make(ringOf(t, two))
		for _, sender := range []*KeyedSealer{a, c} {
			sender.random = func(session []byte) { copy(session, "of the same.") }
		}
		expect(t, b, sealOf(t, a, "1"), nil)
		change(t, ring.Replace(two))
		expect(t, b, sealOf(t, a, "2"), envelope.ErrForged)
		sealOf(t, c, "1")
		expect(t, b, sealOf(t, c, "2"), nil)
	}
}

// Go reads the setting when a process starts.
func TestNoNodeStartsInFIPSOnlyMode(t *testing.T) {
	if fips140.Enforced() {
		if err := NewSealer(NewKeyring(GenerateKey())).Validate(); !errors.Is(err, errFIPS) {
			t.Error(err)
		}
		return
	}
	test := exec.Command(os.Args[0], "-test.v", "-test.run=^"+t.Name()+"$")
	test.Env = append(os.Environ(), "GODEBUG=fips140=only")
	if out, err := test.CombinedOutput(); err != nil || !strings.Contains(string(out), "--- PASS") {
		t.Errorf("%v\n%s", err, out)
	}
}
