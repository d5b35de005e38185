package protocol

// An ack does not say which Machine has sent the ping. So each sender of pings
// takes its Seq from a range of its own, which ends where the next range begins.
// The range of package core begins at 1: 0 marks a message that is no request.
const (
	// FirstWatchSeq begins the range of package watch.
	FirstWatchSeq = 1 << 31
	// FirstPathSeq begins the range of the checks of package pathsize.
	FirstPathSeq = 3 << 30
	// FirstSizedSeq begins the range of the pings that measure a path for an
	// operator. It ends with the last uint32.
	FirstSizedSeq = 7 << 29
)

// WatchSeq returns the number with index i in the range of package watch. The
// index may wrap around.
func WatchSeq(i uint32) uint32 { return FirstWatchSeq + i%(FirstPathSeq-FirstWatchSeq) }

// PathSeq is WatchSeq for the range that begins with [FirstPathSeq].
func PathSeq(i uint32) uint32 { return FirstPathSeq + i%(FirstSizedSeq-FirstPathSeq) }

// SizedSeq is WatchSeq for the range that begins with [FirstSizedSeq].
func SizedSeq(i uint32) uint32 { return FirstSizedSeq + i%(1<<32-FirstSizedSeq) }
