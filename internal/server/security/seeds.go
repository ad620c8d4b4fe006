package security

import (
	"context"
	"crypto/hmac"
	"errors"
	"net"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/security/audit"
	"github.com/rookerydb/rookery/internal/server/security/cert"
	"github.com/rookerydb/rookery/internal/server/security/join"
	"github.com/rookerydb/rookery/internal/server/seed"
)

// loadClusterSecret reads the file in the setting Cluster.SecretFile, if there is one.
func (s *Service) loadClusterSecret(context.Context) error {
	file := s.opts.Config.Cluster.SecretFile
	if file == "" {
		return nil
	}
	switch info, err := s.opts.HostFS.Stat(file); {
	case err != nil:
		return errcode.BadClusterSecret.Errorf("cannot read Cluster.SecretFile (%v)", err)
	case info.Shared:
		return errcode.FilePermissions.Errorf("other users can read %s", file)
	case info.SizeBytes == 0 || info.SizeBytes > seed.SecretBytesMax:
		return errcode.BadClusterSecret.Errorf("%s must be a file of %d to %d bytes", file, seed.SecretBytesMin, seed.SecretBytesMax)
	}
	data, err := vfs.ReadFile(s.opts.HostFS, file)
	if err != nil {
		return errcode.BadClusterSecret.Errorf("cannot read Cluster.SecretFile (%v)", err)
	}
	defer clear(data)
	s.clusterSecret, err = seed.ParseSecret(data, file)
	return err
}

// prepareForSeeds prepares a node without a CA to join or found the cluster of its seeds.
func (s *Service) prepareForSeeds() error {
	if n := s.state().DatabaseCount(); n > 0 {
		return errcode.HasDatabases.Errorf("it has Cluster.Seeds and unsecured databases (%d); "+
			"to let the other seeds join it, start it once with --secure and without seeds", n)
	}
	return s.ensureJoinKey()
}

// SeedStatus returns the status that this node reports to nodes that know the cluster secret.
func (s *Service) SeedStatus() seed.Status {
	st := s.state()
	status := seed.Status{
		Instance:     s.opts.Cluster.NodeID(),
		Seeds:        s.opts.Config.Cluster.Seeds,
		Address:      s.opts.Cluster.NodeAddress(),
		Tag:          s.opts.Cluster.Tag(),
		Nodes:        len(st.Nodes),
		HasDatabases: st.DatabaseCount() > 0,
		Recoveries:   st.Recoveries,
	}
	self, hasNodeCert := cert.NodeIdentity(s.nodeCert.Load().Leaf)
	switch {
	case hasNodeCert && HasAuthority(st) && s.canSign():
		status.State, status.ClusterID = seed.Member, self.ClusterID
	case hasNodeCert:
		status.State, status.ClusterID = seed.Enrolled, self.ClusterID
	case s.NeedsToJoin():
		status.State = seed.Empty
	default: // FoundCluster has created the CA, but not yet the node's certificate.
		status.State, status.ClusterID = seed.Enrolled, s.state().ClusterID
	}
	return status
}

// SeedConflict compares self, a result of SeedStatus, with the nodes that have proved the cluster secret.
func (s *Service) SeedConflict(self seed.Status) seed.Conflict {
	return s.seedPeers.Conflict(self, s.opts.Now())
}

// AwaitsSecondNode reports whether this node has several seeds, and is alone in an unused cluster.
// It must not accept data yet, because no other seed knows that the cluster exists.
func (s *Service) AwaitsSecondNode() bool {
	st := s.state()
	return len(s.opts.Config.Cluster.Seeds) > 1 &&
		len(st.Nodes) == 1 && len(st.Removed) == 0 && len(st.Recoveries) == 0 && st.DatabaseCount() == 0
}

// FoundCluster makes this empty node the first member of a new secured cluster.
//
// After an error, the node must restart before it tries again. The CA may still be committed, and a
// second attempt would overwrite the cluster key that encrypts it.
func (s *Service) FoundCluster(ctx context.Context) error {
	if err := s.filesMu.LockContext(ctx); err != nil {
		return err
	}
	err := s.bootstrap(ctx)
	s.filesMu.Unlock()
	if err != nil {
		return err
	}
	return s.renewNodeCert()
}

// FetchSeedStatus returns the status of the seed at address.
func (s *Service) FetchSeedStatus(ctx context.Context, address string) (seed.Status, error) {
	ctx, cancel := context.WithTimeout(ctx, seedStatusTimeout)
	defer cancel()
	_, status, err := s.dialSeed(ctx, address)
	return status, err
}

// JoinSeed is like Join, but authenticates both nodes with the cluster secret.
func (s *Service) JoinSeed(ctx context.Context, address, url string) error {
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	conn, status, err := s.dialSeed(ctx, address)
	if err != nil {
		return err
	}
	if own := s.state().ClusterID; !s.NeedsToJoin() && status.ClusterID != own {
		return errcode.OtherCluster.Errorf("the joining node belongs to cluster %s, and %s to cluster %s", own, address, status.ClusterID)
	}
	// Joining would set this node's databases aside, which only an operator may decide.
	if !s.NeedsToJoin() && s.SeedStatus().MissedRecovery(status) {
		return fault.Errorf(fault.Unavailable, "the cluster of %s was recovered without this node", address)
	}
	return s.requestAdmission(ctx, conn, "", url)
}

// dialSeed connects to a seed, and exchanges proofs of the cluster secret. The connection is closed
// when ctx ends.
func (s *Service) dialSeed(ctx context.Context, address string) (net.Conn, seed.Status, error) {
	conn, err := s.dial(ctx, address, seed.Protocol)
	if err != nil {
		return nil, seed.Status{}, err
	}
	context.AfterFunc(ctx, func() { _ = conn.Close() })
	clientProof, serverProof, err := s.clusterSecret.Proofs(conn.(nodeConn).ConnectionState())
	if err != nil {
		return nil, seed.Status{}, err
	}
	request := seed.Request{Proof: clientProof, Status: s.SeedStatus()}
	request.Status.Seeds = nil
	var response seed.Response
	if err := roundTrip(conn, request, &response); err != nil {
		return nil, seed.Status{}, err
	}
	if !hmac.Equal(response.Proof, serverProof) {
		return nil, seed.Status{}, errcode.ClusterSecretMismatch.Errorf("%s does not know the cluster secret", address)
	}
	s.seedPeers.Record(response.Status, s.opts.Now())
	if skew := s.opts.Now().Sub(response.Now); skew.Abs() > clockSkewMax {
		return nil, seed.Status{}, errcode.ClockSkew.Errorf("the clocks of this node and %s differ by %s", address, skew.Round(time.Minute))
	}
	return conn, response.Status, nil
}

// admitBySecret is admitNode for seed.Protocol. It returns io.EOF if the peer only wanted this node's
// status.
func (s *Service) admitBySecret(ctx context.Context, conn net.Conn, hooks JoinHooks, entry *audit.Entry) (node cluster.NewNode, err error) {
	request, err := s.receiveSeedRequest(conn)
	if err != nil {
		return node, err
	}
	chain := peerChain(conn)
	if len(chain) == 0 {
		return node, errcode.NotANode.Errorf("the new node has no certificate")
	}
	if err := s.barrier(ctx); err != nil { // the CA may have just been replaced
		return node, err
	}
	if !s.canSign() {
		return node, errNoAuthority()
	}
	if err := s.checkReachable(ctx, conn, request.Address, cert.KeyHash(chain[0])); err != nil {
		return node, err
	}
	return s.enroll(ctx, conn, hooks, enrollment{request: request, entry: *entry})
}

// receiveSeedRequest checks the peer's proof of the cluster secret, sends this node's proof and
// status, and reads the request to join. A peer without the secret is sent nothing.
func (s *Service) receiveSeedRequest(conn net.Conn) (request join.Request, err error) {
	var first seed.Request
	if err := errors.Join(conn.SetReadDeadline(time.Now().Add(preAuthTimeout)), join.Receive(conn, &first)); err != nil {
		return request, err
	}
	if s.clusterSecret == nil {
		return request, errcode.ClusterSecretMismatch.Errorf("the seed has no Cluster.SecretFile")
	}
	clientProof, serverProof, err := s.clusterSecret.Proofs(conn.(nodeConn).ConnectionState())
	if err != nil {
		return request, err
	}
	if !hmac.Equal(first.Proof, clientProof) {
		return request, errcode.ClusterSecretMismatch.Errorf("the two nodes have different cluster secrets")
	}
	s.seedPeers.Record(first.Status, s.opts.Now())
	response := seed.Response{Proof: serverProof, Status: s.SeedStatus(), Now: s.opts.Now()}
	if err := roundTrip(conn, response, &request); err != nil {
		return request, err
	}
	return request, conn.SetReadDeadline(time.Time{})
}
