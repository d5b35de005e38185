package cause

import (
	"crypto/tls"
	"errors"
	"strings"

	"github.com/swim-go/swim/internal/node/support"
	"github.com/swim-go/swim/internal/protocol/envelope"
)

// Reasons of refusals without a counter of their own in Counters.
const (
	BadCertificate   = "Certificate"
	OtherCertificate = "Spoofed"
)

// OtherProcess is the Mismatch with a node that has the name of this node.
const OtherProcess = "Namesake"

// Mismatch returns the reason for which this node refuses a peer, given the
// error of a request to the peer, or "" if the error shows no difference of
// their settings.
func Mismatch(err error) string {
	if e, ok := errors.AsType[explained](err); ok {
		err = peerRejection{e.known}
	}
	if r, ok := errors.AsType[peerRejection](err); ok {
		switch err = r.err; err { // as the peer sees it
		case envelope.ErrSealed:
			err = envelope.ErrPlain
		case envelope.ErrPlain:
			err = envelope.ErrSealed
		}
	}
	switch reason := new(support.Counters).CountRejected(err); {
	case reason != "Corrupt":
		return reason
	case err == ErrNamesake:
		return OtherProcess
	case errors.Is(err, ErrIdentity):
		return OtherCertificate
	case TLSFaultOf(err) >= CertificateFailed:
		return BadCertificate
	}
	return ""
}

// TLSFault is the way in which a handshake of TLS has failed.
type TLSFault uint8

// From HandshakeFailed on, each fault is a special case of the fault before it.
const (
	NoTLSFault TLSFault = iota
	HandshakeFailed
	CertificateFailed
	OwnExpired // the peer finds the certificate of this node expired, or not valid yet
)

// TLSFaultOf classifies an error by its type, and otherwise by its text: the
// alerts of crypto/tls have no exported type, and a Transport may not wrap them.
// Of joined errors, such as the errors of seeds, it returns the most specific
// fault: a closed port of one seed must not hide the alert of another.
func TLSFaultOf(err error) (fault TLSFault) {
	var joined interface{ Unwrap() []error }
	if errors.As(err, &joined) {
		for _, err := range joined.Unwrap() {
			fault = max(fault, TLSFaultOf(err))
		}
	}
	if fault != NoTLSFault {
		return fault
	}
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return CertificateFailed
	}
	if _, ok := errors.AsType[tls.RecordHeaderError](err); ok {
		return HandshakeFailed
	}
	if _, ok := errors.AsType[Refusal](err); ok || PortClosed(err) { // a reason or an address may have any text
		return NoTLSFault
	}
	switch text := err.Error(); {
	case strings.Contains(text, "remote error: tls: expired certificate"):
		return OwnExpired
	case strings.Contains(text, "x509: "), strings.Contains(text, "tls: ") && strings.Contains(text, "certificate"):
		return CertificateFailed
	case strings.Contains(text, "tls: "):
		return HandshakeFailed
	}
	return NoTLSFault
}
