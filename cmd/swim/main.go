// Swim runs a member of a cluster, and finds the problems of a whole cluster
// from any member:
//
//	go install github.com/swim-go/swim/cmd/swim@latest
//	swim agent &
//	swim doctor
//
// "swim help" lists the commands. Most of them talk to an agent on the same
// host through a Unix socket. A program that has the library inside can serve
// that socket too: see Control and Listen in package ops/status. One that is built
// with the module memberlist serves it at the path in $SWIM_STATUS_SOCKET.
//
// The exit status is 0 for yes, 1 for no or if something is wrong, 2 for a
// wrong use of the command, and 3 if no agent runs here.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/swim-go/swim/internal/files/secret"
)

// command is one command. prepare adds its flags and returns the function that
// runs it.
//
// Help and completion derive from these fields and from the help of the flags.
// In args, NAME, FROM and TO are members, and "a|b" are fixed words. For flags,
// see flagWords.
type command struct {
	name, args, summary string
	prepare             func(c *call) func(ctx context.Context, args []string) error
}

// commandTable has commands in the order of the help.
type commandTable []command

var commands = commandTable{
	{"agent", "", "run a member of a cluster", agentCommand},
	{"status", "", "show this member and what it believes", statusCommand},
	{"members", "", "list the members", membersCommand},
	{"events", "", "show changes as they happen", eventsCommand},
	{"doctor", "", "ask all members and say what is wrong", doctorCommand},
	{"join", "ADDRESS...", "join the cluster of another member", joinCommand},
	{"leave", "", "leave the cluster and end the agent", leaveCommand},
	{"dismiss", "NAME...", "list failed members as left, in the whole cluster", dismissCommand},
	{"force-leave", "NAME...", "the same as dismiss", dismissCommand},
	{"ping", "NAME", "ping a member now", pingCommand},
	{"rtt", "[FROM] TO", "measure the round-trip time between two members", rttCommand},
	{"tags", "", "show or change the tags of this member", tagsCommand},
	{"query", "QUESTION [PAYLOAD]", "ask members a question of your program", queryCommand},
	{"broadcast", "CHANNEL PAYLOAD", "send a broadcast to all members", broadcastCommand},
	{"listen", "[CHANNEL...]", "show broadcasts as they arrive", listenCommand},
	{"keys", "generate|status|rotate|reload", "manage the keys of the cluster", keysCommand},
	{"reload", "", "read the configuration, keys and certificates again", reloadCommand},
	{"sim", "", "simulate a cluster: what would mine do?", simCommand},
	{"version", "", "show the version of this program and of the agent", versionCommand},
	{"completion", "bash|zsh|fish", "print the script that completes commands in a shell", completionCommand},
	{"help", "[COMMAND]", "list the commands, or describe one", helpCommand},
}

// The exit statuses.
const (
	exitNo      = 1
	exitUsage   = 2
	exitNoAgent = 3
)

var (
	// errNo ends a command that has said everything already.
	errNo      = errors.New("no")
	errNoAgent = errors.New("swim: no agent runs here")
)

// usageError is a wrong use of a command.
type usageError struct{ text string }

func (e usageError) Error() string { return "swim: " + e.text }

// call is one run of a command.
type call struct {
	flags   *flag.FlagSet
	out     io.Writer
	socket  string
	json    bool
	timeout time.Duration
	details string // more text for the help

	commands commandTable
	sink     *sink     // the same as out
	problems io.Writer // the standard error
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	context.AfterFunc(ctx, stop) // a second interrupt ends the process
	out, problems, flush := outputs(os.Args[1:])
	status := run(ctx, os.Args[1:], out, problems)
	flush()
	stop()
	os.Exit(status)
}

// run runs a command line and returns the exit status.
func run(ctx context.Context, args []string, out, problems io.Writer) int {
	if len(args) == 0 {
		args = []string{"help"}
	}
	name := args[0]
	switch name {
	case "-h", "-help", "--help":
		name = "help"
	case "-version", "--version":
		name = "version"
	case "__complete":
		commands.complete(ctx, args[1:], out)
		return 0
	}
	command, err := commands.find(name)
	if err != nil {
		return (&call{out: out, json: wantsJSON(args)}).report(err, problems)
	}
	return runCommand(ctx, command, args[1:], out, problems)
}

// wrongUse returns the error for a command line that cannot be parsed.
func wrongUse(text string) error { return usageError{secret.Hide(text)} }

// wantsJSON reports whether such a command line has -json.
func wantsJSON(args []string) bool {
	return slices.Contains(args, "-json") || slices.Contains(args, "--json")
}

// newCall returns a call with the flags of a command, and the function that
// runs it.
func (t commandTable) newCall(command *command, out, problems io.Writer) (*call, func(context.Context, []string) error) {
	c := &call{flags: flag.NewFlagSet("swim "+command.name, flag.ContinueOnError), commands: t, sink: &sink{to: out}, problems: problems}
	c.out = c.sink
	c.flags.SetOutput(io.Discard)
	c.flags.StringVar(&c.socket, "socket", "", "the Unix `socket` of the agent; default: $SWIM_SOCKET, /run/swim/swim.sock, $XDG_RUNTIME_DIR/swim.sock or ~/.swim.sock")
	c.flags.BoolVar(&c.json, "json", false, "print JSON, errors too")
	c.flags.DurationVar(&c.timeout, "timeout", 15*time.Second, "give up after this `time`")
	return c, command.prepare(c)
}

func runCommand(ctx context.Context, command *command, args []string, out, problems io.Writer) int {
	c, do := commands.newCall(command, out, problems)
	explainValues(c.flags)
	rest, err := parse(c.flags, args)
	if err == nil && c.timeout <= 0 {
		err = fmt.Errorf("-timeout %s is not positive", c.timeout)
	}
	switch {
	case errors.Is(err, flag.ErrHelp):
		commands.describe(command, problems)
		return 0
	case err != nil:
		c.json = wantsJSON(args)
		return c.report(wrongUse(fmt.Sprintf("%v; %ssee swim %s -h", err, suggestFlag(c.flags, err), command.name)), problems)
	}
	status := c.report(do(ctx, rest), problems)
	if err := c.sink.failure(); err != nil {
		c.json = false // the error cannot go where the output failed
		return max(status, c.report(err, problems))
	}
	return status
}

// suggestFlag returns a question if err is about a misspelled flag.
func suggestFlag(flags *flag.FlagSet, err error) string {
	unknown, ok := strings.CutPrefix(err.Error(), "flag provided but not defined: ")
	if !ok {
		return ""
	}
	var names []string
	flags.VisitAll(func(f *flag.Flag) { names = append(names, f.Name) })
	if question := suggest("-", similarFlags(unknown, names)); question != "" {
		return question
	}
	return "put -- before an argument that begins with -, or "
}

// explainValues lets the flags of the types of package flag give an example in
// place of "parse error".
func explainValues(flags *flag.FlagSet) {
	flags.VisitAll(func(f *flag.Flag) {
		value, ok := f.Value.(flag.Getter)
		if !ok {
			return
		}
		switch value.Get().(type) {
		case time.Duration:
			f.Value = explained{value, "a time with a unit, such as 500ms, 5s, 10m, 2h or 1d", daysAsHours}
		case int, int64, uint, uint64:
			f.Value = explained{value, "a whole number, such as 5", nil}
		case bool:
			f.Value = explained{value, "true or false", nil}
		case float64:
			f.Value = explained{value, "a number, such as 0.05", nil}
		}
	})
}

// explained is the value of a flag with the form that it wants.
type explained struct {
	flag.Getter
	form    string
	rewrite func(string) string // or nil
}

// IsBoolFlag reports whether the flag needs no value.
func (e explained) IsBoolFlag() bool {
	_, ok := e.Get().(bool)
	return ok
}

func (e explained) Set(text string) error {
	if e.rewrite != nil {
		text = e.rewrite(text)
	}
	err := e.Getter.Set(text)
	if err != nil && err.Error() == "parse error" { // package flag does not export it
		return errors.New("write " + e.form)
	}
	return err
}

// daysAsHours rewrites "1d12h" as "24h12h", which package time can read.
func daysAsHours(text string) string {
	number, rest, ok := strings.Cut(text, "d")
	days, err := strconv.ParseFloat(number, 64)
	if !ok || err != nil {
		return text
	}
	return strconv.FormatFloat(24*days, 'f', -1, 64) + "h" + rest
}

// allow raises the timeout, unless the user has set it.
func (c *call) allow(timeout time.Duration) {
	if !c.hasTimeout() {
		c.timeout = max(c.timeout, timeout)
	}
}

func (c *call) hasTimeout() (given bool) {
	c.flags.Visit(func(f *flag.Flag) { given = given || f.Name == "timeout" })
	return given
}

// parse accepts flags after arguments, too.
func parse(flags *flag.FlagSet, args []string) (rest []string, err error) {
	for {
		if err := flags.Parse(args); err != nil {
			return nil, err
		}
		if flags.NArg() == 0 {
			return rest, nil
		}
		// After "--", all is an argument.
		if at := len(args) - flags.NArg(); at > 0 && args[at-1] == "--" {
			return append(rest, flags.Args()...), nil
		}
		rest, args = append(rest, flags.Arg(0)), flags.Args()[1:]
	}
}

// report prints the error of a command and returns the exit status.
func (c *call) report(err error, problems io.Writer) int {
	switch {
	case err == nil:
		return 0
	case errors.Is(err, errNo):
		return exitNo
	case c.json:
		_ = c.print(map[string]string{"error": secret.HideKeys(err.Error())})
	default:
		_, _ = fmt.Fprintln(problems, errorText(secret.HideKeys(err.Error())))
	}
	switch {
	case errors.As(err, new(usageError)):
		return exitUsage
	case errors.Is(err, errNoAgent):
		return exitNoAgent
	}
	return exitNo
}

// want returns a usageError if the number of arguments is wrong.
func want(args []string, least, most int, usage string) error {
	if len(args) < least || most >= 0 && len(args) > most {
		return usageError{"usage: swim " + usage}
	}
	return nil
}
