package script

import (
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"unicode"
)

// shellSyntax has the characters that have no meaning without a shell.
const shellSyntax = "|&;<>$`\n"

// findShell returns the path of the shell, or "" on Windows and in a root
// without one.
func findShell() string {
	const shell = "/bin/sh"
	if _, err := exec.LookPath(shell); err != nil || runtime.GOOS == "windows" {
		return ""
	}
	return shell
}

// arguments returns the program and the arguments that run command.
func arguments(command, shell string) ([]string, error) {
	if shell != "" {
		return []string{shell, "-c", command}, nil
	}
	words, err := split(command)
	if err != nil {
		return nil, err
	}
	if runtime.GOOS == "windows" {
		path, _ := exec.LookPath(words[0]) // adds the extension
		if runsInCmd(words[0]) || runsInCmd(path) {
			return nil, errors.New("cmd.exe and batch files run the values of variables as code; use a program, or powershell -File")
		}
	}
	return words, nil
}

// runsInCmd reports whether Windows runs the program with cmd.exe. That expands
// %SWIM_FROM% before it parses a line, so a member named "a&b" would run b.
func runsInCmd(program string) bool {
	name := strings.ToLower(strings.TrimRight(program[strings.LastIndexAny(program, `/\:`)+1:], ". "))
	ext := filepath.Ext(name)
	return name == "cmd" || name == "cmd.exe" || ext == ".bat" || ext == ".cmd"
}

// split returns the words of command, at least one. Quotes group them. A
// backslash is an ordinary character, for the paths of Windows.
func split(command string) ([]string, error) {
	var (
		words []string
		quote rune
		open  bool // the last word goes on
	)
	for _, c := range command {
		if quote == 0 && strings.ContainsRune(shellSyntax, c) {
			return nil, fmt.Errorf("%q needs /bin/sh, which this system lacks; name a program and its arguments", c)
		}
		if quote == 0 && unicode.IsSpace(c) {
			open = false
			continue
		}
		if !open {
			words, open = append(words, ""), true
		}
		switch {
		case quote != 0 && c == quote:
			quote = 0
		case quote == 0 && (c == '"' || c == '\''):
			quote = c
		default:
			words[len(words)-1] += string(c)
		}
	}
	if quote != 0 {
		return nil, fmt.Errorf("missing closing %c in the command", quote)
	}
	if len(words) == 0 {
		return nil, errors.New("missing command")
	}
	return words, nil
}

// checkProgram returns an error if command certainly begins with a program that
// cannot be run. For a shell that takes a plain path: any other word may be a
// builtin, or be expanded.
func checkProgram(command, shell string) error {
	if shell == "" {
		words, err := split(command)
		if err == nil {
			_, err = exec.LookPath(words[0])
		}
		return err
	}
	program, _, _ := strings.Cut(command, " ")
	if !strings.Contains(program, "/") || strings.ContainsAny(program, shellSyntax+"\t\"'\\=~*?[({#") {
		return nil
	}
	_, err := exec.LookPath(program)
	return err
}
