package acme

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/x509"
	"encoding/binary"
	"errors"
	"time"

	protocol "github.com/mholt/acmez/v3/acme"

	"github.com/rookerydb/rookery/internal/server/security/cert"
)

// scheduleRenewal fetches the period in which the CA suggests renewing the certificate, the renewal
// window (ACME Renewal Information or ARI, RFC 9773). It saves the resulting renewal time, and the
// time at which to fetch the window again. If the CA does not provide a window, the renewal time is
// unchanged.
func (a *attempt) scheduleRenewal(ctx context.Context) error {
	s := &a.state
	pair, err := s.KeyPair()
	if pair == nil {
		return err
	}
	wait := ariIntervalDefault
	switch info, err := a.ca.GetRenewalInfo(ctx, pair.Leaf); {
	case err == nil:
		s.RenewAt = s.pickRenewalTime(pair.Leaf, info.SuggestedWindow.Start, info.SuggestedWindow.End)
		wait = min(max(cmp.Or(a.recorder.retryAfter(a.opts.Now()), wait), ariIntervalMin), ariIntervalMax)
	case ctx.Err() != nil:
		return err
	case !errors.Is(err, protocol.ErrUnsupported):
		a.opts.Logger.Warn("failed to get renewal window from certificate authority", "renewal", s.RenewAt, "err", err)
	}
	s.AskAt = a.opts.Now().Add(wait)
	return a.save(ctx)
}

// pickRenewalTime picks a renewal time for c in the window from start to end, or at two thirds of
// c's lifetime if there is no valid window. The time within a window is derived from the
// certificate's hash, so it differs between certificates but is stable across calls for the same
// one.
//
// Regardless of the window, the result is neither in the last tenth of the lifetime nor immediately
// after s.IssuedAt.
func (s *State) pickRenewalTime(c *x509.Certificate, start, end time.Time) time.Time {
	renewal, lifetime := cert.RenewAt(c), c.NotAfter.Sub(c.NotBefore)
	if !start.IsZero() && end.After(start) {
		sum := sha256.Sum256(c.Raw)
		renewal = start.Add(time.Duration(binary.BigEndian.Uint64(sum[:]) % uint64(end.Sub(start))))
	}
	if latest := c.NotAfter.Add(-lifetime / 10); renewal.After(latest) { // leave time for retries
		renewal = latest
	}
	// a wrong clock or window must not cause back-to-back orders
	if earliest := s.IssuedAt.Add(min(lifetime/100, time.Hour)); renewal.Before(earliest) {
		renewal = earliest
	}
	return renewal
}

// replacedCertID returns the ARI identifier of the certificate that the next order renews, which
// exempts the order from rate limits. It returns "" if there is no certificate or the CA does not
// support ARI.
func (a *attempt) replacedCertID(ctx context.Context) string {
	pair, _ := a.state.KeyPair() // a corrupt certificate is renewed anyway
	if directory, err := a.ca.GetDirectory(ctx); pair == nil || err != nil || directory.RenewalInfo == "" {
		return ""
	}
	id, _ := protocol.ARIUniqueIdentifier(pair.Leaf) // id is empty on error
	return id
}
