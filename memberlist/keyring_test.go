package memberlist

import (
	"crypto/fips140"
	"os"
	"os/exec"
	"strings"
	"testing"
)

// Go reads the setting when a process starts. The test runs in real time, from
// which that mode takes its entropy.
func TestKeysWorkInFIPSOnlyMode(t *testing.T) {
	if !fips140.Enforced() {
		test := exec.Command(os.Args[0], "-test.v", "-test.run=^"+t.Name()+"$")
		test.Env = append(os.Environ(), "GODEBUG=fips140=only")
		if out, err := test.CombinedOutput(); err != nil || !strings.Contains(string(out), "--- PASS") {
			t.Errorf("%v\n%s", err, out)
		}
		return
	}
	c, key := &cluster{T: t}, make([]byte, 32)
	a := c.start("a", func(m *member) { m.config.SecretKey = key })
	b := c.start("b", func(m *member) { m.config.Keyring = new(Keyring) })
	defer a.Shutdown()
	defer b.Shutdown()
	if b.join(a) == nil {
		t.Error("a node without the key has joined")
	}
	c.check(b.config.Keyring.AddKey(key))
	c.check(b.join(a))
}

func TestCreateFailsWithUnusableKeys(t *testing.T) {
	c := DefaultLocalConfig()
	c.BindAddr, c.BindPort, c.LogOutput = "127.0.0.1", 0, t.Output()
	c.Keyring = &Keyring{keys: [][]byte{{1}}}
	if m, err := Create(c); err == nil {
		_ = m.Shutdown()
		t.Error("the node runs without its key")
	}
}

func TestUnusableKeysStopARunningNode(t *testing.T) {
	simulate(t, func(c *cluster) {
		ring := new(Keyring)
		a := c.start("a", func(m *member) { m.config.Keyring = ring })
		ring.keys = [][]byte{{1}}
		if ring.AddKey(make([]byte, 16)) == nil {
			c.Error("no error")
		}
		if c.start("b").join(a) == nil {
			c.Error("the node goes on in plain text")
		}
	})
}
