package repo_test

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"
)

// codeDocs are the documents with code and commands.
var codeDocs = []string{"README.md", "SECURITY.md", "CONTRIBUTING.md", "ARCHITECTURE.md", "CHANGELOG.md", "examples/README.md", "ops/deploy/README.md", "docs/*.md"}

// Commands run programs that exist.
func TestDocsCommandsExist(t *testing.T) {
	report(t, commandProblems(t, os.DirFS(".")))
}

// Links lead to a file that exists, and to a heading in it.
func TestDocsLinksWork(t *testing.T) {
	report(t, linkProblems(t, os.DirFS(".")))
}

// The README shows the quickstart, which has at most 12 lines.
func TestReadmeShowsTheQuickstart(t *testing.T) {
	const most = 12
	fsys := os.DirFS(".")
	program := tokens(contents(t, fsys, "examples/quickstart/main.go"))
	for _, b := range fences("README.md", contents(t, fsys, "README.md")) {
		body, ok := strings.CutPrefix(b.text, "func main() {\n")
		if !ok || !strings.Contains(program, tokens(b.text)) {
			continue
		}
		if n := strings.Count(body, "\n") - 1; n > most { // without the closing brace
			t.Errorf("%s:%d: main has %d lines, want at most %d", b.file, b.line, n, most)
		}
		return
	}
	t.Error("README.md does not show main of examples/quickstart")
}

// Lines have at most 120 characters, except in tables, which cannot be wrapped.
func TestDocsAreWrapped(t *testing.T) {
	const most = 120
	fsys := os.DirFS(".")
	for _, file := range documents(t, fsys, codeDocs...) {
		number := 0
		for line := range strings.Lines(contents(t, fsys, file)) {
			number++
			table := strings.HasPrefix(line, "|")
			if n := utf8.RuneCountInString(strings.TrimSuffix(line, "\n")); n > most && !table {
				t.Errorf("%s:%d: %d characters, want at most %d", file, number, n, most)
			}
		}
	}
}

// The pages link to a complete example of each layer, which is short and has a
// test.
func TestPagesShowShortLayers(t *testing.T) {
	const most = 130
	fsys := os.DirFS(".")
	for _, c := range []struct{ page, example, test string }{
		{"layers.md", "customtransport/main.go", "swimtest.TestTransport("},
		{"layers.md", "customcodec/codec.go", "swimtest.TestCodec("},
		{"layers.md", "snappy/codec.go", "swimtest.TestCodec("},
		{"layers.md", "codecchange/codec.go", "swimtest.TestCodec("},
		{"layers.md", "customselector/selector.go", "swimtest.TestSelector("},
		{"layers.md", "customdisseminator/fifo.go", "swimtest.TestDisseminator("},
		{"layers.md", "customsealer/sealer.go", "swimtest.TestSealer("},
		{"guide.md", "customadmission/admission.go", "func TestVersions("},
	} {
		name := "examples/" + c.example
		if !strings.Contains(contents(t, fsys, "docs/"+c.page), "](../"+name+")") {
			t.Errorf("docs/%s has no link to %s", c.page, name)
		}
		if n := strings.Count(contents(t, fsys, name), "\n"); n >= most {
			t.Errorf("%s has %d lines, want less than %d", name, n, most)
		}
		tested := false
		for _, file := range documents(t, fsys, path.Dir(name)+"/*_test.go") {
			tested = tested || strings.Contains(contents(t, fsys, file), c.test)
		}
		if !tested {
			t.Errorf("no test beside %s has %s", name, c.test)
		}
	}
}

func report(t *testing.T, problems []string) {
	t.Helper()
	for _, p := range problems {
		t.Error(p)
	}
}

var (
	runs = regexp.MustCompile(`go run (\./[\w./-]*\w)`)
	cd   = regexp.MustCompile(`\bcd ([\w./-]+)`)
)

func commandProblems(t *testing.T, fsys fs.FS) (problems []string) {
	t.Helper()
	for _, file := range documents(t, fsys, codeDocs...) {
		for _, b := range fences(file, contents(t, fsys, file)) {
			if b.language != "sh" {
				continue
			}
			dir, number := ".", b.line
			for line := range strings.Lines(b.text) {
				number++
				if to := cd.FindStringSubmatch(line); to != nil {
					dir = path.Join(dir, to[1])
				}
				for _, m := range runs.FindAllStringSubmatch(line, -1) {
					if program := path.Join(dir, m[1]); !isProgram(fsys, program) {
						problems = append(problems, fmt.Sprintf("%s:%d: %s is not a program", file, number, program))
					}
				}
			}
		}
		// In the text, commands may be meant for the folder benchmarks.
		for number, line := range prose(contents(t, fsys, file)) {
			for _, m := range runs.FindAllStringSubmatch(line, -1) {
				if !isProgram(fsys, path.Clean(m[1])) && !isProgram(fsys, path.Join("benchmarks", m[1])) {
					problems = append(problems, fmt.Sprintf("%s:%d: %s is not a program, neither here nor in benchmarks", file, number, m[1]))
				}
			}
		}
	}
	return problems
}

func isProgram(fsys fs.FS, dir string) bool {
	files, err := fs.Glob(fsys, dir+"/*.go")
	if err != nil {
		return false
	}
	for _, file := range files {
		if data, err := fs.ReadFile(fsys, file); err == nil && strings.Contains("\n"+string(data), "\npackage main\n") {
			return true
		}
	}
	return false
}

var (
	codeSpan = regexp.MustCompile("`[^`]*`")
	link     = regexp.MustCompile(`\]\(([^)\s]+)\)|^\[[^\]]+\]: (\S+)`)
)

func linkProblems(t *testing.T, fsys fs.FS) (problems []string) {
	t.Helper()
	walk(t, fsys, ".md", func(file string) {
		for number, line := range prose(contents(t, fsys, file)) {
			for _, m := range link.FindAllStringSubmatch(codeSpan.ReplaceAllString(line, ""), -1) {
				target := m[1] + m[2]
				if strings.Contains(target, "://") || strings.HasPrefix(target, "mailto:") {
					continue
				}
				if problem := linkProblem(t, fsys, file, target); problem != "" {
					problems = append(problems, fmt.Sprintf("%s:%d: %s", file, number, problem))
				}
			}
		}
	})
	return problems
}

// linkProblem returns why a link in a file does not work, or "".
func linkProblem(t *testing.T, fsys fs.FS, file, target string) string {
	t.Helper()
	to, heading, anchored := strings.Cut(target, "#")
	name := file
	if to != "" {
		name = path.Join(path.Dir(file), to)
	}
	if _, err := fs.Stat(fsys, name); err != nil {
		return fmt.Sprintf("%s does not exist", name)
	}
	if !anchored {
		return ""
	}
	for _, line := range prose(contents(t, fsys, name)) {
		if title := strings.TrimLeft(line, "#"); title != line && anchor(title) == heading {
			return ""
		}
	}
	return fmt.Sprintf("%s has no heading #%s", name, heading)
}

// anchor returns the anchor of a heading.
func anchor(title string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r == ' ':
			return '-'
		case r == '-' || r == '_' || unicode.IsLetter(r) || unicode.IsDigit(r):
			return unicode.ToLower(r)
		}
		return -1
	}, strings.TrimSpace(title))
}

// block is a fenced block in a document. Its line is that of the fence.
type block struct {
	file, language, text string
	line                 int
}

// fences returns the fenced blocks of a document.
func fences(file, text string) (blocks []block) {
	open := false
	number := 0
	for line := range strings.Lines(text) {
		number++
		language, fence := strings.CutPrefix(strings.TrimSpace(line), "```")
		switch {
		case fence && !open:
			blocks = append(blocks, block{file: file, line: number, language: language})
			open = true
		case fence:
			open = false
		case open:
			blocks[len(blocks)-1].text += line
		}
	}
	return blocks
}

// prose iterates over the numbered lines of a document outside of fenced blocks.
func prose(text string) func(yield func(int, string) bool) {
	return func(yield func(int, string) bool) {
		number, open := 0, false
		for line := range strings.Lines(text) {
			number++
			if strings.HasPrefix(strings.TrimSpace(line), "```") {
				open = !open
			} else if !open && !yield(number, line) {
				return
			}
		}
	}
}

// documents returns the files that match one of the patterns.
func documents(t *testing.T, fsys fs.FS, patterns ...string) (files []string) {
	t.Helper()
	for _, p := range patterns {
		matches, err := fs.Glob(fsys, p)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, matches...)
	}
	return files
}

// walk visits the files with an ending, except those that the go command ignores.
func walk(t *testing.T, fsys fs.FS, ending string, visit func(file string)) {
	t.Helper()
	err := fs.WalkDir(fsys, ".", func(file string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && file != "." && (d.Name() == "testdata" || strings.ContainsAny(d.Name()[:1], "._")):
			return fs.SkipDir
		case !d.IsDir() && strings.HasSuffix(file, ending):
			visit(file)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

func contents(t *testing.T, fsys fs.FS, file string) string {
	t.Helper()
	data, err := fs.ReadFile(fsys, file)
	if err != nil {
		t.Fatal(err)
	}
	return strings.ReplaceAll(string(data), "\r\n", "\n")
}
