package control

import (
	"cmp"
	"slices"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/protocol"
)

// The limits of package query. It reports an excess among the answers, which is
// too late for the status of the response.
const (
	MaxQueryNameBytes    = 64
	maxQueryPayloadBytes = 64 << 10
	maxQueryMembers      = 256
	maxQueryTags         = 16
	maxQueryStringBytes  = 1 << 10
)

// minTimeout is the minimum timeout of a Query. A smaller number was meant as
// seconds or milliseconds.
const minTimeout = time.Millisecond

const tagsForm = `a list with pairs of key and value, such as ["role", "db"]`

func (q *Query) check() error {
	long := func(text string) bool { return len(text) > maxQueryStringBytes }
	switch {
	case q.Name == "" || len(q.Name) > MaxQueryNameBytes:
		return Invalid("the name of the query has %d bytes; use 1 to %d", len(q.Name), MaxQueryNameBytes)
	case q.Len() > maxQueryPayloadBytes:
		return &swim.SizeError{What: "payload", Bytes: q.Len(), Limit: maxQueryPayloadBytes}
	case len(q.To) > maxQueryMembers || slices.ContainsFunc(q.To, long):
		return Invalid("too many or too long names of members; the maximum is %d names of %d bytes", maxQueryMembers, maxQueryStringBytes)
	case len(q.Tags)%2 != 0:
		return Invalid("tags needs %s", tagsForm)
	case len(q.Tags) > 2*maxQueryTags || slices.ContainsFunc(q.Tags, long):
		return Invalid("too many or too long tags; the maximum is %d tags with keys and values of %d bytes", maxQueryTags, maxQueryStringBytes)
	case q.Timeout > 0 && q.Timeout < minTimeout:
		return Invalid("the timeout %d means %[1]v, and the minimum is %v; write %s", q.Timeout, minTimeout, durationForm)
	}
	for pair := range slices.Chunk(q.Tags, 2) {
		if pair[0]+pair[1] == "" { // it would select all members
			return Invalid("a tag has neither key nor value; look for unset variables")
		}
	}
	return q.Payload.check()
}

func (b *Broadcast) check() error { return cmp.Or(CheckChannel(b.Channel), b.Payload.check()) }

// CheckChannel returns an [Error] unless channel is a valid name.
func CheckChannel(channel string) error {
	if protocol.CheckChannel(channel) != nil {
		return Invalid("invalid channel %.80q; use 1 to %d bytes of printable text", channel, protocol.MaxChannelBytes)
	}
	return nil
}

// check accepts an empty list, as Node.Join does: the first member has no seeds.
func (j *Join) check() error {
	switch {
	case len(j.Seeds) > maxSeeds:
		return Invalid("the request has %d seeds; the maximum is %d, and a few are enough", len(j.Seeds), maxSeeds)
	case j.Seeds == nil:
		return Invalid(`the request has no seeds; send some, such as {"seeds":["10.0.0.1:7946"]}`)
	}
	return nil
}

func (k *Keys) check() error {
	if k.Do != "rotate" && k.Do != "reload" {
		return Invalid("do=%.64q is not one of rotate, reload", k.Do)
	}
	return nil
}
