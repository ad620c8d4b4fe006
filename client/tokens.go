package client

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"sync"
	"time"

	"github.com/rookerydb/rookery/client/internal/login"
)

// A tokenCache holds the tokens for one API key. It logs in to each node separately, because a node
// must prove its identity before it receives a request, and so that a silent node does not delay
// requests to the others.
type tokenCache struct {
	key *login.Key
	do  sender
	now func() time.Time

	mu       sync.Mutex // guards byOrigin and its values
	byOrigin map[string]*nodeToken
}

type nodeToken struct {
	text             string
	renewAt, expires time.Time
	serverKey        []byte        // the node's public key; saves a round trip on later logins
	login            *pendingLogin // login in progress, or nil
}

// A pendingLogin is a login in progress, which other requests can wait for.
type pendingLogin struct {
	done chan struct{}
	err  error // also nil if the caller that started the login gave up; a waiter then retries
}

// get returns a token for origin, replacing the token refused if it is not empty. Only one caller
// at a time logs in. The others keep using the old token while it is valid, and otherwise wait.
func (t *tokenCache) get(ctx context.Context, origin, refused string) (string, error) {
	t.drop(origin, refused)
	for {
		t.mu.Lock()
		n := t.byOrigin[origin]
		if n == nil {
			n = &nodeToken{}
			t.byOrigin[origin] = n
		}
		old, now := *n, t.now()
		valid := now.Before(old.expires)
		usable := valid && (now.Before(old.renewAt) || old.login != nil)
		if !usable && old.login == nil {
			n.login = &pendingLogin{done: make(chan struct{})}
		}
		t.mu.Unlock()

		switch {
		case usable:
			return old.text, nil
		case old.login == nil:
			return t.renew(ctx, origin, n, old.serverKey, valid)
		}
		select {
		case <-old.login.done:
			if old.login.err != nil {
				return "", old.login.err
			}
		case <-ctx.Done():
			return "", ctx.Err()
		}
	}
}

// drop invalidates a token that a node has rejected.
func (t *tokenCache) drop(origin, refused string) {
	if refused == "" {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if n := t.byOrigin[origin]; n != nil && n.text == refused {
		n.expires = time.Time{}
	}
}

// renew logs in and completes n.login. If the login fails while the old token is still valid, renew
// returns the old token.
func (t *tokenCache) renew(ctx context.Context, origin string, n *nodeToken, serverKey []byte, hasOld bool) (string, error) {
	timeout := loginTimeout
	if hasOld {
		timeout = renewTimeout
	}
	limited, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	next, err := t.logIn(limited, origin, serverKey)

	t.mu.Lock()
	defer t.mu.Unlock()
	f := n.login
	defer close(f.done)
	switch n.login = nil; {
	case err == nil:
		*n = next
	case t.now().Before(n.expires):
		n.renewAt = t.now().Add(renewPause)
	case ctx.Err() != nil:
		return "", err
	default:
		f.err = err
		return "", err
	}
	return n.text, nil
}

// logIn runs the login protocol with the node at origin. That takes one round trip if serverKey is
// still the node's public key, and two otherwise.
func (t *tokenCache) logIn(ctx context.Context, origin string, serverKey []byte) (nodeToken, error) {
	const keyPath, loginPath = "/.well-known/rookery-login", "/login?origin="
	retried := false
	for range loginAttemptsMax {
		method, address, start := http.MethodGet, origin+keyPath, t.now()
		attempt := &login.Attempt{}
		if serverKey != nil {
			var err error
			if attempt, err = t.key.Begin(serverKey, origin); err != nil {
				return nodeToken{}, &AnswerError{address, err}
			}
			method, address = http.MethodPost, origin+loginPath+url.QueryEscape(origin)
		}
		status, body, err := t.send(ctx, method, address, attempt.Request)
		if err != nil && status == 0 && !retried && ctx.Err() == nil {
			// A reused connection may have been closed. Start over once: net/http does not retry a
			// POST, and the server would reject a replay of the same message.
			retried = true
			continue
		}
		if err != nil {
			return nodeToken{}, err
		}
		if method == http.MethodPost && status == http.StatusOK {
			text, lifetime, err := attempt.Finish(body)
			if err != nil {
				return nodeToken{}, &AnswerError{origin, err}
			}
			return nodeToken{
				text: text, renewAt: start.Add(lifetime * 2 / 3), expires: start.Add(lifetime - lifetime/30), serverKey: serverKey,
			}, nil
		}
		var keyResponse struct{ PublicKey []byte }
		if json.Unmarshal(body, &keyResponse) != nil || len(keyResponse.PublicKey) == 0 {
			return nodeToken{}, &AnswerError{address, errors.New("it has no public key for logins")}
		}
		serverKey = keyResponse.PublicKey
	}
	return nodeToken{}, &AnswerError{
		origin, errors.New("the server's public key keeps changing: give each node its own address, without a load balancer"),
	}
}

// send sends one request of the login protocol. It returns an error unless the status is 200, or
// 421 with the node's new public key in the body.
func (t *tokenCache) send(ctx context.Context, method, address string, message []byte) (status int, body []byte, err error) {
	req, err := http.NewRequestWithContext(ctx, method, address, bytes.NewReader(message))
	if err != nil {
		return 0, nil, err
	}
	if message != nil {
		req.Header.Set("Content-Type", "application/octet-stream")
	}
	resp, err := t.do(req)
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
