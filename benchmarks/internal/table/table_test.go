package table

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"slices"
	"strings"
	"testing"
)

const someRows = `{"experiment":"machine","setting":"go1.26 linux/amd64","metric":"processors","value":2}
{"experiment":"packet","setting":"swim devel, ping, defaults","metric":"CPU","value":1500,"unit":"ns"}
{"experiment":"packet","setting":"swim devel, ping, defaults","metric":"CPU, least","value":1000,"unit":"ns"}
{"experiment":"packet","setting":"swim devel, ping, defaults","metric":"CPU, most","value":2000,"unit":"ns"}
{"experiment":"packet","setting":"swim devel, ping, defaults","metric":"allocations","value":0.0004}
{"experiment":"packet","setting":"memberlist v0.7.0, ping, defaults","metric":"CPU","value":30000,"unit":"ns"}
{"experiment":"packet","setting":"memberlist v0.7.0, ping, defaults","metric":"allocations","value":60}
{"experiment":"kill","setting":"swim devel, udp, n=32","metric":"known to all, mean","value":4,"unit":"s"}
{"experiment":"kill","setting":"memberlist v0.7.0, udp, n=32","metric":"known to all, mean","value":6,"unit":"s"}
`

func pairsOf(t *testing.T, rows string) *Run {
	t.Helper()
	p, err := Read(strings.NewReader(rows))
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestReadPairs(t *testing.T) {
	p := pairsOf(t, someRows)
	if len(p.all) != 3 || p.versions != [2]string{"swim devel", "memberlist v0.7.0"} {
		t.Errorf("%d pairs of %q", len(p.all), p.versions)
	}
	cpu := p.find(key{"packet", "ping, defaults", "CPU"})
	if cpu == nil || cpu.of[ours] != (measured{true, 1500, 1000, 2000, true}) || cpu.of[theirs] != (measured{there: true, value: 30000}) {
		t.Fatalf("CPU %+v", cpu)
	}
	if _, err := Read(strings.NewReader("# go run ./peers\n")); err == nil {
		t.Error("what is no row passes")
	}
}

// Files of the released version have appended runs.
func TestTheLastRowCounts(t *testing.T) {
	p := pairsOf(t, someRows+`{"experiment":"machine","setting":"go1.27","metric":"processors","value":4}
{"experiment":"packet","setting":"swim devel, ping, defaults","metric":"CPU","value":700,"unit":"ns"}`)
	if got := p.find(key{"packet", "ping, defaults", "CPU"}).of[ours]; got != (measured{there: true, value: 700}) {
		t.Errorf("got %+v", got)
	}
	if got, want := p.footer(), "swim devel, memberlist v0.7.0, LAN defaults, loopback; go1.27, 4 processors."; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// The rows of detection name memberlist without its version.
func TestDetectionKeepsTheVersions(t *testing.T) {
	p := pairsOf(t, someRows+`{"experiment":"detection","setting":"memberlist","metric":"vanished host","value":7}`)
	if got := p.footer(); !strings.Contains(got, "memberlist v0.7.0") {
		t.Error(got)
	}
}

func TestParse(t *testing.T) {
	for setting, want := range map[string]struct {
		library    int
		name, rest string
	}{
		"swim, n=3":                   {ours, "swim", "n=3"}, // a test binary knows no version
		"swim devel, udp, n=3":        {ours, "swim devel", "udp, n=3"},
		"memberlist v0.7.0, a b, n=3": {theirs, "memberlist v0.7.0", "a b, n=3"},
		"swimming, n=3":               {-1, "swimming", "n=3"},
	} {
		if library, name, rest := parse(setting); library != want.library || name != want.name || rest != want.rest {
			t.Errorf("%q: %d, %q, %q", setting, library, name, rest)
		}
	}
}

func TestRelation(t *testing.T) {
	for _, c := range []struct {
		swim, memberlist float64
		want             string
	}{
		{2, 40, "20 × less"},
		{40, 2, "20 × more"},
		{3, 3, "the same"},
		{0, 0, "the same"},
		{0, 60, "less"},
		{5, 0, "more"},
		{0.1, 80_000, "over 10,000 × less"},
		{1000, 1040, "about the same"},
		{0.001, 0.002, "less"},
	} {
		q := pair{of: [2]measured{{there: true, value: c.swim}, {there: true, value: c.memberlist}}}
		if got := q.relation(); got != c.want {
			t.Errorf("%v beside %v: %q, want %q", c.swim, c.memberlist, got, c.want)
		}
	}
	if got := (&pair{}).relation(); got != "" {
		t.Errorf("of nothing: %q", got)
	}
}

func TestFormat(t *testing.T) {
	for want, got := range map[string]string{
		"–":                    measured{}.format("ns", 3),
		"1.50 (1–2) µs":        measured{true, 1500, 1000, 2000, true}.format("ns", 3),
		"60":                   measured{true, 60, 60, 60, true}.format("", 3),
		"494 kB":               measured{there: true, value: 494_191}.format("B", 3),
		"0":                    measured{there: true, value: 0.0003}.format("", 3),
		"0 B":                  measured{there: true}.format("B", 3),
		"0 s":                  measured{there: true}.format("s", 3),
		"6.73 (6.10–7.30) ms":  measured{true, 0.006731, 0.0061, 0.0073, true}.format("s", 3),
		"4.10 s":               measured{there: true, value: 4.1}.format("s", 3),
		"1,230 /s":             measured{there: true, value: 1234.5}.format("/s", 3),
		"10.0 /s":              measured{there: true, value: 9.997}.format("/s", 3),
		"0.500 ns":             measured{there: true, value: 0.5}.format("ns", 3),
		"12,345 /s":            measured{there: true, value: 12_345}.format("/s", 3),
		"1.16 (0.980–1.30) kB": measured{true, 1163, 980, 1300, true}.format("B", 3),
		"0.250":                measured{there: true, value: 0.25}.format("", 3),
		"1,234,567 allocation": measured{there: true, value: 1_234_567}.format("allocation", 3),
	} {
		if got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestWrap(t *testing.T) {
	long := strings.Repeat("x", 100)
	for text, want := range map[string]string{
		"a b":                           "a b\n",
		long + " " + long:               long + "\n" + long + "\n",
		long + " `go run . -write`":     long + " `go run . -write`\n",
		long + " 123 `go run . -write`": long + " 123\n`go run . -write`\n",
	} {
		if got := wrap(text, 120); got != want {
			t.Errorf("%q becomes %q", text, got)
		}
	}
}

func TestAll(t *testing.T) {
	p := pairsOf(t, someRows)
	for style, wanted := range map[Style][]string{
		Markdown: {"| answering a ping: CPU | 1.50 µs | 30 µs | 20 × less |\n", "| packet | ping, defaults | allocations | 0 | 60 | less |\n"},
		Text:     {"1.50 (1–2) µs", "go1.26", "Left out for lack of rows: packet, idle, variants,"},
	} {
		got := p.All(style)
		for _, want := range wanted {
			if !strings.Contains(got, want) {
				t.Errorf("%q is not in:\n%s", want, got)
			}
		}
		if strings.Contains(got, "idle node") {
			t.Errorf("a line without rows:\n%s", got)
		}
	}
}

func TestCSV(t *testing.T) {
	var values bytes.Buffer
	if err := pairsOf(t, someRows).CSV(&values); err != nil {
		t.Fatal(err)
	}
	records, err := csv.NewReader(&values).ReadAll()
	want := []string{"packet", "ping, defaults", "CPU", "ns", "1500", "1000", "2000", "30000", "", ""}
	if err != nil || len(records) != 4 || !slices.Equal(records[1], want) {
		t.Errorf("%q, %v", records, err)
	}
}

func TestALineHasTheLargestSizeOfBoth(t *testing.T) {
	rows := ""
	for _, setting := range []string{"swim, n=10", "memberlist, n=10", "swim, n=1000", "memberlist, n=1000", "swim, n=20", "memberlist, n=20", "swim, n=5000"} {
		rows += fmt.Sprintf(`{"experiment":"look","setting":%q,"metric":"CPU","value":1}`+"\n", setting)
	}
	p := pairsOf(t, rows)
	if got := p.Costs(Text); !strings.Contains(got, "over 1,000 members") {
		t.Error(got)
	}
	if lacks := p.Lacks(); slices.Contains(lacks, "look") || !slices.Contains(lacks, "members") {
		t.Errorf("it lacks %q", lacks)
	}
}

func TestDetection(t *testing.T) {
	rows := ""
	for _, r := range [][4]string{
		{"a", Stopped, "5.26", "s"},
		{"a", Crash, "0.01234", "s"},
		{"b", Crash, "7.04", "s"},
		{"b", Crash + Slowest, "9.1", "s"},
		{"b" + Pair, Crash, "0.7", "s"},
		{"a", Mistakes, "2", ""},
		{Conditions, Processes, "16", ""},
	} {
		rows += fmt.Sprintf(`{"experiment":"detection","setting":%q,"metric":%q,"value":%s,"unit":%q}`+"\n", r[0], r[1], r[2], r[3])
	}
	const want = `| time until all know | crash (SIGKILL) | stopped (SIGSTOP) | wrongly failed |
| --- | --- | --- | --- |
| a | 12 ms | 5.3 s | 2 |
| b | 7.0 s (9.1 s) | error | error |
| b, a pair | 700 ms | error | error |

16 processes or a pair, on loopback`
	if got := pairsOf(t, rows).Detection(Markdown); !strings.HasPrefix(got, want) {
		t.Error(got)
	}
	if got := pairsOf(t, rows).BriefDetection(Markdown); !strings.Contains(got, "| b | 7.0 s | error | error |\n\n") {
		t.Error(got)
	}
}
