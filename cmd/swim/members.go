package main

import (
	"context"
	"encoding"
	"fmt"
	"io"
	"path"
	"slices"
	"strconv"
	"strings"
	"text/template"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/control"
	"github.com/swim-go/swim/tags"
)

const membersDetails = `
A name or tag with spaces or other special characters is in quotes, as in Go.
So is all of the metadata of a member if it is not in the form of tags.
`

func membersCommand(c *call) func(context.Context, []string) error {
	c.details = membersDetails
	var filter memberFilter
	c.flags.Func("state", "only members in these `states`, with commas between: alive, suspect, failed or left", appendTo(&filter.states))
	filter.tags = make(pairs)
	c.flags.Var(filter.tags, "tag", "only members with this tag, as `key=value`; key= selects the members without the tag")
	c.flags.Var(&filter.names, "name", "only members whose name matches this `pattern`, such as 'web-*'; can be given more than once")
	format := c.flags.String("format", "", "print each member with this Go `template`, such as '{{.Name}} {{.Addr}} {{.Tags.role}}'; or the list in a fixed form: text or json")
	watch := c.flags.Bool("watch", false, "print the list again after each change")
	return func(ctx context.Context, args []string) error {
		if err := want(args, 0, 0, "members"); err != nil {
			return err
		}
		c.warnOfEmpty(filter.tags)
		for _, pattern := range filter.names {
			if pattern == "" {
				c.warn("-name is empty, so it matches all members; " + unset)
			}
			if _, err := path.Match(pattern, ""); err != nil {
				return usageError{fmt.Sprintf("-name %s: %v", pattern, err)}
			}
		}
		printMembers, err := c.memberPrinter(*format)
		if err != nil {
			return err
		}
		show := func() error {
			var members []control.Peer
			if err := c.ask(ctx, "/v1/members", nil, &members); err != nil {
				return err
			}
			members = slices.DeleteFunc(members, func(m control.Peer) bool { return !filter.matches(&m) })
			if *watch && !c.json {
				_, _ = io.WriteString(c.out, "\x1b[H\x1b[2J") // clears the screen
			}
			return printMembers(members)
		}
		shown := time.Now()
		if err := show(); err != nil || !*watch {
			return err
		}
		// One list shows all changes that came before it was requested.
		since := time.Since(shown) + c.timeout
		return c.followEvents(ctx, "/v1/events?since="+since.String(), func(e *control.EventLine) error {
			if e.At.Before(shown) {
				return nil
			}
			shown = time.Now()
			return show()
		})
	}
}

// warnOfEmpty warns of each -tag of a filter that has no value.
func (c *call) warnOfEmpty(filter pairs) {
	for key, value := range filter {
		if value == "" {
			c.warn("-tag %s= is empty, so it selects the members without that tag; look for an unset variable", key)
		}
	}
}

// appendTo returns the parser of a flag with commas between its values.
func appendTo[T any, P interface {
	*T
	encoding.TextUnmarshaler
}](values *[]T) func(string) error {
	return func(text string) error {
		for word := range strings.SplitSeq(text, ",") {
			var value T
			if err := P(&value).UnmarshalText([]byte(word)); err != nil {
				return err
			}
			*values = append(*values, value)
		}
		return nil
	}
}

type memberFilter struct {
	states []swim.State
	names  list // patterns; an empty one matches all
	tags   pairs
}

func (f *memberFilter) matches(m *control.Peer) bool {
	for key, value := range f.tags {
		if tags.Get(m.Meta, key) != value {
			return false
		}
	}
	if len(f.names) > 0 && !slices.ContainsFunc(f.names, func(pattern string) bool {
		ok, _ := path.Match(pattern, m.Name)
		return ok || pattern == ""
	}) {
		return false
	}
	return len(f.states) == 0 || slices.Contains(f.states, m.State)
}

// memberPrinter returns the function that prints a list as -format says.
func (c *call) memberPrinter(format string) (func([]control.Peer) error, error) {
	switch format {
	case "", "text", "json":
		if c.json = c.json || format == "json"; c.json {
			return func(members []control.Peer) error { return c.print(members) }, nil
		}
		return c.printMemberTable, nil
	}
	t, err := template.New("format").Option("missingkey=zero").Parse(format + "\n")
	if err != nil {
		return nil, usageError{"-format: " + err.Error()}
	}
	if !strings.Contains(format, "{{") { // no error: a script can count the lines
		c.warn("-format has no {{, so all lines are the same; use text, json, or a template such as '{{.Name}}'")
	}
	return func(members []control.Peer) error {
		var text strings.Builder
		for i := range members {
			if err := t.Execute(&text, newTemplateMember(&members[i])); err != nil {
				return usageError{"-format: " + err.Error()}
			}
		}
		c.printf("%s", block(text.String()))
		return nil
	}, nil
}

// templateMember is a member for -format. Each of its texts is one cell.
type templateMember struct {
	swim.Peer
	Tags map[string]string
}

func newTemplateMember(p *control.Peer) *templateMember {
	m := &templateMember{swim.Peer(*p), make(map[string]string)}
	for key, value := range tags.Decode(m.Meta) {
		m.Tags[oneCell(key)] = oneCell(value)
	}
	if !control.Printable(m.Meta) {
		m.Meta = strconv.Quote(m.Meta)
	}
	m.Name, m.Addr, m.Reason, m.By = oneCell(m.Name), oneCell(m.Addr), oneCell(m.Reason), oneCell(m.By)
	return m
}

func (c *call) printMemberTable(members []control.Peer) error {
	lines := []string{"NAME\tSTATE\tFOR\tADDRESS\tRTT\tTAGS"}
	for i := range members {
		m := &members[i]
		state, rtt := m.State.String(), "-"
		if m.RTT > 0 && !m.Degraded { // otherwise it is from before the link broke
			rtt = milliseconds(m.RTT)
		}
		if m.Degraded {
			state += ", bad link"
		}
		lines = append(lines, row(control.Word(m.Name), state, age(time.Since(m.Since)), control.Word(m.Addr), rtt, control.MetaText(m.Meta)))
	}
	c.printTable(lines)
	return nil
}
