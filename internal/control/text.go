package control

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/swim-go/swim/tags"
)

// Any member can announce any text. The functions of this file prepare it for
// people, in the same way for a terminal and for the page.

// Visible replaces a character that controls a terminal, ends a line or turns
// the direction of text. With [strings.Map], invalid UTF-8 is replaced too.
func Visible(r rune) rune {
	if unicode.In(r, unicode.Cc, unicode.Zl, unicode.Zp, unicode.Bidi_Control) {
		return unicode.ReplacementChar
	}
	return r
}

// NewEncoder returns an encoder whose JSON is safe to print.
func NewEncoder(w io.Writer) *json.Encoder { return json.NewEncoder(Escaping(w)) }

// Escaping returns a Writer for whole lines of JSON. It writes as \u escapes the
// characters that [Visible] replaces and JSON allows, so no value changes.
func Escaping(w io.Writer) io.Writer { return escaping{w} }

type escaping struct{ to io.Writer }

func (e escaping) Write(line []byte) (int, error) {
	_, err := e.to.Write(escape(line))
	return len(line), err
}

func escape(line []byte) (escaped []byte) {
	for {
		i := bytes.IndexFunc(line, func(r rune) bool { return r > '~' && Visible(r) != r })
		switch {
		case i < 0 && escaped == nil:
			return line
		case i < 0:
			return append(escaped, line...)
		}
		r, size := utf8.DecodeRune(line[i:])
		escaped, line = fmt.Appendf(append(escaped, line[:i]...), `\u%04x`, r), line[i+size:]
	}
}

// Printable reports whether text is UTF-8 that prints as it is, on one line.
func Printable(text string) bool {
	return utf8.ValidString(text) && !strings.ContainsFunc(text, func(r rune) bool { return !strconv.IsPrint(r) })
}

// Word returns text as it is if a reader can tell where it ends, and otherwise
// as a quoted Go string.
func Word(text string) string {
	if text == "" || !Printable(text) || strings.ContainsAny(text, "\"'`,=") || strings.ContainsFunc(text, blank) {
		return strconv.Quote(text)
	}
	return text
}

// blank reports whether a printable character looks like a space.
func blank(r rune) bool {
	const emptyBraille = '\u2800'
	return r == ' ' || r == emptyBraille || unicode.Is(unicode.Other_Default_Ignorable_Code_Point, r)
}

// MetaText returns tags as words, such as
//
//	city=Zürich note="disk full"
//
// Metadata that is not all tags becomes one quoted Go string.
func MetaText(meta string) string {
	all := tags.Decode(meta)
	switch {
	case meta == "" || len(all) == 1+strings.Count(meta, "&"):
	case strings.Contains(meta, `"`) && Printable(meta) && strconv.CanBackquote(meta):
		return "`" + meta + "`" // JSON stays readable
	default:
		return strconv.Quote(meta)
	}
	var words []string
	for _, key := range slices.Sorted(maps.Keys(all)) {
		words = append(words, Word(key)+"="+Word(all[key]))
	}
	return strings.Join(words, " ")
}
