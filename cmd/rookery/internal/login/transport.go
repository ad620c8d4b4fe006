package login

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// Transport adds a token to https requests for hosts that have a saved login.
type Transport struct {
	Base http.RoundTripper
}

// ExpiredError reports a login that has expired, and could not be renewed.
type ExpiredError struct {
	Host  string
	Cause error
}

// Kind returns fault.Unauthenticated.
func (*ExpiredError) Kind() fault.Kind { return fault.Unauthenticated }

func (e *ExpiredError) Error() string {
	return fmt.Sprintf("your login has expired (%v): run rookery login https://%s", e.Cause, e.Host)
}

// RoundTrip implements http.RoundTripper.
func (t *Transport) RoundTrip(req *http.Request) (*http.Response, error) {
	token, err := t.token(req.Context(), HostOf(req.URL.String()))
	if err != nil {
		if req.Body != nil {
			_ = req.Body.Close() // An error is already being returned.
		}
		return nil, err
	}
	if token != "" {
		req = req.Clone(req.Context())
		req.Header.Set("Authorization", "Bearer "+token)
	}
	return t.Base.RoundTrip(req)
}

// token returns "" if host has no login. While the provider is down, it uses a token until that expires.
// It returns an expired token that can never be renewed, so that the server's refusal ends all retries.
func (t *Transport) token(ctx context.Context, host string) (_ string, err error) {
	if host == "" {
		return "", nil
	}
	l := find(host)
	if l.needsRenewal() {
		// A refresh token may work only once, and another command may just have used it.
		err = withLock(ctx, func() error {
			if l = find(host); !l.needsRenewal() {
				return nil
			}
			return l.renewLocked(ctx, t.Base)
		})
	}
	switch {
	case l == nil:
		return "", nil
	case err != nil && time.Now().After(l.Expires):
		return "", &ExpiredError{l.Hosts[0], err}
	}
	return l.IDToken, nil
}
