package seek

import (
	"errors"
	"fmt"
	"net/netip"
	"strconv"
	"strings"

	"github.com/swim-go/swim/internal/files/secret"
	"github.com/swim-go/swim/internal/guest"
	"github.com/swim-go/swim/internal/net/address"
	"github.com/swim-go/swim/internal/net/netaddr"
	"github.com/swim-go/swim/internal/node/cause"
)

// seed is one address to contact, and the text that the user wrote for it.
type seed struct {
	text, addr string
	member     string // its name in the snapshot, or "" if the user has given it
}

// CheckSeed returns an error if text cannot be a seed: host, host:port, ip or
// ip:port. Whether the host exists shows only when it is looked up.
func CheckSeed(text string) error {
	// A look-up would send a key to the name server, or show it in its error.
	// A short or damaged key differs from a host name only by some characters.
	if secret.IsKey(text) || secret.Hide(text) == secret.Hidden && strings.ContainsAny(text, "=+/") {
		return errors.New("a seed looks like a key; use host or host:port")
	}
	if i := strings.IndexAny(text, ",; \t\n"); i >= 0 {
		split := fmt.Sprintf("strings.Split(s, %q)", text[i:i+1])
		if text[i] != ',' && text[i] != ';' {
			split = "strings.Fields(s)"
		}
		return fmt.Errorf("%q looks like several seeds; split it, for example with %s", secret.Hide(text), split)
	}
	host, port, hasPort := text, "", false
	if i := strings.LastIndexByte(text, ':'); i >= 0 && (strings.Count(text, ":") == 1 || text[i-1] == ']') {
		host, port, hasPort = text[:i], text[i+1:], true
	}
	if number, err := strconv.ParseUint(port, 10, 16); hasPort && (err != nil || number == 0) {
		return fmt.Errorf("%q has the invalid port %q; use host or host:port, with a port from 1 to 65535", text, port)
	}
	if host == "" {
		return fmt.Errorf("%q has no host; use host or host:port", text)
	}
	return address.Check(text)
}

// errNoResponseYet reports a seed that Join has stopped waiting for.
var errNoResponseYet = errors.New("no response yet")

// seedError is the error of one seed. An error with a lower rank is more likely
// to show why a node cannot join.
type seedError struct {
	error
	rank int
}

func (e seedError) Unwrap() error { return e.error }

const (
	answered = iota // a node gave the cause
	misled          // something else than a node responded
	silent          // nothing responded
	down            // nothing listens there
	nowhere         // there is no such host
)

// explainSeed adds the likeliest cause and the remedy to the error of a seed.
func (j *Joiner) explainSeed(s seed, err error) error {
	name := strconv.Quote(s.text)
	if s.addr != s.text {
		name += " (" + s.addr + ")"
	}
	if s.member != "" {
		name += fmt.Sprintf(" (%q in the snapshot)", s.member)
	}
	if _, explained := errors.AsType[*guest.Mismatch](err); explained || errors.Is(err, cause.ErrNotMerged) {
		return seedError{fmt.Errorf("seed %s: %w", name, err), answered}
	}
	var byPeer cause.Refusal
	if errors.As(err, &byPeer) || errors.Is(err, cause.ErrIdentity) || errors.Is(err, cause.ErrUnidentified) || errors.Is(err, cause.ErrReused) {
		return seedError{fmt.Errorf("seed %s: %w", name, err), answered}
	}
	if known := cause.Explain(err, j.Cluster, j.Directory.Self()); known != nil {
		return seedError{fmt.Errorf("seed %s: %w", name, known), answered}
	}
	remedy, rank := j.remedy(s, err)
	return seedError{fmt.Errorf("seed %s: %w; %s", name, err, remedy), rank}
}

// remedy returns what to do about the error of a seed without a known cause.
func (j *Joiner) remedy(s seed, err error) (text string, rank int) {
	bound, traffic := j.Layers.Transport.Addr(), "that the network passes UDP and TCP to its port"
	if j.Layers.Connected {
		traffic = "that connections of the same Transport reach its port"
	}
	switch {
	case s.member != "" && cause.PortClosed(err):
		return "start that member, or delete the snapshot if all are gone for good", down
	case netaddr.IsLoopback(bound) && isIPPort(s.addr) && !netaddr.IsLoopback(s.addr):
		if j.BindsAll {
			return "this host has only a loopback address so far; check that its network comes up", silent
		}
		return fmt.Sprintf("this node listens on %s, which other hosts cannot reach; set Config.Bind, or the address of its Transport, for example to %q", bound, ":7946"), misled
	case errors.Is(err, errNoResponseYet):
		return "check that a node runs there, " + traffic + ", and that ctx leaves enough time", silent
	case errors.Is(err, cause.ErrBusy):
		return "join again later, or increase Limits.Streams", silent
	case errors.Is(err, cause.ErrFrameSize):
		return "another program listens there, such as a web server, or a node with another Transport, such as TLS; " +
			"use the address and port of a node, and the same Transport on all", misled
	case cause.TLSFaultOf(err) != cause.NoTLSFault:
		return "use a TLS Transport on both nodes, with certificates that the other one can verify", misled
	case errors.Is(err, cause.ErrRejected) && j.Layers.Identifies:
		return fmt.Sprintf("the certificate of this node has to contain its Name, %q, as the first DNS name, and be accepted by TLSConfig.Identity there; "+
			`if all nodes share one certificate, that has to return "" for it`, j.Directory.Self()), misled
	case errors.Is(err, cause.ErrRejected) && j.Layers.Guest != nil:
		return "most likely it has another Label, or a lower limit for states; its log has the reason. " +
			"A proxy does the same if no member is behind it", misled
	case errors.Is(err, cause.ErrRejected):
		return "most likely it is a node with another Transport, a proxy, a load balancer or another program; " +
			"use the address of a node itself, and the same Transport on all. " +
			"A node does the same while it stops or is overloaded", misled
	case cause.PortClosed(err) && j.Layers.Connected:
		return "check that a node runs there with the same Transport, and the port", down
	case cause.PortClosed(err):
		return "check that a node runs there, and the port", down
	case j.Layers.Streams == nil:
		return fmt.Sprintf("check that a node runs there, and that the network passes packets to its port. "+
			"A node with another Config.Cluster than %q, or another Sealer, key or Codec, does not respond either: "+
			"look at Stats().Drops there", j.Cluster), silent
	}
	return "check that a node runs there, and " + traffic, silent
}

func isIPPort(addr string) bool {
	_, err := netip.ParseAddrPort(addr)
	return err == nil
}
