package repo_test

import (
	"fmt"
	"go/doc"
	"go/doc/comment"
	"go/parser"
	"go/scanner"
	"go/token"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"
)

// Each block of Go code in a page, or in a comment of a public package, is part
// of code that is run: a test file, or a program in examples, all of which
// TestExamples runs. Go does not run an Example without an Output comment, so
// such an Example is an error. Staticcheck finds helpers that no test calls.
func TestDocsCodeIsRun(t *testing.T) {
	// The cache of go test does not see the Chdir of TestMain. Without this
	// call it watches the wrong files, and repeats a pass after a page changed.
	t.Chdir(".")
	problems, found := codeProblems(t, os.DirFS("."))
	report(t, problems)
	if found < 30 {
		t.Errorf("only %d blocks found", found)
	}
}

func TestDocsCodeCatches(t *testing.T) {
	const (
		inPage    = "```go\nnode.Close()\n```\n"
		inComment = "// Package p:\n//\n//\tnode.Close()\npackage p"
		program   = "package main\nfunc main() {\nnode.Close()\n}"
		example   = "package p\nfunc Example() {\nnode.Close()\n"
	)
	for name, c := range map[string]struct {
		files map[string]string
		want  int
	}{
		"example with output":    {map[string]string{"README.md": inPage, "doc.go": inComment, "p_test.go": example + "// Output:\n}"}, 0},
		"example without output": {map[string]string{"doc.go": inComment, "p_test.go": example + "}"}, 1},
		"program in examples":    {map[string]string{"doc.go": inComment, "examples/a/main.go": program}, 0},
		"program elsewhere":      {map[string]string{"README.md": inPage, "doc.go": inComment, "cmd/a/main.go": program}, 2},
		"program without a main": {map[string]string{"doc.go": inComment, "examples/a/other.go": program}, 1},
		"code with a gap":        {map[string]string{"doc.go": "// Use:\n//\n//\ta := 1\n//\t...\npackage p"}, 1},
		"table":                  {map[string]string{"doc.go": "// Format:\n//\n//\tid (8 bytes), name\npackage p"}, 0},
		"internal package":       {map[string]string{"internal/p/doc.go": inComment}, 0},
	} {
		fsys := make(fstest.MapFS)
		for file, text := range c.files {
			fsys[file] = &fstest.MapFile{Data: []byte(text)}
		}
		if problems, _ := codeProblems(t, fsys); len(problems) != c.want {
			t.Errorf("%s: got %q, want %d problems", name, problems, c.want)
		}
	}
}

// goCode tells Go code from the tables, formats and commands in comments: only
// Go has ":=", a name directly before "(" or "{", or a line that begins a
// declaration. A parser would take code with a mistake for a table.
var goCode = regexp.MustCompile(`(?m):=|\w[({]|^(func|type|var|const) `)

func codeProblems(t *testing.T, fsys fs.FS) (problems []string, found int) {
	t.Helper()
	var blocks []block
	for _, file := range documents(t, fsys, codeDocs...) {
		blocks = append(blocks, fences(file, contents(t, fsys, file))...)
	}
	blocks = slices.DeleteFunc(blocks, func(b block) bool { return b.language != "go" })

	var run []string // the tokens of each file that is run
	programs := documents(t, fsys, "examples/*/main.go")
	walk(t, fsys, ".go", func(file string) {
		code, positions := contents(t, fsys, file), token.NewFileSet()
		parsed, err := parser.ParseFile(positions, file, code, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		switch {
		case strings.HasPrefix(code, "//go:build ignore"):
		case strings.HasSuffix(file, "_test.go"), slices.Contains(programs, path.Dir(file)+"/main.go"):
			run = append(run, tokens(code))
			for _, e := range doc.Examples(parsed) {
				if e.Output == "" && !e.EmptyOutput {
					problems = append(problems, fmt.Sprintf("%s: Example%s is never run; add an Output comment", file, e.Name))
				}
			}
		case parsed.Name.Name != "main" && !strings.Contains("/"+file, "/internal/"):
			for _, group := range parsed.Comments {
				for _, part := range new(comment.Parser).Parse(group.Text()).Content {
					if c, ok := part.(*comment.Code); ok && goCode.MatchString(c.Text) {
						blocks = append(blocks, block{file: file, line: positions.Position(group.Pos()).Line, text: c.Text})
					}
				}
			}
		}
	})
	for _, b := range blocks {
		if line := firstLineNotIn(run, b.text); line != "" {
			problems = append(problems, fmt.Sprintf("%s:%d: in no test or example from here: %s", b.file, b.line, line))
		}
	}
	return problems, len(blocks)
}

// firstLineNotIn returns the line at which code departs from all sources, or ""
// if a source contains all of the code.
func firstLineNotIn(sources []string, code string) string {
	head := ""
	for line := range strings.Lines(code) {
		head += line
		part := tokens(head)
		i := slices.IndexFunc(sources, func(s string) bool { return strings.Contains(s, part) })
		if i < 0 {
			return strings.TrimSpace(line)
		}
		sources = sources[i:] // the earlier sources cannot contain a longer head
	}
	return ""
}

// tokens returns code as a list of tokens with comments, so that indentation and
// empty lines make no difference, and code in strings does not count.
func tokens(code string) string {
	var s scanner.Scanner
	s.Init(token.NewFileSet().AddFile("", -1, len(code)), []byte(code), nil, scanner.ScanComments)
	var all strings.Builder
	all.WriteString("\n")
	for {
		_, tok, text := s.Scan()
		switch {
		case tok == token.EOF:
			return all.String()
		case tok == token.SEMICOLON:
			text = ";" // the text of an automatic one is the end of the line
		case text == "":
			text = tok.String()
		}
		all.WriteString(strconv.Quote(text) + "\n")
	}
}
