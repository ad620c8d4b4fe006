package login

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// Transport adds a token to https requests for hosts that have a saved login.
type Transport struct {
	Base http.RoundTripper

	mu sync.Mutex // held during a renewal, because a refresh token may work only once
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
func (t *Transport) token(ctx context.Context, host string) (string, error) {
	if host == "" {
		return "", nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	l := find(host)
	if l == nil {
		return "", nil
	}
	if time.Now().After(l.RenewAt) {
		if err := l.renew(ctx, t.Base); err != nil && time.Now().After(l.Expires) {
			return "", &ExpiredError{host, err}
		}
	}
	return l.IDToken, nil
}
