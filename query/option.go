package query

import (
	"fmt"
	"slices"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/tags"
)

// Option selects the members to ask, or how they answer.
type Option func(*selection)

// To selects members by name, at most 256. The error for a name that no live
// member has wraps [swim.ErrUnknownMember].
func To(names ...string) Option {
	return func(s *selection) { s.named, s.names = true, append(s.names, names...) }
}

// Tagged selects members by a tag; see package tags. With several options, only
// members that match all of them are asked. If a member has lost the tag when
// the question arrives, its function is not called, and its [Answer] has an
// error that wraps [ErrNoAnswer].
func Tagged(key, value string) Option {
	return func(s *selection) { s.tags = append(s.tags, tag{key, value}) }
}

// Relays lets each answer also travel through n other members, at most 8, for
// unreliable networks. Those members could change the answer, or answer in the name
// of another one.
func Relays(n int) Option {
	return func(s *selection) { s.relays = min(max(n, 0), maxRelays) }
}

// selection says which members are asked, and how they answer.
type selection struct {
	named  bool // only members in names
	names  []string
	tags   []tag
	relays int
}

type tag struct{ key, value string }

// hasName reports whether a member with that name can be selected.
func (s *selection) hasName(name string) bool { return !s.named || slices.Contains(s.names, name) }

// has reports whether m is selected.
func (s *selection) has(m swim.Member) bool {
	if !s.hasName(m.Name) {
		return false
	}
	for _, want := range s.tags {
		if tags.Get(m.Meta, want.key) != want.value {
			return false
		}
	}
	return true
}

// check returns an error if q exceeds a limit.
func (q *question) check() error {
	long := func(s string) bool { return len(s) > maxStringBytes }
	switch {
	case q.name == "":
		return fmt.Errorf("swim: the question has no name")
	case len(q.name) > maxNameBytes:
		return fmt.Errorf("swim: the name of the question has %d bytes; the maximum is %d", len(q.name), maxNameBytes)
	case len(q.payload) > maxPayloadBytes:
		return &swim.SizeError{What: "payload", Bytes: len(q.payload), Limit: maxPayloadBytes}
	case len(q.names) > maxNames || slices.ContainsFunc(q.names, long):
		return fmt.Errorf("swim: too many or too long names of members; the maximum is %d names of %d bytes", maxNames, maxStringBytes)
	case len(q.tags) > maxTags || slices.ContainsFunc(q.tags, func(t tag) bool { return long(t.key) || long(t.value) }):
		return fmt.Errorf("swim: too many or too long tags; the maximum is %d tags with keys and values of %d bytes", maxTags, maxStringBytes)
	}
	return nil
}
