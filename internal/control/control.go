// Package control has the socket of an agent, and the requests and responses
// that docs/api.md describes. Package ops/status and the agent serve them.
package control

import (
	"time"

	"github.com/swim-go/swim"
)

const (
	// MaxPayloadBytes is the maximum size of a payload in a request. The limit
	// of the node applies too.
	MaxPayloadBytes = 2 << 20
	// MaxRequestBytes is the maximum size of a Broadcast or a Reply. JSON takes
	// up to six bytes for one of a payload.
	MaxRequestBytes = 6*MaxPayloadBytes + 1<<20
	// MaxResponseBytes is the maximum size of a response, or of one of its
	// lines.
	MaxResponseBytes = 256 << 20
)

// Change is an event and its time. The response to a request for events has one
// on each line.
type Change struct {
	At time.Time `json:"at"`
	swim.Event
}

// Join joins the cluster of one of the seeds.
type Join struct {
	Seeds []string `json:"seeds"`
}

// Ping pings a member once. The response is a Pong.
type Ping struct {
	Name string `json:"name"`
	// From is the member that pings, if not the agent.
	From string `json:"from,omitempty"`
}

// Pong has the round-trip time of a ping, or an Error if it was lost.
type Pong struct {
	RTT   time.Duration `json:"rtt,omitempty"`
	Error string        `json:"error,omitempty"`
}

// Tags changes the tags of the agent. An empty value deletes one.
type Tags struct {
	Set map[string]string `json:"set"`
}

// Broadcast sends a payload to all members.
type Broadcast struct {
	Channel string `json:"channel"`
	Payload
}

// Received is a broadcast, or the number of those that were lost at this place.
// The response to a request for broadcasts has one on each line.
type Received struct {
	At time.Time `json:"at"`
	// A loss has From and Channel as far as they are known.
	From    string `json:"from,omitempty"`
	Channel string `json:"channel,omitempty"`
	Payload
	Missed int    `json:"missed,omitempty"`
	Reason string `json:"reason,omitempty"`
}

// Query asks members; see package query. The response has one Answer on each
// line.
type Query struct {
	Name string `json:"name"`
	Payload
	To      []string      `json:"to,omitzero"`    // nil for all members
	Tags    []string      `json:"tags,omitempty"` // pairs of key and value
	Timeout time.Duration `json:"timeout,omitempty"`
}

// Answer is the answer of one member to a Query.
type Answer struct {
	From string `json:"from"`
	Payload
	Error string `json:"error,omitempty"`
}

// Question is a Query as it reaches a program that answers. The response to a
// request for questions has one on each line.
type Question struct {
	ID   string `json:"id"`
	From string `json:"from"`
	Name string `json:"name"`
	Payload
	// Timeout is the time that is left for the Reply.
	Timeout time.Duration `json:"timeout"`
}

// Reply answers the Question with that ID.
type Reply struct {
	ID string `json:"id"`
	Payload
	Error string `json:"error,omitempty"`
}

// Keys rotates or reloads keys. The response has one KeyStep on each line.
type Keys struct {
	// Do is "rotate" or "reload". To reload reads the key file again, at
	// this node alone.
	Do string `json:"do"`
	// Without has the names of failed members that may be locked out.
	Without []string `json:"without,omitempty"`
}

// KeyStep is a step that was taken at the given number of Members, or an error.
type KeyStep struct {
	Step    string `json:"step,omitempty"`
	Key     string `json:"key,omitempty"`
	Members int    `json:"members,omitempty"`
	// Removed has the IDs of the keys that the step "remove" has removed. Key
	// is the one that stays.
	Removed []string `json:"removed,omitempty"`
	Error   string   `json:"error,omitempty"`
}
