package security

import (
	"context"
	"crypto/tls"
	"errors"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/server/access"
	"github.com/rookerydb/rookery/internal/server/login"
	"github.com/rookerydb/rookery/internal/server/mistake"
)

const (
	// tokenLifetime bounds what a stolen token is worth.
	tokenLifetime = 30 * time.Minute
	// catchUpMax is how long a refusal waits for the decisions that this node has missed.
	catchUpMax = 2 * time.Second
)

// decoy stands in for the keys that do not exist, so that refusing them takes the same work.
var decoy = sync.OnceValue(func() *keyRecord { return &keyRecord{Public: login.NewKey().Public()} })

// errKeyRefused is the one answer for all that have not proved a key, whether its ID exists or not.
var errKeyRefused = mistake.KeyRefused.Errorf("the API key is not valid")

// LoginKey returns the public key to which clients encrypt their logins at this node.
func (s *Service) LoginKey() ([]byte, error) { return s.keys.server.PublicKey(s.o.Now()) }

// Login answers a login request from the peer address source. origin is the URL that the client has connected to. The error may be login.ErrStale.
func (s *Service) Login(ctx context.Context, source, origin string, message []byte) (response []byte, caller access.Caller, err error) {
	request, err := s.keys.server.Open(s.o.Now(), message, origin)
	if errors.Is(err, login.ErrMalformed) {
		return nil, caller, s.refuse(ctx, source, "", errKeyRefused)
	}
	if err != nil {
		return nil, caller, err
	}
	key, caller, err := s.logIn(ctx, source, request.Key, access.ViaKey, func(r *keyRecord) bool { return request.Accept(r.Public) })
	if err != nil {
		return nil, caller, err
	}
	if err := s.checkOrigin(origin); err != nil {
		return nil, caller, err
	}
	token := login.NewToken(login.Bearer, request.Key, s.o.Now().Add(tokenLifetime), key.tokenSecret)
	if response, err = request.Respond(token, tokenLifetime, key.proof); err != nil {
		return nil, caller, errKeyRefused
	}
	return response, caller, nil
}

// checkOrigin refuses a login that a client has sent to somebody else, who has passed it on: the client would show them the token with its next request.
func (s *Service) checkOrigin(origin string) error {
	u, err := url.Parse(origin)
	switch {
	case err != nil || u.Scheme != "http" && u.Scheme != "https":
		return mistake.KeyRelayed.Errorf("the login is for %.100q, which is not a server URL", origin)
	case u.Scheme == "http" && !s.o.Config.Security.KeysOverHTTP:
		return mistake.KeyInClear.Errorf("the client has connected to %.100q", origin)
	case u.Scheme == "https" && !s.hasName(u.Hostname()):
		return mistake.KeyRelayed.Errorf("the client has connected to %.100q, which is not this server", origin)
	}
	return nil
}

func (s *Service) hasName(host string) bool {
	host = strings.TrimSuffix(host, ".")
	if slices.ContainsFunc(s.o.Config.HostNames(), func(name string) bool { return strings.EqualFold(name, host) }) {
		return true
	}
	shown, err := s.ServerCertificate(&tls.ClientHelloInfo{ServerName: host})
	return err == nil && shown != nil && shown.Leaf != nil && shown.Leaf.VerifyHostname(host) == nil
}

// logIn lets in the holder of a key, which proves recognizes.
func (s *Service) logIn(ctx context.Context, source string, id login.ID, via access.Via, proves func(*keyRecord) bool) (*openKey, access.Caller, error) {
	r, err := s.prove(ctx, source, id, proves)
	if err != nil {
		return nil, access.Caller{}, err
	}
	s.logins.Succeeded(source, r.ID)
	return s.admit(r, via)
}

// prove returns the record of a key, if the caller has it. Only failures are delayed: nobody can guess 256 bits, and a flood of wrong keys must not lock out
// the right ones that come from the same address.
func (s *Service) prove(ctx context.Context, source string, id login.ID, proves func(*keyRecord) bool) (*keyRecord, error) {
	name := id.String()
	try := func() *keyRecord {
		if r, ok := s.keys.records.in(s.state())[name]; !ok {
			proves(decoy())
		} else if proves(&r.value) {
			return &r.value
		}
		return nil
	}
	if r := try(); r != nil {
		return r, nil
	}
	if err := s.logins.Wait(ctx, source, name); err != nil {
		return nil, busyOr(err, errKeyRefused)
	}
	behind := s.catchUp(ctx)
	if r := try(); r != nil {
		return r, nil
	}
	if s.logins.Failed(source, name); behind != nil {
		return nil, behind
	}
	return nil, errKeyRefused
}

// catchUp is for a key that this node does not know: another node may have created it a moment ago.
func (s *Service) catchUp(ctx context.Context) error {
	limited, cancel := context.WithTimeout(ctx, catchUpMax)
	defer cancel()
	if s.o.Cluster.Barrier(limited) != nil && ctx.Err() == nil {
		return &keysUnavailableError{errors.New("it cannot reach the majority of the cluster")}
	}
	return nil
}

// admit returns the holder of a key that was proved, and notes its use.
func (s *Service) admit(r *keyRecord, via access.Via) (*openKey, access.Caller, error) {
	now := s.o.Now()
	if r.expired(now) {
		return nil, access.Caller{}, mistake.KeyExpired.Errorf("API key %q (%s) expired at %s", r.fullName(), r.ID, r.NotAfter.Format(time.RFC3339))
	}
	key, err := s.open(r)
	if err != nil {
		return nil, access.Caller{}, err
	}
	if second := now.Unix(); key.lastUse.Load() < second { // most requests only read it
		key.lastUse.Store(second)
	}
	return key, access.Caller{Grant: r.Grant, Via: via, ID: r.ID, Name: r.fullName()}, nil
}
