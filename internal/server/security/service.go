package security

import (
	"context"
	"fmt"
	"log/slog"
	"path"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/cert"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/keyring"
	"github.com/rookerydb/rookery/internal/storage/secret"
)

// Names in the data directory.
const (
	DirName = "certificates"

	AuthoritiesFile = "ca.pem" // all that clients should trust
	AdminPFXFile    = "admin.pfx"
	AdminPEMFile    = "admin.pem"
	nodeFile        = "node.pem" // key and certificate in one file, so that they are replaced together
)

// Options says what a service works with. All fields are required.
type Options struct {
	Config  config.Config
	FS      vfs.FS // of the data directory
	Disk    vfs.FS // for files that people need, also when the data is in memory
	Cluster *cluster.Cluster
	Keys    *keyring.Keyring
	Hosts   []string // names and addresses by which the node is reached
	Now     func() time.Time
	Logger  *slog.Logger
}

// Service is the security of one node. Its methods may be called by any number of goroutines.
type Service struct {
	o Options

	authorities table[authority] // by the hash of their keys
	node        atomic.Pointer[cert.Pair]
	clusterKey  atomic.Pointer[secret.Sealed]

	clients table[Client] // by fingerprint
	issuers atomic.Pointer[issuerHints]
	running running
}

// Open reads the node's credentials. In a cluster that is not secured yet, it creates the authority and the first administrator.
func Open(ctx context.Context, o Options) (*Service, error) {
	s := &Service{o: o}
	s.authorities.kind = "authority"
	s.clients.kind = "certificate"
	for _, step := range []func(context.Context) error{s.loadClusterKey, s.bootstrap, s.loadNode, s.renewNode} {
		if err := step(ctx); err != nil {
			return nil, fmt.Errorf("secure the node: %w", err)
		}
	}
	return s, nil
}

// Run renews the node's certificate and ends requests that have lost their permission, until ctx ends.
func (s *Service) Run(ctx context.Context) {
	recheck, renew := time.NewTicker(recheckEvery), time.NewTicker(renewCheckEvery)
	defer recheck.Stop()
	defer renew.Stop()
	for {
		select {
		case <-recheck.C:
			s.running.recheck()
		case <-renew.C:
			if err := s.renewNode(ctx); err != nil {
				s.o.Logger.Warn("node certificate not renewed", "expires", s.node.Load().Leaf.NotAfter, "err", err)
			}
		case <-ctx.Done():
			return
		}
	}
}

// File returns the path of one of the node's certificate files.
func (s *Service) File(name string) string { return path.Join(s.o.Config.DataDir, DirName, name) }

// state is what the cluster has decided, as far as this node knows.
func (s *Service) state() *state.State { return s.o.Cluster.State() }

// change has the cluster make all changes or none, and returns when this node has applied them.
func (s *Service) change(ctx context.Context, requestID string, changes ...state.SecurityChange) error {
	ctx, cancel := context.WithTimeout(ctx, s.o.Config.Cluster.OperationTimeout)
	defer cancel()
	result, err := s.o.Cluster.Propose(ctx, cluster.Proposal{RequestID: requestID, Command: state.ChangeSecurity{Changes: changes}})
	if err != nil {
		return err
	}
	return s.o.Cluster.WaitIndex(ctx, result.Index)
}
