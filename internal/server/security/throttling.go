package security

import (
	"context"
	"crypto/x509"
	"errors"

	"github.com/rookerydb/rookery/internal/server/cert"
	"github.com/rookerydb/rookery/internal/server/throttle"
)

// failLogin counts a failed login, and returns refusal after the throttling delay for earlier
// failures. If too many attempts are already waiting, it returns a *throttle.BusyError instead.
func (s *Service) failLogin(ctx context.Context, source, name string, refusal error) error {
	err := s.loginThrottle.Wait(ctx, source, name)
	s.loginThrottle.Failed(source, name)
	return busyOrRefusal(err, refusal)
}

// busyOrRefusal returns waitErr if it is a *throttle.BusyError, and refusal otherwise. A caller
// that disconnects during the delay thus still counts as refused.
func busyOrRefusal(waitErr, refusal error) error {
	if _, busy := errors.AsType[*throttle.BusyError](waitErr); busy {
		return waitErr
	}
	return refusal
}

// DelayUnregistered counts a request with an unregistered certificate as a failed login, and waits
// for the throttling delay.
func (s *Service) DelayUnregistered(ctx context.Context, source string, leaf *x509.Certificate) {
	// the caller's own error is more informative than a *throttle.BusyError
	_ = s.failLogin(ctx, source, cert.Fingerprint(leaf), nil)
}
