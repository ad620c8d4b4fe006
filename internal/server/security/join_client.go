package security

import (
	"context"
	"crypto/x509"
	"errors"
	"net"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/security/cert"
	"github.com/rookerydb/rookery/internal/server/security/join"
	"github.com/rookerydb/rookery/internal/storage/secret"
)

// checkJoin returns an error if the node is configured to join a cluster but never can: it has no
// valid token, or it has databases or a CA of its own. A node that is already a member passes, even
// if it is the last member left, provided that Cluster.JoinToken is then empty or refers to one of
// the node's CAs.
func (s *Service) checkJoin() error {
	c := s.opts.Config.Cluster
	if c.JoinURL == "" || !s.opts.Cluster.IsSingleNode() || c.JoinToken == "" && s.canSign() {
		return nil
	}
	token, err := s.configuredToken()
	if err != nil {
		return err
	}
	for _, r := range s.authorities.rows(s.state()) {
		if ca, err := x509.ParseCertificate(r.value.Certificate); err == nil && token.MatchesAuthority(ca) {
			return nil
		}
	}
	switch n := s.state().DatabaseCount(); {
	case n > 0:
		return errcode.HasDatabases.Errorf("it is configured to join %s, but has databases (%d)", c.JoinURL, n)
	case s.canSign():
		return errcode.HasOwnAuthority.Errorf("it is configured to join %s, but has its own certificate authority", c.JoinURL)
	}
	return nil
}

func (s *Service) configuredToken() (join.Token, error) {
	if c := s.opts.Config.Cluster; c.JoinToken == "" {
		return join.Token{}, errcode.TokenMissing.Errorf("joining %s needs a token", c.JoinURL)
	}
	return join.ParseToken(s.opts.Config.Cluster.JoinToken)
}

// isAddedToCluster reports whether the node has been added to the cluster that issued its
// certificate, even if that cluster has not sent its state yet.
func (s *Service) isAddedToCluster() bool {
	pair := s.nodeCert.Load()
	if pair == nil || s.opts.Cluster.IsSingleNode() {
		return false
	}
	self, _ := cert.NodeIdentity(pair.Leaf)
	return self.ClusterID == s.state().ClusterID
}

// ensureJoinKey creates a key and a self-signed certificate for a node that is about to join,
// unless the node already has a certificate. The key is durable before the first attempt, because
// the cluster recognizes a retry by the key, and then does not count another use of the token.
func (s *Service) ensureJoinKey() error {
	if s.nodeCert.Load() != nil {
		return nil
	}
	pair, err := cert.NewForJoin(s.opts.Now())
	if err != nil {
		return err
	}
	return s.installNodeCert(pair)
}

// NeedsToJoin reports whether the node is not yet part of any secured cluster.
func (s *Service) NeedsToJoin() bool { return s.opts.Cluster.IsSingleNode() && !s.canSign() }

// Join asks the member at address to admit this node, using the token from the settings. The url is
// this node's own URL. If the node is already a member, it receives a new certificate.
func (s *Service) Join(ctx context.Context, address, url string) error {
	token, err := s.configuredToken()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	conn, err := s.dial(ctx, address, join.Protocol)
	if err != nil {
		return err
	}
	context.AfterFunc(ctx, func() { _ = conn.Close() })
	if err := s.verifyMember(conn, address, token); err != nil {
		join.Refuse(conn, err) // so that the member logs the reason too
		return err
	}
	return s.requestAdmission(ctx, conn, token.Text(), url)
}

// requestAdmission runs the rest of the join exchange with a member that has been verified.
func (s *Service) requestAdmission(ctx context.Context, conn net.Conn, token, url string) error {
	request := join.Request{
		Token: token, Instance: s.opts.Cluster.NodeID(), URL: url, Address: s.opts.Cluster.NodeAddress(), Hosts: s.opts.Hosts,
	}
	var admitted join.Admitted
	if err := roundTrip(conn, request, &admitted); err != nil {
		return err
	}
	if err := s.installCredentials(ctx, admitted); err != nil {
		return err
	}
	if err := roundTrip(conn, join.Ready{}, &join.Joined{}); err != nil {
		return &NotAddedError{Cause: err}
	}
	return nil
}

// NotAddedError reports that a node has received its credentials, but that the leader has not
// confirmed its membership.
type NotAddedError struct{ Cause error }

func (e *NotAddedError) Error() string    { return e.Cause.Error() }
func (e *NotAddedError) Unwrap() error    { return e.Cause }
func (e *NotAddedError) Kind() fault.Kind { return fault.Unavailable }

func roundTrip(conn net.Conn, request, response any) error {
	if err := join.Send(conn, request); err != nil {
		return err
	}
	return join.Receive(conn, response)
}

// verifyMember checks that the peer is a node of the cluster that the token belongs to. The token
// is not sent until this check has passed.
func (s *Service) verifyMember(conn net.Conn, address string, token join.Token) error {
	var hello join.Hello
	if err := join.Receive(conn, &hello); err != nil {
		return err
	}
	roots, err := parseCertificates(hello.Authorities)
	if err != nil {
		return err
	}
	roots = slices.DeleteFunc(roots, func(ca *x509.Certificate) bool { return !token.MatchesAuthority(ca) })
	if skew := s.opts.Now().Sub(hello.Now); len(roots) > 0 && skew.Abs() > clockSkewMax {
		return errcode.ClockSkew.Errorf("the clock of the new node differs from that of %s by %s", address, skew.Round(time.Minute))
	}
	chain := peerChain(conn)
	member, isNode := cert.NodeIdentity(chain[0])
	if !isNode || verifyChain(chain, roots, s.opts.Now()) != nil {
		return errcode.TokenClusterMismatch.Errorf("the join token is not for the cluster at %s", address)
	}
	if ownClusterID := s.state().ClusterID; !s.NeedsToJoin() && member.ClusterID != ownClusterID {
		return errcode.OtherCluster.Errorf("the joining node belongs to cluster %s, and %s to cluster %s", ownClusterID,
			address, member.ClusterID)
	}
	return nil
}

// installCredentials stores the credentials that a member has sent to this joining node: the
// cluster key, the CAs and the node certificate. It stores the node certificate last, so that its
// presence implies that the rest is stored.
func (s *Service) installCredentials(ctx context.Context, admitted join.Admitted) error {
	defer clear(admitted.ClusterKey)
	chain, chainErr := parseCertificates(admitted.Chain)
	authorities, authoritiesErr := parseCertificates(admitted.Authorities)
	if err := errors.Join(chainErr, authoritiesErr); err != nil || len(chain) == 0 || len(admitted.ClusterKey) != secret.KeyBytes {
		return errors.Join(errors.New("the cluster sent incomplete credentials"), err)
	}
	if err := s.filesMu.LockContext(ctx); err != nil {
		return err
	}
	defer s.filesMu.Unlock()
	nodeCert := s.nodeCert.Load()
	if cert.KeyHash(nodeCert.Leaf) != cert.KeyHash(chain[0]) {
		return errors.New("the node's key was renewed in the meantime")
	}
	if err := s.installClusterKey(ctx, (*[secret.KeyBytes]byte)(admitted.ClusterKey)); err != nil {
		return err
	}
	if err := s.saveAuthorities(authorities); err != nil {
		return err
	}
	return s.installNodeCert(&cert.Pair{Key: nodeCert.Key, Leaf: chain[0], Issuers: chain[1:]})
}
