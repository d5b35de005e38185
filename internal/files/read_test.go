package files

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"
	"unicode/utf8"
)

// saved returns a text in each encoding, with each line end.
func saved(text string) (files []File) {
	for _, end := range []string{"\n", "\r\n", "\r", "\r\r\n"} {
		for _, mark := range []string{"", byteOrderMark} {
			text := mark + strings.ReplaceAll(text, "\n", end)
			little, _ := binary.Append(nil, binary.LittleEndian, utf16.Encode([]rune(text)))
			big, _ := binary.Append(nil, binary.BigEndian, utf16.Encode([]rune(text)))
			for _, data := range [][]byte{[]byte(text), little, big} {
				files = append(files, File{Name: fmt.Sprintf("%q", data), Text: Decode(data)})
			}
		}
	}
	return files
}

func values(items []Item) (all []string) {
	for _, item := range items {
		if item.Value != "" {
			all = append(all, item.Value)
		}
	}
	return all
}

func TestLists(t *testing.T) {
	for _, text := range []string{
		"[::1]:1\nzürich",
		"# it's 😀\n\n\t[::1]:1 # \"one\n zürich\u00a0\n\x1a",
		"\"[::1]:1\",\n'zürich';\n",
		" “[::1]:1”\n\ufeffzürich\u200b\n",
		"[::1]:1 # one\u2028zürich",
		"# pasted\u2028from a\u0085page\n[::1]:1\nzürich",
		`["[::1]:1","z\u00fcrich"]`,
		"\n[\n  \"[::1]:1\",\n  \"zürich\"\n]\n",
	} {
		for _, f := range saved(text) {
			if items, err := f.List(); err != nil || !slices.Equal(values(items), []string{"[::1]:1", "zürich"}) {
				t.Errorf("%s: %q, %v", f.Name, values(items), err)
			}
		}
	}
}

func TestSeparatorInTheCommentOfASingleLine(t *testing.T) {
	if items, err := (File{"f", "a # pasted\u2028page\n"}).List(); err != nil || len(items) != 1 {
		t.Errorf("%v, %v", items, err)
	}
}

func TestInvalidLists(t *testing.T) {
	for text, want := range map[string]string{
		"a # caf\xe9\ncaf\xe9":          "f:2: the line is in another encoding",
		"a\nb\x00c\x00":                 "f:2: the line is in another encoding",
		"\xff\xfe\x00\x00a\x00\x00\x00": "f:1: the line is in another encoding",
		"\xff\xfea\x00b":                "f:1: the line is in another encoding",
		"a\n\"b":                        "f:2: the quotes",
		`"a", "b"`:                      "f:1: the quotes",
		"[\"a\",\n7]":                   "f:2: element 2",
		"[null]":                        "f:1: element 1",
		"[a:1, b:2]":                    "f:1: line 1 is not valid JSON",
		"# ours\n[\"a\"]":               "comment",
		`{"keys": ["a"]}`:               "f:1: the JSON has another form",
	} {
		if _, err := (File{"f", Decode([]byte(text))}).List(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
}

func TestObjects(t *testing.T) {
	for _, f := range saved("{\n\"a\": 1,\n\"b\": [\n],\n\n\"a\": \"ü\"}\n") {
		want := []Field{{3, "b", []byte("[\n]")}, {6, "a", []byte(`"ü"`)}}
		if got, err := f.Object(); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %+v, %v", f.Name, got, err)
		}
	}
	for text, cause := range map[string]string{
		"{\n// ours\n}": "comment", "{\n\"a\": 1,\n}": "trailing comma", "{\n'a': 1}": "quotes", "{\n“a”: 1}": "quotes",
		"{\n\"a\": \"C:\\keys\"}": "backslash", "{\n\u00a0}": "U+00A0", "{\n\"a\"": "end", "\n[]": "an object",
	} {
		for _, f := range saved(text) {
			if _, err := f.Object(); err == nil || !strings.Contains(err.Error(), ":2: ") || !strings.Contains(err.Error(), cause) {
				t.Errorf("%s: %v, want line 2 and %q", f.Name, err, cause)
			}
		}
	}
}

func TestReadAllStopsAtTheLimit(t *testing.T) {
	r := strings.NewReader("0123456789")
	if _, err := ReadAll(r, 4); !errors.Is(err, ErrTooLarge) || r.Len() != 5 {
		t.Errorf("%v, %d bytes left", err, r.Len())
	}
	if rest, err := ReadAll(r, 5); err != nil || string(rest) != "56789" {
		t.Errorf("%q, %v", rest, err)
	}
}

func FuzzFile(f *testing.F) {
	for _, text := range []string{"a # b\r'c'", `["a"]`, `{"a": [1]}`, "\xff\xfea\x00"} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		file := File{"f", Decode(data)}
		items, _ := file.List()
		if all := strings.Join(values(items), ""); !utf8.ValidString(all) {
			t.Errorf("values %q", all)
		}
		var want map[string]json.RawMessage
		valid := json.Unmarshal([]byte(file.Text), &want) == nil && utf8.ValidString(file.Text)
		if got, err := file.Object(); (err == nil) != valid || valid && len(got) != len(want) {
			t.Errorf("%+v, %v; encoding/json reads %q", got, err, want)
		}
	})
}
