package protocol

// Position returns the place of a name on the ring of all members, on which each
// observes those that follow it. Similar names, as those of hosts that may fail
// together, are far apart.
func Position(name string) uint64 {
	h := uint64(14695981039346656037)
	for i := range len(name) {
		h = (h ^ uint64(name[i])) * 1099511628211
	}
	h = (h ^ h>>30) * 0xbf58476d1ce4e5b9
	h = (h ^ h>>27) * 0x94d049bb133111eb
	return h ^ h>>31
}
