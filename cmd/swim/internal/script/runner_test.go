//go:build unix

package script

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/query"
	"github.com/swim-go/swim/tags"
)

// patience bounds each wait. No test takes that long unless it fails.
const patience = time.Minute

// gate makes a script wait until the test calls open.
const gate = "until [ -e open ] || [ ! -e log ]; do sleep 0.02; done"

var ada = swim.Member{Name: "ada", Addr: "10.0.0.1:7946", Meta: "role=db", State: swim.Alive, Epoch: 7}

// fixture is a Runner whose scripts run in a folder of their own. Its log is the
// file "log" there.
type fixture struct {
	*Runner
	t      *testing.T
	folder string
}

func start(t *testing.T, texts ...string) *fixture {
	f := &fixture{t: t, folder: t.TempDir()}
	log, err := os.Create(filepath.Join(f.folder, "log"))
	if err != nil {
		t.Fatal(err)
	}
	f.Runner = New(Options{
		Log: slog.New(slog.NewTextHandler(log, nil)), Socket: "swim.sock",
		Self: func() swim.Member { return swim.Member{Name: "self", Meta: "zone=eu"} },
	})
	f.closeTime = patience
	f.set(time.Hour, texts...)
	t.Cleanup(func() {
		f.closeTime = 0
		f.Close()
		log.Close()
	})
	return f
}

func (f *fixture) set(timeout time.Duration, texts ...string) {
	for i := range texts {
		texts[i] = strings.Replace(texts[i], "=", "=cd '"+f.folder+"'; ", 1)
	}
	handlers, err := ParseAll(texts)
	if err != nil {
		f.t.Fatal(err)
	}
	f.Set(handlers, timeout)
}

func (f *fixture) read(name string) string {
	content, _ := os.ReadFile(filepath.Join(f.folder, name))
	return string(content)
}

func (f *fixture) open() {
	if err := os.WriteFile(filepath.Join(f.folder, "open"), nil, 0o600); err != nil {
		f.t.Fatal(err)
	}
}

// await waits until a file contains want.
func (f *fixture) await(name, want string) {
	f.t.Helper()
	for end := time.Now().Add(patience); !strings.Contains(f.read(name), want); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(end) {
			f.t.Fatalf("%s has %q, want %q; log: %s", name, f.read(name), want, f.read("log"))
		}
	}
}

func (f *fixture) expect(name, want string) {
	f.t.Helper()
	if got := f.read(name); got != want {
		f.t.Errorf("%s has %q, want %q", name, got, want)
	}
}

func (f *fixture) ask(name string, payload []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(f.t.Context(), patience)
	defer cancel()
	return f.Answerer(name)(ctx, ada, payload)
}

// lifeline makes the FIFO "alive". The function that it returns waits until all
// processes that have it open have ended. Unlike a signal 0, it sees through
// zombies.
func (f *fixture) lifeline() (awaitEnd func()) {
	path := filepath.Join(f.folder, "alive")
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		f.t.Fatal(err)
	}
	fd, err := syscall.Open(path, syscall.O_RDONLY|syscall.O_NONBLOCK|syscall.O_CLOEXEC, 0)
	if err != nil {
		f.t.Fatal(err)
	}
	f.t.Cleanup(func() { syscall.Close(fd) })
	return func() {
		f.t.Helper()
		for end := time.Now().Add(patience); time.Now().Before(end); time.Sleep(5 * time.Millisecond) {
			if _, err := syscall.Read(fd, make([]byte, 1)); err == nil {
				return
			}
		}
		f.t.Fatal("a process is left")
	}
}

func allBytes(times int) []byte {
	all := make([]byte, 256*times)
	for i := range all {
		all[i] = byte(i)
	}
	return all
}

func TestFiltersSelectOnceAndInOrder(t *testing.T) {
	t.Parallel()
	const note = `echo $SWIM_EVENT $SWIM_MEMBER$SWIM_FROM $SWIM_CHANNEL$SWIM_MISSED $(cat) >>`
	f := start(t, "event,failed="+note+"events", "failed,event="+note+"events",
		"broadcast,broadcast:a,missed="+note+"all", "left,broadcast:b,query:a="+note+"some")
	f.Event(swim.Event{Kind: swim.EventFailed, Member: ada})
	f.Broadcast(ada, "a", []byte("1"))
	f.Missed(ada, 5)
	f.Broadcast(ada, "b", []byte("2"))
	f.Event(swim.Event{Kind: swim.EventLeft, Member: ada})
	f.Close()
	f.expect("events", "failed ada\nleft ada\n")
	f.expect("all", "broadcast ada a 1\nmissed ada 5\nbroadcast ada b 2\n")
	f.expect("some", "broadcast ada b 2\nleft ada\n")
	f.expect("log", "")
}

func TestEnvironment(t *testing.T) {
	for _, name := range []string{"SWIM_CHANNEL", "SWIM_MEMBER_TAG_OLD", "NOTIFY_SOCKET", "WATCHDOG_USEC"} {
		t.Setenv(name, "stale")
	}
	t.Setenv("OPERATOR", "kept")
	f := start(t, "event=env >env")
	odd := ada
	odd.Name = "$(touch run); `touch run`"
	odd.Meta = tags.Encode(map[string]string{
		"a-b": "1", "a_b": "2", "a~b": "3", "c-d": "1", "c.d": "2", "x=y\x00ü": "a\x00b", "f": "() { :; }; touch run",
	})
	f.Event(swim.Event{Kind: swim.EventFailed, Member: odd, Reason: "why", By: "bob", Restarted: true})
	f.Close()
	env := f.read("env")
	socket, _ := filepath.Abs("swim.sock")
	for _, want := range []string{
		"OPERATOR=kept", "SWIM_EVENT=failed", "SWIM_SOCKET=" + socket, "SWIM_SELF_NAME=self", "SWIM_SELF_TAG_ZONE=eu",
		"SWIM_MEMBER=" + odd.Name, "SWIM_MEMBER_ADDR=10.0.0.1:7946", "SWIM_MEMBER_STATE=alive", "SWIM_MEMBER_EPOCH=7",
		"SWIM_MEMBER_META=" + odd.Meta, "SWIM_REASON=why", "SWIM_BY=bob", "SWIM_RESTARTED=true",
		"SWIM_MEMBER_TAG_A_B=2", "SWIM_MEMBER_TAG_C_D=1", "SWIM_MEMBER_TAG_X_Y__=a\uFFFDb", "SWIM_MEMBER_TAG_F=\uFFFD) { :; }; touch run",
	} {
		if !slices.Contains(strings.Split(env, "\n"), want) {
			t.Errorf("%q is missing", want)
		}
	}
	if strings.Contains(env, "=stale\n") {
		t.Error("a variable of the agent is inherited")
	}
	if _, err := os.Stat(filepath.Join(f.folder, "run")); err == nil {
		t.Error("a member's text ran")
	}
}

func TestAnswers(t *testing.T) {
	t.Parallel()
	f := start(t, "query:echo=cat; echo noise >&2", "query:deaf=true", "query:endless=yes",
		"query:fail=echo partial; yes | head -n 50000 >&2; echo disk full >&2; exit 3")
	if f.Answerer("other") != nil {
		t.Error("a query without a handler is answered")
	}
	largest := allBytes(maxAnswerBytes / 256)
	if answer, err := f.ask("echo", largest); err != nil || !bytes.Equal(answer, largest) {
		t.Errorf("echo: %d bytes, %v", len(answer), err)
	}
	if answer, err := f.ask("deaf", largest); err != nil || len(answer) != 0 {
		t.Errorf("deaf: %q, %v", answer, err)
	}
	for name, payload := range map[string][]byte{"echo": append(largest, 0), "endless": nil} {
		if answer, err := f.ask(name, payload); answer != nil || err == nil || !strings.Contains(err.Error(), "maximum of 1047552 bytes") {
			t.Errorf("%s: %d bytes, %v", name, len(answer), err)
		}
	}
	answer, err := f.ask("fail", nil)
	if text := fmt.Sprint(err); answer != nil || !strings.HasPrefix(text, "exit status 3: ") || !strings.HasSuffix(text, "disk full") || len(text) > 1024 {
		t.Errorf("fail: %q, %v", answer, err)
	}
	f.set(time.Hour, "query=echo any $SWIM_QUERY $SWIM_FROM $SWIM_FROM_TAG_ROLE", "query:a=echo named")
	for name, want := range map[string]string{"a": "named\n", "b": "any b ada db\n"} {
		if answer, err := f.ask(name, nil); err != nil || string(answer) != want {
			t.Errorf("%s: %q, %v", name, answer, err)
		}
	}
}

func TestAnswerLimitIsThatOfQuery(t *testing.T) {
	q := query.New(nil)
	q.Handle("size", func(_ context.Context, _ swim.Member, more []byte) ([]byte, error) {
		return make([]byte, maxAnswerBytes+len(more)), nil
	})
	node, err := swim.Start(swim.Config{Name: "ada", Bind: "127.0.0.1:0", Delegate: q.Delegate(), Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	defer node.Close()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	for more := range 2 {
		answers := slices.Collect(q.Ask(ctx, "size", make([]byte, more)))
		if len(answers) != 1 || (answers[0].Err != nil) != (more > 0) {
			t.Errorf("%d bytes more: %d answers, or the wrong result", more, len(answers))
		}
	}
}

func TestFailureIsLogged(t *testing.T) {
	t.Parallel()
	f := start(t, "broadcast=yes | head -n 50000; echo disk $(cat) >&2; exit 3")
	f.Broadcast(ada, "deploy", []byte("full"))
	f.Close()
	f.await("log", `disk full" error="exit status 3"`)
	f.await("log", "event=broadcast:deploy member=ada")
	if size := len(f.read("log")); size > 4*maxTailBytes {
		t.Errorf("the log has %d bytes", size)
	}
}

func TestMissingProgramIsReportedAtOnce(t *testing.T) {
	t.Parallel()
	for command, runs := range map[string]bool{"/no/program a": false, "/bin/sh x": true, "~/x": true, "A=/a x": true, "cd /": true} {
		if h, err := Parse("left=" + command); err != nil || (h.Check() == nil) != runs {
			t.Error(command, err, h.Check())
		}
	}
}

func TestWithoutShell(t *testing.T) {
	t.Parallel()
	f := start(t)
	h, err := Parse(`query=echo "$SWIM_FROM" *`)
	if err != nil {
		t.Fatal(err)
	}
	f.shell = ""
	f.Set([]Handler{h}, time.Hour)
	if answer, err := f.ask("a", nil); err != nil || string(answer) != "$SWIM_FROM *\n" {
		t.Errorf("%q, %v", answer, err)
	}
}

func TestSlowHandlerDelaysNoOther(t *testing.T) {
	t.Parallel()
	f := start(t, "broadcast,query=cat >>slow; [ $SWIM_EVENT = query ] || "+gate, "broadcast=cat >>fast")
	f.Broadcast(ada, "c", []byte("1"))
	f.Broadcast(ada, "c", []byte("2"))
	f.await("fast", "12")
	f.await("slow", "1")
	if _, err := f.ask("q", []byte("q")); err != nil {
		t.Error(err)
	}
	f.open()
	f.Close()
	f.expect("slow", "1q2")
}

func TestQueriesRunSideBySide(t *testing.T) {
	t.Parallel()
	f := start(t, "query=exec 3>alive; printf x >>began; sleep 600")
	awaitEnd := f.lifeline()
	ctx, cancel := context.WithCancel(t.Context())
	var asking sync.WaitGroup
	for range maxQueries {
		asking.Go(func() {
			if _, err := f.Answerer("q")(ctx, ada, nil); err == nil {
				t.Error("an answer after the end of the query")
			}
		})
	}
	f.await("began", strings.Repeat("x", maxQueries))
	brief, stop := context.WithTimeout(ctx, 200*time.Millisecond)
	defer stop()
	if _, err := f.Answerer("q")(brief, ada, nil); err == nil {
		t.Error("an answer beyond the limit")
	}
	cancel()
	awaitEnd()
	asking.Wait()
	f.expect("began", strings.Repeat("x", maxQueries))
}

func TestTimeLimit(t *testing.T) {
	t.Parallel()
	f := start(t)
	f.set(50*time.Millisecond, "broadcast=sleep 600")
	f.Broadcast(ada, "first", nil)
	f.Broadcast(ada, "second", nil)
	f.await("log", "broadcast:second")
	f.await("log", "killed after the -handler-timeout of 50ms")
}

func TestCloseEndsWholeGroups(t *testing.T) {
	t.Parallel()
	for name, command := range testenv.SampleByName("its child does", map[string]string{
		"the script ignores SIGTERM": `trap "" TERM; sleep 600 & echo x >>began; sleep 600`,
		"its child does":             `(trap "" TERM; echo x >>began; sleep 600) & wait`,
	}) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := start(t, "broadcast,query=exec 3>alive; "+command)
			awaitEnd := f.lifeline()
			for range 3 {
				f.Broadcast(ada, "c", nil)
			}
			f.await("began", "x")
			f.closeTime = 0
			f.Close()
			awaitEnd()
			f.await("log", `count=2 reason="the agent is stopping"`)
			if _, err := f.ask("q", nil); err != errClosed {
				t.Error(err)
			}
			f.expect("began", "x\n")
		})
	}
}

// SIGTERM ends the shell at once, and its child still gets its time.
func TestWholeGroupHasTimeToEnd(t *testing.T) {
	t.Parallel()
	f := start(t, `broadcast=(trap "sleep 0.1; echo x >cleaned; exit" TERM; echo x >began; `+gate+`); true`)
	f.Broadcast(ada, "c", nil)
	f.await("began", "x")
	f.closeTime = 0
	began := time.Now()
	if f.Close(); f.read("cleaned") == "" && time.Since(began) < stopTime {
		t.Error("the child was killed early")
	}
}

// The daemon holds all three pipes, does not read, and writes more than a pipe
// holds after its script has ended.
func TestDaemonSurvives(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	f := start(t, `broadcast,query=exec 3<&0; (`+gate+`; printf %200000s && printf %200000s >&2 && printf x >>daemon) & echo started`)
	f.Broadcast(ada, "deploy", allBytes(1024))
	if answer, err := f.ask("q", allBytes(1024)); err != nil || string(answer) != "started\n" {
		t.Errorf("%q, %v", answer, err)
	}
	f.Close()
	f.open()
	f.await("daemon", "xx")
	f.expect("log", "")
}

// A deadline that has passed must not cut the output, as after a pause.
func TestOutputIsWholeWhileThePipeIsHeld(t *testing.T) {
	t.Parallel()
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	defer w.Close()
	_, _ = w.WriteString("abc")
	_ = r.SetReadDeadline(time.Now())
	o := &output{r: r}
	if o.catchUp(make([]byte, 2)); string(o.bytes) != "abc" {
		t.Errorf("%q", o.bytes)
	}
}

func TestHeldPipesAreLimited(t *testing.T) {
	t.Parallel()
	f := start(t, "left=true")
	var writers []int
	for range maxHeld + 1 {
		o, err := newOutput(nil)
		if err != nil {
			t.Fatal(err)
		}
		syscall.ForkLock.RLock()
		fd, _ := syscall.Dup(int(o.w.Fd()))
		syscall.CloseOnExec(fd)
		syscall.ForkLock.RUnlock()
		defer syscall.Close(fd)
		writers = append(writers, fd)
		f.release(f.workers[0], o)
	}
	f.await("log", "too many children")
	if _, err := syscall.Write(writers[1], []byte("x")); err != nil || len(f.workers[0].held) != maxHeld {
		t.Error(err, len(f.workers[0].held))
	}
}

func TestQueueLimits(t *testing.T) {
	t.Parallel()
	for size, fit := range map[int]int{0: maxQueued, 1 << 20: maxQueuedBytes >> 20} {
		f := start(t, "broadcast=echo x >began; sleep 600")
		payload := make([]byte, size)
		f.Broadcast(swim.Member{}, "c", payload)
		f.await("began", "x")
		for range fit + 1000 {
			f.Broadcast(swim.Member{}, "c", payload)
		}
		f.await("log", "too slow")
		f.closeTime = 0
		f.Close()
		f.await("log", fmt.Sprintf("count=%d reason=", fit))
		if lines := strings.Count(f.read("log"), "too slow"); lines > 10 {
			t.Errorf("%d lines about the loss", lines)
		}
	}
}

func TestReload(t *testing.T) {
	t.Parallel()
	handler := func(name string) string {
		return "broadcast=printf '(%s' $(cat) >>" + name + "; " + gate + "; printf ')' >>" + name
	}
	f := start(t, handler("kept"), handler("removed"), handler("back"))
	f.Broadcast(ada, "c", []byte("1"))
	f.Broadcast(ada, "c", []byte("2"))
	for _, name := range []string{"kept", "removed", "back"} {
		f.await(name, "(1")
	}
	f.set(time.Hour, handler("kept"))
	f.set(time.Hour, handler("new"), handler("back"), handler("kept"))
	f.Broadcast(ada, "c", []byte("3"))
	f.await("new", "(3")
	f.open()
	f.Close()
	for name, want := range map[string]string{"kept": "(1)(2)(3)", "removed": "(1)", "back": "(1)(3)", "new": "(3)"} {
		f.expect(name, want)
	}
	f.await("log", `count=1 reason="the handler was removed"`)
}

func TestUnselectedInputAllocatesNothing(t *testing.T) {
	f := start(t, "broadcast:a=true")
	if n := testing.AllocsPerRun(100, func() { f.Broadcast(ada, "b", nil) }); n != 0 {
		t.Error(n)
	}
}
