// Package address parses the addresses in a configuration and those of other
// members.
package address

import "errors"

// DefaultPort is the port of addresses that do not name one.
const DefaultPort = 7946

var (
	// ErrInvalid is wrapped by errors about addresses with a wrong syntax,
	// and about those that cannot belong to a peer.
	ErrInvalid = errors.New("swim: invalid address")
	// ErrTemplate is wrapped by errors about address templates that do not
	// result in exactly one address.
	ErrTemplate = errors.New("swim: invalid address template")
)
