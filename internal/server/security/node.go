package security

import (
	"context"
	"crypto/x509"
	"errors"
	"io/fs"
	"slices"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/server/cert"
	"github.com/rookerydb/rookery/internal/server/mistake"
)

func (s *Service) loadNode(context.Context) error {
	pair, err := readPair(s.o.FS, s.File(nodeFile), "")
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	s.node.Store(pair)
	return err
}

// readPair reads a file with a private key, which only its owner may be able to read.
func readPair(disk vfs.FS, name, password string) (*cert.Pair, error) {
	info, err := disk.Stat(name)
	if err != nil {
		return nil, err
	}
	if info.Shared {
		return nil, mistake.SharedFile.Errorf("other users can read %s", name)
	}
	data, err := vfs.ReadFile(disk, name)
	if err != nil {
		return nil, err
	}
	return cert.ParsePair(data, password, name)
}

// renewNode gives the node a new key and certificate, unless it has one that will do. New connections use it at once.
func (s *Service) renewNode(context.Context) error {
	ca, err := s.signer()
	if err != nil {
		return err
	}
	if pair := s.node.Load(); pair != nil && s.isCurrent(pair.Leaf, ca.Leaf) {
		return nil
	}
	pair := &cert.Pair{}
	if pair.Key, err = cert.NewKey(); err != nil {
		return err
	}
	self := cert.Node{ClusterID: s.state().ClusterID, Instance: s.o.Cluster.NodeID(), Hosts: s.o.Hosts}
	if pair.Leaf, err = ca.IssueNode(self, pair.Key.Public(), s.o.Now()); err != nil {
		return err
	}
	text, err := pair.PEM()
	if err != nil {
		return err
	}
	if err := vfs.WriteFileDurable(s.o.FS, s.File(nodeFile), text); err != nil {
		return err
	}
	s.node.Store(pair)
	s.o.Logger.Info("node certificate issued", "hosts", s.o.Hosts, "expires", pair.Leaf.NotAfter)
	return nil
}

func (s *Service) isCurrent(leaf, ca *x509.Certificate) bool {
	now := s.o.Now()
	lacks := func(host string) bool { return leaf.VerifyHostname(host) != nil }
	return now.After(leaf.NotBefore) && now.Before(cert.RenewAt(leaf)) && !slices.ContainsFunc(s.o.Hosts, lacks) && leaf.CheckSignatureFrom(ca) == nil
}
