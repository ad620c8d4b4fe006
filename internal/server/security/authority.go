package security

import (
	"context"
	"errors"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/server/access"
	"github.com/rookerydb/rookery/internal/server/cert"
)

// authority is a certificate authority of the cluster.
type authority struct {
	Certificate []byte // DER
	Sealed      []byte // certificate and key as PEM
}

// signer returns the authority that issues certificates.
func (s *Service) signer() (*cert.Pair, error) {
	for name, r := range s.authorities.in(s.state()) {
		text, err := s.unseal("authority "+name, r.value.Sealed)
		if err != nil {
			return nil, err
		}
		ca, err := cert.ParsePair(text, "", "the cluster's authority")
		clear(text)
		return ca, err
	}
	return nil, errors.New("the cluster has no certificate authority")
}

// bootstrap creates the authority and the first administrator. The files come first: after a crash before the decision, the next start replaces them.
func (s *Service) bootstrap(ctx context.Context) error {
	if len(s.state().Nodes) > 1 {
		return errors.New("it belongs to a cluster with other nodes, and connections between nodes do not support TLS")
	}
	if s.state().Secured() {
		return nil
	}
	if _, err := s.o.Disk.Stat(s.File(nodeFile)); err == nil && s.o.Config.RunInMemory {
		return errors.New("it runs in memory, and would overwrite the certificates of another node: choose another DataDir")
	}
	ca, err := cert.NewAuthority(s.o.Now())
	if err != nil {
		return err
	}
	text, err := ca.PEM()
	if err != nil {
		return err
	}
	defer clear(text)
	name := cert.KeyHash(ca.Leaf)
	sealed, err := s.seal("authority "+name, text)
	if err != nil {
		return err
	}
	admin, err := s.writeAdmin(ca)
	if err != nil {
		return err
	}
	return s.change(ctx, "",
		s.authorities.put(name, authority{Certificate: ca.Leaf.Raw, Sealed: sealed}),
		s.clients.put(cert.Fingerprint(admin.Leaf), newClient("admin", admin.Leaf, access.Grant{Clearance: access.ClusterAdmin})),
	)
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
