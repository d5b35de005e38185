package cluster_test

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
)

// keeper starts nodes that keep snapshots.
type keeper struct {
	network
	dir string
	log *testenv.Log // of the last node

	configure func(*swim.Config) // of all nodes; optional
}

func keeping(t *testing.T, test func(k *keeper)) {
	t.Helper()
	dir := t.TempDir()
	bubble(t, func(_ *testing.T, n network) { test(&keeper{network: n, dir: dir}) })
}

func (k *keeper) path(name string) string { return filepath.Join(k.dir, name) }

func (k *keeper) start(name string, configure ...func(*swim.Config)) *swim.Node {
	k.Helper()
	k.log = new(testenv.Log)
	return k.network.start(name, append([]func(*swim.Config){func(c *swim.Config) {
		c.Snapshot, c.Logger = k.path(name), hclog.New(&hclog.LoggerOptions{Output: k.log, Level: hclog.Info})
		if k.configure != nil {
			k.configure(c)
		}
	}}, configure...)...)
}

// remembered is the content of a snapshot.
type remembered struct {
	Name    string
	Epoch   uint64
	Members []struct{ Name string }
}

func (k *keeper) read(name string) (p remembered) {
	k.Helper()
	data, err := os.ReadFile(k.path(name))
	_, body, _ := bytes.Cut(data, []byte("\n"))
	if err := cmp.Or(err, json.Unmarshal(body, &p)); err != nil {
		k.Fatal(err)
	}
	return p
}

// remembers returns the names in a snapshot.
func (k *keeper) remembers(name string) string {
	k.Helper()
	var names []string
	for _, m := range k.read(name).Members {
		names = append(names, m.Name)
	}
	return strings.Join(names, " ")
}

// snapshotOf returns the text of a snapshot. A member is a name, which is its
// address too.
func snapshotOf(cluster, name string, epoch uint64, members ...string) string {
	var list []string
	for _, m := range members {
		list = append(list, fmt.Sprintf(`{"name": %q, "addr": %[1]q, "epoch": 1}`, m))
	}
	body := fmt.Sprintf(`{"cluster": %q, "name": %q, "epoch": %d, "members": [%s]}`+"\n", cluster, name, epoch, strings.Join(list, ", "))
	return fmt.Sprintf("swim-snapshot 1 %08x %d\n%s", crc32.Checksum([]byte(body), crc32.MakeTable(crc32.Castagnoli)), len(body), body)
}

func liveNames(n *swim.Node) string {
	var names []string
	for _, m := range n.Members() {
		names = append(names, m.Name)
	}
	return strings.Join(names, " ")
}

// A node that is started again finds its cluster by the snapshot alone, at
// once.
func TestRestartFromASnapshot(t *testing.T) {
	keeping(t, func(k *keeper) {
		a, b, c := k.start("a"), k.start("b"), k.start("c")
		k.join(b, "a")
		k.join(c, "a")
		k.pass(15 * time.Second)
		if p := k.read("c"); k.remembers("c") != "a b" || p.Name != "c" || p.Epoch != c.Local().Epoch {
			k.Errorf("c keeps %+v", p)
		}
		_ = c.Close()
		k.pass(time.Minute)
		_ = b.Close() // so that not all who are remembered live
		c = k.start("c")
		k.pass(15 * time.Second)
		if liveNames(c) != "a c" || liveNames(a) != "a c" {
			k.Errorf("c sees %s, a sees %s", liveNames(c), liveNames(a))
		}
	})
}

// Members that have failed or left stay until new ones take their places, or they
// are dismissed.
func TestSnapshotOutlivesTheCluster(t *testing.T) {
	testenv.Long(t)
	keeping(t, func(k *keeper) {
		a, b, c, d := k.start("a"), k.start("b"), k.start("c"), k.start("d")
		for _, n := range []*swim.Node{b, c, d} {
			k.join(n, "a")
		}
		k.pass(5 * time.Second)
		if err := d.Leave(k.Context()); err != nil {
			k.Fatal(err)
		}
		_ = d.Close()
		_ = b.Close()
		k.pass(time.Minute)
		if got := k.remembers("a"); got != "c b d" {
			k.Errorf("of b, which failed, c, which lives, and d, which left, it keeps %q", got)
		}
		_ = c.Close()
		k.pass(3 * time.Hour) // nobody is in its table any more
		if got := k.remembers("a"); got != "b c d" || liveNames(a) != "a" {
			k.Errorf("alone it keeps %q and sees %s", got, liveNames(a))
		}
		k.start("b", noSnapshot)
		k.pass(time.Minute)
		if liveNames(a) != "a b" {
			k.Errorf("it sees %s", liveNames(a))
		}
		f := k.start("f")
		k.join(f, "a")
		k.pass(time.Minute)
		k.stop(f)
		k.pass(time.Minute)
		e := k.start("e")
		k.join(e, "a")
		if k.pass(time.Minute); k.remembers("a") != "b e c f" {
			k.Errorf("after f and e have joined it keeps %q", k.remembers("a"))
		}
		_ = e.Close()
		k.waitState(a, "e", swim.Failed)
		if err := a.Dismiss(k.Context(), "e"); err != nil {
			k.Fatal(err)
		}
		if k.pass(time.Minute); k.remembers("a") != "b c f" {
			k.Errorf("after e was dismissed it keeps %q", k.remembers("a"))
		}
	})
}

// A clock that was set back does not take a node back to before its last life:
// the others would not believe it.
func TestEpochGrowsThoughTheClockWentBack(t *testing.T) {
	keeping(t, func(k *keeper) {
		tomorrow := uint64(time.Now().Add(24 * time.Hour).UnixNano())
		k.put("a", snapshotOf("", "a", tomorrow))
		for i := range uint64(3) {
			a := k.start("a")
			if got := a.Local().Epoch; got != tomorrow+i+1 {
				k.Errorf("life %d has epoch %d, want %d", i, got, tomorrow+i+1)
			}
			if p := k.read("a"); p.Epoch != tomorrow+i+1 {
				k.Errorf("which is not kept before anybody hears of it: %d", p.Epoch)
			}
			_ = a.Close()
		}
	})
}

// A disk that refuses stops nothing. It is counted, and said once.
func TestSnapshotOnABadDisk(t *testing.T) {
	keeping(t, func(k *keeper) {
		a := k.start("a", func(c *swim.Config) { c.Snapshot = k.path("none/of/these") })
		logged := k.log
		b := k.start("b")
		k.join(a, "b")
		k.pass(30 * time.Second)
		if failed, saved := a.Stats().SnapshotErrors, a.Stats().Snapshots; failed < 2 || saved != 0 || liveNames(b) != "a b" {
			k.Errorf("%d errors, %d snapshots, b sees %s", failed, saved, liveNames(b))
		}
		if got := strings.Count(logged.String(), "writing the snapshot failed"); got != 1 {
			k.Errorf("said %d times: %s", got, logged)
		}
	})
}

// However fast members come and go, the file is written every 10 s; and not at
// all where nothing changes that it holds.
func TestSnapshotsAreRare(t *testing.T) {
	testenv.Long(t)
	keeping(t, func(k *keeper) {
		a := k.start("a")
		for range 60 {
			b := k.start("b", noSnapshot)
			k.join(b, "a")
			k.pass(time.Second)
			if err := b.Leave(k.Context()); err != nil {
				k.Fatal(err)
			}
			_ = b.Close()
		}
		if got := a.Stats().Snapshots; got < 4 || got > 8 {
			k.Errorf("written %d times in a minute", got)
		}
		b := k.start("b", noSnapshot)
		k.join(b, "a")
		k.pass(15 * time.Second)
		before := a.Stats().Snapshots
		for i := range 60 {
			if err := b.SetMeta(fmt.Sprint(i)); err != nil {
				k.Fatal(err)
			}
			k.pass(10 * time.Second)
		}
		if got := a.Stats().Snapshots; got != before {
			k.Errorf("written %d times though nothing changes that it holds", got-before)
		}
	})
}

// Close writes the last changes.
func TestCloseWritesTheSnapshot(t *testing.T) {
	keeping(t, func(k *keeper) {
		a, b := k.start("a"), k.start("b")
		k.pass(5 * time.Second)
		k.join(b, "a")
		_ = a.Close()
		if got := k.remembers("a"); got != "b" {
			k.Errorf("it keeps %q", got)
		}
	})
}
