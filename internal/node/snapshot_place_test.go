package node

import (
	"context"
	"fmt"
	"net"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/swim-go/swim/internal/test/testenv"
)

func (k *kept) put(name, content string) {
	k.Helper()
	if err := os.WriteFile(k.path(name), []byte(content), 0o600); err != nil {
		k.Fatal(err)
	}
}

func (k *kept) want(name, content string) {
	k.Helper()
	if got, err := os.ReadFile(k.path(name)); err != nil || string(got) != content {
		k.Errorf("%s has %q, %v; want %q", name, got, err, content)
	}
}

// knowing returns a snapshot with the member b.
func knowing(cluster, name string, epoch uint64) string {
	data, _ := (&past{cluster, name, epoch, []pastMember{{"b", "b", 1}}}).encode()
	return string(data)
}

func noSnapshot(c *Config) { c.Snapshot = "" }

func TestSnapshotDestroysNoFile(t *testing.T) {
	own := knowing("", "a", 1)
	for name, c := range map[string]struct{ content, keptAs, logged, sees string }{
		"key file":         {"c2VjcmV0\n", "a", "another file", "a"},
		"later version":    {strings.Replace(own, " 1 ", " 2 ", 1), "a", "later version", "a"},
		"another cluster":  {knowing("prod", "a", 1), "a", "another node", "a"},
		"the same, edited": {knowing("prod", "a", 1) + "\n", "a", "another node", "a"},
		"another name":     {knowing("", "z", 1), "a", "another node", "a b"},
		"cut":              {own[:60], "a.saved-1", "a.saved-1", "a"},
		"cut in its head":  {own[:7], "a.saved-1", "a.saved-1", "a"},
		"zeros":            {"\x00\x00\x00\x00", "a.saved-1", "a.saved-1", "a"},
		"no last byte":     {own[:len(own)-1], "a.saved-1", "a.saved-1", "a b"},
		"saved on Windows": {"\ufeff" + strings.ReplaceAll(own, "\n", "\r\n"), "a.saved-1", "a.saved-1", "a b"},
		"wrong clock":      {knowing("", "a", 1<<63), "a.saved-1", "wrong by years", "a b"},
	} {
		t.Run(name, func(t *testing.T) {
			keeping(t, func(k *kept) {
				k.put("a", c.content)
				k.start("b", noSnapshot)
				a := k.start("a")
				if got := a.Local().Epoch; got != uint64(time.Now().UnixNano()) {
					k.Errorf("epoch %d", got)
				}
				if pass(time.Minute); live(a) != c.sees {
					k.Errorf("it sees %s, want %s", live(a), c.sees)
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
	keeping(t, func(k *kept) {
		a := k.start("a")
		k.put("a", "notes")
		k.join(k.start("b"), "a")
		pass(time.Minute)
		k.want("a", "notes")
		k.put("a", "")
		pass(time.Minute)
		if p := k.read("a"); p.names() != "b" || a.counters.SnapshotErrors.Load() == 0 {
			k.Errorf("it keeps %q", p.names())
		}
	})
}

// The disk is missing at the start, and again while a member joins.
func TestSnapshotCatchesUp(t *testing.T) {
	keeping(t, func(k *kept) {
		move := func(from, to string) {
			if err := os.Rename(from, to); err != nil {
				k.Fatal(err)
			}
		}
		k.put("a", knowing("", "a", 1))
		k.start("b", noSnapshot)
		for _, step := range []struct {
			do   func()
			want string
		}{{func() { k.start("a") }, "b"}, {func() { k.join(k.start("c", noSnapshot), "a") }, "b c"}} {
			move(k.dir, k.dir+".away")
			step.do()
			pass(time.Minute)
			move(k.dir+".away", k.dir)
			pass(time.Minute)
			if p := k.read("a"); p.names() != step.want || p.Epoch == 1 {
				k.Errorf("it keeps %+v, want %s", p, step.want)
			}
		}
	})
}

func TestOwnSnapshotGoesBeforeALaterOneOfAnotherName(t *testing.T) {
	keeping(t, func(k *kept) {
		own, _ := (&past{"", "a", 1, []pastMember{{"c", "c", 1}}}).encode()
		k.put("a", knowing("", "z", 2))
		k.put("a.00000000", string(own))
		k.start("b", noSnapshot)
		k.start("c", noSnapshot)
		a := k.start("a")
		if pass(time.Minute); live(a) != "a c" {
			k.Errorf("it sees %s", live(a))
		}
	})
}

func TestNewNameAtEachStart(t *testing.T) {
	keeping(t, func(k *kept) {
		k.put("file", knowing("", "first", 1))
		peer := k.start("b", noSnapshot)
		for _, name := range []string{"x", "y", "z"} {
			n := k.start(name, func(c *Config) { c.Snapshot = k.path("file") })
			if pass(time.Minute); live(n) != peer.Local().Name+" "+name {
				k.Fatalf("%s sees %s", name, live(n))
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
	keeping(t, func(k *kept) {
		stale, _ := (&past{Name: "typo", Epoch: 1}).encode()
		k.put("a.00000000", string(stale))
		k.put("a", knowing("", "before", 2))
		k.start("b")
		a := k.start("a")
		if pass(time.Minute); live(a) != "a b" {
			k.Errorf("it sees %s", live(a))
		}
	})
}

// dropping is a transport behind a firewall that drops its streams.
type dropping struct{ StreamTransport }

func (dropping) DialStream(ctx context.Context, _ string) (net.Conn, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

func TestRememberedAddressWithAnotherMember(t *testing.T) {
	long := strings.Repeat("n", 255)
	for way, configure := range testenv.SampleByName("streams", map[string]func(*Config){
		"streams":         func(*Config) {},
		"packets only":    func(c *Config) { c.Transport, c.CompressPackets = struct{ Transport }{c.Transport}, true },
		"streams dropped": func(c *Config) { c.Transport = dropping{c.Transport.(StreamTransport)} },
		"admission, streams dropped": func(c *Config) {
			c.Transport, c.Machine.Admit = dropping{c.Transport.(StreamTransport)}, func(Member) error { return nil }
		},
		"admission": func(c *Config) { c.Machine.Admit = func(Member) error { return nil } },
	}) {
		for _, c := range []struct {
			name, seed   string
			silent, want int
		}{{"b", "", 0, 2}, {long, "", 0, 2}, {"other", "", 0, 1}, {"other", "b", 0, 2}, {"b", "", 50, 2}, {"other", "", 50, 1}} {
			keeping(t, func(k *kept) {
				p := past{Name: "a", Members: []pastMember{{"b", "b", 1}, {long, "elsewhere", 1}}}
				for i := range c.silent {
					p.Members = append(p.Members, pastMember{fmt.Sprint(i), fmt.Sprint(i), 1})
				}
				if err := p.write(k.path("a")); err != nil {
					k.Fatal(err)
				}
				there := k.start("b", noSnapshot, configure, func(cfg *Config) { cfg.Machine.Name = c.name })
				a := k.start("a", configure, func(cfg *Config) { cfg.Seeds = []string{c.seed} })
				if pass(2 * time.Minute); len(a.Members()) != c.want || len(there.Members()) != c.want {
					k.Errorf("%s, %+v: a sees %s, the other %s", way, c, live(a), live(there))
				}
			})
		}
	}
}
