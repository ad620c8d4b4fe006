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

	"github.com/rookerydb/rookery/internal/base/ctxsync"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/security/cert"
	"github.com/rookerydb/rookery/internal/server/security/keyring"
	"github.com/rookerydb/rookery/internal/server/security/throttle"
	"github.com/rookerydb/rookery/internal/server/seed"
	"github.com/rookerydb/rookery/internal/storage/secret"
)

// The names of the certificate directory in the data directory, and of its files.
const (
	DirName = "certificates"

	AuthoritiesFile = "ca.pem" // all CAs that clients should trust
	AdminPFXFile    = "admin.pfx"
	AdminPEMFile    = "admin.pem"
	nodeFile        = "node.pem" // key and certificate in one file, so that they are replaced atomically
)

// Options configures a Service. All fields are required.
type Options struct {
	Config  config.Config
	FS      vfs.FS // file system of the data directory
	HostFS  vfs.FS // file system for files that users read or provide, even if the data is in memory
	Cluster *cluster.Cluster
	Peers   *Peers // the Peers that Cluster was opened with
	// Keys is the keyring that stores the cluster key. It is unrelated to API keys.
	Keys   *keyring.Keyring
	Hosts  []string // host names and IP addresses at which the node is reached
	Now    func() time.Time
	Logger *slog.Logger
}

// Service manages the credentials of one node, and authenticates its callers. It is safe for
// concurrent use.
type Service struct {
	opts     Options
	expiring expiringCredentials

	authorities      table[authority] // by key hash
	admissions       table[admission] // by admissionName
	joinTokens       table[JoinToken] // by token hash
	createdAuthority bool             // see CreatedAuthority
	clusterSecret    *seed.Secret     // nil without Cluster.SecretFile
	seedPeers        seed.Peers

	filesMu          ctxsync.Mutex // held while the node's credentials are replaced
	nodeCert         atomic.Pointer[cert.Pair]
	savedAuthorities atomic.Pointer[[]*x509.Certificate] // the content of AuthoritiesFile
	trust            atomic.Pointer[trustStore]
	clusterKey       atomic.Pointer[secret.Sealed]

	clients table[Client]    // by fingerprint
	sinks   table[HubAccess] // by Hub.recordName
	issuers atomic.Pointer[issuerHints]
	watches watchSet
	serving servingState

	keys          apiKeys
	sso           SSO
	loginThrottle throttle.Throttle
}

// Open loads the node's credentials. On the first start of a node that is alone and not configured
// to join a cluster, it creates the CA and the first administrator.
func Open(ctx context.Context, o Options) (*Service, error) {
	s := &Service{opts: o}
	s.authorities.kind, s.admissions.kind, s.joinTokens.kind = authorityKind, "admission", "join token"
	s.clients.kind, s.sinks.kind = "certificate", HubAccessKind
	s.keys.init()
	s.sso.init(s)
	for _, step := range []func(context.Context) error{s.loadClusterSecret, s.loadServingCerts, s.ensureNodeCert, s.initServingCerts} {
		if err := step(ctx); err != nil {
			return nil, fmt.Errorf("secure the node: %w", err)
		}
	}
	o.Peers.attach(s)
	return s, nil
}

// ensureNodeCert ensures that the node has a certificate. The steps depend on whether the node is a
// member, is about to join, or starts a new cluster.
func (s *Service) ensureNodeCert(ctx context.Context) error {
	err := cmp.Or(s.loadNodeCert(), s.loadSavedAuthorities(), s.checkJoin())
	switch {
	case err != nil:
	case s.canSign() || s.isAddedToCluster():
		err = s.loadClusterKey(ctx)
	case !s.opts.Cluster.IsSingleNode():
		err = errors.New("it belongs to an unsecured cluster: remove the other nodes, secure this one, and let them join with a token")
	case s.opts.Config.Cluster.JoinURL != "":
		err = s.ensureJoinKey()
	case len(s.opts.Config.Cluster.Seeds) > 0:
		err = s.prepareForSeeds()
	default:
		err = s.bootstrap(ctx)
		s.createdAuthority = !s.canSkipAdmin()
	}
	if err != nil {
		return err
	}
	return s.renewNodeCert()
}

// CreatedAuthority reports whether Open created the cluster's CA and its first administrator during
// this start. It is false if Open skipped the administrator; see canSkipAdmin.
func (s *Service) CreatedAuthority() bool { return s.createdAuthority }

// Run keeps the node's credentials up to date, and ends requests whose callers have lost their
// permission, until ctx is canceled.
func (s *Service) Run(ctx context.Context) {
	var wg sync.WaitGroup
	defer wg.Wait()
	wg.Go(func() { s.maintainServingCerts(ctx) })
	wg.Go(func() { s.maintainNodeCert(ctx) })
	wg.Go(func() { s.sso.refreshKeys(ctx) })
	recheck := time.NewTicker(recheckInterval)
	defer recheck.Stop()
	for {
		select {
		case <-recheck.C:
			s.watches.recheck()
		case <-ctx.Done():
			return
		}
	}
}

// FilePath returns the path of a file in the node's certificate directory.
func (s *Service) FilePath(name string) string {
	return path.Join(s.opts.Config.DataDir, DirName, name)
}

// state returns the latest cluster state that this node has applied.
func (s *Service) state() *state.State { return s.opts.Cluster.State() }

// applyChanges proposes changes as one atomic command, and waits until this node has applied it.
// Unlike propose, it fails if the cluster has no signing CA.
func (s *Service) applyChanges(ctx context.Context, requestID string, changes ...state.SecurityChange) error {
	if !s.canSign() {
		// Do not change the state of a node that is waiting to join, because that state will be
		// discarded.
		return errNoAuthority()
	}
	return s.propose(ctx, requestID, changes...)
}

// propose is like applyChanges, but also works before the cluster has a signing CA, as bootstrap
// requires.
func (s *Service) propose(ctx context.Context, requestID string, changes ...state.SecurityChange) error {
	ctx, cancel := context.WithTimeout(ctx, s.opts.Config.Cluster.OperationTimeout)
	defer cancel()
	result, err := s.opts.Cluster.Propose(ctx, cluster.Proposal{RequestID: requestID, Command: state.ChangeSecurity{Changes: changes}})
	if err != nil {
		return err
	}
	return s.opts.Cluster.WaitIndex(ctx, result.Index)
}
