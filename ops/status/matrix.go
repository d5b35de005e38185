package status

import (
	"cmp"
	"fmt"
	"html/template"
	"maps"
	"slices"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/tags"
)

const (
	// maxRows is the maximum number of rows and of columns. In a cluster with
	// more members, a row is a zone.
	maxRows = maxPeers
	// zoneTag is the tag with the zone of a member.
	zoneTag = "zone"
	noZone  = "no zone"
	// otherZones stands for the smallest zones if there are over maxRows.
	otherZones = "other zones"
)

// matrix has the state of each member as each other one sees it. A row has the
// view of one member.
type matrix struct {
	Zones         bool // rows and columns are zones
	Rows, Columns []string
	Cells         []cell
	Cell          int // the size of a cell in pixels
	Left, Top     int // the space for the names
	Width, Height int
}

// cell is one member as another one sees it, or the worst such pair of two
// zones.
type cell struct {
	X, Y  int
	Class string // for the color
	Mark  string // a letter, so that nothing is told by color alone
	Title string
}

// rank is the class of a cell. A higher rank is worse.
type rank uint8

const (
	rankSelf rank = iota
	rankMute
	rankOK
	rankLink
	rankSuspect
	rankSilent
	rankMissing
	rankFailed
)

// classes has the class, the mark and the text in the legend of each rank.
var classes = [...]struct{ class, mark, legend string }{
	rankSelf:    {"self", "", "the member itself"},
	rankMute:    {"mute", "–", "the row's member cannot report its view (see the note MUTE)"},
	rankOK:      {"ok", "", "alive"},
	rankLink:    {"link", "L", "bad link: alive, but most direct pings are lost"},
	rankSuspect: {"suspect", "S", "suspected of having failed"},
	rankSilent:  {"silent", "?", "the row's member did not answer"},
	rankMissing: {"missing", "M", "missing from the member list of the row's member"},
	rankFailed:  {"failed", "F", "failed"},
}

// Legend returns a sample cell for each rank that the matrix shows. The Title
// explains the rank.
func (m *matrix) Legend() (legend []cell) {
	for _, r := range []rank{rankOK, rankLink, rankSuspect, rankFailed, rankMissing, rankSilent, rankMute, rankSelf} {
		if c := classes[r]; slices.ContainsFunc(m.Cells, func(shown cell) bool { return shown.Class == c.class }) {
			legend = append(legend, cell{Class: c.class, Mark: c.mark, Title: c.legend})
		}
	}
	return legend
}

// observer is a live member with its answer.
type observer struct {
	*swim.Peer
	view        *View // nil if it has sent none
	mute, guest bool
}

// sight is one member as another one sees it.
type sight struct {
	from *observer
	to   *swim.Peer
	peer *Peer // nil unless the view lists to
}

// newMatrix returns the matrix of a report. A view lists few members, and an
// observer sees all other members of a column alike. So newMatrix visits the
// listed members and one more for each column, and not all pairs.
func newMatrix(r *Report) matrix {
	var members []*swim.Peer
	for i := range r.Members {
		if r.Members[i].State != swim.Left {
			members = append(members, &r.Members[i])
		}
	}
	m := matrix{Zones: len(members) > maxRows}
	place := places(members, m.Zones)
	inhabited := make(map[string]bool)
	for i, member := range members {
		inhabited[place[i]] = inhabited[place[i]] || live(member.State)
	}
	m.Columns = slices.SortedFunc(maps.Keys(inhabited), compareNames)
	m.Rows = slices.DeleteFunc(slices.Clone(m.Columns), func(name string) bool { return !inhabited[name] })
	m.measure()

	row, column := indexes(m.Rows), indexes(m.Columns)
	type target struct {
		*swim.Peer
		column   int
		lastSeen *observer
	}
	byName, byColumn := make(map[string]*target), make([][]*target, len(m.Columns))
	for i, member := range members {
		// One failed member would hide all that its zone sees.
		if live(member.State) || !inhabited[place[i]] {
			t := &target{Peer: member, column: column[place[i]]}
			byName[t.Name], byColumn[t.column] = t, append(byColumn[t.column], t)
		}
	}
	views, mute := make(map[string]*View), setOf(r.Mute)
	for _, v := range r.Views {
		views[v.Name] = v
	}
	worst := make([]sight, len(m.Rows)*len(m.Columns))
	for i, member := range members {
		if !live(member.State) {
			continue
		}
		from := &observer{member, views[member.Name], mute[member.Name], r.guest()}
		cells := worst[row[place[i]]*len(m.Columns):]
		see := func(to *target, p *Peer) {
			to.lastSeen = from
			if s, at := (sight{from, to.Peer, p}), &cells[to.column]; at.from == nil || s.rank() > at.rank() {
				*at = s
			}
		}
		see(byName[from.Name], nil)
		if v := from.view; v != nil {
			for k := range v.Peers {
				if to := byName[v.Peers[k].Name]; to != nil {
					see(to, &v.Peers[k])
				}
			}
		}
		for _, targets := range byColumn {
			if k := slices.IndexFunc(targets, func(t *target) bool { return t.lastSeen != from }); k >= 0 {
				see(targets[k], nil)
			}
		}
	}
	for i, s := range worst {
		x, y, c := i%len(m.Columns), i/len(m.Columns), classes[s.rank()]
		m.Cells = append(m.Cells, cell{m.Left + x*m.Cell, m.Top + y*m.Cell, c.class, c.mark, s.title()})
	}
	return m
}

// measure chooses the sizes.
func (m *matrix) measure() {
	const letter, most = 7, 20 // the width of a letter, and the maximum number of letters of a name
	m.Cell = 22
	if len(m.Columns) > 32 {
		m.Cell = 13
	}
	longest := 0
	for _, name := range m.Columns {
		longest = max(longest, min(len(name), most))
	}
	m.Left = letter*longest + 10
	m.Top = m.Left
	m.Width = m.Left + len(m.Columns)*m.Cell + 1
	m.Height = m.Top + len(m.Rows)*m.Cell + 1
}

// Middle returns where the text of row or column i begins.
func (m *matrix) Middle(i int) int { return i*m.Cell + m.Cell/2 + 4 }

// Short returns a name that fits beside the cells.
func (m *matrix) Short(name string) string {
	if letters := []rune(name); len(letters) > 20 {
		return string(letters[:9]) + "…" + string(letters[len(letters)-10:])
	}
	return name
}

// Squares returns the cells as SVG. A template needs several times as long for that.
func (m *matrix) Squares() template.HTML {
	var svg []byte
	for _, c := range m.Cells {
		svg = fmt.Appendf(svg, `<rect class="c-%s" x="%d" y="%d" width="%d" height="%[4]d"><title>%s</title></rect>`+lineBreak,
			c.Class, c.X, c.Y, m.Cell, template.HTMLEscapeString(c.Title))
		if c.Mark != "" {
			svg = fmt.Appendf(svg, `<text class="mark" x="%d" y="%d" dx="%d" dy="%d">%s</text>`, c.X, c.Y, m.Cell/2, m.Middle(0), c.Mark)
		}
	}
	return template.HTML(svg)
}

// places returns the name of the column of each member: its own, or its zone.
func places(members []*swim.Peer, zones bool) []string {
	place, size := make([]string, len(members)), make(map[string]int)
	for i, m := range members {
		if place[i] = m.Name; zones {
			place[i] = cmp.Or(tags.Get(m.Meta, zoneTag), noZone)
		}
		size[place[i]]++
	}
	if len(size) > maxRows {
		bySize := slices.SortedFunc(maps.Keys(size), func(a, b string) int { return cmp.Or(size[b]-size[a], compareNames(a, b)) })
		shown := setOf(bySize[:maxRows-1])
		for i := range place {
			if !shown[place[i]] {
				place[i] = otherZones
			}
		}
	}
	return place
}

func indexes(names []string) map[string]int {
	at := make(map[string]int)
	for i, name := range names {
		at[name] = i
	}
	return at
}

func (s sight) rank() rank {
	switch p := s.peer; {
	case s.from.Peer == s.to:
		return rankSelf
	case s.from.mute:
		return rankMute
	case s.from.view == nil:
		return rankSilent
	case p == nil && s.from.guest && s.to.State == swim.Failed:
		return rankFailed
	case p == nil && s.from.view.Partial:
		return rankOK
	case p == nil:
		return rankMissing
	case p.State == swim.Alive && p.Degraded:
		return rankLink
	case p.State == swim.Alive:
		return rankOK
	case p.State == swim.Suspect:
		return rankSuspect
	}
	return rankFailed
}

func (s sight) title() string {
	from, to, how := s.from.Name, s.to.Name, ""
	switch rank, p := s.rank(), s.peer; {
	case rank == rankSelf:
		return from
	case rank == rankMute:
		return from + " cannot report its view"
	case rank == rankSilent:
		return from + " did not answer"
	case rank == rankMissing:
		return from + " does not know " + to
	case rank == rankFailed && p == nil:
		how = "failed, and removed from the member list"
	case p == nil:
		how = "alive"
	case rank == rankLink:
		how = fmt.Sprintf("alive, but only %d of %d direct pings were answered", p.Direct, p.Probed)
	case rank == rankOK && p.RTT != 0:
		how = "alive, round trip " + milliseconds(p.RTT)
	default:
		how = p.State.String()
	}
	return from + " sees " + to + ": " + how
}

// milliseconds returns a round-trip time for people, or "" if there is none.
func milliseconds(d time.Duration) string {
	if d == 0 {
		return ""
	}
	return fmt.Sprintf("%.2f ms", float64(d)/float64(time.Millisecond))
}
