package main

import (
	"errors"
	"fmt"
	"log/slog"
	"strconv"
	"strings"
	"time"

	"github.com/swim-go/swim/tags"
)

// pairs are the values of a flag key=value that can be given more than once.
type pairs map[string]string

func (p pairs) String() string { return tags.Encode(p) }

func (p pairs) Set(text string) error {
	key, value, ok := strings.Cut(text, "=")
	if !ok || key == "" {
		return fmt.Errorf("%q is not key=value", text)
	}
	p[key] = value
	return nil
}

// list has the values of a flag that can be given more than once.
type list []string

func (l *list) String() string { return strings.Join(*l, ",") }

func (l *list) Set(text string) error {
	*l = append(*l, text)
	return nil
}

// integer is a whole number. Unlike package flag, it does not read 010 as 8.
type integer int

func (i *integer) String() string { return strconv.Itoa(int(*i)) }

func (i *integer) Set(text string) error {
	n, err := strconv.ParseInt(text, 10, 0)
	if errors.Is(err, strconv.ErrSyntax) {
		n, err = strconv.ParseInt(text, 0, 0) // 0x10 and 1_000
	}
	switch {
	case errors.Is(err, strconv.ErrRange):
		return errors.New("the number is out of range")
	case err != nil:
		return errors.New("write a whole number, such as 3")
	}
	*i = integer(n)
	return nil
}

// errNotPositive refuses the values that the library reads as others: 0 selects
// the default, and each negative one means off.
var errNotPositive = errors.New("write more than 0, or -1 for off where that is possible; for the default, leave the flag out")

// count is a positive integer, or -1.
type count int

func (c *count) String() string { return strconv.Itoa(int(*c)) }

func (c *count) Set(text string) error {
	if err := (*integer)(c).Set(text); err != nil || *c > 0 || *c == -1 {
		return err
	}
	return errNotPositive
}

// duration is a positive time with its unit, or -1.
type duration time.Duration

func (d *duration) String() string { return time.Duration(*d).String() }

func (d *duration) Set(text string) error {
	value, err := time.ParseDuration(daysAsHours(text))
	switch {
	case text == "-1":
		value = -1
	case err != nil:
		return errors.New("write a time with its unit, such as 500ms, 10s, 5m or 24h")
	case value <= 0:
		return errNotPositive
	}
	*d = duration(value)
	return nil
}

// optionalDuration is a duration whose default is 0, so it accepts 0 too.
type optionalDuration time.Duration

func (d *optionalDuration) String() string { return time.Duration(*d).String() }

func (d *optionalDuration) Set(text string) error {
	value, err := time.ParseDuration(text)
	if err != nil || value != 0 {
		return (*duration)(d).Set(text)
	}
	*d = 0
	return nil
}

// logLevel is one of the four levels of package slog.
type logLevel slog.Level

func (l *logLevel) String() string { return strings.ToLower(slog.Level(*l).String()) }

func (l *logLevel) Set(text string) error {
	for _, level := range []slog.Level{slog.LevelDebug, slog.LevelInfo, slog.LevelWarn, slog.LevelError} {
		if strings.EqualFold(text, level.String()) {
			*l = logLevel(level)
			return nil
		}
	}
	return errors.New("write one of debug, info, warn, error")
}
