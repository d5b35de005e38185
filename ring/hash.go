package ring

// Hash returns the position of a key on the ring. It is the same in all
// versions of this package, so a store can keep it beside the key, and find the
// keys of a [Range] without hashing them again.
//
// It is the 64-bit FNV-1a of the key, followed by the output function of
// SplitMix64. FNV-1a alone leaves keys that differ in their last byte next to
// each other. The hash is not keyed, so it is easy to find many keys that
// belong to one member.
func Hash(key string) uint64 {
	h := uint64(0xcbf29ce484222325)
	for i := range len(key) {
		h = (h ^ uint64(key[i])) * 0x100000001b3
	}
	return mix(h)
}

// mix is the output function of SplitMix64. Each bit of h changes half of the
// bits of the result.
func mix(h uint64) uint64 {
	h = (h ^ h>>30) * 0xbf58476d1ce4e5b9
	h = (h ^ h>>27) * 0x94d049bb133111eb
	return h ^ h>>31
}

// point returns the i-th point of a member: output i of SplitMix64, with the
// hash of its name as the seed. The points of a member depend on its name
// alone, and with a larger weight it keeps those that it had.
func point(name uint64, i int) uint64 {
	return mix(name + uint64(i+1)*0x9e3779b97f4a7c15)
}
