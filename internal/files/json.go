package files

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Field is a member of a JSON object.
type Field struct {
	Line  int
	Name  string
	Value json.RawMessage
}

// Object reads a file with a JSON object, and returns its fields in their order.
// As in encoding/json, null has none, and the last one with a name counts.
func (f File) Object() ([]Field, error) {
	fields, err := f.Fields()
	last := make(map[string]int)
	for i, field := range fields {
		last[field.Name] = i
	}
	var unique []Field
	for i, field := range fields {
		if last[field.Name] == i {
			unique = append(unique, field)
		}
	}
	return unique, err
}

// Fields is Object with all fields of a repeated name.
func (f File) Fields() ([]Field, error) {
	return f.elements('{', `an object, such as {"name": "value"}`)
}

// elements returns the content of an object or a list. want describes it.
func (f File) elements(open json.Delim, want string) (fields []Field, err error) {
	if err := f.checkJSON(); err != nil {
		return nil, err
	}
	in := json.NewDecoder(strings.NewReader(f.Text))
	if first, err := in.Token(); err != nil || first != open && first != nil {
		return nil, f.Errorf(f.lineAt(int(in.InputOffset())), "the JSON has another form; write %s", want)
	}
	for line, counted := 1, 0; in.More(); {
		var field Field
		if open == '{' {
			name, _ := in.Token() // the text is valid
			field.Name, _ = name.(string)
		}
		if err := in.Decode(&field.Value); err != nil {
			return nil, f.Errorf(line, "%w", err)
		}
		begin := int(in.InputOffset()) - len(field.Value)
		line, counted = line+strings.Count(f.Text[counted:begin], "\n"), begin
		field.Line = line
		fields = append(fields, field)
	}
	return fields, nil
}

// checkJSON returns the first error of encoding or syntax.
func (f File) checkJSON() error {
	for i, line := range strings.Split(f.Text, "\n") {
		if err := f.checkEncoding(i+1, line); err != nil {
			return err
		}
	}
	syntax, invalid := errors.AsType[*json.SyntaxError](json.Unmarshal([]byte(f.Text), new(json.RawMessage)))
	if !invalid {
		return nil
	}
	at, cause := explain(f.Text, syntax)
	line := f.lineAt(at)
	return f.Errorf(line, "line %d is not valid JSON: %s", line, cause)
}

// explain returns the offset of a syntax error, and its cause with the remedy if
// it is a usual one.
func explain(text string, err *json.SyntaxError) (at int, cause string) {
	at = max(int(err.Offset)-1, 0)
	before := strings.TrimRightFunc(text[:at], unicode.IsSpace)
	switch r, _ := utf8.DecodeRuneInString(text[at:]); {
	case strings.TrimSpace(text) == "":
		return 0, "the file is empty; write at least {}"
	case strings.HasPrefix(text[at:], "```"), strings.HasPrefix(text[at:], "~~~"):
		return at, "it is a fence of Markdown; remove the fences"
	case strings.HasSuffix(before, `\`):
		return at, `a string has a single backslash; write \\`
	case r == '#' || r == '/':
		return at, "it has a comment; remove it"
	case (r == '}' || r == ']') && strings.HasSuffix(before, ","):
		return len(before), "it has a trailing comma; remove it"
	case unicode.IsDigit(r) && strings.HasSuffix(text[:at], "0"):
		return at, "a number begins with 0; remove that, or write the value in double quotes"
	case r != '"' && strings.ContainsRune(quotes, r):
		return at, `it has other quotes than "; replace them`
	case r >= utf8.RuneSelf && r != utf8.RuneError: // err has only its first byte
		return at, fmt.Sprintf("it has the character %U outside of a string; remove it", r)
	}
	return at, err.Error()
}

func (f File) lineAt(offset int) int { return 1 + strings.Count(f.Text[:offset], "\n") }
