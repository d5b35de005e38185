package security

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/testenv"
)

// privateKey is a private key that is the same in each run.
func privateKey(seed byte) ed25519.PrivateKey {
	return ed25519.NewKeyFromSeed(append(make([]byte, ed25519.SeedSize-1), seed))
}

func publicKey(seed byte) ed25519.PublicKey { return privateKey(seed).Public().(ed25519.PublicKey) }

func sign(t testing.TB, seed byte, g Grant) string {
	t.Helper()
	token, err := SignToken(privateKey(seed), g)
	if err != nil {
		t.Fatal(err)
	}
	return token
}

func verifierOf(t testing.TB, cluster string, seeds ...byte) *verifier {
	t.Helper()
	var keys []ed25519.PublicKey
	for _, seed := range seeds {
		keys = append(keys, publicKey(seed))
	}
	v, err := newVerifier(cluster, keys)
	if err != nil {
		t.Fatal(err)
	}
	return v
}

func TestVerify(t *testing.T) {
	plain := Grant{Name: "db-1", Cluster: "prod", NotAfter: noon}
	forever := Grant{Name: "db-1", Cluster: "prod"}
	bound := Grant{Name: "db-1", Cluster: "prod", Network: netip.MustParsePrefix("10.0.0.0/8")}
	bound6 := Grant{Name: "db-1", Cluster: "prod", Network: netip.MustParsePrefix("fd00::/8")}
	const addr = "10.1.2.3:7946"
	v := verifierOf(t, "prod", 1, 2)
	for _, test := range []struct {
		what, token, name, addr string
		now                     time.Time
		want                    error
	}{
		{"good", sign(t, 1, plain), "db-1", addr, noon, nil},
		{"of the second key", sign(t, 2, plain), "db-1", addr, noon, nil},
		{"without an address", sign(t, 1, plain), "db-1", "", noon, nil},
		{"within the leeway", sign(t, 1, plain), "db-1", addr, noon.Add(tokenLeeway), nil},
		{"long before", sign(t, 1, plain), "db-1", addr, time.Time{}, nil},
		{"never ends", sign(t, 1, forever), "db-1", addr, noon.AddDate(1000, 0, 0), nil},
		{"in the network", sign(t, 1, bound), "db-1", addr, noon, nil},
		{"in the network, mapped", sign(t, 1, bound), "db-1", "[::ffff:10.1.2.3]:1", noon, nil},
		{"in the IPv6 network", sign(t, 1, bound6), "db-1", "[fd00::1%eth0]:1", noon, nil},

		{"none", "", "db-1", addr, noon, errTokenMissing},
		{"of a key unknown", sign(t, 3, plain), "db-1", addr, noon, errTokenKey},
		{"for another name", sign(t, 1, plain), "db-2", addr, noon, errTokenSignature},
		{"for a prefix of the name", sign(t, 1, plain), "db-11", addr, noon, errTokenSignature},
		{"no name", sign(t, 1, plain), "", addr, noon, errTokenSignature},
		{"no name that can be", sign(t, 1, plain), strings.Repeat("n", 256+len("db-1")), addr, noon, errTokenSignature},
		{"for another cluster", sign(t, 1, Grant{Name: "db-1", Cluster: "test"}), "db-1", addr, noon, errTokenSignature},
		{"names shifted", sign(t, 1, Grant{Name: "d-db-1", Cluster: "pro"}), "db-1", addr, noon, errTokenSignature},
		{"outside of the network", sign(t, 1, bound), "db-1", "11.1.2.3:7946", noon, errTokenNetwork},
		{"bound, and no address", sign(t, 1, bound), "db-1", "", noon, errTokenNetwork},
		{"bound, and a host name", sign(t, 1, bound), "db-1", "10.example.com:1", noon, errTokenNetwork},
		{"no token", "hello", "db-1", addr, noon, errTokenMalformed},
		{"huge", strings.Repeat("A", 1<<20), "db-1", addr, noon, errTokenMalformed},
	} {
		for range 2 { // the second time, it may be remembered
			if err := v.verify(test.token, test.name, test.addr, test.now); !errors.Is(err, test.want) {
				t.Errorf("%s: %v, want %v", test.what, err, test.want)
			}
		}
	}
	if err := v.verify(sign(t, 3, plain), "db-1", addr, noon); !strings.Contains(err.Error(), fmt.Sprintf("%x", tokenKeyOf(publicKey(3)))) {
		t.Errorf("%v does not say which key", err)
	}
}

// A token that was good, and is remembered, ends all the same, and does not
// hold at another address.
func TestExpiryIsNotRemembered(t *testing.T) {
	v := verifierOf(t, "prod", 1)
	token := sign(t, 1, Grant{Name: "a", Cluster: "prod", NotAfter: noon, Network: netip.MustParsePrefix("10.0.0.1/32")})
	late := noon.Add(tokenLeeway + time.Second)
	for range 2 {
		if err := v.verify(token, "a", "10.0.0.1:1", noon); err != nil {
			t.Fatal(err)
		}
		if err := v.verify(token, "a", "10.0.0.2:1", noon); !errors.Is(err, errTokenNetwork) {
			t.Errorf("at another address: %v", err)
		}
		err := v.verify(token, "a", "10.0.0.1:1", late)
		if want := "the token expired at 2030-01-01T12:00:00Z"; !errors.Is(err, errTokenExpired) || err.Error() != want {
			t.Errorf("%v, want %q", err, want)
		}
	}
	if err := verifierOf(t, "prod", 1).verify(token, "a", "10.0.0.1:1", late); err == nil {
		t.Error("expired, and never seen before: taken")
	}
}

func TestRequireToken(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) { // in which the time of day is that of 2000
		admit := All(AllowNetworks(netip.MustParsePrefix("10.0.0.0/8")), RequireToken("prod", publicKey(1)))
		m := swim.Member{Name: "db-1", Addr: "10.1.2.3:7946"}
		token := sign(t, 1, Grant{Name: "db-1", Cluster: "prod", NotAfter: time.Now().Add(time.Hour)})
		if err := admit(m, token); err != nil {
			t.Error(err)
		}
		if err := admit(swim.Member{Name: "db-2", Addr: m.Addr}, token); !errors.Is(err, errTokenSignature) {
			t.Errorf("another name: %v", err)
		}
		time.Sleep(time.Hour + tokenLeeway)
		if err := admit(m, token); err != nil {
			t.Errorf("within the leeway: %v", err)
		}
		time.Sleep(time.Second)
		if err := admit(m, token); !errors.Is(err, errTokenExpired) {
			t.Errorf("expired: %v", err)
		}
	})
}

func TestSignTokenChecksTheGrant(t *testing.T) {
	for field, g := range map[string]Grant{
		"Name":      {Cluster: "prod"},
		"Name ":     {Name: "new\nline"},
		"Cluster":   {Name: "a", Cluster: strings.Repeat("c", 256)},
		"NotAfter":  {Name: "a", NotAfter: time.Unix(0, 0)},
		"NotAfter ": {Name: "a", NotAfter: time.Date(10000, 1, 1, 0, 0, 0, 0, time.UTC)},
		"Network":   {Name: "a", Network: netip.PrefixFrom(netip.MustParseAddr("10.0.0.0"), 33)},
	} {
		token, err := SignToken(privateKey(1), g)
		if token != "" || err == nil || !strings.Contains(err.Error(), "Grant."+strings.TrimSpace(field)) {
			t.Errorf("%s: %q, %v", field, token, err)
		}
	}
	_, err := SignToken(privateKey(1), Grant{NotAfter: time.Unix(0, 0)})
	if err == nil || !strings.Contains(err.Error(), "Name") || !strings.Contains(err.Error(), "NotAfter") {
		t.Errorf("not all at once: %v", err)
	}
}

// The limits of a grant are those of wire and of a cluster's Config.
func TestLongestToken(t *testing.T) {
	g := Grant{
		Name: strings.Repeat("n", protocol.MaxNameBytes), Cluster: strings.Repeat("c", 255),
		NotAfter: time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC), Network: netip.MustParsePrefix("fd00::/128"),
	}
	token := sign(t, 1, g)
	if len(token) != 132 || len(token) > protocol.MaxTokenBytes {
		t.Errorf("%d characters", len(token))
	}
	if err := verifierOf(t, g.Cluster, 1).verify(token, g.Name, "[fd00::]:1", noon); err != nil {
		t.Error(err)
	}
	node, err := swim.Start(swim.Config{Name: "a", Bind: "127.0.0.1:0"})
	if err != nil {
		t.Fatal(err)
	}
	defer node.Close()
	if err := node.SetToken(token); err != nil { // for which a node without a token has to keep room
		t.Error(err)
	}
	g.Network = netip.Prefix{}
	if token = sign(t, 1, g); len(token) != 110 {
		t.Errorf("%d characters", len(token))
	}
}

// faultySigner stands for a key kept elsewhere, behind a faulty line.
type faultySigner struct {
	public crypto.PublicKey
	sig    []byte
	err    error
}

func (s faultySigner) Public() crypto.PublicKey { return s.public }

func (s faultySigner) Sign(io.Reader, []byte, crypto.SignerOpts) ([]byte, error) { return s.sig, s.err }

var errFaulty = errors.New("faulty")

func TestSignTokenChecksTheKey(t *testing.T) {
	other, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	for name, key := range map[string]crypto.Signer{
		"none": nil, "short": ed25519.PrivateKey("short"), "another kind": other,
		"short public": faultySigner{public: ed25519.PublicKey("short")}, "zeros": faultySigner{public: make(ed25519.PublicKey, 32)},
		"fails": faultySigner{public: publicKey(1), err: errFaulty}, "signs wrongly": faultySigner{public: publicKey(1), sig: make([]byte, 64)},
		"short signature": faultySigner{public: publicKey(1), sig: []byte("short")},
	} {
		token, err := SignToken(key, Grant{Name: "a"})
		if token != "" || err == nil || name == "fails" && !errors.Is(err, errFaulty) {
			t.Errorf("%s: %q, %v", name, token, err)
		}
	}
}

// Invalid settings reject all members, with the reason.
func TestRequireTokenChecksTheKeys(t *testing.T) {
	m, token := swim.Member{Name: "a"}, sign(t, 1, Grant{Name: "a", Cluster: "prod"})
	for want, keys := range map[string][]ed25519.PublicKey{
		"no key": nil, "0": {nil}, "31": {publicKey(1), publicKey(2)[:31]}, "zero": {make(ed25519.PublicKey, 32)},
	} {
		if err := RequireToken("prod", keys...)(m, token); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
	if err := RequireToken(strings.Repeat("c", 256), publicKey(1))(m, token); err == nil || !strings.Contains(err.Error(), "cluster") {
		t.Errorf("a cluster's name that is too long: %v", err)
	}
	key := publicKey(1)
	admit := RequireToken("prod", key)
	clear(key) // the caller's
	if err := admit(m, token); err != nil {
		t.Errorf("the caller changed its key: %v", err)
	}
}

// No token passes that differs from a good one in anything.
func TestEveryFlippedBitOfATokenIsRefused(t *testing.T) {
	testenv.Sequential(t)
	v := verifierOf(t, "prod", 1)
	for addr, g := range map[string]Grant{
		"":            {Name: "a", Cluster: "prod"},
		"10.0.0.1:1":  {Name: "a", Cluster: "prod", NotAfter: noon, Network: netip.MustParsePrefix("10.0.0.0/31")},
		"[fd00::1]:1": {Name: "a", Cluster: "prod", NotAfter: noon, Network: netip.MustParsePrefix("fd00::/127")},
	} {
		token := sign(t, 1, g)
		if err := v.verify(token, "a", addr, noon); err != nil {
			t.Fatal(err)
		}
		refused := func(what, token string) {
			t.Helper()
			if v.verify(token, "a", addr, noon) == nil {
				t.Fatalf("%+v: %s: admitted as %q", g, what, token)
			}
		}
		for bit := range 8 * len(token) {
			text := []byte(token)
			text[bit/8] ^= 1 << (bit % 8)
			refused("text flipped", string(text))
		}
		binary, err := base64.RawURLEncoding.DecodeString(token)
		if err != nil {
			t.Fatal(err)
		}
		for bit := range 8 * len(binary) {
			binary[bit/8] ^= 1 << (bit % 8)
			refused("binary flipped", base64.RawURLEncoding.EncodeToString(binary))
			binary[bit/8] ^= 1 << (bit % 8)
		}
		for n := range binary {
			refused("cut", base64.RawURLEncoding.EncodeToString(binary[:n]))
			refused("longer", base64.RawURLEncoding.EncodeToString(append(binary, binary[:n+1]...)))
		}
		// A different text that decodes to the same bytes is not the
		// same token.
		for i := range len(token) + 1 {
			refused("with a line end", token[:i]+"\n"+token[i:])
			refused("with a line end for a character", token[:i]+"\r"+token[min(i+1, len(token)):])
		}
		refused("padded", token+"=")
		refused("padded", token+"==")
	}
}
