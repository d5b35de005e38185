package script

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestParse(t *testing.T) {
	for text, want := range map[string]string{
		"joined=a":                      "joined=a",
		" left , failed,left= a b":      "failed,left=a b",
		"broadcast:deploy=env A=1 x b=": "broadcast:deploy=env A=1 x b=",
		"query:a:b,missed,event=A=1 x":  "event,missed,query:a:b=A=1 x",
		"declared-failed=a":             "declared-failed=a",
	} {
		if h, err := Parse(text); err != nil || h.String() != want {
			t.Errorf("%q: %q, %v; want %q", text, h, err, want)
		}
	}
}

func TestParseRefuses(t *testing.T) {
	const key = "q83vEjRWeJCrze8SNFZ4kKvN7xI0VniQq83vEjRWeJA="
	for text, want := range map[string]string{
		"./deploy.sh":              "missing filter",
		"=a":                       "missing filter",
		"joined= ":                 "missing command",
		"joined=a\x00":             "NUL",
		"join=a":                   "joined, updated, suspected",
		"./x --mode=fast":          "FILTER=COMMAND",
		"joined,=a":                `unknown filter ""`,
		"joined:ada=a":             "unknown filter",
		"member-join=a":            `use "joined"`,
		"user:deploy=a":            `use "broadcast:deploy"`,
		"broadcast:=a":             `"broadcast" for all`,
		"query:*=a":                `"query" for all`,
		"broadcast: a=a":           "invalid name",
		"query:swim/status=a":      "belong to the agent",
		"broadcast:env=prod=./run": `first "="`,
		key:                        "hidden",

		"query:" + strings.Repeat("n", 65) + "=a": "64 bytes",
	} {
		if _, err := Parse(text); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), key[:40]) {
			t.Errorf("%q: %v; want %q", text, err, want)
		}
	}
}

func TestOneAnswerForEachQuery(t *testing.T) {
	for _, pair := range [][]string{{"query:a=x", "left,query:a=y"}, {"query=x", "query=y"}} {
		if _, err := ParseAll(pair); err == nil {
			t.Errorf("%q is accepted", pair)
		}
	}
	if all, err := ParseAll([]string{"query:a=x", "query:a=x", "query=y", "left=x", "left=y"}); err != nil || len(all) != 5 {
		t.Error(all, err)
	}
}

// A new kind of event needs a word.
func TestAllKindsHaveAWord(t *testing.T) {
	for kind := eventKinds[0]; kind != 0; kind++ {
		if word, err := kind.MarshalText(); err == nil {
			if _, err := Parse(string(word) + "=a"); err != nil {
				t.Error(err)
			}
		}
	}
}

func TestArgumentsWithoutShell(t *testing.T) {
	for command, want := range map[string][]string{
		`/bin/x  -a=1 'b "c' "" d"e f"`:  {"/bin/x", "-a=1", `b "c`, "", "de f"},
		`"C:\Program Files\x.exe" "$a;"`: {`C:\Program Files\x.exe`, "$a;"},
		"x $SWIM_FROM":                   nil,
		"x > y":                          nil,
		"x 'y":                           nil,
		"\v":                             nil,
	} {
		if got, err := arguments(command, ""); !slices.Equal(got, want) || (err != nil) != (want == nil) {
			t.Errorf("%s: %q, %v", command, got, err)
		}
	}
}

func TestRunsInCmd(t *testing.T) {
	for program, want := range map[string]bool{
		"cmd": true, `C:\Windows\CMD.EXE`: true, "a/b.Bat": true, "b.cmd. ": true,
		"powershell": false, `cmd\x.exe`: false, "mycmd.exe": false,
	} {
		if runsInCmd(program) != want {
			t.Errorf("%s: want %v", program, want)
		}
	}
}

func TestTally(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reports, began := make(chan string, 2000), time.Now()
		tally := NewTally(func(count int) { reports <- fmt.Sprint(count, " at ", time.Since(began)) })
		for range 1000 {
			tally.Add(1)
			synctest.Wait()
		}
		time.Sleep(time.Minute)
		tally.Add(2)
		synctest.Wait()
		tally.Add(3)
		tally.Flush()
		time.Sleep(time.Minute)
		close(reports)
		var got []string
		for report := range reports {
			got = append(got, report)
		}
		if want := []string{"1 at 0s", "999 at 10s", "2 at 1m0s", "3 at 1m0s"}; !slices.Equal(got, want) {
			t.Errorf("%q, want %q", got, want)
		}
	})
}
