package secret

import (
	"encoding/base64"
	"encoding/hex"
	"math/rand/v2"
	"path/filepath"
	"testing"
)

func TestKeysAreHidden(t *testing.T) {
	random, key := rand.NewChaCha8([32]byte{1}), make([]byte, 32)
	for range 500 {
		_, _ = random.Read(key)
		for _, text := range []string{
			base64.StdEncoding.EncodeToString(key), base64.RawURLEncoding.EncodeToString(key),
			base64.StdEncoding.EncodeToString(key[:16]), hex.EncodeToString(key),
			base64.StdEncoding.EncodeToString(key[:24]), hex.EncodeToString(key[:16]),
		} {
			if Hide(`"`+text+`"`) != `"`+Hidden+`"` || HidePath(text) != Hidden || HidePath("./"+text) != "./"+Hidden {
				t.Errorf("%s is shown", text)
			}
		}
		for _, text := range []string{base64.StdEncoding.EncodeToString(key), base64.RawURLEncoding.EncodeToString(key), hex.EncodeToString(key)} {
			if HideKeys("-bind "+text+": no port") != "-bind "+Hidden+": no port" {
				t.Errorf("%s is shown", text)
			}
		}
	}
}

func TestHostNameInMixedCaseIsNoKey(t *testing.T) {
	if IsKey("ProdEastUS2-OrderService-GossipSeed-Primary-01") {
		t.Error("a seed with this name would be refused")
	}
}

func TestNamesAndPathsOfAnyLengthAreShown(t *testing.T) {
	for _, text := range []string{
		"", "c042327d", "/var/lib/swim/cluster/production/secret/key", filepath.Join(t.TempDir(), "none", "keys"),
		"swim-gossip-production-europe-west-7d9f8b6c5d-x2v4q.default.svc:7946",
	} {
		if got := HidePath(text); got != text {
			t.Errorf("%s is shown as %s", text, got)
		}
	}
}
