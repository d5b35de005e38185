package status

import (
	"bytes"
	_ "embed" // for page.html
	"fmt"
	"html/template"
	"net/http"
	"strings"
	"sync"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/control"
)

//go:embed page.html
var pageSource string

// pageTemplate parses the page on first use: most processes never show it.
var pageTemplate = sync.OnceValue(func() *template.Template {
	return template.Must(template.New("page").Funcs(template.FuncMap{
		"sentence": sentence, "counted": counted, "why": why,
		"clock": func(t time.Time) string { return t.Format(time.TimeOnly) },
	}).Parse(strings.NewReplacer("\r\n", lineBreak, "\n", lineBreak).Replace(pageSource)))
})

// lineBreak stands for the line breaks of page.html until printable has replaced
// those of members. Escaping for HTML lets no zero through.
const lineBreak = "\x00"

// printable returns the page without invalid UTF-8, and without characters that
// control a terminal or turn the direction of text.
func printable(page []byte) []byte {
	return bytes.Map(func(r rune) rune {
		switch {
		case ' ' <= r && r <= '~':
			return r
		case r == rune(lineBreak[0]):
			return '\n'
		}
		return control.Visible(r)
	}, page)
}

// page is the data for page.html.
type page struct {
	*Report
	Problems int       // the number of findings that are no notes
	Listed   []Finding // the worst findings
	More     int       // the number of the other findings
	Matrix   matrix
	Changes  []control.Change
	Refresh  int // in seconds
}

const (
	// pageChanges is the number of changes on the page.
	pageChanges = 12
	// pageFindings is the maximum number of findings on the page. A cut
	// between two zones causes thousands.
	pageFindings = 200
)

// servePage writes the page. It has no script and refers to no other file, so
// it works wherever it is mounted, and nothing that a member announces can run.
func (s *Status) servePage(w http.ResponseWriter, r *http.Request) {
	report, err := s.Report(r.Context())
	if err != nil {
		unavailable(w, err.Error())
		return
	}
	p := page{Report: report, Matrix: newMatrix(report), Refresh: int(2 * reportAge / time.Second)}
	for _, f := range report.Findings {
		if !f.Note {
			p.Problems++
		}
	}
	p.Listed = report.Findings[:min(len(report.Findings), pageFindings)]
	p.More = len(report.Findings) - len(p.Listed)
	p.Changes = s.history.latest()
	p.Changes = p.Changes[:min(len(p.Changes), pageChanges)]
	var out bytes.Buffer
	if err := pageTemplate().Execute(&out, &p); err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	h := w.Header()
	h.Set("Content-Type", "text/html; charset=utf-8")
	h.Set("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'; base-uri 'none'; form-action 'none'")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("Cache-Control", "no-store")
	_, _ = w.Write(printable(out.Bytes())) // the client has gone
}

// Live returns the number of live members.
func (p *page) Live() int {
	n := 0
	for i := range p.Members {
		if live(p.Members[i].State) {
			n++
		}
	}
	return n
}

// MemberRows returns the rows of the table of members. A template needs several
// times as long for that.
func (p *page) MemberRows() template.HTML {
	var rows []byte
	escape := template.HTMLEscapeString
	for i := range p.Members {
		m := &p.Members[i]
		rtt := milliseconds(m.RTT)
		if m.Name == p.By || m.Degraded {
			rtt = "–"
		}
		rows = fmt.Appendf(rows, `<tr><td>%s</td><td class="%s">%[2]s</td><td>%s</td><td>%s</td><td>%s</td><td class="tags">%s</td></tr>`+lineBreak,
			escape(m.Name), m.State, age(p.At, m.Since), escape(m.Addr), rtt, escape(control.MetaText(m.Meta)))
	}
	return template.HTML(rows)
}

// why returns the reason of a change and the member that found it.
func why(c *control.Change) string {
	switch {
	case c.By == "":
		return c.Reason
	case c.Reason == "" || c.Reason == hearsay:
		return "reported by " + c.By
	}
	return c.Reason + " (reported by " + c.By + ")"
}

// sentence returns text with a capital letter and a full stop.
func sentence(text string) string {
	first, size := utf8.DecodeRuneInString(text)
	return string(unicode.ToUpper(first)) + text[size:] + "."
}

func live(s swim.State) bool { return s == swim.Alive || s == swim.Suspect }
