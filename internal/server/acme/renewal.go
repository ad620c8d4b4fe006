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

	"github.com/rookerydb/rookery/internal/server/cert"
)

// schedule asks the authority when to renew (ARI, RFC 9773). Without an answer, the time stays as it is.
func (a *attempt) schedule(ctx context.Context) error {
	s := &a.state
	pair, err := s.Pair()
	if pair == nil {
		return err
	}
	wait := askDefault
	switch info, err := a.ca.GetRenewalInfo(ctx, pair.Leaf); {
	case err == nil:
		s.RenewAt = s.renewAt(pair.Leaf, info.SuggestedWindow.Start, info.SuggestedWindow.End)
		wait = min(max(cmp.Or(a.tap.retryAfter(a.o.Now()), wait), askShortest), askMax)
	case ctx.Err() != nil:
		return err
	case !errors.Is(err, protocol.ErrUnsupported):
		a.o.Logger.Warn("the authority did not say when to renew", "renewal", s.RenewAt, "err", err)
	}
	s.AskAt = a.o.Now().Add(wait)
	return a.save(ctx)
}

// renewAt returns a time in the window, or at two thirds of the lifetime if there is none. The certificate's hash picks it: it differs between
// certificates, and stays the same for one however often it is asked.
func (s *State) renewAt(c *x509.Certificate, start, end time.Time) time.Time {
	at, life := cert.RenewAt(c), c.NotAfter.Sub(c.NotBefore)
	if !start.IsZero() && end.After(start) {
		sum := sha256.Sum256(c.Raw)
		at = start.Add(time.Duration(binary.BigEndian.Uint64(sum[:]) % uint64(end.Sub(start))))
	}
	if last := c.NotAfter.Add(-life / 10); at.After(last) { // leave time for failures
		at = last
	}
	if first := s.IssuedAt.Add(min(life/100, time.Hour)); at.Before(first) { // a wrong clock or window must not cause one order after the other
		at = first
	}
	return at
}

// replaces returns the ID of the certificate that an order renews, which frees it from rate limits; empty if there is none or the authority has no ARI.
func (a *attempt) replaces(ctx context.Context) string {
	pair, _ := a.state.Pair() // a damaged one is replaced all the same
	if directory, err := a.ca.GetDirectory(ctx); pair == nil || err != nil || directory.RenewalInfo == "" {
		return ""
	}
	id, _ := protocol.ARIUniqueIdentifier(pair.Leaf) // empty then
	return id
}
