package sim

import (
	"encoding/binary"
	"fmt"
	"hash/crc64"
	"io"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// recorder adds the outputs of each input to a checksum. The names of methods
// are not part of it, so that renaming one keeps the trace.
type recorder struct {
	sum    uint64
	inputs int
	used   map[string]bool // the methods of Machine that were called
	// steps, if set, gets a paragraph for each input. Its first line has the
	// checksum so far.
	steps io.Writer

	call  string // describes the current input, if steps is set
	data  []byte // the outputs, for the checksum
	text  []byte // the same, for steps
	codec codec.Msgpack
}

// observed is the state of a Machine after its previous input. Only the
// changes are recorded, which keeps steps short.
type observed struct {
	inputs  int
	stats   step.Stats
	members []wire.Member
}

var traceTable = crc64.MakeTable(crc64.ECMA)

// input notes the method that is about to be called.
func (r *recorder) input(method string, args ...any) {
	r.used[method] = true
	if r.steps != nil {
		r.call = strings.TrimSpace(fmt.Sprintln(append([]any{method}, args...)...))
	}
}

// result records the return values of an input.
func (r *recorder) result(values ...any) {
	r.data = fmt.Appendln(r.data, values...)
	r.printf("\treturns %v\n", values)
}

func (r *recorder) printf(format string, args ...any) {
	if r.steps != nil {
		r.text = fmt.Appendf(r.text, format, args...)
	}
}

// outputs ends the record of an input. subject is the argument for the readers
// that take a name.
func (r *recorder) outputs(node string, m *core.Machine, o *observed, now time.Duration, subject string) {
	r.strings(node)
	r.numbers(int64(now), int64(len(m.Packets())), int64(len(m.Events())))
	for _, p := range m.Packets() {
		r.packet(p)
	}
	for i := range m.Events() {
		r.event(&m.Events()[i])
	}
	r.readers(m, o, now, subject)
	r.counters(m.Stats(), &o.stats)
	// A long list would take most of the time. Events show its changes.
	if len(o.members) < 20 || o.inputs%32 == 0 {
		r.members(m, o)
	}
	o.inputs++
	r.inputs++
	r.sum = crc64.Update(r.sum, traceTable, r.data)
	if r.steps != nil {
		fmt.Fprintf(r.steps, "input %d: %x\n\t%s at %v: %s\n%s\n", r.inputs, r.sum, node, now, r.call, r.text)
	}
	// The simulator itself reports the failure of a stream.
	r.call, r.data, r.text = "a stream failed", r.data[:0], r.text[:0]
}

func (r *recorder) packet(p step.Packet) {
	r.strings(p.To)
	r.numbers(bit(p.Stream), bit(p.Reply))
	var err error
	if r.data, err = r.codec.Append(r.data, p.Msg); err != nil {
		panic(err)
	}
	if r.steps != nil {
		r.printf("\tpacket to %s stream=%t reply=%t: %s\n", p.To, p.Stream, p.Reply, describeMessage(p.Msg))
	}
}

func (r *recorder) event(e *step.Event) {
	r.numbers(int64(e.Kind), int64(e.Reason), bit(e.Private), int64(e.Seq), int64(e.Count), int64(e.Took))
	r.strings(e.By, e.Text, string(e.Payload))
	r.member(e.Before)
	r.member(e.After)
	if r.steps != nil {
		r.printf("\tevent %+v\n", *e)
	}
}

// readers records the results of the methods that change nothing.
func (r *recorder) readers(m *core.Machine, o *observed, now time.Duration, subject string) {
	read := func(method string, values ...int64) {
		r.numbers(values...)
		if o.inputs == 0 {
			r.used[method] = true
		}
		if r.steps != nil {
			r.printf(" %s=%v", method, slices.Clone(values))
		}
	}
	standing := m.Standing(now)
	have, want, differs := m.Agreement(now)
	confirmed, members := m.Confirmed()
	r.printf("\tstate")
	read("Deadline", int64(m.Deadline()))
	read("Health", int64(m.Health()))
	read("Standing", int64(standing.Reason), int64(standing.Support), int64(standing.Silence))
	read("Len", int64(m.Len()))
	read("View", int64(m.View()))
	read("Agreement", int64(have), int64(want))
	read("Agrees", bit(m.Agrees()))
	read("Confirmed", int64(confirmed), int64(members))
	read("Isolated", bit(m.Isolated()))
	read("OnProbation", bit(m.OnProbation()))
	read("PacketsBlocked", bit(m.PacketsBlocked()))
	read("Unreached", bit(m.Unreached()))
	read("Reached", bit(m.Reached()))
	read("Joining", bit(m.Joining()))
	read("WrittenOff", int64(len(m.WrittenOff())))
	read("Situation", int64(m.Situation()))
	read("AdmitAddr", bit(m.AdmitAddr(m.Local().Addr) == nil))
	read("Replaced", bit(m.Replaced()))
	read("Namesake", int64(m.Namesake().SeenAt), bit(m.Namesake().Ended))

	member, isMember := m.Member(subject)
	peer, isPeer := m.Peer(subject)
	smoothed, deviation, measured := m.RoundTrip(subject)
	r.strings(differs)
	r.member(m.Local())
	r.member(member)
	r.member(peer)
	if r.steps != nil {
		r.printf(" differs=%q\n\tlocal %v\n\tabout %s: %v, as a peer %v", differs, m.Local(), subject, member, peer)
	}
	read("Member", bit(isMember))
	read("Peer", bit(isPeer))
	read("RoundTrip", int64(smoothed), int64(deviation), bit(measured))
	gone, isGone := m.Gone(subject)
	read("Gone", int64(gone), bit(isGone))
	read("BlocksPackets", bit(m.BlocksPackets(subject)))
	read("StreamsBlocked", bit(m.StreamsBlocked(subject)))
	r.printf("\n")
	if o.inputs == 0 {
		for _, method := range []string{"Packets", "Events", "Stats", "Members", "Local"} {
			r.used[method] = true
		}
	}
}

// statsFields is sorted by name, so that the order in Stats does not matter.
var statsFields = slices.SortedFunc(reflect.TypeFor[step.Stats]().Fields(), func(a, b reflect.StructField) int {
	return strings.Compare(a.Name, b.Name)
})

// counters records the names and values of the counters that have changed.
func (r *recorder) counters(stats step.Stats, last *step.Stats) {
	if stats == *last {
		return
	}
	before := *last
	*last = stats
	old, current := reflect.ValueOf(&before).Elem(), reflect.ValueOf(last).Elem()
	for i := range statsFields {
		f := &statsFields[i]
		if n := current.Field(f.Index[0]).Uint(); n != old.Field(f.Index[0]).Uint() {
			r.strings(f.Name)
			r.numbers(int64(n))
			if r.steps != nil {
				r.printf("\tcounter %s=%d\n", f.Name, n)
			}
		}
	}
}

// members records the places in the member list that have changed.
func (r *recorder) members(m *core.Machine, o *observed) {
	i := 0
	for member := range m.Members() {
		if i == len(o.members) {
			o.members = append(o.members, wire.Member{})
		}
		if member != o.members[i] {
			o.members[i] = member
			r.numbers(int64(i))
			r.member(member)
			r.printf("\tmember %d: %v\n", i, member)
		}
		i++
	}
	if r.numbers(int64(i)); i < len(o.members) {
		o.members = o.members[:i]
		r.printf("\tthe list shrinks to %d members\n", i)
	}
}

func (r *recorder) member(m wire.Member) {
	r.strings(m.Name, m.Addr, m.Meta, m.Token)
	r.numbers(int64(m.Epoch), int64(m.Incarnation), int64(m.State))
}

func (r *recorder) numbers(values ...int64) {
	for _, v := range values {
		r.data = binary.AppendVarint(r.data, v)
	}
}

func (r *recorder) strings(values ...string) {
	for _, v := range values {
		r.data = append(binary.AppendUvarint(r.data, uint64(len(v))), v...)
	}
}

func bit(b bool) int64 {
	if b {
		return 1
	}
	return 0
}

func describeMessage(m *wire.Message) string {
	return fmt.Sprintf("%s seq=%d sender=%v target=%q cursor=%d digest=%d payload=%x updates=%v",
		protocol.KindName(m.Kind), m.Seq, m.Sender, m.Target, m.Cursor, m.Digest, m.Payload, m.Updates)
}
