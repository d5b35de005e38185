package transport

import (
	"errors"
	"fmt"

	"github.com/swim-go/swim/internal/net/address"
	"github.com/swim-go/swim/internal/net/sockerr"
)

const (
	// defaultBind is the address of the first node on a machine, unless it
	// gets one; freeBind is that of further ones.
	defaultBind = "127.0.0.1:7946"
	freeBind    = "127.0.0.1:0"
)

// listenOn parses a bind address and calls listen. On an error nothing stays
// open.
func listenOn[T any](bind string, listen func(address.Bind) (T, error)) (t T, err error) {
	if bind == "" {
		t, err = listenOn(defaultBind, listen)
		if errors.Is(err, ErrInUse) {
			t, err = listenOn(freeBind, listen)
		}
		return t, err
	}
	b, err := address.ParseBind(bind)
	if err != nil {
		return t, err
	}
	t, err = listen(b)
	switch {
	case err == nil:
		return t, nil
	case inUse(err):
		return t, fmt.Errorf("%w: bind %q: %w; stop the process that listens there, or bind another port (0 selects a free one)", ErrInUse, bind, err)
	}
	return t, fmt.Errorf("swim: cannot bind %q: %w; %s", bind, err, remedy(err))
}

func inUse(err error) bool { return sockerr.Of(err) == sockerr.InUse }

// remedy returns advice for an address that could not be bound.
func remedy(err error) string {
	switch sockerr.Of(err) {
	case sockerr.NoAddress:
		return "no interface of this machine has the address: bind one that it has, or \":port\" for all"
	case sockerr.Denied:
		return "bind a port above 1023, or run with the permission to use this one"
	case sockerr.NoFamily:
		return "this machine does not support the address family: bind an address of the other"
	}
	return "bind an address of this machine"
}
