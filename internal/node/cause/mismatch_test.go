package cause

import (
	"crypto/tls"
	"errors"
	"fmt"
	"strings"
	"syscall"
	"testing"

	"github.com/swim-go/swim/internal/protocol/envelope"
)

func TestTypesGoBeforeText(t *testing.T) {
	for _, test := range []struct {
		err  error
		want TLSFault
	}{
		{&tls.CertificateVerificationError{Err: errors.New("no")}, CertificateFailed},
		{tls.RecordHeaderError{Msg: "is this a certificate?"}, HandshakeFailed},
		{fmt.Errorf("dial tls: %w", syscall.ECONNREFUSED), NoTLSFault},
		{Refusal{Err: errors.New("the token: x509: malformed certificate")}, NoTLSFault},
		// A Transport may pass on no more than the text.
		{errors.New("remote error: tls: expired certificate"), OwnExpired},
		{errors.New("remote error: tls: bad certificate"), CertificateFailed},
		{errors.New("x509: certificate signed by unknown authority"), CertificateFailed},
		{errors.New("remote error: tls: handshake failure"), HandshakeFailed},
		{errors.New("i/o timeout"), NoTLSFault},
	} {
		if got := TLSFaultOf(DialError{Err: test.err}); got != test.want {
			t.Errorf("%v: fault %d, want %d", test.err, got, test.want)
		}
	}
}

// The error of a Join has the errors of all its seeds.
func TestNoSeedHidesTheCertificateOfAnother(t *testing.T) {
	alert := errors.New("remote error: tls: bad certificate")
	for _, other := range []error{syscall.ECONNREFUSED, Refusal{Err: errors.New("no")}, tls.RecordHeaderError{}} {
		for _, seeds := range []error{errors.Join(alert, other), errors.Join(other, alert)} {
			if got := Mismatch(fmt.Errorf("%w: %w", ErrNotJoined, seeds)); got != BadCertificate {
				t.Errorf("%q: mismatch %q", seeds, got)
			}
		}
	}
}

func TestReplayIsExplainedButGetsNoRejection(t *testing.T) {
	if number, ok := Number(envelope.ErrReplay); ok {
		t.Errorf("rejection %d", number)
	}
	if got := Of(envelope.ErrReplay); got != envelope.ErrOpen {
		t.Errorf("cause %v", got)
	}
}

func TestExplanationsHaveNoPlaceholders(t *testing.T) {
	for number := range causes {
		if text := Explain(FromNumber(byte(number)), "prod", "a").Error(); strings.Contains(text, "$") {
			t.Error(text)
		}
	}
}
