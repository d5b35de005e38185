package main

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"
)

// sum is the result of one seed.
type sum struct {
	seed, inputs, checksum uint64
}

// compare runs both traces and prints the result.
func compare(ctx context.Context, versions [2]*version, seeds []string, out io.Writer) error {
	older, newer := versions[0], versions[1]
	sums, err := both(versions, func(v *version) ([]sum, error) { return v.sums(ctx, seeds) })
	if err != nil {
		return err
	}
	if !slices.EqualFunc(sums[0], sums[1], func(a, b sum) bool { return a.seed == b.seed }) {
		return fmt.Errorf("%v and %v ran other seeds, %d and %d in all; select the same with -seeds", older, newer, len(sums[0]), len(sums[1]))
	}
	var inputs uint64
	var differing []uint64
	for i, s := range sums[0] {
		if inputs += s.inputs; s != sums[1][i] {
			differing = append(differing, s.seed)
		}
	}
	if len(differing) == 0 {
		fmt.Fprintf(out, "identical outputs of internal/core: %v and %v, %d seeds, %d inputs\n", older, newer, len(sums[0]), inputs)
		return nil
	}
	fmt.Fprintf(out, "different: %v and %v, %d of %d seeds\n", older, newer, len(differing), len(sums[0]))
	if older.ownTrace {
		fmt.Fprintf(out, "%v ran its own trace, since the other one does not compile there. That may be the cause.\n", older)
	}
	if err := explain(ctx, versions, differing[0], out); err != nil {
		return err
	}
	return errDiffers
}

// sums runs the trace. It is an error if that does nothing.
func (v *version) sums(ctx context.Context, seeds []string) ([]sum, error) {
	path, err := v.trace(ctx, "sums", seeds...)
	if err != nil {
		return nil, err
	}
	text, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	var sums []sum
	for line := range strings.Lines(string(text)) {
		var s sum
		if _, err := fmt.Sscanf(line, "seed %d: %d inputs, %x\n", &s.seed, &s.inputs, &s.checksum); err != nil || s.inputs == 0 {
			return nil, fmt.Errorf("the trace of %v wrote %q, which is not the result of a run; check TestTrace in internal/sim", v, line)
		}
		sums = append(sums, s)
	}
	if len(sums) == 0 {
		return nil, fmt.Errorf("the trace of %v ran no seed; check that TestTrace in internal/sim exists and is not skipped", v)
	}
	return sums, nil
}

// explain prints the first input of a seed after which the outputs differ.
func explain(ctx context.Context, versions [2]*version, seed uint64, out io.Writer) error {
	paths, err := both(versions, func(v *version) (string, error) { return v.trace(ctx, "steps", fmt.Sprint("-seed=", seed)) })
	if err != nil {
		return err
	}
	steps, err := firstDifference(paths)
	if err != nil {
		return err
	}
	if steps[0] == steps[1] {
		fmt.Fprintf(out, "Seed %d is identical in a second run, so one version is not deterministic. Look for a loop over a map.\n", seed)
		return nil
	}
	fmt.Fprintf(out, "The first difference in seed %d, at the lines with a !:\n", seed)
	for i, v := range versions {
		fmt.Fprintf(out, "\n%v, %s\n", v, marked(steps[i], steps[1-i]))
	}
	revisions := strings.TrimSpace(versions[0].commit + " " + versions[1].commit)
	fmt.Fprintf(out, "\nReplay: go -C tools run ./trace -seed %d %s\n", seed, revisions)
	fmt.Fprintf(out, "All inputs of the working tree: go test ./internal/sim -run '^TestTrace$' -seed %d -steps \"$PWD/steps.txt\"\n", seed)
	return nil
}

// firstDifference returns the first steps of two files whose checksums differ.
// A step is a paragraph with the checksum in its first line; it is empty after
// the end of its file.
func firstDifference(paths [2]string) (steps [2]string, err error) {
	var scanners [2]*bufio.Scanner
	for i, path := range paths {
		f, err := os.Open(path)
		if err != nil {
			return steps, err
		}
		defer f.Close()
		scanners[i] = bufio.NewScanner(f)
		scanners[i].Buffer(nil, 1<<30)
		scanners[i].Split(scanParagraphs)
	}
	for {
		var heads [2]string
		for i, s := range scanners {
			if !s.Scan() && s.Err() != nil {
				return steps, s.Err()
			}
			steps[i] = s.Text()
			heads[i], _, _ = strings.Cut(steps[i], "\n")
		}
		if heads[0] != heads[1] || heads[0] == "" {
			return steps, nil
		}
	}
}

func scanParagraphs(data []byte, atEOF bool) (advance int, token []byte, err error) {
	if paragraph, _, found := bytes.Cut(data, []byte("\n\n")); found {
		return len(paragraph) + 2, paragraph, nil
	}
	if atEOF && len(data) > 0 {
		return len(data), data, nil
	}
	return 0, nil, nil
}

// marked returns a step with a mark on each line that the other step lacks.
func marked(step, other string) string {
	if step == "" {
		return "no further input"
	}
	lines, others := strings.Split(step, "\n"), strings.Split(other, "\n")
	for i := 1; i < len(lines); i++ {
		if !slices.Contains(others, lines[i]) {
			lines[i] = "!" + lines[i]
		}
	}
	return strings.Join(lines, "\n")
}
