// Package secret keeps keys out of errors and logs, if a user has given one in
// place of a path, an address or the ID of a key.
package secret

import (
	"encoding/base64"
	"encoding/hex"
	"os"
	"regexp"
	"strings"
	"sync"
	"unicode"
)

// Hidden stands for a key.
const Hidden = "[hidden: it looks like a key]"

// words matches base64 and hex of 16 bytes or more.
var words = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`[A-Za-z0-9+/_-]{22,}=*`) })

// Hide returns text without the words that look like keys, also like short or
// damaged ones.
func Hide(text string) string { return hide(text, looksRandom) }

// HideKeys is Hide for a text that may have long names and paths: it hides only
// the words for which [IsKey] holds.
func HideKeys(text string) string { return hide(text, IsKey) }

func hide(text string, secret func(word string) bool) string {
	return words().ReplaceAllStringFunc(text, func(word string) string {
		if secret(word) {
			return Hidden
		}
		return word
	})
}

// HidePath is Hide for a path. A key may have slashes, but does not lead into a
// directory that exists.
func HidePath(path string) string {
	for end := len(path) - 1; end > 0; end-- {
		if os.IsPathSeparator(path[end]) && !os.IsPathSeparator(path[end-1]) {
			if _, err := os.Stat(path[:end]); err == nil {
				return path[:end+1] + Hide(path[end+1:])
			}
		}
	}
	return Hide(path)
}

// IsKey reports whether a word is 32 random bytes in base64 or hex.
func IsKey(word string) bool {
	const keyBytes = 32
	key, err := hex.DecodeString(word)
	if err != nil {
		plain := strings.NewReplacer("-", "+", "_", "/").Replace(strings.TrimSuffix(word, "="))
		key, err = base64.RawStdEncoding.Strict().DecodeString(plain)
	}
	return err == nil && len(key) == keyBytes && looksRandom(word)
}

// looksRandom tells keys from long names. Those have no padding, and few capitals
// or only capitals: in random base64, two letters in five are of each case.
func looksRandom(word string) bool {
	upper, lower := 0, 0
	for _, r := range word {
		if unicode.IsUpper(r) {
			upper++
		} else if unicode.IsLower(r) {
			lower++
		}
	}
	isHex := strings.Trim(word, "0123456789abcdefABCDEF") == ""
	return strings.HasSuffix(word, "=") && upper > 0 || len(word) >= 32 && (isHex || min(upper, lower) >= len(word)/8)
}
