package security

import (
	"context"
	"crypto/x509"
	"errors"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/access"
	"github.com/rookerydb/rookery/internal/server/cert"
	"github.com/rookerydb/rookery/internal/server/mistake"
)

const authorityKind = "authority"

// authority is a certificate authority of the cluster. One signs; the one before it is trusted until it is retired.
type authority struct {
	Certificate []byte   // DER
	Sealed      []byte   `json:",omitempty"` // certificate and key as PEM; only of the one that signs
	Chain       [][]byte `json:",omitempty"` // its key signed by its predecessor, that one's by the one before, and so on
	Retired     bool     `json:",omitempty"`
}

// signing returns the record of the authority that issues certificates. There is none on a node that is joining, or was removed.
func (s *Service) signing(now *state.State) (name string, r row[authority], ok bool) {
	for name, r := range s.authorities.in(now) {
		if r.value.Sealed != nil {
			return name, r, true
		}
	}
	return "", r, false
}

// HasAuthority tells whether the nodes of a cluster identify each other by certificates.
func HasAuthority(now *state.State) bool { return now.Security(authorityKind) != nil }

// canSign tells whether one of the cluster's authorities issues certificates.
func (s *Service) canSign() bool {
	_, _, ok := s.signing(s.state())
	return ok
}

func errNoAuthority() error {
	return mistake.NotAMember.Errorf("the node is not in a secured cluster")
}

// signer returns the authority that issues certificates. Its Issuers are the chain that leads to its predecessors.
func (s *Service) signer() (*cert.Pair, error) {
	name, r, ok := s.signing(s.state())
	if !ok {
		return nil, errNoAuthority()
	}
	text, err := s.unseal("authority "+name, r.value.Sealed)
	if err != nil {
		return nil, err
	}
	defer clear(text)
	ca, err := cert.ParsePair(text, "", "the cluster's authority")
	if err == nil {
		ca.Issuers, err = parseAll(r.value.Chain)
	}
	return ca, err
}

// putSigner returns the change that makes ca the authority that signs.
func (s *Service) putSigner(ca *cert.Pair, chain [][]byte) (state.SecurityChange, error) {
	text, err := ca.PEM()
	if err != nil {
		return state.SecurityChange{}, err
	}
	defer clear(text)
	name := cert.KeyHash(ca.Leaf)
	sealed, err := s.seal("authority "+name, text)
	return s.authorities.put(name, authority{Certificate: ca.Leaf.Raw, Sealed: sealed, Chain: chain}), err
}

// bootstrap creates the cluster key, the authority and the first administrator. The files come first: after a crash before the decision, the next start replaces them.
func (s *Service) bootstrap(ctx context.Context) error {
	if _, err := s.o.Disk.Stat(s.File(nodeFile)); err == nil && s.o.Config.RunInMemory {
		return errors.New("it runs in memory, and would overwrite the certificates of another node: choose another DataDir")
	}
	if err := s.newClusterKey(ctx); err != nil {
		return err
	}
	ca, err := cert.NewAuthority(s.o.Now())
	if err != nil {
		return err
	}
	signs, err := s.putSigner(ca, nil)
	if err != nil {
		return err
	}
	if s.needsNoAdmin() {
		return s.propose(ctx, "", signs)
	}
	admin, err := s.writeAdmin(ca)
	if err != nil {
		return err
	}
	s.founded = true
	return s.propose(ctx, "", signs, s.clients.put(cert.Fingerprint(admin.Leaf), newClient("admin", admin.Leaf, access.Grant{Clearance: access.ClusterAdmin})))
}

// writeAdmin issues a certificate for an administrator, and writes it where a person can pick it up.
func (s *Service) writeAdmin(ca *cert.Pair) (*cert.Pair, error) {
	key, err := cert.NewClientKey()
	if err != nil {
		return nil, err
	}
	admin, err := ca.IssueClient("admin", key, s.o.Now(), s.o.Now().Add(cert.ClientLifetime))
	if err != nil {
		return nil, err
	}
	pem, err1 := admin.PEM()
	pfx, err2 := admin.PFX("")
	if err := errors.Join(err1, err2, s.o.Disk.MkdirAll(s.File(""))); err != nil {
		return nil, err
	}
	for name, data := range map[string][]byte{AdminPEMFile: pem, AdminPFXFile: pfx, AuthoritiesFile: cert.PEM(ca.Leaf)} {
		if err := vfs.WriteFileDurable(s.o.Disk, s.File(name), data); err != nil {
			return nil, err
		}
	}
	s.o.Logger.Warn("created a certificate with full access: move its files to a safe place", "pfx", s.File(AdminPFXFile), "pem", s.File(AdminPEMFile))
	return admin, nil
}

func parseAll(list [][]byte) (all []*x509.Certificate, err error) {
	all = make([]*x509.Certificate, len(list))
	for i, der := range list {
		if all[i], err = x509.ParseCertificate(der); err != nil {
			return nil, err
		}
	}
	return all, nil
}

func rawAll(list []*x509.Certificate) (all [][]byte) {
	for _, c := range list {
		all = append(all, c.Raw)
	}
	return all
}
