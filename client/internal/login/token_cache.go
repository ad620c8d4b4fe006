package login

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"sync"
	"time"
)

const (
	// loginTimeout limits a login. It is longer than the delay that the server adds before it
	// rejects a login, so that the client gets to see the rejection.
	loginTimeout = 15 * time.Second
	// renewTimeout limits a login while the old token is still valid, because the request that
	// triggers the renewal waits for it.
	renewTimeout = 2 * time.Second
	// renewPause is the delay before a failed renewal is retried. There is time for many retries:
	// the first renewal starts about ten minutes before the old token expires.
	renewPause = 10 * time.Second

	// loginAttemptsMax limits the requests of one login. The worst case is one request for the
	// node's public key, one on a closed connection, one with an outdated public key, and one that
	// succeeds.
	loginAttemptsMax = 4
)

// A TokenCache holds the tokens for one API key. It logs in to each node separately, because a node
// must prove its identity before it receives a request, and so that an unresponsive node does not
// delay requests to the others. A node is identified by its origin: the scheme, host and port of
// its URL.
type TokenCache struct {
	key  *Key
	send Sender
	now  func() time.Time

	mu       sync.Mutex // guards byOrigin and its values
	byOrigin map[string]*nodeToken
}

// A Sender sends one request of the login protocol. It returns an error unless the status is 200,
// or 421 with the node's new public key in the body. The status is 0 if no response arrived.
type Sender func(ctx context.Context, method, address string, message []byte) (status int, body []byte, err error)

// NewTokenCache returns an empty cache that logs in with key. It is safe for concurrent use.
func NewTokenCache(key *Key, send Sender, now func() time.Time) *TokenCache {
	return &TokenCache{key: key, send: send, now: now, byOrigin: map[string]*nodeToken{}}
}

// A ProtocolError reports a response that does not follow the login protocol.
type ProtocolError struct {
	URL string
	Err error
}

func (e *ProtocolError) Error() string { return e.URL + ": " + e.Err.Error() }

// A nodeToken is the token that one node has issued.
type nodeToken struct {
	token            string
	renewAt, expires time.Time
	serverKey        []byte        // the node's public key; saves a round trip on later logins
	login            *pendingLogin // login in progress, or nil
}

// A pendingLogin is a login in progress, which other requests can wait for.
type pendingLogin struct {
	done chan struct{}
	// err is the error that the waiting callers return, and is set before done is closed. It is nil
	// if a valid token is available. It is also nil if the caller that started the login was
	// canceled, so that a waiting caller starts another login.
	err error
}

// Get returns a token for origin. If rejected is not empty, it is a token that the node has
// rejected, and Get replaces it. Only one caller at a time logs in. The others keep using the old
// token while it is valid, and otherwise wait.
func (c *TokenCache) Get(ctx context.Context, origin, rejected string) (string, error) {
	c.Drop(origin, rejected)
	for {
		c.mu.Lock()
		entry := c.byOrigin[origin]
		if entry == nil {
			entry = &nodeToken{}
			c.byOrigin[origin] = entry
		}
		old, now := *entry, c.now()
		unexpired := now.Before(old.expires)
		useOldToken := unexpired && (now.Before(old.renewAt) || old.login != nil)
		if !useOldToken && old.login == nil {
			entry.login = &pendingLogin{done: make(chan struct{})}
		}
		c.mu.Unlock()

		switch {
		case useOldToken:
			return old.token, nil
		case old.login == nil:
			return c.renew(ctx, origin, entry, old.serverKey, unexpired)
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

// Drop invalidates a token that a node has rejected.
func (c *TokenCache) Drop(origin, rejected string) {
	if rejected == "" {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if n := c.byOrigin[origin]; n != nil && n.token == rejected {
		n.expires = time.Time{}
	}
}

// renew logs in and completes entry.login. If the login fails while the old token is still valid,
// renew returns the old token.
func (c *TokenCache) renew(ctx context.Context, origin string, entry *nodeToken, serverKey []byte, hasValidToken bool) (string, error) {
	timeout := loginTimeout
	if hasValidToken {
		timeout = renewTimeout
	}
	loginCtx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	next, err := c.logIn(loginCtx, origin, serverKey)

	c.mu.Lock()
	defer c.mu.Unlock()
	pending := entry.login
	defer close(pending.done)
	switch entry.login = nil; {
	case err == nil:
		*entry = next
	case c.now().Before(entry.expires):
		entry.renewAt = c.now().Add(renewPause)
	case ctx.Err() != nil:
		return "", err
	default:
		pending.err = err
		return "", err
	}
	return entry.token, nil
}

// logIn runs the login protocol with the node at origin. That takes one round trip if serverKey is
// still the node's public key, and two otherwise. The new token is due for renewal after two thirds
// of its lifetime, and counts as expired a thirtieth of its lifetime early.
func (c *TokenCache) logIn(ctx context.Context, origin string, serverKey []byte) (nodeToken, error) {
	const keyPath, loginPath = "/.well-known/rookery-login", "/login?origin="
	retried := false
	for range loginAttemptsMax {
		method, address, start := http.MethodGet, origin+keyPath, c.now()
		attempt := &Attempt{}
		if serverKey != nil {
			var err error
			if attempt, err = c.key.Begin(serverKey, origin); err != nil {
				return nodeToken{}, &ProtocolError{address, err}
			}
			method, address = http.MethodPost, origin+loginPath+url.QueryEscape(origin)
		}
		status, body, err := c.send(ctx, method, address, attempt.Request)
		if err != nil && status == 0 && !retried && ctx.Err() == nil {
			// The server may have closed a reused connection, and net/http does not retry a POST.
			// Retry once, with a newly built message, because the server would reject a replay of
			// the old one.
			retried = true
			continue
		}
		if err != nil {
			return nodeToken{}, err
		}
		if method == http.MethodPost && status == http.StatusOK {
			text, lifetime, err := attempt.Finish(body)
			if err != nil {
				return nodeToken{}, &ProtocolError{origin, err}
			}
			return nodeToken{
				token: text, renewAt: start.Add(lifetime * 2 / 3), expires: start.Add(lifetime - lifetime/30), serverKey: serverKey,
			}, nil
		}
		var keyResponse struct{ PublicKey []byte }
		if json.Unmarshal(body, &keyResponse) != nil || len(keyResponse.PublicKey) == 0 {
			return nodeToken{}, &ProtocolError{address, errors.New("the public key for logins is missing")}
		}
		serverKey = keyResponse.PublicKey
	}
	return nodeToken{}, &ProtocolError{
		origin, errors.New("the server's public key keeps changing: give each node its own address, without a load balancer"),
	}
}
