package seek

import (
	"strings"
	"testing"
)

func TestSeedErrorShowsNoKey(t *testing.T) {
	const key = "q0T7vXbL2mZc8RkWy5HdJ1uFn9GsA4eYpB6iO3tKxVw="
	for _, text := range []string{key, key[:43], key[1:], key[:22] + "=="} {
		if err := CheckSeed(text); err == nil || strings.Contains(err.Error(), key[5:20]) {
			t.Errorf("%s: %v", text, err)
		}
	}
}
