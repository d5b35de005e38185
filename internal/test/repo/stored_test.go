// These tests open the files in testdata/stored at the root, which every later
// version has to read. Never write those files again; add new ones.
//
// Commit de911cb wrote snapshot.txt (by an agent) and keyring.txt (by
// Keyring.Save). The other files have their commit in the name. All keys are
// for these tests alone.

package repo_test

import (
	"crypto/ed25519"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/security"
	"github.com/swim-go/swim/transport"
)

// release has the files of one released version, and what they hold.
type release struct {
	commit, keyFile, snapshot string
	keys                      []string
	epoch                     uint64
}

var releases = []release{
	{"de911cb", "keyring.txt", "snapshot.txt", []string{"cad8a82f", "f050c8cd", "217a26c7"}, 1798196324883139577},
	{"44ff5e1", "keyring-44ff5e1.txt", "snapshot-44ff5e1.txt", []string{"024efc6e", "98eaeb6e", "1869299c"}, 1798366462679732430},
	{"1cfeb92d", "keyring-1cfeb92d.txt", "snapshot-1cfeb92d.txt", []string{"c19a3fd0"}, 1798563240915866615},
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// private returns a copy: a node rewrites its snapshot, and git keeps no mode 600.
func private(t *testing.T, name string) string {
	data, err := os.ReadFile(filepath.Join("testdata", "stored", name))
	check(t, err)
	path := filepath.Join(t.TempDir(), name)
	check(t, os.WriteFile(path, data, 0o600))
	return path
}

func (r release) keyring(t *testing.T) *security.Keyring {
	keys, err := security.LoadKeyring(private(t, r.keyFile))
	check(t, err)
	return keys
}

func TestStoredKeyring(t *testing.T) {
	for _, r := range releases {
		if got := r.keyring(t).Keys(); !slices.Equal(got, r.keys) {
			t.Errorf("%s: keys %v, want %v", r.commit, got, r.keys)
		}
	}
}

func TestStoredSnapshot(t *testing.T) {
	for _, r := range releases {
		t.Run(r.commit, r.testSnapshot)
	}
}

// Each member is in turn the only one that runs, and seals with another of the
// keys. The clock of a bubble is in 2000, so the epoch has to come from the file.
func (r release) testSnapshot(t *testing.T) {
	for i, m := range []swim.Member{
		{Name: "bob", Addr: "127.74.0.2:7946"},
		{Name: "zürich<1>", Addr: "127.74.0.3:7946"},
		{Name: "dan", Addr: "127.74.0.4:7946"}, // had failed
	} {
		testenv.Virtual(t, func(t *testing.T) {
			network := transport.NewMemoryNetwork(1)
			start := func(name, addr, snapshot string, primary int) *swim.Node {
				keys := r.keyring(t)
				check(t, keys.Use(keys.Keys()[primary%len(r.keys)]))
				endpoint, err := network.Listen(addr)
				check(t, err)
				n, err := swim.Start(swim.Config{
					Name: name, Cluster: "stored", Snapshot: snapshot, Transport: endpoint,
					Sealer: security.NewSealer(keys), Logger: slog.New(slog.DiscardHandler),
				})
				check(t, err)
				t.Cleanup(func() { _ = n.Close() })
				return n
			}
			start(m.Name, m.Addr, "", i)
			ada := start("ada", "127.74.0.1:7946", private(t, r.snapshot), 0)
			time.Sleep(time.Minute)
			if got, ok := ada.Member(m.Name); !ok || got.State != swim.Alive {
				t.Errorf("%s was not found again", m.Name)
			}
			if got := ada.Local().Epoch; got <= r.epoch {
				t.Errorf("epoch %d is not above the stored one", got)
			}
		})
	}
}

// In this snapshot only bob is no former member. A node does not join a former
// member that belongs to another cluster by now.
func TestStoredSnapshotKeepsFormerMembers(t *testing.T) {
	for name, addr := range map[string]string{"bob": "127.74.0.2:7946", "zürich<1>": "127.74.0.3:7946", "dan": "127.74.0.4:7946"} {
		testenv.Virtual(t, func(t *testing.T) {
			network := transport.NewMemoryNetwork(1)
			start := func(addr string, cfg swim.Config) *swim.Node {
				endpoint, err := network.Listen(addr)
				check(t, err)
				cfg.Cluster, cfg.Transport, cfg.Logger = "stored", endpoint, slog.New(slog.DiscardHandler)
				n, err := swim.Start(cfg)
				check(t, err)
				t.Cleanup(func() { _ = n.Close() })
				time.Sleep(time.Minute)
				return n
			}
			start(addr, swim.Config{Name: name})
			start("127.74.0.9:7946", swim.Config{Name: "other", Seeds: []string{addr}})
			ada := start("127.74.0.1:7946", swim.Config{Name: "ada", Snapshot: private(t, "snapshot-1cfeb92d.txt")})
			if _, joined := ada.Member(name); joined != (name == "bob") {
				t.Errorf("ada has joined %s: %t", name, joined)
			}
		})
	}
}

// The token is signed with the key of an all-zero seed.
func TestEarlierToken(t *testing.T) {
	token, err := os.ReadFile(private(t, "token-b8bd211.txt"))
	check(t, err)
	admit := security.RequireToken("stored", ed25519.NewKeyFromSeed(make([]byte, 32)).Public().(ed25519.PublicKey))
	check(t, admit(swim.Member{Name: "bob", Addr: "127.74.0.2:7946"}, string(token)))
	if admit(swim.Member{Name: "eve", Addr: "127.74.0.2:7946"}, string(token)) == nil {
		t.Error("the token admits another name")
	}
}

// These tokens have the same key. They are valid in 127.74.0.0/24 until 2100.
func TestStoredTokenKeepsItsLimits(t *testing.T) {
	for _, file := range []string{"token-44ff5e1.txt", "token-1cfeb92d.txt"} {
		t.Run(file, func(t *testing.T) { testTokenLimits(t, file) })
	}
}

func testTokenLimits(t *testing.T, file string) {
	token, err := os.ReadFile(private(t, file))
	check(t, err)
	testenv.Virtual(t, func(t *testing.T) {
		admit := security.RequireToken("stored", ed25519.NewKeyFromSeed(make([]byte, 32)).Public().(ed25519.PublicKey))
		bob := swim.Member{Name: "bob", Addr: "127.74.0.2:7946"}
		time.Sleep(time.Until(time.Date(2099, 12, 31, 0, 0, 0, 0, time.UTC)))
		check(t, admit(bob, string(token)))
		if admit(swim.Member{Name: "bob", Addr: "127.74.1.2:7946"}, string(token)) == nil {
			t.Error("the token admits another network")
		}
		if time.Sleep(48 * time.Hour); admit(bob, string(token)) == nil {
			t.Error("the token does not expire")
		}
	})
}

func TestEarlierPassphrase(t *testing.T) {
	key, err := security.KeyFromPassphrase("a passphrase for this test alone", "stored")
	check(t, err)
	if got := key.ID(); got != "c042327d" {
		t.Errorf("key %s, want c042327d", got)
	}
}

func TestEarlierSnapshot(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		network := transport.NewMemoryNetwork(1)
		start := func(name, addr, snapshot string) *swim.Node {
			endpoint, err := network.Listen(addr)
			check(t, err)
			n, err := swim.Start(swim.Config{Name: name, Cluster: "stored", Snapshot: snapshot, Transport: endpoint})
			check(t, err)
			t.Cleanup(func() { _ = n.Close() })
			return n
		}
		start("bob", "127.74.0.2:7946", "")
		ada := start("ada", "127.74.0.1:7946", private(t, "snapshot-b8bd211.txt"))
		time.Sleep(time.Minute)
		if got, ok := ada.Member("bob"); !ok || got.State != swim.Alive {
			t.Error("bob was not found again")
		}
		if got := ada.Local().Epoch; got <= 1798199030908859160 {
			t.Errorf("epoch %d is not above the stored one", got)
		}
	})
}
