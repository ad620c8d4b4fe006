package security

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/server/security/login"
)

const (
	// sessionLifetime is the duration of a Studio session: one long working day.
	sessionLifetime = 12 * time.Hour
	// signOutsMax limits the signed-out sessions that are listed for one key. Beyond that, the
	// oldest is folded into signOuts.Until, which also ends all older sessions of the key.
	signOutsMax = 64
	// signOutAttemptsMax limits the attempts when concurrent sign-outs for the same key conflict.
	signOutAttemptsMax = 5
)

var errSessionEnded = errcode.SessionEnded.Errorf("the Studio session has ended")

// signOuts records the sessions of one key that were ended before they expired.
type signOuts struct {
	Until    time.Time      // all sessions that expire at or before this time have ended
	Sessions []endedSession // further ended sessions, sorted by expiration
}

type endedSession struct {
	Nonce   []byte
	Expires time.Time
}

// A sessionToken identifies a session.
type sessionToken interface {
	Nonce() []byte
	Expires() time.Time
}

func (so signOuts) contains(t sessionToken) bool {
	return !t.Expires().After(so.Until) ||
		slices.ContainsFunc(so.Sessions, func(e endedSession) bool { return bytes.Equal(e.Nonce, t.Nonce()) })
}

// add returns a copy of the record that includes the session with the token t. It folds expired
// sessions, and the oldest ones beyond signOutsMax, into Until.
func (so signOuts) add(t sessionToken, now time.Time) signOuts {
	so.Sessions = append(slices.Clone(so.Sessions), endedSession{t.Nonce(), t.Expires()})
	slices.SortFunc(so.Sessions, func(a, b endedSession) int { return a.Expires.Compare(b.Expires) })
	for len(so.Sessions) > signOutsMax || len(so.Sessions) > 0 && so.Sessions[0].Expires.Before(now) {
		so.Until, so.Sessions = so.Sessions[0].Expires, so.Sessions[1:]
	}
	return so
}

// SessionCookieName returns the name of the Studio's session cookie. Cookies are not scoped by
// port, so the name includes a hash of the cluster ID to separate clusters on the same host.
func (s *Service) SessionCookieName() string {
	sum := sha256.Sum256([]byte(s.state().ClusterID))
	return "__Host-rookery-" + hex.EncodeToString(sum[:4])
}

// SignIn starts a Studio session for a user who has entered an API key from the peer address
// source. It returns the value of the session cookie.
func (s *Service) SignIn(ctx context.Context, source, text string) (cookie string, caller access.Caller, err error) {
	key, ok := login.ParseKey(strings.TrimSpace(text))
	if !ok {
		return "", caller, s.failLogin(ctx, source, "", errcode.KeyMalformed.Errorf("this is not an API key"))
	}
	public := key.Public()
	secrets, caller, err := s.completeLogin(ctx, source, key.ID, access.ViaSession,
		func(r *keyRecord) bool { return subtle.ConstantTimeCompare(public, r.Public) == 1 })
	if err != nil {
		return "", caller, err
	}
	return login.NewToken(login.Session, key.ID, s.opts.Now().Add(sessionLifetime), secrets.tokenSecret).Text(), caller, nil
}

// IdentifySession authenticates a session cookie that was sent from the peer address source. A
// rejection may be delayed by throttling.
func (s *Service) IdentifySession(ctx context.Context, source, cookie string) (access.Caller, error) {
	if isSSOSession(cookie) {
		return s.sso.recheckSession(cookie)
	}
	token, r, err := s.authenticateToken(ctx, source, cookie, login.Session, errSessionEnded)
	if err != nil {
		return access.Caller{}, err
	}
	return s.acceptSession(token, r)
}

// RecheckSession is like IdentifySession, but never waits and does not count failures.
func (s *Service) RecheckSession(cookie string) (access.Caller, error) {
	if isSSOSession(cookie) {
		return s.sso.recheckSession(cookie)
	}
	token, ok := login.ParseToken(cookie)
	r, exists := s.keys.records.rows(s.state())[token.Key().String()]
	if !ok || !exists || !s.verifyToken(&r.value, token, login.Session) {
		return access.Caller{}, errSessionEnded
	}
	return s.acceptSession(token, &r.value)
}

func (s *Service) acceptSession(token login.Token, r *keyRecord) (access.Caller, error) {
	if !s.opts.Now().Before(token.Expires()) || s.keys.signOuts.rows(s.state())[r.ID].value.contains(token) {
		return access.Caller{}, errSessionEnded
	}
	_, caller, err := s.acceptKey(r, access.ViaSession)
	return caller, err
}

// SignOut ends a session on all nodes, so that any copy of its cookie becomes useless. An invalid
// cookie is not an error.
func (s *Service) SignOut(ctx context.Context, cookie string) (err error) {
	attempt := s.signOutKey
	if isSSOSession(cookie) {
		attempt = s.sso.signOut
	}
	for range signOutAttemptsMax {
		if err = attempt(ctx, cookie); fault.Of(err) != fault.Conflict {
			break
		}
	}
	return err
}

func (s *Service) signOutKey(ctx context.Context, cookie string) error {
	caller, _ := s.RecheckSession(cookie)
	if caller.ID == "" {
		return nil
	}
	token, _ := login.ParseToken(cookie)
	old := s.keys.signOuts.rows(s.state())[caller.ID]
	return s.applyChanges(ctx, "", s.keys.signOuts.put(caller.ID, old.value.add(token, s.opts.Now())).IfEtag(old.etag))
}
