package broadcast_test

import "testing"

// Members that lack broadcasts of several origins have other marks than those
// that have all, also if they lack as many of one origin as of another one.
func TestMarksDiffer(t *testing.T) {
	seen := map[uint32][2]int{}
	for i := range 40 {
		b := newBench(t)
		b.meet("b", "c")
		for seq := range i {
			b.push("b", spoken("b", uint64(seq+1)))
		}
		for j := range 40 {
			if other, ok := seen[b.m.Mark()]; ok {
				t.Errorf("with %d and %d broadcasts the mark is the same as with %v", i, j, other)
			}
			seen[b.m.Mark()] = [2]int{i, j}
			b.push("c", spoken("c", uint64(j+1)))
		}
	}
}
