package security

import (
	"context"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/server/security/login"
)

var errBearerRefused = errcode.BearerRefused.Errorf("the bearer token is not valid")

// IdentifyBearer authenticates a bearer token that was sent from the peer address source. A
// rejection may be delayed by throttling.
func (s *Service) IdentifyBearer(ctx context.Context, source, text string) (access.Caller, error) {
	if strings.HasPrefix(text, login.KeyPrefix) {
		return access.Caller{}, errcode.KeyAsToken.Errorf("an API key is not a bearer token")
	}
	token, r, err := s.authenticateToken(ctx, source, text, login.Bearer, errBearerRefused)
	if err != nil {
		return access.Caller{}, err
	}
	if !s.opts.Now().Before(token.Expires()) {
		return access.Caller{}, errcode.BearerExpired.Errorf("the bearer token expired at %s", token.Expires().Format(time.RFC3339))
	}
	_, caller, err := s.acceptKey(r, access.ViaKey)
	return caller, err
}

// RecheckKey returns the caller for the key id with its current grant. It is for requests that
// started with a valid bearer token, and may outlive that token.
func (s *Service) RecheckKey(id string) (access.Caller, error) {
	r, ok := s.keys.records.rows(s.state())[id]
	if !ok {
		return access.Caller{}, errKeyRefused
	}
	_, caller, err := s.acceptKey(&r.value, access.ViaKey)
	return caller, err
}

// authenticateToken verifies a token, and returns it with the record of its key. It does not check
// whether the token has expired. For an invalid token, it returns refusalErr.
func (s *Service) authenticateToken(
	ctx context.Context, source, text string, use login.Use, refusalErr error,
) (login.Token, *keyRecord, error) {
	token, ok := login.ParseToken(text)
	if !ok {
		_ = s.failLogin(ctx, source, "", nil)
		return token, nil, refusalErr
	}
	r, err := s.authenticateKey(ctx, source, token.Key(), func(r *keyRecord) bool { return s.verifyToken(r, token, use) })
	if err != nil && fault.Of(err) != fault.Unavailable {
		err = refusalErr // this replaces even a *throttle.BusyError, because the refusal makes clients log in again
	}
	return token, r, err
}

// verifyToken reports whether token was signed with the secret of the key r, and was issued for the
// given use (login.Bearer or login.Session). For dummyKey it does a verification whose result it
// discards, so that the timing does not reveal an unknown key.
func (s *Service) verifyToken(r *keyRecord, token login.Token, use login.Use) bool {
	if r == dummyKey() {
		token.Verify(use, r.Public)
		return false
	}
	key, err := s.unsealKey(r)
	return err == nil && token.Verify(use, key.tokenSecret)
}
