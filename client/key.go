package client

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/client/internal/login"
)

// KeyTransport is an [http.RoundTripper] that authenticates requests with an API key. Use it to
// call routes of the HTTP API for which [Store] has no method.
//
// It logs in to each server before its first request to that server, and renews its tokens
// automatically. A KeyTransport is safe for concurrent use by multiple goroutines.
type KeyTransport struct {
	sendRequest sender
	now         func() time.Time
	tokens      atomic.Pointer[login.TokenCache] // tokens for the current key
}

type sender func(*http.Request) (*http.Response, error)

// NewKeyTransport returns a KeyTransport that authenticates with key and sends its requests through
// base. If base is nil, [http.DefaultTransport] is used. If the key is malformed, the error is a
// [*UsageError].
func NewKeyTransport(key string, base http.RoundTripper) (*KeyTransport, error) {
	if base == nil {
		base = http.DefaultTransport
	}
	return newKeyTransport(key, base.RoundTrip)
}

func newKeyTransport(key string, do sender) (*KeyTransport, error) {
	// Round(0) strips the monotonic reading, so that tokens age by the wall clock. Unlike the
	// monotonic clock, the wall clock advances while the machine is suspended.
	t := &KeyTransport{sendRequest: do, now: func() time.Time { return time.Now().Round(0) }}
	if err := t.UseKey(key); err != nil {
		return nil, err
	}
	return t, nil
}

// UseKey replaces the API key for all subsequent requests. If the new key is malformed, UseKey
// returns a [*UsageError] and keeps the old one.
func (t *KeyTransport) UseKey(apiKey string) error {
	key, ok := login.ParseKey(strings.TrimSpace(apiKey))
	if !ok {
		return &UsageError{"the API key is incomplete or has a typo", "copy the whole key, which begins with rk1-"}
	}
	t.tokens.Store(login.NewTokenCache(key, t.sendLogin, func() time.Time { return t.now() }))
	return nil
}

// UseKey replaces the API key given in [Config.Key] while the store is in use. To rotate keys
// without any request being rejected, call UseKey first and revoke the old key afterwards.
func (s *Store) UseKey(key string) error {
	if s.keyTransport == nil {
		return &UsageError{"the store has no API key to replace", "open it with Config.Key"}
	}
	return s.keyTransport.UseKey(key)
}

// Token returns a token from the server at address, logging in if necessary. The token is meant for
// an "Authorization: Bearer" header, and all nodes of that server's cluster accept it.
func (t *KeyTransport) Token(ctx context.Context, address string) (string, error) {
	u, err := url.Parse(address)
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		return "", &UsageError{"the server's address is " + address, "an address begins with http:// or https:// and has a host"}
	}
	return t.token(ctx, u, "")
}

// RoundTrip sends req with a token. If the server rejects the token, RoundTrip logs in again and
// repeats the request, provided that its body is empty or can be recreated with GetBody.
func (t *KeyTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, err := t.send(req, t.sendRequest, req.Body == nil || req.Body == http.NoBody || req.GetBody != nil)
	if is[*loginError](err) && req.Body != nil {
		_ = req.Body.Close() // RoundTrip must always close the body
	}
	return resp, err
}

// token returns a token for the origin of u. If rejected is not empty, it is a token that the
// server has rejected and that must be replaced.
func (t *KeyTransport) token(ctx context.Context, u *url.URL, rejected string) (string, error) {
	for {
		cache := t.tokens.Load()
		token, err := cache.Get(ctx, u.Scheme+"://"+u.Host, rejected)
		if err == nil {
			return token, nil
		}
		if e, ok := errors.AsType[*login.ProtocolError](err); ok {
			err = &AnswerError{e.URL, e.Err}
		}
		if t.tokens.Load() == cache { // if the key was replaced during the login, retry with the new key
			return "", &loginError{err}
		}
	}
}

// sendLogin is the login.Sender of t's token cache. Status 421 is not an error: the request was
// encrypted for an outdated public key of the node, and the body contains the new one for a retry.
func (t *KeyTransport) sendLogin(ctx context.Context, method, address string, message []byte) (status int, body []byte, err error) {
	req, err := http.NewRequestWithContext(ctx, method, address, bytes.NewReader(message))
	if err != nil {
		return 0, nil, err
	}
	if message != nil {
		req.Header.Set("Content-Type", "application/octet-stream")
	}
	resp, err := t.sendRequest(req)
	if err != nil {
		return 0, nil, err
	}
	defer func() { _ = resp.Body.Close() }()
	body, err = readAll(resp, errorBytesMax)
	if resp.StatusCode != http.StatusOK && resp.StatusCode != http.StatusMisdirectedRequest {
		err = serverError(resp.StatusCode, resp.Header, body, address, "")
	}
	return resp.StatusCode, body, err
}

// send sends req with a token. A request with a rejected token has not been executed, so send
// repeats it with a new token if canResend is true.
func (t *KeyTransport) send(req *http.Request, do sender, canResend bool) (*http.Response, error) {
	rejected := ""
	for attempt := 1; ; attempt++ {
		token, err := t.token(req.Context(), req.URL, rejected)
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
		if err != nil || !isTokenRejected(resp) {
			return resp, err
		}
		if !canResend || attempt == tokenAttemptsMax {
			t.tokens.Load().Drop(req.URL.Scheme+"://"+req.URL.Host, token)
			return resp, nil
		}
		rejected = token
	}
}

// isTokenRejected reports whether resp calls for a new login. To find out, it may read and close
// resp.Body. It then sets resp.Body to an in-memory copy, which does not need to be closed.
func isTokenRejected(resp *http.Response) bool {
	if resp.StatusCode != http.StatusForbidden {
		return false
	}
	text, _ := readAll(resp, errorBytesMax) // a read error only truncates the message
	_ = resp.Body.Close()
	resp.Body = io.NopCloser(bytes.NewReader(text))
	body, _ := parseErrorBody(text)
	// A HEAD response has no body to give the reason, so assume that the token was rejected.
	return strings.HasSuffix(body.class, ".AuthenticationException") || resp.Request != nil && resp.Request.Method == http.MethodHead
}

// loginError wraps a failure to log in. The request itself has not been sent.
type loginError struct{ err error }

func (e *loginError) Error() string { return "log in with the API key: " + e.err.Error() }

func (e *loginError) Unwrap() error { return e.err }

// send sends req, the request for c, with a token if the store has an API key. Probes are sent
// without one: they need no token, and must not wait for a login.
func (s *Store) send(req *http.Request, c *call) (*http.Response, error) {
	if s.keyTransport == nil || c.probe {
		return s.roundTrip(req, c)
	}
	return s.keyTransport.send(req, func(req *http.Request) (*http.Response, error) { return s.roundTrip(req, c) },
		c.upload == nil || c.upload.rewindable)
}
