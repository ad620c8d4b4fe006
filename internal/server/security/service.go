package security

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"path"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/cert"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/keyring"
	"github.com/rookerydb/rookery/internal/server/throttle"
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
	Peers   *Peers // that Cluster was opened with
	Keys    *keyring.Keyring
	Hosts   []string // names and addresses by which the node is reached
	Now     func() time.Time
	Logger  *slog.Logger
}

// Service is the security of one node. Its methods may be called by any number of goroutines.
type Service struct {
	o Options

	authorities table[authority] // by the hash of their keys
	admissions  table[admission] // by admissionName
	tokens      table[JoinToken] // by hash
	founded     bool             // Open has created the cluster's authority

	filesMu    sync.Mutex // held while the node's credentials are replaced
	node       atomic.Pointer[cert.Pair]
	told       atomic.Pointer[[]*x509.Certificate] // what AuthoritiesFile has
	trust      atomic.Pointer[trust]
	clusterKey atomic.Pointer[secret.Sealed]

	clients table[Client]    // by fingerprint
	sinks   table[HubAccess] // by Hub.recordOf
	issuers atomic.Pointer[issuerHints]
	running running
	serving serving

	keys   apiKeys
	logins throttle.Throttle
}

// Open reads the node's credentials. A node that is alone and is not to join a cluster creates the authority and the first administrator, once.
func Open(ctx context.Context, o Options) (*Service, error) {
	s := &Service{o: o}
	s.authorities.kind, s.admissions.kind, s.tokens.kind = authorityKind, "admission", "join token"
	s.clients.kind, s.sinks.kind = "certificate", HubAccessKind
	s.keys.init()
	for _, step := range []func(context.Context) error{s.openServing, s.openNode, s.startServing} {
		if err := step(ctx); err != nil {
			return nil, fmt.Errorf("secure the node: %w", err)
		}
	}
	o.Peers.attach(s)
	return s, nil
}

// openNode gives the node a certificate, in the way that fits where it stands.
func (s *Service) openNode(ctx context.Context) error {
	err := cmp.Or(s.loadNode(), s.loadTold(), s.checkJoin())
	switch {
	case err != nil:
	case s.canSign() || s.isCatchingUp():
		err = s.loadClusterKey(ctx)
	case !s.o.Cluster.IsAlone():
		err = errors.New("it belongs to an unsecured cluster: remove the other nodes, secure this one, and let them join with a token")
	case s.o.Config.Cluster.Join != "":
		err = s.becomeStranger()
	default:
		err = s.bootstrap(ctx)
	}
	if err != nil {
		return err
	}
	return s.renewNode()
}

// Founded tells whether this start has created the cluster's authority.
func (s *Service) Founded() bool { return s.founded }

// Run keeps the node's credentials current and ends requests that have lost their permission, until ctx ends.
func (s *Service) Run(ctx context.Context) {
	var work sync.WaitGroup
	defer work.Wait()
	work.Go(func() { s.runServing(ctx) })
	work.Go(func() { s.tendNode(ctx) })
	recheck := time.NewTicker(recheckEvery)
	defer recheck.Stop()
	for {
		select {
		case <-recheck.C:
			s.running.recheck()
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
	if !s.canSign() {
		return errNoAuthority() // the state of a node that waits to join is thrown away
	}
	return s.propose(ctx, requestID, changes...)
}

func (s *Service) propose(ctx context.Context, requestID string, changes ...state.SecurityChange) error {
	ctx, cancel := context.WithTimeout(ctx, s.o.Config.Cluster.OperationTimeout)
	defer cancel()
	result, err := s.o.Cluster.Propose(ctx, cluster.Proposal{RequestID: requestID, Command: state.ChangeSecurity{Changes: changes}})
	if err != nil {
		return err
	}
	return s.o.Cluster.WaitIndex(ctx, result.Index)
}
