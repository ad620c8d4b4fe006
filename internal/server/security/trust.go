package security

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"io/fs"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/security/cert"
)

// trustStore holds the CAs that are trusted for node certificates. It is rebuilt when the table of
// CAs (source) or this node's certificate (nodeCert) changes.
type trustStore struct {
	source      *state.SecurityTable
	nodeCert    *cert.Pair
	authorities []*x509.Certificate
	// fingerprints of verified certificates; cached because connections are rechecked every second
	verified sync.Map
}

// currentTrust returns the CAs that are not retired. A node that has just joined may have a
// certificate from a CA that its state does not contain yet. Such a node trusts the CAs that it
// received when it joined.
func (s *Service) currentTrust() *trustStore {
	st := s.state()
	store := &trustStore{source: st.Security(s.authorities.kind), nodeCert: s.nodeCert.Load()}
	if last := s.trust.Load(); last != nil && last.source == store.source && last.nodeCert == store.nodeCert {
		return last
	}
	if _, known := s.findIssuer(st, store.nodeCert.Leaf); known {
		rows := s.authorities.rows(st)
		for _, name := range slices.Sorted(maps.Keys(rows)) {
			if c, err := x509.ParseCertificate(rows[name].value.Certificate); err == nil && !rows[name].value.Retired {
				store.authorities = append(store.authorities, c)
			}
		}
	} else if saved := s.savedAuthorities.Load(); saved != nil {
		store.authorities = *saved
	}
	s.trust.Store(store)
	return store
}

// findIssuer returns the record name of the cluster's CA that signed leaf, whether or not that CA
// is retired.
func (s *Service) findIssuer(st *state.State, leaf *x509.Certificate) (name string, known bool) {
	for name, r := range s.authorities.rows(st) {
		if ca, err := x509.ParseCertificate(r.value.Certificate); err == nil &&
			bytes.Equal(ca.RawSubject, leaf.RawIssuer) && leaf.CheckSignatureFrom(ca) == nil {
			return name, true
		}
	}
	return "", false
}

// verifyNode verifies that chain belongs to a node of this cluster, and returns that node. Errors
// are of type *errcode.Error.
func (s *Service) verifyNode(chain []*x509.Certificate) (cert.Node, error) {
	if len(chain) == 0 {
		return cert.Node{}, errcode.NotANode.Errorf("the other node has no certificate")
	}
	store, leaf, now := s.currentTrust(), chain[0], s.opts.Now()
	self, selfIsNode := cert.NodeIdentity(store.nodeCert.Leaf)
	peer, peerIsNode := cert.NodeIdentity(leaf)
	switch {
	case !selfIsNode:
		return peer, errNoAuthority()
	case !peerIsNode && leaf.Subject.CommonName == cert.JoiningName:
		return peer, errcode.NodeNotJoined.Errorf("the node at a member's address has not joined the cluster")
	case !peerIsNode:
		return peer, errcode.NotANode.Errorf("certificate %.64q is not a node certificate", leaf.Subject.CommonName)
	case peer.ClusterID != self.ClusterID:
		return peer, errcode.OtherCluster.Errorf("one node belongs to cluster %.36s, and the other to cluster %s", peer.ClusterID, self.ClusterID)
	case now.Before(leaf.NotBefore) || now.After(leaf.NotAfter):
		return peer, errcode.NodeCertificateExpired.Errorf("the certificate of node %.36s is only valid from %s to %s", peer.Instance,
			leaf.NotBefore.Format(time.RFC3339), leaf.NotAfter.Format(time.RFC3339))
	}
	if _, ok := store.verified.Load(cert.Fingerprint(leaf)); ok {
		return peer, nil
	}
	if err := verifyChain(chain, store.authorities, now); err != nil {
		if _, known := s.findIssuer(s.state(), leaf); known {
			return peer, errcode.NodeAuthorityRetired.Errorf("the certificate of node %.36s is signed by a retired CA", peer.Instance)
		}
		return peer, errcode.NotANode.Errorf("the certificate of node %.36s is not signed by this cluster (%v)", peer.Instance, err)
	}
	store.verified.Store(cert.Fingerprint(leaf), true)
	return peer, nil
}

// verifyChain checks that chain is a server certificate that chains to one of roots. It ignores
// host names, because the addresses of nodes change.
func verifyChain(chain, roots []*x509.Certificate, now time.Time) error {
	_, err := chain[0].Verify(x509.VerifyOptions{Roots: newCertPool(roots), Intermediates: newCertPool(chain[1:]), CurrentTime: now})
	return err
}

func newCertPool(list []*x509.Certificate) *x509.CertPool {
	pool := x509.NewCertPool()
	for _, c := range list {
		pool.AddCert(c)
	}
	return pool
}

// loadSavedAuthorities reads the CAs that this node last trusted from AuthoritiesFile.
func (s *Service) loadSavedAuthorities() error {
	text, err := vfs.ReadFile(s.opts.FS, s.FilePath(AuthoritiesFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	var all []*x509.Certificate
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if c, err := x509.ParseCertificate(block.Bytes); err == nil {
			all = append(all, c)
		}
	}
	s.savedAuthorities.Store(&all)
	return nil
}

// saveAuthorities writes authorities to AuthoritiesFile, unless the file is up to date.
func (s *Service) saveAuthorities(authorities []*x509.Certificate) error {
	if slices.EqualFunc(*s.savedAuthorities.Load(), authorities, (*x509.Certificate).Equal) {
		return nil
	}
	if err := vfs.WriteFileDurable(s.opts.FS, s.FilePath(AuthoritiesFile), cert.PEM(authorities...)); err != nil {
		return err
	}
	s.savedAuthorities.Store(&authorities)
	return nil
}
