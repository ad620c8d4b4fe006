package security

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"errors"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/server/security/sso"
)

const (
	ssoSessionPrefix = "sso."
	ssoSessionLabel  = "single sign-on session"
	// cookieBytesMax leaves room for the name within the 4 KiB that browsers store. It holds about 180 mappings.
	cookieBytesMax = 4000
)

// IsProviderToken reports whether a bearer token is a JWT, and single sign-on is configured.
func (s *SSO) IsProviderToken(token string) bool {
	return strings.Count(token, ".") == 2 && len(s.configs.rows(s.service.state())) > 0
}

// IdentifyToken authenticates a token of the provider that was sent from the peer address source. A
// rejection may be delayed by throttling.
func (s *SSO) IdentifyToken(ctx context.Context, source, token string) (access.Caller, error) {
	caller, err := s.RecheckToken(token)
	if errcode.Of(err) != errcode.SSOTokenRefused {
		return caller, err
	}
	throttle := &s.service.loginThrottle
	if waitErr := throttle.Wait(ctx, source, ""); waitErr != nil {
		return caller, err
	}
	if p, _ := s.provider(); p != nil && errors.Is(err, sso.ErrUnknownKey) {
		if err = p.Refresh(ctx); err == nil {
			caller, err = s.RecheckToken(token)
		}
	}
	if err != nil {
		throttle.RecordFailure(source, "")
	}
	return caller, err
}

// RecheckToken is like IdentifyToken, but never waits and does not count failures.
func (s *SSO) RecheckToken(token string) (access.Caller, error) {
	p, err := s.provider()
	if err != nil {
		return access.Caller{}, errBearerRefused
	}
	id, err := p.Verify(token)
	if err != nil {
		return access.Caller{}, err
	}
	return s.grant(access.Caller{Via: access.ViaSSO, ID: id.Subject, Name: id.Name()}, s.matchingKeys(id))
}

// matchingKeys returns the sorted keys of the mappings that match id.
func (s *SSO) matchingKeys(id *sso.Identity) (keys []string) {
	for key, r := range s.mappings.rows(s.service.state()) {
		if id.Matches(&r.value) {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	return keys
}

// grant gives caller the grants of those mappings that still exist. It returns the caller even with an
// error, for the audit log.
func (s *SSO) grant(caller access.Caller, keys []string) (access.Caller, error) {
	rows := s.mappings.rows(s.service.state())
	for _, key := range keys {
		caller.Add(rows[key].value.Grant)
	}
	if !caller.May(access.AnyUser, "") {
		return caller, errcode.SSONotMapped.Errorf("%q has no access to this cluster", caller.Name)
	}
	return caller, nil
}

// ssoSession is the content of a session cookie.
type ssoSession struct {
	ID            []byte
	Until         time.Time
	ConfigEtag    uint64
	Subject, Name string
	Mappings      []string // the keys of those that matched at sign-in
}

func (s *ssoSession) Nonce() []byte      { return s.ID }
func (s *ssoSession) Expires() time.Time { return s.Until }

// newFlow returns a flow that ends in the Studio at host, which must be a name of this node.
func (s *SSO) newFlow(host, secret string) (*currentProvider, sso.Flow, error) {
	p, err := s.provider()
	flow := sso.Flow{RedirectURL: "https://" + host + "/studio/", Secret: secret}
	return p, flow, cmp.Or(err, s.service.checkOrigin("https://"+host))
}

// BeginSignIn returns the address at which a browser signs in to the Studio at host, and the secret that it
// must present to CompleteSignIn.
func (s *SSO) BeginSignIn(ctx context.Context, host string) (address, secret string, err error) {
	p, flow, err := s.newFlow(host, rand.Text())
	if err == nil {
		address, err = p.AuthorizationURL(ctx, flow)
	}
	return address, flow.Secret, err
}

// A SignInResponse is what a browser has brought back from the provider.
type SignInResponse struct {
	Source, Host, Secret string
	Query                url.Values
}

// CompleteSignIn returns the value of the session cookie.
func (s *SSO) CompleteSignIn(ctx context.Context, r SignInResponse) (cookie string, caller access.Caller, err error) {
	p, flow, err := s.newFlow(r.Host, r.Secret)
	if err := cmp.Or(err, s.service.loginThrottle.Wait(ctx, r.Source, "")); err != nil {
		return "", caller, err
	}
	id, err := p.Complete(ctx, flow, r.Query)
	if err != nil {
		s.service.loginThrottle.RecordFailure(r.Source, "")
		return "", caller, err
	}
	now := s.service.opts.Now()
	lifetime := cmp.Or(time.Duration(p.Config.SessionMinutes)*time.Minute, min(id.Expires.Sub(now), sso.SessionMax))
	session := &ssoSession{
		ID: []byte(rand.Text()), Until: now.Add(lifetime).UTC(), ConfigEtag: p.etag,
		Subject: id.Subject, Name: id.Name(), Mappings: s.matchingKeys(id),
	}
	if caller, err = s.sessionCaller(session); err != nil {
		return "", caller, err
	}
	sealed, err := s.service.seal(ssoSessionLabel, state.MustMarshal(session))
	if cookie = ssoSessionPrefix + base64.RawURLEncoding.EncodeToString(sealed); len(cookie) > cookieBytesMax {
		return "", caller, fault.Errorf(fault.TooLarge, "%d mappings match, which is too many for a session", len(session.Mappings))
	}
	return cookie, caller, err
}

func (s *SSO) sessionCaller(session *ssoSession) (access.Caller, error) {
	return s.grant(access.Caller{Via: access.ViaSSOSession, ID: session.Subject, Name: session.Name}, session.Mappings)
}

func isSSOSession(cookie string) bool { return strings.HasPrefix(cookie, ssoSessionPrefix) }

// openSession returns nil unless cookie belongs to a session that has not ended.
func (s *SSO) openSession(cookie string) *ssoSession {
	sealed, decodeErr := base64.RawURLEncoding.DecodeString(strings.TrimPrefix(cookie, ssoSessionPrefix))
	text, unsealErr := s.service.unseal(ssoSessionLabel, sealed)
	session, st := new(ssoSession), s.service.state()
	switch {
	case decodeErr != nil, unsealErr != nil, json.Unmarshal(text, session) != nil:
	case !s.service.opts.Now().Before(session.Until), session.ConfigEtag != s.configs.rows(st)[providerRecordName].etag:
	case !s.signOuts.rows(st)[session.Subject].value.contains(session):
		return session
	}
	return nil
}

func (s *SSO) recheckSession(cookie string) (access.Caller, error) {
	if session := s.openSession(cookie); session != nil {
		return s.sessionCaller(session)
	}
	return access.Caller{}, errSessionEnded
}

// signOut also removes the records of some people whose ended sessions have all expired.
func (s *SSO) signOut(ctx context.Context, cookie string) error {
	const changesMax = 8
	session := s.openSession(cookie)
	if session == nil {
		return nil
	}
	rows, now := s.signOuts.rows(s.service.state()), s.service.opts.Now()
	old := rows[session.Subject]
	changes := []state.SecurityChange{s.signOuts.put(session.Subject, old.value.add(session, now)).IfEtag(old.etag)}
	for subject, r := range rows {
		isNeeded := slices.ContainsFunc(r.value.Sessions, func(e endedSession) bool { return e.Expires.After(now) })
		if !isNeeded && subject != session.Subject && len(changes) < changesMax {
			changes = append(changes, s.signOuts.remove(subject).IfEtag(r.etag))
		}
	}
	return s.service.applyChanges(ctx, "", changes...)
}
