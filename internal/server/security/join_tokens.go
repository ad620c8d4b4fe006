package security

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/security/join"
)

// tokenIDLength is the length of the hash prefix that serves as a token's ID.
const tokenIDLength = 12

// JoinToken is the cluster's record of a join token. It does not contain the secret.
type JoinToken struct {
	ID, Name, CreatedBy string
	// Watcher gives the nodes that join with the token the role state.Watcher, so that they never
	// vote.
	Watcher  bool `json:",omitempty"`
	NotAfter time.Time
	MaxUses  int      `json:",omitempty"` // 0 means no limit other than tokenUsesMax
	UsedBy   []string `json:",omitempty"` // key hashes of the nodes that have used the token
}

// NewJoinToken creates a token with the name, role and use limit of t. The token's secret text is
// only returned here, and never stored.
func (s *Service) NewJoinToken(ctx context.Context, t JoinToken, validFor time.Duration) (JoinToken, string, error) {
	switch {
	case utf8.RuneCountInString(t.Name) > nameLengthMax || strings.ContainsFunc(t.Name, unicode.IsControl):
		return t, "", fault.Errorf(fault.Invalid,
			"the name of a join token must have at most %d printable characters",
			nameLengthMax)
	case validFor < time.Second || validFor > joinTokenLifetimeMax:
		return t, "", fault.Errorf(fault.Invalid, "the lifetime of a join token must be between one second and one year")
	case t.MaxUses < 0 || t.MaxUses > tokenUsesMax:
		return t, "", fault.Errorf(fault.Invalid, "the use limit of a join token must be between 1 and %d", tokenUsesMax)
	}
	_, signer, ok := s.signingRecord(s.state())
	if !ok {
		return t, "", errNoAuthority()
	}
	ca, err := x509.ParseCertificate(signer.value.Certificate)
	if err != nil {
		return t, "", err
	}
	token, now := join.NewToken(ca), s.opts.Now()
	t.ID, t.NotAfter = token.Hash()[:tokenIDLength], now.Add(validFor).UTC()
	changes := s.tokenRemovals(func(old JoinToken) bool { return now.Sub(old.NotAfter) > expiredTokenRetention })
	return t, token.Text(), s.applyChanges(ctx, "", append(changes, s.joinTokens.put(token.Hash(), t))...)
}

// JoinCommand returns the shell command that starts a node and joins it to the node at url.
func JoinCommand(url, token string) string {
	if strings.Contains(url, "[") { // shells would treat the brackets of an IPv6 address as a glob pattern
		url = "'" + url + "'"
	}
	return "rookery serve --join " + url + " --token " + token
}

// JoinTokens returns the tokens that have not expired, latest expiration first.
func (s *Service) JoinTokens() (list []JoinToken) {
	for _, r := range s.joinTokens.rows(s.state()) {
		if s.opts.Now().Before(r.value.NotAfter) {
			list = append(list, r.value)
		}
	}
	slices.SortFunc(list, func(a, b JoinToken) int { return cmp.Or(b.NotAfter.Compare(a.NotAfter), cmp.Compare(a.ID, b.ID)) })
	return list
}

// RevokeJoinToken deletes a token. Nodes that have already joined with it remain members.
func (s *Service) RevokeJoinToken(ctx context.Context, id string) error {
	if err := s.barrier(ctx); err != nil {
		return err
	}
	changes := s.tokenRemovals(func(t JoinToken) bool { return t.ID == id })
	if len(changes) == 0 {
		return fault.Errorf(fault.Invalid, "no join token has the ID %.16q", id)
	}
	return s.applyChanges(ctx, "", changes...)
}

// tokenRemovals returns the changes that remove the join tokens for which match returns true.
func (s *Service) tokenRemovals(match func(JoinToken) bool) (changes []state.SecurityChange) {
	for hash, r := range s.joinTokens.rows(s.state()) {
		if match(r.value) {
			changes = append(changes, s.joinTokens.remove(hash))
		}
	}
	return changes
}

// joinCandidate is a node that presents a join token. instance is its node ID, and keyHash
// identifies the key of the certificate that it presented.
type joinCandidate struct {
	token             join.Token
	instance, keyHash string
}

// checkToken returns the record of the candidate's token, or an error if the token does not admit
// the candidate. The result isRetry reports that the use is already counted, because the node has
// used the token before and has not been removed since.
func (s *Service) checkToken(candidate joinCandidate) (r row[JoinToken], isRetry bool, err error) {
	st := s.state()
	r, ok := s.joinTokens.rows(st)[candidate.token.Hash()]
	t := &r.value
	isRetry = slices.Contains(t.UsedBy, candidate.keyHash) &&
		!slices.ContainsFunc(st.Removed, func(n state.Node) bool { return n.Instance == candidate.instance })
	switch {
	case !ok:
		err = errcode.TokenUnknown.Errorf("the cluster does not know this join token")
	case !s.opts.Now().Before(t.NotAfter):
		err = errcode.TokenExpired.Errorf("join token %s expired at %s", t.ID, t.NotAfter.Format(time.RFC3339))
	case !isRetry && len(t.UsedBy) >= cmp.Or(t.MaxUses, tokenUsesMax):
		err = errcode.TokenUsedUp.Errorf("join token %s was used %d of %[2]d times", t.ID, len(t.UsedBy))
	}
	return r, isRetry, err
}

// useToken records a use of the candidate's token. The change is conditional on the record's etag,
// so only one of several competing nodes gets the last use.
func (s *Service) useToken(ctx context.Context, candidate joinCandidate) (JoinToken, error) {
	for {
		r, isRetry, err := s.checkToken(candidate)
		if err != nil || isRetry {
			return r.value, err
		}
		r.value.UsedBy = append(slices.Clip(r.value.UsedBy), candidate.keyHash)
		err = s.applyChanges(ctx, "", s.joinTokens.put(candidate.token.Hash(), r.value).IfEtag(r.etag))
		if _, conflict := errors.AsType[*state.SecurityConflictError](err); !conflict {
			return r.value, err
		}
		if err := s.barrier(ctx); err != nil {
			return r.value, err
		}
	}
}

// barrier waits until this node has applied all changes that were committed before the call.
func (s *Service) barrier(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, s.opts.Config.Cluster.OperationTimeout)
	defer cancel()
	return s.opts.Cluster.Barrier(ctx)
}
