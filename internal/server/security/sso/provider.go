package sso

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"

	"github.com/rookerydb/rookery/internal/base/ctxsync"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/server/errcode"
)

// ErrUnknownKey reports a token that may verify after Provider.Refresh.
var ErrUnknownKey = errcode.SSOTokenRefused.Errorf("no key of the identity provider has signed the token")

// A Provider verifies the tokens of one configuration. It is safe for concurrent use.
type Provider struct {
	Config Config // must not be modified

	client *http.Client
	now    func() time.Time
	keys   atomic.Pointer[keySet]

	fetchMu   ctxsync.Mutex // held during a fetch; guards the fields below
	fetchedAt time.Time     // when the last fetch started
	fetchErr  error
}

// NewProvider returns a provider without keys. It makes no request.
func NewProvider(c Config, transport http.RoundTripper, now func() time.Time) *Provider {
	p := &Provider{Config: c, client: NewHTTPClient(transport), now: now}
	p.keys.Store(new(keySet))
	return p
}

// InheritKeys gives a new provider the keys of the one that it replaces, if both trust the same issuer.
// Tokens then stay valid until the first Refresh succeeds, but their audiences are checked again.
func (p *Provider) InheritKeys(old *Provider) {
	if p.Config.Issuer == old.Config.Issuer && p.Config.CertificateAuthority == old.Config.CertificateAuthority {
		known := old.keys.Load()
		p.keys.Store(&keySet{endpoint: known.endpoint, keys: known.keys})
	}
}

// Refresh fetches the provider's endpoints and keys. Concurrent callers share a fetch that starts after
// their calls. After an error, the previous keys stay in use.
func (p *Provider) Refresh(ctx context.Context) error {
	calledAt := time.Now()
	if err := p.fetchMu.LockContext(ctx); err != nil {
		return err
	}
	defer p.fetchMu.Unlock()
	if p.fetchedAt.After(calledAt) {
		return p.fetchErr
	}
	if err := retry.Sleep(ctx, time.Until(p.fetchedAt.Add(fetchIntervalMin))); err != nil {
		return err
	}
	p.fetchedAt, p.fetchErr = time.Now(), nil
	if keys, err := fetchKeySet(ctx, p.client, p.Config.Issuer); err == nil {
		p.keys.Store(keys)
	} else {
		p.fetchErr = errcode.SSOUnavailable.Errorf("cannot get the keys of %s: %.300v", p.Config.Issuer, err)
	}
	return p.fetchErr
}

// Verify returns the identity in a token that is valid now. It uses only the known keys, and never waits.
func (p *Provider) Verify(token string) (_ *Identity, err error) {
	if len(token) > TokenBytesMax {
		return nil, errcode.SSOTokenRefused.Errorf("the token has more than %d KiB", TokenBytesMax>>10)
	}
	keys, hash := p.keys.Load(), sha256.Sum256([]byte(token))
	id := keys.lookup(hash)
	if id == nil {
		if id, err = p.verify(keys, token, p.Config.ClientID, p.Config.DeviceClientID, p.Config.Audience); err != nil {
			return nil, err
		}
		keys.remember(hash, id, len(token))
	}
	if !p.now().Before(id.Expires) {
		return nil, expiredError(id.Expires)
	}
	return id, nil
}

func expiredError(at time.Time) error {
	return errcode.SSOTokenExpired.Errorf("the token expired at %s", at.UTC().Format(time.RFC3339))
}

// verify accepts a token for any of the audiences that are not empty.
func (p *Provider) verify(keys *keySet, text string, audiences ...string) (*Identity, error) {
	check := &signatureCheck{keys: keys.keys}
	config := &oidc.Config{SkipClientIDCheck: true, SupportedSigningAlgs: Algorithms, Now: p.now}
	token, err := oidc.NewVerifier(p.Config.Issuer, check, config).Verify(context.Background(), text)
	expired, isExpired := errors.AsType[*oidc.TokenExpiredError](err)
	switch {
	case check.needsKeys:
		return nil, ErrUnknownKey
	case isExpired:
		return nil, expiredError(expired.Expiry)
	case err != nil:
		return nil, errcode.SSOTokenRefused.Errorf("the token is not valid: %.300v", err)
	case !slices.ContainsFunc(token.Audience, func(a string) bool { return a != "" && slices.Contains(audiences, a) }):
		return nil, errcode.SSOTokenRefused.Errorf("the token is for another audience: %.100q", token.Audience)
	}
	return newIdentity(token)
}

func newIdentity(token *oidc.IDToken) (*Identity, error) {
	var payload json.RawMessage
	_ = token.Claims(&payload) // The verifier has decoded it.
	claims, err := jsondoc.Parse(payload)
	if err != nil {
		return nil, errcode.SSOTokenRefused.Errorf("the claims are not valid: %.300v", err)
	}
	if _, isEvent := claims.Root().Field("events"); isEvent || token.Subject == "" || len(token.Subject) > textBytesMax {
		return nil, errcode.SSOTokenRefused.Errorf("the token is neither an ID token nor an access token with a subject")
	}
	return &Identity{Subject: token.Subject, Expires: token.Expiry, nonce: token.Nonce, claims: claims.Root()}, nil
}
