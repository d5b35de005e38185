package codec

import "github.com/swim-go/swim/wire"

// maxArrayBytes is the maximum length of the header of an array,
// maxShortArrayBytes that for up to wire.MaxBroadcasts elements.
const (
	maxArrayBytes      = 5
	maxShortArrayBytes = 3
)

func sizeUpdate(u *wire.Update) int {
	n := 1 +
		sizeStr(len(u.Name)) +
		sizeStr(len(u.Addr)) +
		sizeBin(len(u.Meta)) +
		sizeUint(u.Epoch) +
		sizeUint(uint64(u.Incarnation)) +
		sizeUint(uint64(u.State))
	fields := updateFieldsOf(u)
	if fields > 6 {
		n += sizeStr(len(u.From))
	}
	if fields > 7 {
		n += sizeUint(uint64(u.Age))
	}
	if fields > 8 {
		n += sizeBin(len(u.Token))
	}
	if fields > 9 {
		n += sizeUint(uint64(u.Cause))
	}
	return n
}

func sizeBroadcast(c *wire.Broadcast) int {
	return 1 +
		sizeStr(len(c.Origin)) +
		sizeUint(c.Epoch) +
		sizeUint(c.Seq) +
		sizeStr(len(c.Channel)) +
		sizeBin(len(c.Key)) +
		sizeUint(uint64(c.Size)) +
		sizeBin(len(c.Payload))
}

func sizeUint(v uint64) int {
	switch {
	case v <= maxFixInt:
		return 1
	case v < 1<<8:
		return 2
	case v < 1<<16:
		return 3
	case v < 1<<32:
		return 5
	}
	return 9
}

func sizeStr(n int) int {
	if n < fixStrEnd {
		return 1 + n
	}
	return sizeBin(n)
}

func sizeBin(n int) int {
	switch {
	case n < 1<<8:
		return 2 + n
	case n < 1<<16:
		return 3 + n
	}
	return 5 + n
}
