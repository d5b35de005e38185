package quic

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"syscall"

	quicgo "github.com/quic-go/quic-go"

	"github.com/swim-go/swim/transport"
)

// The reasons for the end of a connection. None is io.EOF: a stream that returned
// it after losing data would look complete.
var (
	errPortClosed = fmt.Errorf("swim: the port of the peer is closed: %w", syscall.ECONNRESET)
	errRestarted  = fmt.Errorf("swim: the peer has restarted: %w", syscall.ECONNRESET)
	errMoved      = fmt.Errorf("swim: the peer has another address: %w", syscall.ECONNRESET)
	errHungUp     = fmt.Errorf("swim: closed by the peer: %w", syscall.ECONNRESET)
	errAged       = fmt.Errorf("swim: the connection has reached its age: %w", context.Canceled)
	errSilent     = fmt.Errorf("swim: the peer does not respond: %w", context.DeadlineExceeded)
)

var (
	errRefused  = fmt.Errorf("no process listens on that UDP port: %w", syscall.ECONNREFUSED)
	errPeerFull = errors.New("swim: the peer is closing, or has too many handshakes, connections or streams")
	// errUnverified is wrapped if one side has rejected the other.
	errUnverified = errors.New("swim: TLS handshake failed")
)

// unverified is a rejection by the rules of package transport.
type unverified struct{ error }

func (e unverified) Unwrap() []error { return []error{errUnverified, e.error} }

// The codes with which a connection is closed, or a stream is reset.
const (
	codeClosed = iota
	codeRejected
	codeFull
)

// hangUp closes a connection, and returns when that has been sent. The peer learns
// only the kind of the reason.
func hangUp(q *quicgo.Conn, reason error) {
	code := quicgo.ApplicationErrorCode(codeClosed)
	switch {
	case errors.Is(reason, errUnverified):
		code = codeRejected
	case errors.Is(reason, errFull):
		code = codeFull
	}
	_ = q.CloseWithError(code, "")
}

// explain translates the errors of quic-go. They wrap net.ErrClosed when one
// connection has ended, by which a node would mean the whole transport.
func explain(err error) error {
	if rejection := asRejection(err); rejection != nil {
		return rejection
	}
	if e, ok := errors.AsType[*quicgo.StreamError](err); ok && e.Remote {
		return byPeer(e.ErrorCode == codeFull)
	}
	if e, ok := errors.AsType[*quicgo.ApplicationError](err); ok && e.Remote {
		return byPeer(e.ErrorCode == codeFull)
	}
	if e, ok := errors.AsType[*quicgo.TransportError](err); ok && e.Remote {
		return byPeer(e.ErrorCode == quicgo.ConnectionRefused)
	}
	switch {
	case errors.Is(err, quicgo.ErrTransportClosed):
		return errClosed
	case !errors.Is(err, net.ErrClosed):
		return err
	case isTimeout(err):
		return errSilent
	}
	return fmt.Errorf("swim: the connection has ended: %v", err)
}

func byPeer(full bool) error {
	if full {
		return errPeerFull
	}
	return errHungUp
}

func isTimeout(err error) bool {
	e, ok := errors.AsType[net.Error](err)
	return ok && e.Timeout()
}

// asRejection returns an error that wraps errUnverified if err says that one side
// has rejected the other, or else nil. It leaves out the peer's own reason.
func asRejection(err error) error {
	if errors.Is(err, errUnverified) {
		return err
	}
	if e, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		_, named := transport.ExplainHandshake(e)
		return unverified{named}
	}
	const remedy = "the log of the peer has the reason"
	if e, ok := errors.AsType[*quicgo.ApplicationError](err); ok && e.Remote && e.ErrorCode == codeRejected {
		return fmt.Errorf("%w: remote error: its Identity rejects this certificate; %s", errUnverified, remedy)
	}
	switch e, ok := errors.AsType[*quicgo.TransportError](err); {
	case !ok || !e.ErrorCode.IsCryptoError():
		return nil
	case e.Remote:
		return fmt.Errorf("%w: remote error: %s; %s", errUnverified, e.ErrorCode.Message(), remedy)
	}
	return fmt.Errorf("%w: %.255v", errUnverified, err) // it may quote the hello
}

// report passes err to the function of OnRejection if it is a rejection.
func (t *Transport) report(peer string, err error) {
	if errors.Is(err, errUnverified) {
		t.noteRejection(peer, err)
	}
}

func (t *Transport) noteRejection(peer string, err error) {
	t.count(&t.stats.Rejected)
	if f := t.onRejection.Load(); f != nil && *f != nil {
		(*f)(peer, err)
	}
}
