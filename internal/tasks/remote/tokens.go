package remote

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"sync"
	"time"
)

// tokenCache holds the login tokens of one API key. It logs in to each node separately, because
// every node must prove that it knows the key before it receives a request.
type tokenCache struct {
	key apiKey
	now func() time.Time

	mu       sync.Mutex // guards byOrigin
	byOrigin map[string]token
}

type token struct {
	text    string
	renewAt time.Time
}

type sender func(*http.Request) (*http.Response, error)

// get returns the token for the node at origin, and logs in if there is none or it is due for
// renewal. Concurrent callers may each log in.
func (t *tokenCache) get(ctx context.Context, origin string, send sender) (string, error) {
	t.mu.Lock()
	cached, start := t.byOrigin[origin], t.now()
	t.mu.Unlock()
	if start.Before(cached.renewAt) {
		return cached.text, nil
	}
	text, err := t.logIn(ctx, origin, send)
	if err != nil {
		return "", fmt.Errorf("log in with the API key: %w", err)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.byOrigin[origin] = token{text: text, renewAt: start.Add(tokenRenewAfter)}
	return text, nil
}

func (t *tokenCache) invalidate(origin string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.byOrigin, origin)
}

// logIn fetches the node's public key, and then exchanges the API key for a token. If the node has
// rotated its public key in between, the login response carries the new one, and logIn tries again
// with it.
func (t *tokenCache) logIn(ctx context.Context, origin string, send sender) (string, error) {
	_, body, err := doLoginRequest(ctx, send, http.MethodGet, origin+"/.well-known/rookery-login", nil)
	if err != nil {
		return "", err
	}
	for range loginAttemptsMax {
		var published struct{ PublicKey []byte }
		if json.Unmarshal(body, &published) != nil || len(published.PublicKey) == 0 {
			return "", errors.New("the server has no public key for logins")
		}
		request, finish, err := t.key.beginLogin(published.PublicKey, origin)
		if err != nil {
			return "", err
		}
		var status int
		if status, body, err = doLoginRequest(ctx, send, http.MethodPost,
			origin+"/login?origin="+url.QueryEscape(origin), request); err != nil {
			return "", err
		}
		if status == http.StatusOK {
			return finish(body)
		}
	}
	return "", errors.New("the server's public key keeps changing: give each node its own address, without a load balancer")
}

// doLoginRequest sends one request of the login protocol. It accepts status 200, and status 421
// (Misdirected Request), which means that the request was encrypted to an outdated public key; its
// body contains the current one. Any other status causes a *RefusedError.
func doLoginRequest(ctx context.Context, send sender, method, address string, message []byte) (status int, body []byte, err error) {
	req, err := http.NewRequestWithContext(ctx, method, address, bytes.NewReader(message))
	if err != nil {
		return 0, nil, err
	}
	if message != nil {
		req.Header.Set("Content-Type", "application/octet-stream")
	}
	resp, err := send(req)
	if err != nil {
		return 0, nil, err
	}
	if resp.StatusCode != http.StatusOK && resp.StatusCode != http.StatusMisdirectedRequest {
		return 0, nil, ReadRefusal(resp)
	}
	defer func() { _ = resp.Body.Close() }()
	body, err = io.ReadAll(io.LimitReader(resp.Body, responseBytesMax))
	return resp.StatusCode, body, err
}
