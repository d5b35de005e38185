package cluster_test

import (
	"context"
	"fmt"
	"net"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
)

func (k *keeper) put(name, content string) {
	k.Helper()
	if err := os.WriteFile(k.path(name), []byte(content), 0o600); err != nil {
		k.Fatal(err)
	}
}

func (k *keeper) want(name, content string) {
	k.Helper()
	if got, err := os.ReadFile(k.path(name)); err != nil || string(got) != content {
		k.Errorf("%s has %q, %v; want %q", name, got, err, content)
	}
}

func noSnapshot(c *swim.Config) { c.Snapshot = "" }

func TestSnapshotDestroysNoFile(t *testing.T) {
	own := snapshotOf("", "a", 1, "b")
	for name, c := range map[string]struct{ content, keptAs, logged, sees string }{
		"key file":         {"c2VjcmV0\n", "a", "another file", "a"},
		"later version":    {strings.Replace(own, " 1 ", " 2 ", 1), "a", "later version", "a"},
		"another cluster":  {snapshotOf("prod", "a", 1, "b"), "a", "another node", "a"},
		"the same, edited": {snapshotOf("prod", "a", 1, "b") + "\n", "a", "another node", "a"},
		"another name":     {snapshotOf("", "z", 1, "b"), "a", "another node", "a b"},
		"cut":              {own[:60], "a.saved-1", "a.saved-1", "a"},
		"cut in its head":  {own[:7], "a.saved-1", "a.saved-1", "a"},
		"zeros":            {"\x00\x00\x00\x00", "a.saved-1", "a.saved-1", "a"},
		"no last byte":     {own[:len(own)-1], "a.saved-1", "a.saved-1", "a b"},
		"saved on Windows": {"\ufeff" + strings.ReplaceAll(own, "\n", "\r\n"), "a.saved-1", "a.saved-1", "a b"},
		"wrong clock":      {snapshotOf("", "a", 1<<63, "b"), "a.saved-1", "wrong by years", "a b"},
	} {
		t.Run(name, func(t *testing.T) {
			keeping(t, func(k *keeper) {
				k.put("a", c.content)
				k.start("b", noSnapshot)
				a := k.start("a")
				if got := a.Local().Epoch; got != uint64(time.Now().UnixNano()) {
					k.Errorf("epoch %d", got)
				}
				if k.pass(time.Minute); liveNames(a) != c.sees {
					k.Errorf("it sees %s, want %s", liveNames(a), c.sees)
				}
				k.join(a, "b")
				_ = a.Close()
				synctest.Wait()
				k.want(c.keptAs, c.content)
				if strings.Count(k.log.String(), c.logged) != 1 {
					k.Errorf("want %q once in %s", c.logged, k.log)
				}
			})
		})
	}
}

func TestSnapshotSparesAFileThatComesLater(t *testing.T) {
	keeping(t, func(k *keeper) {
		a := k.start("a")
		k.put("a", "notes")
		k.join(k.start("b"), "a")
		k.pass(time.Minute)
		k.want("a", "notes")
		k.put("a", "")
		k.pass(time.Minute)
		if got := k.remembers("a"); got != "b" || a.Stats().SnapshotErrors == 0 {
			k.Errorf("it keeps %q", got)
		}
	})
}

// The disk is missing at the start, and again while a member joins.
func TestSnapshotCatchesUp(t *testing.T) {
	keeping(t, func(k *keeper) {
		move := func(from, to string) {
			if err := os.Rename(from, to); err != nil {
				k.Fatal(err)
			}
		}
		k.put("a", snapshotOf("", "a", 1, "b"))
		k.start("b", noSnapshot)
		for _, step := range []struct {
			do   func()
			want string
		}{{func() { k.start("a") }, "b"}, {func() { k.join(k.start("c", noSnapshot), "a") }, "b c"}} {
			move(k.dir, k.dir+".away")
			step.do()
			k.pass(time.Minute)
			move(k.dir+".away", k.dir)
			k.pass(time.Minute)
			if p := k.read("a"); k.remembers("a") != step.want || p.Epoch == 1 {
				k.Errorf("it keeps %+v, want %s", p, step.want)
			}
		}
	})
}

func TestOwnSnapshotGoesBeforeALaterOneOfAnotherName(t *testing.T) {
	keeping(t, func(k *keeper) {
		k.put("a", snapshotOf("", "z", 2, "b"))
		k.put("a.00000000", snapshotOf("", "a", 1, "c"))
		k.start("b", noSnapshot)
		k.start("c", noSnapshot)
		a := k.start("a")
		if k.pass(time.Minute); liveNames(a) != "a c" {
			k.Errorf("it sees %s", liveNames(a))
		}
	})
}

func TestNewNameAtEachStart(t *testing.T) {
	keeping(t, func(k *keeper) {
		k.put("file", snapshotOf("", "first", 1, "b"))
		peer := k.start("b", noSnapshot)
		for _, name := range []string{"x", "y", "z"} {
			n := k.start(name, func(c *swim.Config) { c.Snapshot = k.path("file") })
			if k.pass(time.Minute); liveNames(n) != peer.Local().Name+" "+name {
				k.Fatalf("%s sees %s", name, liveNames(n))
			}
			_ = peer.Close()
			peer = k.start("b"+name, noSnapshot)
			k.join(peer, name)
			_ = n.Close()
		}
		if files, _ := os.ReadDir(k.dir); len(files) != 2 {
			k.Errorf("files: %v", files)
		}
	})
}

func TestNewNameBeginsWithTheLaterSnapshot(t *testing.T) {
	keeping(t, func(k *keeper) {
		k.put("a.00000000", snapshotOf("", "typo", 1))
		k.put("a", snapshotOf("", "before", 2, "b"))
		k.start("b")
		a := k.start("a")
		if k.pass(time.Minute); liveNames(a) != "a b" {
			k.Errorf("it sees %s", liveNames(a))
		}
	})
}

// dropping is a transport behind a firewall that drops its streams.
type dropping struct{ swim.StreamTransport }

func (dropping) DialStream(ctx context.Context, _ string) (net.Conn, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

func TestRememberedAddressWithAnotherMember(t *testing.T) {
	long := strings.Repeat("n", 255)
	for way, configure := range testenv.SampleByName("streams", map[string]func(*swim.Config){
		"streams": func(*swim.Config) {},
		"packets only": func(c *swim.Config) {
			c.Transport, c.Compression = struct{ swim.Transport }{c.Transport}, swim.CompressAll
		},
		"streams dropped": func(c *swim.Config) { c.Transport = dropping{c.Transport.(swim.StreamTransport)} },
		"admission, streams dropped": func(c *swim.Config) {
			c.Transport, c.Admit = dropping{c.Transport.(swim.StreamTransport)}, func(swim.Member, string) error { return nil }
		},
		"admission": func(c *swim.Config) { c.Admit = func(swim.Member, string) error { return nil } },
	}) {
		for _, c := range []struct {
			name, seed   string
			silent, want int
		}{{"b", "", 0, 2}, {long, "", 0, 2}, {"other", "", 0, 1}, {"other", "b", 0, 2}, {"b", "", 50, 2}, {"other", "", 50, 1}} {
			keeping(t, func(k *keeper) {
				members := []string{"b", long}
				for i := range c.silent {
					members = append(members, fmt.Sprint(i))
				}
				k.put("a", snapshotOf("", "a", 0, members...))
				there := k.start("b", noSnapshot, configure, func(cfg *swim.Config) { cfg.Name = c.name })
				a := k.start("a", configure, func(cfg *swim.Config) { cfg.Seeds = []string{c.seed} })
				if k.pass(2 * time.Minute); len(a.Members()) != c.want || len(there.Members()) != c.want {
					k.Errorf("%s, %+v: a sees %s, the other %s", way, c, liveNames(a), liveNames(there))
				}
			})
		}
	}
}
