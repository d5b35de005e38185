// Package script runs an operator's commands for the events, broadcasts and
// queries that an agent receives. docs/agent.md describes it for users.
//
// Only the operator's text is ever a command line. Text from members reaches a
// script on standard input, and in variables whose names begin with SWIM_.
package script

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/files/secret"
	"github.com/swim-go/swim/internal/protocol"
)

// The words of a filter besides the kinds of events.
const (
	anyEvent  = "event"
	broadcast = "broadcast"
	question  = "query"
	missed    = "missed"
)

// reserved begins the names of the queries that the agent answers itself.
const reserved = "swim/"

var eventKinds = []swim.EventKind{
	swim.EventJoined, swim.EventUpdated, swim.EventSuspected, swim.EventRecovered, swim.EventFailed, swim.EventLeft,
	swim.EventIsolated, swim.EventReconnected, swim.EventDeclaredFailed, swim.EventConflict,
}

// serfWords has our word for each of serf's.
var serfWords = map[string]string{
	"member-join": "joined", "member-leave": "left", "member-failed": "failed", "member-update": "updated",
	"user": broadcast, "*": "event,broadcast,query",
}

// assignment matches a command that only sets a variable, and so does nothing.
var assignment = regexp.MustCompile(`^\w+=[\w./-]*$`)

// Handler is a command, and the filter that selects its inputs.
type Handler struct {
	filter  []selector // sorted, without duplicates
	command string
}

// selector is one word of a filter. name is a channel or the name of a query;
// empty selects all.
type selector struct{ kind, name string }

func (s selector) String() string {
	if s.name == "" {
		return s.kind
	}
	return s.kind + ":" + s.name
}

// ParseAll parses each text. It also refuses two handlers for one query, since
// a member has one answer.
func ParseAll(texts []string) ([]Handler, error) {
	var handlers []Handler
	answers := make(map[selector]string)
	for _, text := range texts {
		h, err := Parse(text)
		if err != nil {
			return nil, err
		}
		for _, s := range h.filter {
			if other, ok := answers[s]; ok && s.kind == question && other != h.String() {
				return nil, fmt.Errorf("two handlers select %q, and a member has one answer; remove one", s)
			}
			answers[s] = h.String()
		}
		handlers = append(handlers, h)
	}
	return handlers, nil
}

// Parse parses FILTER=COMMAND. The filter ends at the first "=". Errors do not
// name the flag.
func Parse(text string) (Handler, error) {
	h, err := parse(text)
	if err != nil {
		return Handler{}, errors.New(secret.HideKeys(fmt.Sprintf("%q: %v", text, err)))
	}
	return h, nil
}

func parse(text string) (h Handler, err error) {
	filter, command, ok := strings.Cut(text, "=")
	if !ok || strings.TrimSpace(filter) == "" {
		return h, errors.New(`missing filter; use FILTER=COMMAND, such as "broadcast:deploy=./deploy.sh"`)
	}
	for word := range strings.SplitSeq(filter, ",") {
		s, err := parseSelector(strings.TrimSpace(word))
		if err != nil {
			return h, err
		}
		h.filter = append(h.filter, s)
	}
	slices.SortFunc(h.filter, func(a, b selector) int { return strings.Compare(a.String(), b.String()) })
	h.filter = slices.Compact(h.filter)
	switch h.command = strings.TrimLeft(command, " \t\r\n"); {
	case h.command == "":
		return h, errors.New(`missing command after "="`)
	case strings.Contains(h.command, "\x00"):
		return h, errors.New("the command contains a NUL; remove it")
	case assignment.MatchString(h.command):
		return h, errors.New(`the command only sets a variable; the filter ends at the first "=", so a name in it cannot contain one`)
	}
	_, err = arguments(h.command, findShell())
	return h, err
}

func parseSelector(word string) (selector, error) {
	kind, name, named := strings.Cut(word, ":")
	s := selector{kind, name}
	if ours, ok := serfWords[kind]; ok {
		return s, fmt.Errorf("%q is a filter of serf; use %q", word, selector{ours, name})
	}
	var words []string
	for _, k := range eventKinds {
		words = append(words, k.String())
	}
	words = append(words, anyEvent, missed)
	switch {
	case kind != broadcast && kind != question && !slices.Contains(words, word):
		return s, fmt.Errorf("unknown filter %q; use FILTER=COMMAND with a comma list of %s, broadcast[:CHANNEL], query[:NAME]",
			word, strings.Join(words, ", "))
	case !named:
	case name == "" || name == "*":
		return s, fmt.Errorf("%q has no name after the colon; add one, or use %q for all", word, kind)
	case protocol.CheckChannel(name) != nil || name != strings.TrimSpace(name):
		return s, fmt.Errorf("invalid name %q; use up to %d bytes of text, without spaces around it", name, protocol.MaxChannelBytes)
	case kind == question && strings.HasPrefix(name, reserved):
		return s, fmt.Errorf("names that begin with %q belong to the agent; use another one", reserved)
	}
	return s, nil
}

// String returns h as FILTER=COMMAND. Handlers that differ only in the order of
// their filters have the same text.
func (h Handler) String() string {
	words := make([]string, len(h.filter))
	for i, s := range h.filter {
		words[i] = s.String()
	}
	return strings.Join(words, ",") + "=" + h.command
}

// Check returns an error if the command certainly cannot run now.
func (h Handler) Check() error { return checkProgram(h.command, findShell()) }

func (h Handler) has(kind, name string) bool { return slices.Contains(h.filter, selector{kind, name}) }

func (h Handler) selects(in *input) bool {
	return h.has(in.kind, in.name) || h.has(in.kind, "") || in.isEvent() && h.has(anyEvent, "")
}
