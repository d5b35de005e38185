// Package compare prints a table of all layers that come with swim:
//
//	go test -v ./examples/compare
package compare

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/codec/gomsgpack"
	"github.com/swim-go/swim/disseminator"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/security"
	"github.com/swim-go/swim/selector"
	"github.com/swim-go/swim/swimtest"
	"github.com/swim-go/swim/tags"
)

var key = security.GenerateKey()

// shipped has a variant for each layer, named after its type or constructor.
var shipped = map[string]func(int, *swim.Config){
	"codec.Msgpack":          func(_ int, cfg *swim.Config) { cfg.Codec = codec.Msgpack{} },
	"disseminator.Piggyback": func(_ int, cfg *swim.Config) { cfg.Disseminator = new(disseminator.Piggyback) },
	"gomsgpack.Codec":        func(_ int, cfg *swim.Config) { cfg.Codec = gomsgpack.Codec{} },
	"security.NewAESGCM":     func(_ int, cfg *swim.Config) { cfg.Sealer = security.NewAESGCM(security.NewKeyring(key)) },
	"security.NewHMAC":       func(_ int, cfg *swim.Config) { cfg.Sealer = security.NewHMAC(security.NewKeyring(key)) },
	"security.NewSealer":     func(_ int, cfg *swim.Config) { cfg.Sealer = security.NewSealer(security.NewKeyring(key)) },
	"selector.Random":        func(_ int, cfg *swim.Config) { cfg.Selector = new(selector.Random) },
	"selector.RoundRobin":    func(_ int, cfg *swim.Config) { cfg.Selector = new(selector.RoundRobin) },
	"selector.Zoned": func(i int, cfg *swim.Config) {
		own := string("abc"[i%3])
		cfg.Meta = tags.Set("", "zone", own)
		cfg.Selector = &selector.Zoned{Own: own, Zone: func(meta string) string { return tags.Get(meta, "zone") }}
	},
	"with tags, CompressAll":     withTags(swim.CompressAll),
	"with tags, CompressNone":    withTags(swim.CompressNone),
	"with tags, CompressStreams": withTags(swim.CompressStreams),
}

// withTags gives each member 300 bytes of tags. Without metadata, messages are
// too short for compression.
func withTags(compression swim.Compression) func(int, *swim.Config) {
	return func(_ int, cfg *swim.Config) {
		cfg.Compression = compression
		for _, service := range strings.Fields("admin alerts assets health images metrics search") {
			cfg.Meta = tags.Set(cfg.Meta, service, service+"."+cfg.Name+".eu-west-1.example.com")
		}
	}
}

func TestShippedLayers(t *testing.T) {
	if testing.Verbose() || testenv.All() {
		swimtest.Compare(t, 32, shipped)
	}
	for name, variant := range testenv.SampleByName("selector.Zoned", shipped) {
		synctest.Test(t, func(t *testing.T) {
			if r := swimtest.NewCluster(t, 8, variant).Measure(); max(r.Spread, r.Kill, r.Vanish) > 30*time.Second {
				t.Errorf("%s: news is too slow: %+v", name, r)
			}
		})
	}
}

// layer matches the declarations that make a codec, a selector, a disseminator
// or a sealer.
var layer = regexp.MustCompile(
	`(?m)^func (?:\((?:\w+ )?\*?([A-Z]\w*)\) (?:UpdateSize|Pick|Fill)\(|(New\w+)\(.*\) \*\w*Sealer )`)

func TestNoLayerIsMissing(t *testing.T) {
	found := make(map[string]bool)
	for _, pattern := range []string{"codec", "codec/*", "disseminator", "security", "selector"} {
		files, _ := filepath.Glob(filepath.Join("..", "..", pattern, "*.go")) // the pattern is valid
		for _, file := range files {
			if strings.HasSuffix(file, "_test.go") {
				continue
			}
			source, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			for _, match := range layer.FindAllStringSubmatch(string(source), -1) {
				found[filepath.Base(filepath.Dir(file))+"."+match[1]+match[2]] = true
			}
		}
	}
	for name := range found {
		if shipped[name] == nil {
			t.Errorf("%s has no row; add it to shipped", name)
		}
	}
	for name := range shipped {
		if strings.Contains(name, ".") && !found[name] {
			t.Errorf("the search does not find %s, so it would miss similar layers", name)
		}
	}
}
