//go:build race

package testenv

// DetectsRaces reports whether the race detector is on.
const DetectsRaces = true
