package broadcast

import (
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// A broadcast that is void, or a question, is no loss to a member that misses it.
// So an origin remembers the numbers of those after they are gone, and such a member
// gets them as void ones in place of a gap.

// span is the numbers from first up to end.
type span struct{ first, end uint64 }

// maxVoids is the maximum number of spans of an origin. A member that lacks an
// earlier one has also missed the broadcasts between the later ones.
const maxVoids = 16

// noteVoid notes a broadcast that has had its turn, if it is no loss.
func (o *origin) noteVoid(it *item) {
	switch last := len(o.voids) - 1; {
	case it.b.Channel != protocol.QuestionChannel && (it.lost || !protocol.IsVoid(&it.b)):
	case last >= 0 && o.voids[last].end == it.b.Seq:
		o.voids[last].end++
	case last+1 < maxVoids:
		o.voids = append(o.voids, span{it.b.Seq, it.b.Seq + 1})
	default:
		copy(o.voids, o.voids[1:])
		o.voids[last] = span{it.b.Seq, it.b.Seq + 1}
	}
}

// sendVoids sends those from a number on that are no longer kept. It returns false
// if there is no space left.
func (r *repair) sendVoids(o *origin, from uint64, theirs *entry) bool {
	for _, s := range o.voids {
		for seq := max(s.first, from); seq < min(s.end, o.keptFrom(), from+maxAhead); seq++ {
			if b := (wire.Broadcast{Origin: o.name, Epoch: o.epoch, Seq: seq}); !theirs.has(seq) && !r.add(b, r.m.sizeOf(&b)) {
				return false
			}
		}
	}
	return true
}
