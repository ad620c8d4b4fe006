package security

import (
	"context"
	"crypto/subtle"
	"crypto/tls"
	"errors"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/server/security/login"
)

const (
	// bearerTokenLifetime limits how long a stolen bearer token is useful.
	bearerTokenLifetime = 30 * time.Minute
	// catchUpTimeout is how long the node waits to catch up with the cluster before it rejects a
	// key.
	catchUpTimeout = 2 * time.Second
)

// dummyKey is verified in place of a key that does not exist, so that the time to reject it reveals
// nothing.
var dummyKey = sync.OnceValue(func() *keyRecord { return &keyRecord{Public: login.NewKey().Public()} })

// errKeyRefused is the single error for all callers that fail to prove possession of a key, so that
// it does not reveal whether the key ID exists.
var errKeyRefused = errcode.KeyRefused.Errorf("the API key is not valid")

// LoginKey returns the public key to which clients encrypt their logins at this node.
func (s *Service) LoginKey() ([]byte, error) { return s.keys.server.PublicKey(s.opts.Now()) }

// Login handles a login request from the peer address source, and returns a response that contains
// a bearer token. The origin is the URL that the client connected to. The error is login.ErrStale
// if the request was encrypted to a key that is no longer this node's LoginKey.
func (s *Service) Login(ctx context.Context, source, origin string, message []byte) (response []byte, caller access.Caller, err error) {
	request, err := s.keys.server.Open(s.opts.Now(), message, origin)
	if errors.Is(err, login.ErrMalformed) {
		return nil, caller, s.failLogin(ctx, source, "", errKeyRefused)
	}
	if err != nil {
		return nil, caller, err
	}
	secrets, caller, err := s.completeLogin(ctx, source, request.Key, access.ViaKey, func(r *keyRecord) bool { return request.Accept(r.Public) })
	if err != nil {
		return nil, caller, err
	}
	if err := s.checkOrigin(origin); err != nil {
		return nil, caller, err
	}
	token := login.NewToken(login.Bearer, request.Key, s.opts.Now().Add(bearerTokenLifetime), secrets.tokenSecret)
	if response, err = request.Respond(token, bearerTokenLifetime, secrets.proof); err != nil {
		return nil, caller, errKeyRefused
	}
	return response, caller, nil
}

// An IssuedToken is the result of IssueToken.
type IssuedToken struct {
	Text     string
	Lifetime time.Duration
	Caller   access.Caller
}

// IssueToken is like Login, for a client that has sent its account and the key itself.
func (s *Service) IssueToken(ctx context.Context, source, account, keyText string) (IssuedToken, error) {
	key, ok := login.ParseKey(strings.TrimSpace(keyText))
	if !ok {
		return IssuedToken{}, s.failLogin(ctx, source, "", errcode.KeyMalformed.Errorf("the client secret is not an API key"))
	}
	public := key.Public()
	secrets, caller, err := s.completeLogin(ctx, source, key.ID, access.ViaKey, func(r *keyRecord) bool {
		return subtle.ConstantTimeCompare(public, r.Public) == 1 && strings.EqualFold(r.Account, account)
	})
	if err != nil {
		return IssuedToken{}, err
	}
	now, lifetime := s.opts.Now(), bearerTokenLifetime
	token := login.NewToken(login.Bearer, key.ID, now.Add(lifetime), secrets.tokenSecret)
	if notAfter := s.keys.records.rows(s.state())[key.ID.String()].value.NotAfter; !notAfter.IsZero() {
		// OAuth clients take a lifetime of zero to mean that the token never expires.
		lifetime = min(lifetime, max(notAfter.Sub(now).Truncate(time.Second), time.Second))
	}
	return IssuedToken{Text: token.Text(), Lifetime: lifetime, Caller: caller}, nil
}

// checkOrigin rejects a login that another server has relayed here. If such a login succeeded, the
// client would reveal its token to the other server with its next request. It also rejects a login
// over plain HTTP, unless the settings allow that.
func (s *Service) checkOrigin(origin string) error {
	u, err := url.Parse(origin)
	switch {
	case err != nil || u.Scheme != "http" && u.Scheme != "https":
		return errcode.KeyWrongHost.Errorf("the login is for %.100q, which is not a server URL", origin)
	case u.Scheme == "http" && !s.opts.Config.Security.KeysOverHTTP:
		return errcode.KeyOverHTTP.Errorf("the client has connected to %.100q", origin)
	case u.Scheme == "https" && !s.isOwnHostName(u.Hostname()):
		return errcode.KeyWrongHost.Errorf("the client has connected to %.100q, which is not this server", origin)
	}
	return nil
}

// isOwnHostName reports whether the settings list host as a name of this node, or the node has a
// server certificate that is valid for host.
func (s *Service) isOwnHostName(host string) bool {
	host = strings.TrimSuffix(host, ".")
	if slices.ContainsFunc(s.opts.Config.HostNames(), func(name string) bool { return strings.EqualFold(name, host) }) {
		return true
	}
	served, err := s.ServerCertificate(&tls.ClientHelloInfo{ServerName: host})
	return err == nil && served != nil && served.Leaf != nil && served.Leaf.VerifyHostname(host) == nil
}

// completeLogin authenticates a caller as the holder of the key id, and records the successful
// login. The function verify reports whether the caller's credentials match the key's record.
func (s *Service) completeLogin(
	ctx context.Context, source string, id login.ID, via access.AuthMethod, verify func(*keyRecord) bool,
) (*unsealedKey, access.Caller, error) {
	r, err := s.authenticateKey(ctx, source, id, verify)
	if err != nil {
		return nil, access.Caller{}, err
	}
	s.loginThrottle.RecordSuccess(source, r.ID)
	return s.acceptKey(r, via)
}

// authenticateKey returns the record of the key id if verify accepts it. If the first attempt
// fails, it waits for the throttling delay, catches up with the cluster in case the key was just
// created, and tries once more.
//
// Only failed attempts are throttled: a 256-bit key cannot be guessed, and a flood of wrong keys
// must not lock out valid keys from the same address.
func (s *Service) authenticateKey(ctx context.Context, source string, id login.ID, verify func(*keyRecord) bool) (*keyRecord, error) {
	name := id.String()
	lookupAndVerify := func() *keyRecord {
		if r, ok := s.keys.records.rows(s.state())[name]; !ok {
			verify(dummyKey())
		} else if verify(&r.value) {
			return &r.value
		}
		return nil
	}
	if r := lookupAndVerify(); r != nil {
		return r, nil
	}
	if err := s.loginThrottle.Wait(ctx, source, name); err != nil {
		return nil, busyOrRefusal(err, errKeyRefused)
	}
	catchUpErr := s.catchUp(ctx)
	if r := lookupAndVerify(); r != nil {
		return r, nil
	}
	if s.loginThrottle.RecordFailure(source, name); catchUpErr != nil {
		return nil, catchUpErr
	}
	return nil, errKeyRefused
}

// catchUp waits until this node has applied all committed changes, for at most catchUpTimeout. It
// is used for an unknown key, which another node may have just created. If ctx itself ends, catchUp
// returns nil, so that the caller rejects the key instead of blaming the cluster.
func (s *Service) catchUp(ctx context.Context) error {
	timeoutCtx, cancel := context.WithTimeout(ctx, catchUpTimeout)
	defer cancel()
	if s.opts.Cluster.Barrier(timeoutCtx) != nil && ctx.Err() == nil {
		return keysUnavailable(errors.New("it cannot reach the majority of the cluster"))
	}
	return nil
}

// acceptKey checks that an authenticated key has not expired, and records its use. It returns the
// key's secrets and the caller.
func (s *Service) acceptKey(r *keyRecord, via access.AuthMethod) (*unsealedKey, access.Caller, error) {
	now := s.opts.Now()
	s.expiring.recordUse("API key", r.fullName(), credentialUse{at: now, notBefore: r.CreatedAt, notAfter: r.NotAfter})
	if r.isExpired(now) {
		return nil, access.Caller{}, errcode.KeyExpired.Errorf("API key %q (%s) expired at %s", r.fullName(), r.ID,
			r.NotAfter.Format(time.RFC3339))
	}
	key, err := s.unsealKey(r)
	if err != nil {
		return nil, access.Caller{}, err
	}
	// store at most once per second, so that most requests only read the shared value
	if nowUnix := now.Unix(); key.lastUse.Load() < nowUnix {
		key.lastUse.Store(nowUnix)
	}
	return key, access.Caller{Grant: r.Grant, Via: via, ID: r.ID, Name: r.fullName()}, nil
}
