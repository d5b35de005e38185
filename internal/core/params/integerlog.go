package params

import "math/bits"

// Logarithms of integers. Floating point may be rounded differently on other
// machines, and then a seed would not give the same run everywhere.

// Log2 returns ⌊2^16·log2(x)⌋ for x ≥ 1. Each squaring of the mantissa gives
// one more bit.
func Log2(x uint64) int64 {
	if x < 2 {
		return 0
	}
	whole := bits.Len64(x) - 1
	var y uint64 // the mantissa in [1, 2), with 31 bits of fraction
	if whole > 31 {
		y = x >> (whole - 31)
	} else {
		y = x << (31 - whole)
	}
	result := int64(whole) << 16
	for bit := 15; bit >= 0; bit-- {
		y = y * y >> 31
		if y >= 1<<32 {
			y >>= 1
			result |= 1 << bit
		}
	}
	return result
}

// CeilLog10 returns ⌈log10(x)⌉ for x ≥ 1.
func CeilLog10(x uint64) int {
	n := 0
	for power := uint64(1); power < x; power *= 10 {
		n++
	}
	return n
}

// CeilLog2 returns ⌈log2(x)⌉ for x ≥ 1.
func CeilLog2(x uint64) int {
	if x <= 1 {
		return 0
	}
	return bits.Len64(x - 1)
}
