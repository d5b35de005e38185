//go:build !unix

package port

import "math"

// maxFiles returns the number of files that the process may have open.
func maxFiles() int { return math.MaxInt32 }

func filesAreScarce(*conn) bool { return false }
