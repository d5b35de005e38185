//go:build !race

package repeatable

const detectsRaces = false
