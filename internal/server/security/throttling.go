package security

import (
	"context"
	"crypto/x509"
	"errors"

	"github.com/rookerydb/rookery/internal/server/security/cert"
	"github.com/rookerydb/rookery/internal/server/security/throttle"
)

// failLogin counts a failed login, waits for the throttling delay that earlier failures have
// caused, and then returns the given refusal. If too many attempts are already waiting, it
// returns a *throttle.BusyError instead.
//
// source is the client's network address. name identifies the credential that the client tried, and
// may be empty.
func (s *Service) failLogin(ctx context.Context, source, name string, refusal error) error {
	err := s.loginThrottle.Wait(ctx, source, name)
	s.loginThrottle.RecordFailure(source, name)
	return busyOrRefusal(err, refusal)
}

// busyOrRefusal returns waitErr if it is a *throttle.BusyError, and refusal otherwise. If a client
// disconnects during the delay, the result is thus still the refusal, not the context's error.
func busyOrRefusal(waitErr, refusal error) error {
	if _, busy := errors.AsType[*throttle.BusyError](waitErr); busy {
		return waitErr
	}
	return refusal
}

// DelayUnregistered counts a request with an unregistered certificate as a failed login, and waits
// for the throttling delay.
func (s *Service) DelayUnregistered(ctx context.Context, source string, leaf *x509.Certificate) {
	// The caller rejects the request with an error of its own, which is more informative than a
	// *throttle.BusyError.
	_ = s.failLogin(ctx, source, cert.Fingerprint(leaf), nil)
}
