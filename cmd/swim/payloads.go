package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"os"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/swim-go/swim/internal/control"
	"github.com/swim-go/swim/internal/files"
	"github.com/swim-go/swim/query"
)

const payloadDetails = `
A PAYLOAD of - is the standard input. It may have any bytes.
`

func broadcastCommand(c *call) func(context.Context, []string) error {
	c.details = payloadDetails
	return func(ctx context.Context, args []string) error {
		if err := want(args, 2, 2, "broadcast CHANNEL PAYLOAD"); err != nil {
			return err
		}
		content, err := readPayload(args[1])
		if err != nil {
			return err
		}
		var s queued
		if err := c.ask(ctx, "/v1/broadcast", control.Broadcast{Channel: args[0], Payload: content}, &s); err != nil {
			return err
		}
		if s.Alone {
			c.warn("this agent has no other live member, so the broadcast reaches only itself; see swim doctor")
		}
		if c.json {
			return c.print(s)
		}
		return nil
	}
}

func listenCommand(c *call) func(context.Context, []string) error {
	c.details = "\nIt runs until it is interrupted, unless it has -n or -timeout.\n"
	count := c.flags.Int("n", 0, "end after this `number` of broadcasts")
	raw := c.flags.Bool("raw", false, "print the payloads alone, byte for byte; a missed broadcast is an error")
	return func(ctx context.Context, channels []string) error {
		switch {
		case *count < 0:
			return usageError{"-n is negative"}
		case *raw && c.json:
			return usageError{"give -raw or -json, not both"}
		}
		ctx, stop := c.whileRead(ctx)
		defer stop()
		if c.hasTimeout() {
			ctx, stop = context.WithTimeout(ctx, c.timeout)
			defer stop()
		}
		seen := 0
		err := stream(ctx, c, "/v1/broadcasts?"+url.Values{"channel": channels}.Encode(), nil, func(r *control.Received) error {
			if err := c.printReceived(r, *raw); err != nil || r.Missed > 0 {
				return err
			}
			if seen++; seen == *count {
				return errEnough
			}
			return nil
		})
		switch {
		case err != nil:
		case ctx.Err() == nil && (*count == 0 || seen < *count):
			err = errors.New("swim: the agent has ended")
		case seen < *count:
			err = fmt.Errorf("swim: only %d of %d broadcasts have come", seen, *count)
		}
		return err
	}
}

func (c *call) printReceived(r *control.Received, raw bool) (err error) {
	at := r.At.Format(time.TimeOnly)
	switch {
	case c.json:
		return c.print(r)
	case r.Missed > 0 && raw:
		return errors.New("swim: " + loss(r))
	case r.Missed > 0:
		c.printf("%s  (%s)\n", at, loss(r))
	case raw:
		_, err = c.out.Write(r.Bytes())
	default:
		c.printf("%s  %s from %s: %s\n", at, control.Word(r.Channel), control.Word(r.From), block(indented(r.Bytes())))
	}
	return err
}

func loss(r *control.Received) string {
	text := "missed " + counted(r.Missed, "broadcast")
	if r.Channel != "" {
		text += " on " + control.Word(r.Channel)
	}
	if r.From != "" {
		text += " from " + control.Word(r.From)
	}
	return text + ": " + r.Reason
}

func queryCommand(c *call) func(context.Context, []string) error {
	c.details = payloadDetails
	var to list
	c.flags.Var(&to, "to", "ask only these `members`, with commas between; can be given more than once")
	tagged := make(pairs)
	c.flags.Var(tagged, "tag", "ask only members with this tag, as `key=value`; key= selects the members without the tag")
	raw := c.flags.Bool("raw", false, "print the answers alone, byte for byte, and the errors at the end")
	return func(ctx context.Context, args []string) (err error) {
		if err := want(args, 1, 2, "query QUESTION [PAYLOAD]"); err != nil {
			return err
		}
		if *raw && c.json {
			return usageError{"give -raw or -json, not both"}
		}
		request := control.Query{Name: args[0], Timeout: c.timeout}
		if len(args) == 2 {
			if request.Payload, err = readPayload(args[1]); err != nil {
				return err
			}
		}
		for _, names := range to {
			if names != "" {
				request.To = append(request.To, strings.Split(names, ",")...)
			}
		}
		if len(to) > 0 && len(request.To) == 0 { // an earlier agent would ask all members
			return errors.New("swim: -to is empty, so no member is asked; " + unset)
		}
		c.warnOfEmpty(tagged)
		for key, value := range tagged {
			request.Tags = append(request.Tags, key, value)
		}
		return c.query(ctx, &request, *raw)
	}
}

// query prints the answers to a query. It fails if one is missing.
func (c *call) query(ctx context.Context, request *control.Query, raw bool) error {
	// The agent names the missing members when the timeout has passed.
	ctx, cancel := context.WithTimeout(ctx, c.timeout+time.Second)
	defer cancel()
	var failures []string
	asked := false
	err := stream(ctx, c, "/v1/query", request, func(a *control.Answer) (err error) {
		asked = true
		line := control.Word(a.From) + ": " + indented(pretty(a.Bytes()))
		if a.Error != "" {
			text := a.Error
			if !strings.HasPrefix(text, new(query.RemoteError).Error()) { // that is the text of a script
				text = inFlags(text)
			}
			if line = indented([]byte(text)); a.From != "" { // otherwise nobody was asked
				line = control.Word(a.From) + ": " + line
			}
			failures = append(failures, line)
		}
		switch {
		case c.json:
			err = c.print(a)
		case raw:
			_, err = c.out.Write(a.Bytes())
		default:
			c.printf("%s\n", block(line))
		}
		return err
	})
	switch {
	case err != nil:
		return err
	case ctx.Err() != nil:
		return errors.New("swim: the query was interrupted")
	case !asked:
		return errors.New("swim: no live member has these tags")
	case len(failures) == 0:
		return nil
	case raw:
		return errors.New(strings.Join(failures, "\n"))
	}
	return errNo
}

// readPayload returns an argument, or the standard input for "-".
func readPayload(text string) (control.Payload, error) {
	if text != "-" {
		return control.NewPayload([]byte(text)), nil
	}
	all, err := files.ReadAll(os.Stdin, control.MaxPayloadBytes)
	if errors.Is(err, files.ErrTooLarge) {
		err = fmt.Errorf("swim: the standard input is %w; send less: an agent takes payloads of up to 1 MiB", err)
	}
	return control.NewPayload(all), err
}

// maxIndents is the maximum depth of JSON that gets indents. Their size grows
// with its square.
const maxIndents = 32

// pretty returns JSON with indents, and other text as it is.
func pretty(text []byte) []byte {
	var out bytes.Buffer
	if isDeep(text) || json.Indent(&out, text, "", "  ") != nil {
		return text
	}
	return out.Bytes()
}

// isDeep reports whether text is JSON with more than maxIndents levels.
func isDeep(text []byte) bool {
	in := json.NewDecoder(bytes.NewReader(text))
	in.UseNumber() // or one that is out of range would end the search
	for depth := 0; depth <= maxIndents; {
		switch token, err := in.Token(); {
		case err != nil:
			return false
		case token == json.Delim('['), token == json.Delim('{'):
			depth++
		case token == json.Delim(']'), token == json.Delim('}'):
			depth--
		}
	}
	return true
}

// indented returns a payload for people. Its further lines are indented, so none
// can pass for that of another member. What is not text is quoted as in Go.
func indented(payload []byte) string {
	text := strings.TrimSuffix(strings.ReplaceAll(string(payload), "\r\n", "\n"), "\n")
	if !utf8.ValidString(text) || strings.ContainsFunc(text, func(r rune) bool {
		return r != '\n' && r != '\t' && unicode.In(r, unicode.Cc, unicode.Bidi_Control, unicode.Zl, unicode.Zp)
	}) {
		return strconv.Quote(string(payload))
	}
	return strings.ReplaceAll(text, "\n", "\n  ")
}
