package script

import (
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/tags"
)

// input is the cause of one run. The handlers that select it share it.
type input struct {
	kind    string     // the kind of an event, or broadcast, question or missed
	name    string     // of the channel or the query
	event   swim.Event // for other kinds it has only Member, the sender
	payload []byte
	count   int // of missed broadcasts
}

func (in *input) isEvent() bool { return in.event.Kind != 0 }

// size returns the number of bytes that count against maxQueuedBytes.
func (in *input) size() int { return len(in.payload) + len(in.event.Member.Meta) }

// environment is a list of NAME=value.
type environment []string

// inherited returns the agent's environment without the variables that would
// mislead a script: with NOTIFY_SOCKET it could speak for the agent to systemd,
// and an agent that a script has started has that script's facts.
func inherited() environment {
	return slices.DeleteFunc(os.Environ(), func(pair string) bool {
		pair = strings.ToUpper(pair) // Windows ignores the case
		return strings.HasPrefix(pair, "SWIM_") || strings.HasPrefix(pair, "WATCHDOG_") || strings.HasPrefix(pair, "NOTIFY_SOCKET=")
	})
}

// environment returns the variables of a run.
func (in *input) environment(self swim.Member, socket string) environment {
	env := inherited()
	env.set("SWIM_EVENT", in.kind)
	env.set("SWIM_SOCKET", socket)
	env.set("SWIM_SELF_NAME", self.Name)
	env.describe("SWIM_SELF", self)
	prefix := "SWIM_FROM"
	switch in.kind {
	case broadcast:
		env.set("SWIM_CHANNEL", in.name)
	case question:
		env.set("SWIM_QUERY", in.name)
	case missed:
		env.set("SWIM_MISSED", strconv.Itoa(in.count))
	default:
		prefix = "SWIM_MEMBER"
		env.set("SWIM_REASON", in.event.Reason)
		env.set("SWIM_BY", in.event.By)
		env.set("SWIM_RESTARTED", strconv.FormatBool(in.event.Restarted))
	}
	env.set(prefix, in.event.Member.Name)
	env.describe(prefix, in.event.Member)
	return env
}

// describe sets the variables about m.
func (env *environment) describe(prefix string, m swim.Member) {
	env.set(prefix+"_ADDR", m.Addr)
	env.set(prefix+"_STATE", m.State.String())
	env.set(prefix+"_EPOCH", strconv.FormatUint(m.Epoch, 10))
	env.set(prefix+"_META", m.Meta)
	all := tags.Decode(m.Meta)
	values := make(map[string]string, len(all))
	for _, key := range slices.Sorted(maps.Keys(all)) {
		// "a-b" and "A_B" must not replace "a_b".
		if name := variableName(key); values[name] == "" || key == strings.ToLower(name) {
			values[name] = all[key]
		}
	}
	for name, value := range values {
		env.set(prefix+"_TAG_"+name, value)
	}
}

// variableName returns key in capitals, with "_" for all characters but ASCII
// letters and digits.
func variableName(key string) string {
	return strings.Map(func(c rune) rune {
		switch {
		case 'a' <= c && c <= 'z':
			return c - 'a' + 'A'
		case 'A' <= c && c <= 'Z', '0' <= c && c <= '9':
			return c
		}
		return '_'
	}, key)
}

// set adds a variable. A NUL would keep the script from starting, and an
// unpatched bash runs a value that begins with "() {". Both are replaced, not
// left out: an empty value is the more dangerous one in a path.
func (env *environment) set(name, value string) {
	value = strings.ReplaceAll(value, "\x00", "\uFFFD")
	if strings.HasPrefix(value, "() {") {
		value = "\uFFFD" + value[1:]
	}
	*env = append(*env, name+"="+value)
}
