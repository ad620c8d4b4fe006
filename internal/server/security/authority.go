package security

import (
	"context"
	"crypto/x509"
	"errors"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/server/security/cert"
)

// authorityKind is the name of the table of CAs in the cluster state.
const authorityKind = "authority"

// authority is the stored record of one of the cluster's certificate authorities (CAs). Exactly one
// CA signs certificates. Its predecessor remains trusted until it is retired.
type authority struct {
	Certificate []byte // DER
	// encrypted PEM of the certificate and key; set only for the signing CA
	Sealed []byte `json:",omitempty"`
	// Chain holds cross-signed certificates: this CA's certificate signed by its predecessor, the
	// predecessor's certificate signed by the CA before it, and so on. They let a client that
	// trusts only an earlier CA verify the nodes.
	Chain   [][]byte `json:",omitempty"`
	Retired bool     `json:",omitempty"`
}

// signingRecord returns the record of the CA that issues certificates. ok is false on a node that
// is joining or was removed.
func (s *Service) signingRecord(st *state.State) (name string, r row[authority], ok bool) {
	for name, r := range s.authorities.rows(st) {
		if r.value.Sealed != nil {
			return name, r, true
		}
	}
	return "", r, false
}

// HasAuthority reports whether the cluster has a CA, which means that its nodes authenticate each
// other with certificates.
func HasAuthority(st *state.State) bool { return st.Security(authorityKind) != nil }

// canSign reports whether the cluster has a CA that issues certificates. Callers also use it to
// test whether this node is part of a secured cluster: it is false on a node that is joining or was
// removed.
func (s *Service) canSign() bool {
	_, _, ok := s.signingRecord(s.state())
	return ok
}

func errNoAuthority() error {
	return errcode.NotAMember.Errorf("the node is not in a secured cluster")
}

// signer returns the certificate and key of the signing CA. Its Issuers are the cross-signed chain
// to its predecessors.
func (s *Service) signer() (*cert.Pair, error) {
	name, r, ok := s.signingRecord(s.state())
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
		ca.Issuers, err = parseCertificates(r.value.Chain)
	}
	return ca, err
}

// putSigner returns the change that stores ca as the signing CA.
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

// bootstrap creates the cluster key, the CA and, unless canSkipAdmin, the first administrator. It
// writes the files before it proposes the change to the cluster state. If the node crashes in
// between, the next start replaces the files.
func (s *Service) bootstrap(ctx context.Context) error {
	if _, err := s.opts.HostFS.Stat(s.FilePath(nodeFile)); err == nil && s.opts.Config.RunInMemory {
		return errors.New("it runs in memory, and would overwrite the certificates of another node: choose another DataDir")
	}
	if err := s.newClusterKey(ctx); err != nil {
		return err
	}
	ca, err := cert.NewAuthority(s.opts.Now())
	if err != nil {
		return err
	}
	signerChange, err := s.putSigner(ca, nil)
	if err != nil {
		return err
	}
	if s.canSkipAdmin() {
		return s.propose(ctx, "", signerChange)
	}
	admin, err := s.writeAdminCert(ca)
	if err != nil {
		return err
	}
	return s.propose(ctx, "", signerChange,
		s.clients.put(cert.Fingerprint(admin.Leaf), newClient("admin", admin.Leaf, access.Grant{Clearance: access.ClusterAdmin})))
}

// writeAdminCert issues an administrator certificate, and writes it to files for the operator to
// collect.
func (s *Service) writeAdminCert(ca *cert.Pair) (*cert.Pair, error) {
	key, err := cert.NewClientKey()
	if err != nil {
		return nil, err
	}
	admin, err := ca.IssueClient("admin", key, s.opts.Now(), s.opts.Now().Add(cert.ClientLifetime))
	if err != nil {
		return nil, err
	}
	pem, pemErr := admin.PEM()
	pfx, pfxErr := admin.PFX("")
	if err := errors.Join(pemErr, pfxErr, s.opts.HostFS.MkdirAll(s.FilePath(""))); err != nil {
		return nil, err
	}
	for name, data := range map[string][]byte{AdminPEMFile: pem, AdminPFXFile: pfx, AuthoritiesFile: cert.PEM(ca.Leaf)} {
		if err := vfs.WriteFileDurable(s.opts.HostFS, s.FilePath(name), data); err != nil {
			return nil, err
		}
	}
	s.opts.Logger.Warn("created a certificate with full access: move its files to a safe place",
		"pfx", s.FilePath(AdminPFXFile), "pem", s.FilePath(AdminPEMFile))
	return admin, nil
}

func parseCertificates(list [][]byte) (certs []*x509.Certificate, err error) {
	certs = make([]*x509.Certificate, len(list))
	for i, der := range list {
		if certs[i], err = x509.ParseCertificate(der); err != nil {
			return nil, err
		}
	}
	return certs, nil
}

func rawCertificates(list []*x509.Certificate) (encoded [][]byte) {
	for _, c := range list {
		encoded = append(encoded, c.Raw)
	}
	return encoded
}
