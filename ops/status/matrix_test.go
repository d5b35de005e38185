package status

import (
	"fmt"
	"html"
	"slices"
	"strings"
	"testing"

	"github.com/swim-go/swim"
)

// In a large cluster, a cell shows the worst pair of two zones, and a failed
// member does not hide the others of its zone.
func TestMatrixOfZones(t *testing.T) {
	const n = maxRows + 2
	r := &Report{By: "m0"}
	for i := range n {
		m := swim.Peer{Member: swim.Member{Name: fmt.Sprint("m", i), State: swim.Alive, Meta: fmt.Sprintf("zone=z%d", i%2)}}
		r.Members = append(r.Members, m)
		r.Views = append(r.Views, &View{Name: m.Name, Partial: true})
	}
	r.Members[n-1].State, r.Members[n-1].Meta = swim.Failed, "zone=z2"
	r.Members[n-2].State = swim.Failed
	for _, v := range r.Views {
		v.Peers = []Peer{{Name: r.Members[n-1].Name, State: swim.Failed}, {Name: r.Members[n-2].Name, State: swim.Failed}}
	}
	r.Views[4].Peers = append(r.Views[4].Peers, Peer{Name: "m7", State: swim.Alive, Degraded: true})

	text := ""
	for i, c := range newMatrix(r).Cells {
		if i%3 == 0 {
			text += "\n"
		}
		text += c.Class + " "
	}
	want := "\nok link failed \nok ok failed "
	if text != want {
		t.Errorf("the cells are %q, want %q", text, want)
	}
}

// The names of pods differ at their ends.
func TestShortNamesDiffer(t *testing.T) {
	var m matrix
	if a := m.Short("checkout-service-7d9c5b-x1"); a == m.Short("checkout-service-7d9c5b-x2") {
		t.Error(a)
	}
}

// Each member may have a zone of its own.
func TestSmallZonesShareARow(t *testing.T) {
	r := crowd(2 * maxRows)
	r.setZones(func(i int) string { return fmt.Sprint("z", min(i, 2*maxRows-2)) })
	r.Views[maxRows].Peers = []Peer{{Name: r.Members[2*maxRows-1].Name, State: swim.Suspect}}
	m := newMatrix(r)
	if len(m.Cells) != maxRows*maxRows || m.Rows[0] != otherZones || m.Cells[maxRows-1].Class != "suspect" {
		t.Errorf("%d cells for the rows %q; the last one of the first row is %v", len(m.Cells), m.Rows, m.Cells[maxRows-1])
	}
}

// A complete view says something about the members that it does not list.
func TestZoneWithAnUnknownMember(t *testing.T) {
	r := crowd(maxRows + 1)
	r.listNext(maxRows-1, Peer{State: swim.Alive})
	r.Views[0].Partial = false
	for i, c := range newMatrix(r).Cells {
		if missing := c.Title == r.By+" does not know "+r.Members[maxRows].Name; missing != (i == maxRows%3) || !missing && c.Class != "ok" {
			t.Errorf("cell %d is %v", i, c)
		}
	}
}

func TestLegendExplainsTheCellsThatAreShown(t *testing.T) {
	r := healthy()
	r.cut(0, 1)
	r.Views, r.Mute = r.Views[:4], []string{"eva"}
	var out strings.Builder
	if err := pageTemplate().Execute(&out, &page{Report: r, Matrix: newMatrix(r)}); err != nil {
		t.Fatal(err)
	}
	for rank, c := range classes {
		want := slices.Contains([]string{"self", "ok", "link", "mute"}, c.class)
		if got := strings.Contains(out.String(), "<dd>"+html.EscapeString(c.legend)+"</dd>"); got != want || c.legend == "" {
			t.Errorf("rank %d: %q is in the legend: %v", rank, c.legend, got)
		}
	}
}
