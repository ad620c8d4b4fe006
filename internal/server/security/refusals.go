package security

import (
	"context"
	"crypto/x509"
	"errors"

	"github.com/rookerydb/rookery/internal/server/cert"
	"github.com/rookerydb/rookery/internal/server/throttle"
)

// refuse counts a failed login, and returns its error after the delay that earlier failures have earned.
func (s *Service) refuse(ctx context.Context, source, name string, refusal error) error {
	err := s.logins.Wait(ctx, source, name)
	s.logins.Failed(source, name)
	return busyOr(err, refusal)
}

// busyOr returns the error of a wait if it is a *throttle.BusyError. A caller who hangs up while waiting has still been refused.
func busyOr(waited, refusal error) error {
	if _, busy := errors.AsType[*throttle.BusyError](waited); busy {
		return waited
	}
	return refusal
}

// DelayUnknown counts a request with a certificate that is not registered as a failed login, and waits accordingly.
func (s *Service) DelayUnknown(ctx context.Context, source string, leaf *x509.Certificate) {
	_ = s.refuse(ctx, source, cert.Fingerprint(leaf), nil) // the caller's own error says more than "busy"
}
