package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// compareAPI fails if the working tree breaks a program or a script that was
// written against the baseline.
func compareAPI(root, temp string) error {
	data, err := os.ReadFile(filepath.Join(root, ".ci", "baseline"))
	if err != nil {
		return err
	}
	baseline := strings.TrimSpace(string(data))
	old, archive := filepath.Join(temp, "old"), filepath.Join(temp, "old.tar")
	if err := (shell{dir: root}).script([][]string{
		{"git", "archive", "--prefix=old/", "-o", archive, baseline},
		{"tar", "-xf", archive, "-C", temp},
	}); err != nil {
		return err
	}
	if err := errors.Join(compareModules(old, root, temp), compareCommands(old, root, temp)); err != nil {
		return fmt.Errorf("comparison with %.7s failed; see Compatibility in CONTRIBUTING.md\n%w", baseline, err)
	}
	fmt.Printf("no breaking changes since %.7s\n", baseline)
	return nil
}

func compareModules(old, root, temp string) error {
	apidiff, err := shell{}.run("go", "tool", "-n", "apidiff")
	if err != nil {
		return err
	}
	// The list is the baseline's, so that a removed module is noticed.
	modules, err := importableModules(old)
	if err != nil {
		return err
	}
	var breaks []error
	for _, m := range modules {
		before, after := filepath.Join(temp, "before.api"), filepath.Join(temp, "after.api")
		for tree, file := range map[string]string{old: before, root: after} {
			if _, err := (shell{filepath.Join(tree, m.dir), []string{portable}}).run(apidiff, "-m", "-w", file, m.path); err != nil {
				return err
			}
		}
		// Apidiff exits with 0 even if it finds changes.
		changes, err := shell{}.run(apidiff, "-m", "-incompatible", before, after)
		if err != nil {
			return err
		}
		if changes != "" {
			breaks = append(breaks, fmt.Errorf("%s:\n%s", m.path, changes))
		}
		fmt.Println("compared", m.path)
	}
	return errors.Join(breaks...)
}

func compareCommands(old, root, temp string) error {
	before, err := commandLines(old, filepath.Join(temp, "before"))
	if err != nil {
		return err
	}
	after, err := commandLines(root, filepath.Join(temp, "after"))
	if err != nil {
		return err
	}
	var breaks []error
	for _, line := range before {
		if !slices.Contains(after, line) {
			breaks = append(breaks, fmt.Errorf("- swim %s: removed", line))
		}
	}
	fmt.Printf("compared %d commands and flags\n", len(before))
	return errors.Join(breaks...)
}

var (
	commandHelp = regexp.MustCompile(`(?m)^  ([a-z][\w-]*)(?: ([a-z][\w|-]*))?`)
	flagHelp    = regexp.MustCompile(`(?m)^  (-[\w.-]+)( \S)?`)
)

// commandLines builds cmd/swim of a tree and returns the forms that its help
// lists, such as "keys", "keys rotate" and "keys -timeout VALUE".
func commandLines(tree, program string) (lines []string, err error) {
	if _, err := (shell{tree, []string{portable}}).run("go", "build", "-o", program, "./cmd/swim"); err != nil {
		return nil, err
	}
	help, err := shell{}.run(program, "help")
	if err != nil {
		return nil, err
	}
	for _, c := range commandHelp.FindAllStringSubmatch(help, -1) {
		name := c[1]
		lines = append(lines, name)
		for sub := range strings.FieldsFuncSeq(c[2], func(r rune) bool { return r == '|' }) {
			lines = append(lines, name+" "+sub)
		}
		flags, err := exec.Command(program, name, "-h").CombinedOutput()
		if err != nil {
			return nil, fmt.Errorf("swim %s -h: %w\n%s", name, err, flags)
		}
		for _, f := range flagHelp.FindAllStringSubmatch(string(flags), -1) {
			line := name + " " + f[1]
			if f[2] != "" {
				line += " VALUE"
			}
			lines = append(lines, line)
		}
	}
	if len(lines) == 0 {
		return nil, fmt.Errorf("found no commands in the output of swim help:\n%s", help)
	}
	return lines, nil
}
