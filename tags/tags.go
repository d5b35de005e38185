// Package tags stores key-value pairs in the metadata of a member: its role,
// its zone, its version. A node announces its tags in swim.Config.Meta:
//
//	cfg.Meta = tags.Encode(map[string]string{"role": "db"})
//
// Every node can then select members by their tags:
//
//	for m := range node.All() {
//		if tags.Get(m.Meta, "role") == "db" {
//			fmt.Println(m.Name, "is a database")
//		}
//	}
//
// Tags are text in the form of a URL query, such as "role=db&zone=eu-1", so
// they can be read in logs and JSON and by programs in other languages. A tag
// with an empty value is the same as no tag.
//
// Any member can announce any metadata. Pairs that are not in the form of a URL
// query are ignored, and of several pairs with the same key, the first counts.
package tags

import (
	"maps"
	"slices"
	"strings"
)

// Encode returns tags as metadata, sorted by key.
func Encode(tags map[string]string) string {
	var b strings.Builder
	for _, key := range slices.Sorted(maps.Keys(tags)) {
		if tags[key] == "" {
			continue
		}
		if b.Len() > 0 {
			b.WriteByte('&')
		}
		escape(&b, key)
		b.WriteByte('=')
		escape(&b, tags[key])
	}
	return b.String()
}

// Decode returns all tags in meta. Metadata that is not in the form of tags has
// none.
func Decode(meta string) map[string]string {
	tags := make(map[string]string)
	for pair := range strings.SplitSeq(meta, "&") {
		escapedKey, escapedValue, _ := strings.Cut(pair, "=")
		key, keyOK := unescape(escapedKey)
		value, valueOK := unescape(escapedValue)
		if _, known := tags[key]; keyOK && valueOK && value != "" && !known {
			tags[key] = value
		}
	}
	return tags
}

// Get returns the value of one tag, or "" if meta does not have it. It does not
// allocate unless the value contains escaped characters.
func Get(meta, key string) string {
	for meta != "" {
		var pair string
		pair, meta, _ = strings.Cut(meta, "&")
		escapedKey, escapedValue, _ := strings.Cut(pair, "=")
		if !unescapesTo(escapedKey, key) {
			continue
		}
		if value, ok := unescape(escapedValue); ok && value != "" {
			return value
		}
	}
	return ""
}

// Set returns meta with one tag changed or added. An empty value removes the
// tag. Metadata that is not in the form of tags is lost.
func Set(meta, key, value string) string {
	tags := Decode(meta)
	tags[key] = value
	return Encode(tags)
}
