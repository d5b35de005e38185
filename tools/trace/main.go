// Command trace shows whether internal/core behaves the same in two commits. It
// runs the trace of internal/sim in both: seeded clusters with random faults
// and commands, and a checksum of all outputs of core.Machine. From the root:
//
//	go -C tools run ./trace [-seeds N | -seed N] OLD [NEW]
//
// NEW is the working tree by default. For a difference, trace prints the first
// input with other outputs. The exit status is 0 if the traces are identical, 1
// if they differ, and 2 after an error. go run reports both 1 and 2 as 1, so a
// script that tells them apart has to build the command.
//
// OLD runs the files internal/sim/trace*_test.go of NEW if they compile there,
// and otherwise its own. A change of the simulator, codec, selector or
// disseminator can change the trace too.
//
// The trace does not cover internal/watch, internal/broadcast or internal/node:
// it is identical after any change to them.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"strconv"
	"sync"
	"syscall"
)

const usage = "usage: go -C tools run ./trace [-seeds N | -seed N] OLD [NEW]"

// errDiffers is the result of a comparison that has found a difference.
var errDiffers = errors.New("the traces differ")

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, ".", os.Args[1:], os.Stdout)
	stop()
	switch {
	case errors.Is(err, errDiffers):
		os.Exit(1)
	case err != nil:
		fmt.Fprintln(os.Stderr, "trace:", err)
		os.Exit(2)
	}
}

// run compares two versions of the repository that contains dir.
func run(ctx context.Context, dir string, args []string, out io.Writer) error {
	revisions, seeds, err := parse(args)
	if err != nil {
		return err
	}
	root, err := command(ctx, dir, nil, "git", "rev-parse", "--show-toplevel")
	if err != nil {
		return fmt.Errorf("no repository; run this command in a clone: %w", err)
	}
	temp, err := os.MkdirTemp("", "trace")
	if err != nil {
		return err
	}
	defer os.RemoveAll(temp)
	var versions [2]*version
	for i, revision := range revisions {
		if versions[i], err = checkOut(ctx, root, revision, filepath.Join(temp, strconv.Itoa(i))); err != nil {
			return err
		}
	}
	if err = build(ctx, versions[0], versions[1]); err == nil {
		err = compare(ctx, versions, seeds, out)
	}
	if ctx.Err() != nil {
		return errors.New("interrupted")
	}
	return err
}

// parse returns OLD and NEW, and the flags that select the seeds of the trace.
func parse(args []string) (revisions [2]string, seeds []string, err error) {
	flags := flag.NewFlagSet("trace", flag.ContinueOnError)
	flags.SetOutput(io.Discard)
	for name, least := range map[string]int64{"seed": 0, "seeds": 1} {
		flags.Func(name, "", func(value string) error {
			if n, err := strconv.ParseInt(value, 10, 64); err != nil || n < least {
				return fmt.Errorf("use a number from %d", least)
			}
			seeds = append(seeds, "-"+name+"="+value)
			return nil
		})
	}
	switch err := flags.Parse(args); {
	case err != nil && !errors.Is(err, flag.ErrHelp):
		return revisions, nil, fmt.Errorf("%w\n%s", err, usage)
	case err != nil || flags.Arg(0) == "" || flags.NArg() > 2 || len(seeds) > 1:
		return revisions, nil, errors.New(usage)
	}
	return [2]string{flags.Arg(0), flags.Arg(1)}, seeds, nil
}

// both calls fn for the two versions at the same time.
func both[T any](versions [2]*version, fn func(*version) (T, error)) (results [2]T, err error) {
	var errs [2]error
	var wg sync.WaitGroup
	for i, v := range versions {
		wg.Go(func() { results[i], errs[i] = fn(v) })
	}
	wg.Wait()
	return results, errors.Join(errs[:]...)
}
