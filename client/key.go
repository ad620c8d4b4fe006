package client

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/client/internal/login"
)

// KeyTransport is an http.RoundTripper that authenticates requests with an API key, for the routes that a Store has no method for. It logs in at each
// server before the first request, and renews its tokens. It is safe for concurrent use.
type KeyTransport struct {
	do     sender
	now    func() time.Time
	tokens atomic.Pointer[tokens] // of the key in use
}

type sender func(*http.Request) (*http.Response, error)

// NewKeyTransport returns a transport that sends its requests through base; nil means http.DefaultTransport. A malformed key is a *UsageError.
func NewKeyTransport(key string, base http.RoundTripper) (*KeyTransport, error) {
	if base == nil {
		base = http.DefaultTransport
	}
	return newKeyTransport(key, base.RoundTrip)
}

func newKeyTransport(key string, do sender) (*KeyTransport, error) {
	// The wall clock also runs while the machine sleeps.
	t := &KeyTransport{do: do, now: func() time.Time { return time.Now().Round(0) }}
	if err := t.UseKey(key); err != nil {
		return nil, err
	}
	return t, nil
}

// UseKey switches to another key for all further requests. A malformed key is a *UsageError, and changes nothing.
func (t *KeyTransport) UseKey(text string) error {
	key, ok := login.ParseKey(strings.TrimSpace(text))
	if !ok {
		return &UsageError{"the API key is incomplete or has a typo", "copy the whole key, which begins with rk1-"}
	}
	t.tokens.Store(&tokens{key: key, do: t.do, now: func() time.Time { return t.now() }, byOrigin: map[string]*nodeToken{}})
	return nil
}

// UseKey replaces Config.Key while the store is in use. Revoke the old key afterwards, and no request is refused.
func (s *Store) UseKey(key string) error {
	if s.keys == nil {
		return &UsageError{"the store has no API key to replace", "open it with Config.Key"}
	}
	return s.keys.UseKey(key)
}

// Token returns a value for the header "Authorization: Bearer", from the server at address. All nodes of its cluster accept it.
func (t *KeyTransport) Token(ctx context.Context, address string) (string, error) {
	u, err := url.Parse(address)
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		return "", &UsageError{"the server's address is " + address, "an address begins with http:// or https:// and has a host"}
	}
	return t.token(ctx, u, "")
}

// RoundTrip implements http.RoundTripper.
func (t *KeyTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, err := t.send(req, t.do, req.Body == nil || req.Body == http.NoBody || req.GetBody != nil)
	if is[*loginError](err) && req.Body != nil {
		_ = req.Body.Close() // as the interface asks
	}
	return resp, err
}

// token returns a token other than refused, which may be empty.
func (t *KeyTransport) token(ctx context.Context, u *url.URL, refused string) (string, error) {
	for {
		current := t.tokens.Load()
		token, err := current.get(ctx, u.Scheme+"://"+u.Host, refused)
		if err == nil {
			return token, nil
		}
		if t.tokens.Load() == current { // else the key was replaced, and perhaps revoked, meanwhile
			return "", &loginError{err}
		}
	}
}

// send sends req with a token. A request whose token is refused was not carried out, so it is sent again with a new one if its body allows that.
func (t *KeyTransport) send(req *http.Request, do sender, repeatable bool) (*http.Response, error) {
	refused := ""
	for attempt := 1; ; attempt++ {
		token, err := t.token(req.Context(), req.URL, refused)
		if err != nil {
			return nil, err
		}
		next := req.Clone(req.Context())
		next.Header.Set("Authorization", "Bearer "+token)
		if attempt > 1 && req.GetBody != nil {
			if next.Body, err = req.GetBody(); err != nil {
				return nil, err
			}
		}
		resp, err := do(next)
		if err != nil || !refusesToken(resp) {
			return resp, err
		}
		if !repeatable || attempt == tokenAttemptsMax {
			t.tokens.Load().drop(req.URL.Scheme+"://"+req.URL.Host, token)
			return resp, nil
		}
		refused = token
	}
}

// refusesToken tells whether a response asks for a new login. Its body can still be read, and need not be closed then.
func refusesToken(resp *http.Response) bool {
	if resp.StatusCode != http.StatusForbidden {
		return false
	}
	text, _ := readAll(resp, errorBytesMax) // what is missing of it is missing from the message
	_ = resp.Body.Close()
	resp.Body = io.NopCloser(bytes.NewReader(text))
	body, _ := parseErrorBody(text)
	return strings.HasSuffix(body.class, ".AuthenticationException") || resp.Request != nil && resp.Request.Method == http.MethodHead // that has no body to say why
}

// loginError marks a failure before the request itself was sent.
type loginError struct{ err error }

func (e *loginError) Error() string { return "log in with the API key: " + e.err.Error() }

func (e *loginError) Unwrap() error { return e.err }

// send sends the request of c, with a token if the store has a key. A probe must not wait for a login, and needs none.
func (s *Store) send(req *http.Request, c *call) (*http.Response, error) {
	if s.keys == nil || c.probe {
		return s.withBody(req, c)
	}
	return s.keys.send(req, func(req *http.Request) (*http.Response, error) { return s.withBody(req, c) }, c.upload == nil || c.upload.rewinds)
}
