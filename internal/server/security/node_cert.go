package security

import (
	"context"
	"crypto"
	"crypto/x509"
	"errors"
	"io/fs"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/security/cert"
)

func (s *Service) loadNodeCert() error {
	pair, err := readPair(s.opts.FS, s.FilePath(nodeFile), "")
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	s.nodeCert.Store(pair)
	return err
}

// readPair reads a certificate and its private key from a file. It rejects a file that other users
// can read.
func readPair(disk vfs.FS, name, password string) (*cert.Pair, error) {
	info, err := disk.Stat(name)
	if err != nil {
		return nil, err
	}
	if info.Shared {
		return nil, errcode.FilePermissions.Errorf("other users can read %s", name)
	}
	data, err := vfs.ReadFile(disk, name)
	if err != nil {
		return nil, err
	}
	return cert.ParsePair(data, password, name)
}

// admission is the record that a node publishes about its certificate. The record is kept after the
// node is removed from the cluster, and then serves to revoke the certificate.
type admission struct {
	RaftID uint64
	// Authority is the key hash of the CA that issued the certificate.
	Authority string
	NotAfter  time.Time
}

// admissionName returns the name of a node's admission record. cert.Node.Admission is a random
// string that is chosen for each join and kept by renewals, so a node that joins again after its
// removal gets a new record, and its old certificates stay revoked.
func admissionName(n cert.Node) string { return n.Instance + "/" + n.Admission }

// maintainNodeCert renews the node's certificate when it is due, and performs this node's part of a
// CA rotation, until ctx is canceled.
func (s *Service) maintainNodeCert(ctx context.Context) {
	ticker := time.NewTicker(renewCheckInterval)
	defer ticker.Stop()
	var warnedAt time.Time
	for lastLogged := ""; ; {
		seen := s.state()
		if now := s.opts.Now(); now.Sub(warnedAt) >= authorityWarnInterval && s.warnIfAuthorityExpiring() {
			warnedAt = now
		}
		if err := s.renewNodeCert(); err != nil {
			s.opts.Logger.Warn("failed to renew node certificate", "expires", s.nodeCert.Load().Leaf.NotAfter, "err", err)
		}
		err := errors.Join(s.recordAdmission(ctx), s.finishRotation(ctx))
		if err != nil && ctx.Err() == nil && err.Error() != lastLogged {
			lastLogged = err.Error()
			s.opts.Logger.Info("failed to record node certificate or finish CA rotation; retrying", "err", err)
		}
		wait := ticker.C
		// Check more often after an error or during a rotation. The leader finishes a rotation, and
		// this node can become the leader without a change of the cluster state.
		if err != nil || s.isRotating() {
			wait = time.After(recheckInterval)
		}
		if !s.waitForChange(ctx, seen, wait) {
			return
		}
	}
}

// waitForChange waits until the members, CAs or admissions differ from seen, or until timeout
// fires. It returns false if ctx is canceled.
func (s *Service) waitForChange(ctx context.Context, seen *state.State, timeout <-chan time.Time) bool {
	for {
		st, changed := s.opts.Cluster.Changed()
		differs := func(kind string) bool { return st.Security(kind) != seen.Security(kind) }
		if st.TopologyEtag != seen.TopologyEtag || differs(s.authorities.kind) || differs(s.admissions.kind) {
			return ctx.Err() == nil
		}
		select {
		case <-changed:
		case <-timeout:
			return true
		case <-ctx.Done():
			return false
		}
	}
}

// renewNodeCert gives the node a new key and certificate, unless its current certificate is still
// adequate. New connections use the new certificate immediately. In both cases it brings
// AuthoritiesFile up to date. It does nothing while the cluster has no signing CA.
func (s *Service) renewNodeCert() error {
	s.filesMu.Lock()
	defer s.filesMu.Unlock()
	if !s.canSign() {
		return nil
	}
	self := cert.Node{ClusterID: s.state().ClusterID, Instance: s.opts.Cluster.NodeID(), Hosts: s.opts.Hosts}
	if pair := s.nodeCert.Load(); pair != nil {
		if previous, _ := cert.NodeIdentity(pair.Leaf); previous.ClusterID == self.ClusterID && previous.Instance == self.Instance {
			if self.Admission = previous.Admission; !s.needsRenewal(pair) {
				return s.saveAuthorities(s.currentTrust().authorities)
			}
		}
	}
	key, err := cert.NewKey()
	if err != nil {
		return err
	}
	chain, err := s.issueNode(self, key.Public())
	if err != nil {
		return err
	}
	if err := s.installNodeCert(&cert.Pair{Key: key, Leaf: chain[0], Issuers: chain[1:]}); err != nil {
		return err
	}
	s.opts.Logger.Info("node certificate issued", "hosts", s.opts.Hosts, "expires", chain[0].NotAfter)
	return s.saveAuthorities(s.currentTrust().authorities)
}

// needsRenewal reports whether the node's certificate must be replaced: it is not valid now, is not
// from the signing CA, is due for renewal, or lacks one of the node's hosts. A certificate from a
// CA that is not yet in the local state is kept as long as it is valid, unless the node is alone.
func (s *Service) needsRenewal(pair *cert.Pair) bool {
	now, st, leaf := s.opts.Now(), s.state(), pair.Leaf
	if now.Before(leaf.NotBefore) || now.After(leaf.NotAfter) {
		return true
	}
	signerName, _, _ := s.signingRecord(st)
	issuerName, known := s.findIssuer(st, leaf)
	if !known {
		return s.opts.Cluster.IsSingleNode() // a node that is alone will never learn of that CA
	}
	isMissingHost := func(host string) bool { return leaf.VerifyHostname(host) != nil }
	return issuerName != signerName || now.After(cert.RenewAt(leaf)) || slices.ContainsFunc(s.opts.Hosts, isMissingHost)
}

// issueNode issues a node certificate, and returns it followed by its chain.
func (s *Service) issueNode(n cert.Node, key crypto.PublicKey) ([]*x509.Certificate, error) {
	ca, err := s.signer()
	if err != nil {
		return nil, err
	}
	leaf, err := ca.IssueNode(n, key, s.opts.Now())
	return append([]*x509.Certificate{leaf}, ca.Issuers...), err
}

// installNodeCert durably saves pair as the node's certificate, and starts using it.
func (s *Service) installNodeCert(pair *cert.Pair) error {
	text, err := pair.PEM()
	if err != nil {
		return err
	}
	if err := s.opts.FS.MkdirAll(s.FilePath("")); err != nil {
		return err
	}
	if err := vfs.WriteFileDurable(s.opts.FS, s.FilePath(nodeFile), text); err != nil {
		return err
	}
	s.nodeCert.Store(pair)
	return nil
}

// recordAdmission publishes this node's current certificate in the cluster state, unless it is
// already recorded. It does nothing if the local state does not list this node, or lacks the CA
// that issued the certificate.
func (s *Service) recordAdmission(ctx context.Context) error {
	st, leaf := s.state(), s.nodeCert.Load().Leaf
	self, _ := cert.NodeIdentity(leaf)
	issuer, known := s.findIssuer(st, leaf)
	want := admission{RaftID: s.opts.Cluster.RaftID(), Authority: issuer, NotAfter: leaf.NotAfter}
	recorded := s.admissions.rows(st)[admissionName(self)].value
	if _, isMember := st.NodeByID(want.RaftID); !known || !isMember ||
		recorded.RaftID == want.RaftID && recorded.Authority == issuer && recorded.NotAfter.Equal(want.NotAfter) {
		return nil
	}
	return s.applyChanges(ctx, "", s.admissions.put(admissionName(self), want))
}
