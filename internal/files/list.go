package files

import (
	"cmp"
	"encoding/json"
	"errors"
	"net"
	"strings"
	"unicode"
)

// Item is one line of a list, or one string of a JSON list.
type Item struct {
	Line    int
	Value   string // "" if the line has none
	Quoted  bool
	Comment string // with its #
}

// ErrSeveral is the cause for an item that HasSeveral.
var ErrSeveral = errors.New("the line has several values, with a space, comma or semicolon between; write one on each line, and # before a comment")

// HasSeveral reports whether the value looks like more than one.
func (i Item) HasSeveral() bool {
	return !i.Quoted && strings.ContainsFunc(i.Value, func(r rune) bool { return r == ',' || r == ';' || unicode.IsSpace(r) })
}

// List reads a file with one value on each line, or a JSON list of strings. A
// value may have quotes around it and a comma after it. # begins a comment.
// With the error of the first invalid line, it returns all valid ones.
func (f File) List() (items []Item, err error) {
	if f.IsJSON() {
		return f.jsonList()
	}
	text, number := f.Text, 0
	if !strings.Contains(text, "\n") {
		text = unicodeLineEnds.Replace(text)
	}
	for line := range strings.Lines(text) {
		number++
		item, problem := f.item(number, strings.TrimSuffix(line, "\n"))
		if err = cmp.Or(err, problem); problem == nil {
			items = append(items, item)
		}
	}
	return items, err
}

// unicodeLineEnds count only in a list without others. Elsewhere they may be part
// of a comment, or of a string of JSON.
var unicodeLineEnds = strings.NewReplacer("\u0085", "\n", "\u2028", "\n", "\u2029", "\n")

// quotes also has those that word processors put in.
const quotes = "\"'`“”„‘’"

func (f File) item(number int, line string) (Item, error) {
	value, _, _ := strings.Cut(line, "#")
	item := Item{Line: number, Comment: line[len(value):]}
	if err := f.checkEncoding(number, value); err != nil {
		return item, err
	}
	value = trim(strings.TrimRight(trim(value), ",;"))
	inner := strings.Trim(value, quotes)
	opened, closed := strings.TrimLeft(value, quotes) != value, strings.TrimRight(value, quotes) != value
	if opened != closed || opened && strings.ContainsAny(inner, quotes) {
		return item, f.Errorf(number, "the quotes do not enclose one value; write one value on each line")
	}
	item.Value, item.Quoted = trim(inner), opened
	return item, nil
}

// trim also removes invisible characters, such as the byte order mark of a file
// that was appended to another.
func trim(text string) string {
	return strings.TrimFunc(text, func(r rune) bool { return unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) })
}

// IsJSON reports whether a list is meant to be JSON. An address may begin with
// a bracket too.
func (f File) IsJSON() bool {
	for line := range strings.Lines(f.Text) {
		value, _, _ := strings.Cut(line, "#")
		if value = trim(value); value == "" {
			continue
		}
		host, port, _ := strings.Cut(value[1:], "]")
		address := (strings.HasPrefix(port, ":") || strings.Count(host, ":") >= 2 || net.ParseIP(host) != nil) && !strings.ContainsAny(host, quotes+",")
		return value[0] == '{' && !strings.HasPrefix(value, "{{") || value[0] == '[' && !address
	}
	return false
}

func (f File) jsonList() ([]Item, error) {
	fields, err := f.elements('[', `a list of strings, such as ["a", "b"]`)
	if err != nil {
		return nil, err
	}
	items := make([]Item, len(fields))
	for i, field := range fields {
		var value *string
		if json.Unmarshal(field.Value, &value) != nil || value == nil {
			return nil, f.Errorf(field.Line, "element %d of the JSON list is not a string; write it in double quotes", i+1)
		}
		items[i] = Item{Line: field.Line, Value: trim(*value), Quoted: true}
	}
	return items, nil
}
