package server

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log/slog"
	mathrand "math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/server/audit"
	"github.com/rookerydb/rookery/internal/server/backups"
	"github.com/rookerydb/rookery/internal/server/clustertx"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/eventlog"
	"github.com/rookerydb/rookery/internal/server/keyring"
	"github.com/rookerydb/rookery/internal/server/membership"
	"github.com/rookerydb/rookery/internal/server/monitor"
	"github.com/rookerydb/rookery/internal/server/ongoing"
	"github.com/rookerydb/rookery/internal/server/operation"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/server/security"
	"github.com/rookerydb/rookery/internal/server/subscriptions"
	"github.com/rookerydb/rookery/internal/server/taskconfig"
	"github.com/rookerydb/rookery/internal/storage/secret"
	"github.com/rookerydb/rookery/internal/tasks/backup/target"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/executor"
	"github.com/rookerydb/rookery/internal/tasks/queuesink/consume"
	"github.com/rookerydb/rookery/internal/tasks/replication"
)

// Options says what to open. Config, FS, Now, Rand and Logger are required.
type Options struct {
	Config  config.Config
	FS      vfs.FS // ignored when Config.RunInMemory says so
	Now     func() time.Time
	Rand    *mathrand.Rand // owned by the server from here on
	Logger  *slog.Logger
	Version string // of the product, for those who ask
	// Secrets is what keys and nonces are drawn from. Nil, as in a running server, is crypto/rand.
	Secrets io.Reader
	// Machine is what this process may use. The sizes of caches and bounds follow it; nil means those of a large machine, and that
	// nobody watches memory.
	Machine *memory.Machine
	// URL is where clients reach this node, with the port that was really bound; the cluster learns it. Empty means that
	// it is not reached from outside: the one known from before stays.
	URL string
	// Hosts are the names and addresses for the certificate of a secured node.
	Hosts []string
	// Network leads to other nodes; nil: this one stays alone.
	Network transport.Network
	// OpenTarget leads to backup targets on other machines; nil: only folders can be used.
	OpenTarget target.Connector
	// Drivers lead to the systems that connection strings name. A task that needs one that is missing says so.
	Drivers load.Drivers
	// Consumers do the same for queue sinks.
	Consumers consume.Drivers
	// Decided, if there is one, gets each decision of the cluster as this node applies it. It must not wait.
	Decided func(cluster.Decision)
	// Sizes are zero in a running server. Small ones let files change, and snapshots be taken, in a short run.
	Sizes Sizes
}

// Sizes of what is kept until something else follows it. Zero means the default of the part that keeps it.
type Sizes struct {
	JournalBytesMin, JournalBytesMax int64 // of the first journal file of a database, and of the largest
	SnapshotEvery                    int   // entries of the cluster's log between snapshots
}

// Server is one node. Its methods may be called by any number of goroutines.
type Server struct {
	config    config.Config
	fs        vfs.FS
	disk      *monitor.Disk // watches fs
	now       func() time.Time
	log       *slog.Logger
	version   string
	startedAt time.Time
	layout    layout
	profile   memory.Profile
	sizes     Sizes
	requests  atomic.Uint64 // that have ended
	events    *eventlog.Log

	lock       io.Closer // of the data directory
	operations *operation.Registry
	cluster    *cluster.Cluster
	ticker     *time.Ticker
	keys       *keyring.Keyring
	security   *security.Service // nil without TLS
	audit      *audit.Log        // may be nil
	decrypted  *secret.Arena     // memory for pages
	secrets    io.Reader
	scripts    *script.Engine // of all databases
	executor   *executor.Executor
	pacer      *replication.Pacer

	// The services are set before servicesReady is closed.
	servicesReady chan struct{}
	taskConfig    *taskconfig.Service
	clusterTx     *clustertx.Service
	subscriptions *subscriptions.Service
	membership    *membership.Service
	backups       *backups.Service
	ongoing       *ongoing.Service
	monitor       *monitor.Service
	replicas      atomic.Pointer[replicaMap]
	loads         chan struct{} // holds one element for each database that is being opened

	offlineWanted chan *offlineWork // to the reconcile loop; no capacity, so that none is forgotten in it
	bell          chan struct{}     // capacity 1: a localReplica has ended whose database must be brought back

	randMu sync.Mutex
	rand   *mathrand.Rand

	running context.Context    //nolint:containedctx // ends when Close begins, with what the server does by itself
	closing <-chan struct{}    // closed when Close begins
	stop    context.CancelFunc // of the goroutines below
	follows sync.WaitGroup     // the background loops of the server and its services
	units   sync.WaitGroup
	close   func() error // once

	stopping  <-chan struct{}
	beginStop context.CancelFunc
}

// Open opens the data directory and starts following the cluster. It returns when the cluster's log is ready; databases
// are opened behind it, and Database waits for the one it is asked for. Errors: *DataDirInUseError, and cluster.Open's.
func Open(o Options) (*Server, error) {
	s := &Server{
		config: o.Config, fs: o.FS, now: o.Now, log: o.Logger, version: o.Version, startedAt: o.Now(), rand: o.Rand,
		layout: layout{root: o.Config.DataDir}, profile: profileOf(o), sizes: o.Sizes, loads: make(chan struct{}, o.Config.ConcurrentLoads),
		offlineWanted: make(chan *offlineWork), bell: make(chan struct{}, 1), servicesReady: make(chan struct{}),
	}
	if o.Config.RunInMemory {
		s.fs = memfs.New(memfs.WithoutCrashes())
	}
	s.disk = monitor.NewDisk(s.fs, s.layout.probe(), o.Config.Cluster.ElectionTimeout)
	s.fs = s.disk.FS()
	s.pacer = replication.NewPacer(o.Now, s.requests.Load)
	s.operations = operation.New(operation.Options{Now: o.Now, Logger: o.Logger})
	if s.secrets = o.Secrets; s.secrets == nil {
		s.secrets = rand.Reader
	}
	s.keys = keyring.New(keyringOptions(o.Config, s.fs, o.FS, s.secrets, o.Now))
	s.decrypted = secret.NewArena(secret.Options{})
	s.scripts = script.New(script.Options{ProgramsMax: o.Config.Patching.ProgramsMax, Now: o.Now})
	s.executor = executor.New(executor.Options{Node: s, Now: o.Now})
	ctx, stop := context.WithCancel(context.Background())
	s.running, s.closing, s.stop = ctx, ctx.Done(), stop
	streams, beginStop := context.WithCancel(ctx)
	s.stopping, s.beginStop = streams.Done(), beginStop
	s.close = sync.OnceValue(s.shutDown)
	s.replicas.Store(&replicaMap{next: make(chan struct{})})
	if err := s.start(ctx, o); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

func (s *Server) start(ctx context.Context, o Options) error {
	if err := s.lockDataDir(); err != nil {
		return err
	}
	s.ticker = time.NewTicker(s.config.Cluster.ElectionTimeout / ticksPerElection)
	peers := security.NewPeers(o.Network)
	network, guard := s.networkOf(o.Network, peers)
	compared, equalAtJoin := s.config.Compared()
	var err error
	s.cluster, err = cluster.Open(cluster.Options{
		FS: s.fs, Dir: s.layout.system(), Now: s.now, Rand: s.newRand(), Logger: s.log, Ticks: s.ticker.C, NodeURL: o.URL, Network: network, Guard: guard, Services: s.peerServices(),
		Settings: compared, EqualAtJoin: equalAtJoin, Build: s.version, VersionMax: s.config.Cluster.VersionMax,
		PulseSilence:    pulseSilence * s.config.Cluster.ElectionTimeout,
		CommandBytesMax: s.config.Cluster.CommandBytesMax, IgnoreInvalidJournal: s.config.Storage.IgnoreInvalidJournal,
		SlowIOAfter:   s.config.Storage.SlowIOAfter,
		Encryption:    values.Encryption{Key: s.keyOf, Random: s.secrets},
		SnapshotEvery: s.sizes.SnapshotEvery,
		Decided:       o.Decided,
		DiskHangs:     s.disk.StalledRecently, StalledAfter: s.disk.StallAfter(),
	})
	if err != nil {
		return fmt.Errorf("open the state of the cluster: %w%s", err, replica.RecoveryHint(err))
	}
	s.events = eventlog.Open(eventlog.Options{FS: s.fs, Path: s.layout.events(), Now: s.now, Logger: s.log})
	monitor.RecordStart(s.events, s.NodeTag(), s.version)
	if err := s.secure(ctx, o, peers); err != nil {
		return err
	}
	if err := s.openAudit(ctx, o); err != nil {
		return err
	}
	s.newServices(o)
	s.backups.RemoveTempFiles()
	s.membership.Announce(o.URL, "")
	if !s.cluster.HasFormerDatabases() { // else reconcile begins with that
		s.follow(ctx, s.cluster.State(), nil)
	}

	// These loops run until Close, which waits for them before it closes the databases.
	loops := []func(context.Context){
		s.reconcile,
		s.followCatchUps,
		s.clusterTx.RunExpiration,
		s.clusterTx.RunApplier,
		s.membership.RunDrain,
		s.membership.RunObserver,
		s.membership.RunComparison,
		s.backups.RunWatcher,
		s.monitor.RunHealthReports,
		s.monitor.RunDiskProbe,
		s.monitor.RunWatcher,
	}
	if o.Machine != nil {
		loops = append(loops, s.monitor.MemoryLoop(), s.monitor.RunHistory)
	}
	for _, loop := range loops {
		s.follows.Go(func() { loop(ctx) })
	}
	return nil
}

func (s *Server) lockDataDir() error {
	if err := s.fs.MkdirAll(s.layout.databases()); err != nil {
		return fmt.Errorf("make data directory: %w", err)
	}
	var err error
	s.lock, err = s.fs.Lock(s.layout.lock())
	if _, locked := errors.AsType[*vfs.LockedError](err); locked {
		return &DataDirInUseError{Dir: s.layout.root, Cause: err}
	}
	if err != nil {
		return fmt.Errorf("lock data directory: %w", err)
	}
	return nil
}

// Close cancels operations, stops following the cluster, closes all databases, then the cluster's log, and gives the data directory free.
// Calling it again returns the same.
func (s *Server) Close() error { return s.close() }

func (s *Server) shutDown() error {
	s.stop()
	s.operations.Close()
	s.follows.Wait()
	s.units.Wait()
	err := s.closeAudit()
	last := s.replicas.Swap(&replicaMap{next: make(chan struct{})})
	close(last.next)
	for name, u := range last.units {
		if name == state.Key(u.Record.Name) { // each localReplica may stand there twice
			err = errors.Join(err, u.closeOpen())
		}
	}
	s.scripts.Close()
	if s.cluster != nil {
		err = errors.Join(err, s.cluster.Close())
	}
	if s.events != nil {
		monitor.RecordStop(s.events, s.NodeTag())
		s.events.Close()
	}
	if s.ticker != nil {
		s.ticker.Stop()
	}
	s.forgetSecrets()
	if s.lock != nil {
		err = errors.Join(err, s.lock.Close())
	}
	return err
}

// Scripts returns what runs the scripts of all databases.
func (s *Server) Scripts() *script.Engine { return s.scripts }

// Executor returns what runs queries and changes on the databases of this node.
func (s *Server) Executor() *executor.Executor { return s.executor }

// Cluster returns the node's part in the cluster. The caller does not close it.
func (s *Server) Cluster() *cluster.Cluster { return s.cluster }

// Operations returns the long work of this node. The caller does not close it.
func (s *Server) Operations() *operation.Registry { return s.operations }

// NodeTag returns this node's tag, such as A.
func (s *Server) NodeTag() string { return s.cluster.Tag() }

// Version returns the product's version as Options gave it.
func (s *Server) Version() string { return s.version }

// CountRequest notes that the node has answered one.
func (s *Server) CountRequest() { s.requests.Add(1) }

// StartedAt returns when the server was opened.
func (s *Server) StartedAt() time.Time { return s.startedAt }

// PublicURL returns the address that clients shall use, when one is configured; empty otherwise.
func (s *Server) PublicURL() string { return s.config.PublicURL }

// Config returns the settings that the server was opened with.
func (s *Server) Config() config.Config { return s.config }

// newRand returns a generator for one part of the server, so that parts do not share one.
func (s *Server) newRand() *mathrand.Rand {
	s.randMu.Lock()
	defer s.randMu.Unlock()
	return mathrand.New(mathrand.NewPCG(s.rand.Uint64(), s.rand.Uint64()))
}

// Closing is closed when Close begins: for those who look at the server for long.
func (s *Server) Closing() <-chan struct{} { return s.closing }

// bounded returns ctx with the bound of a cluster command, Cluster.OperationTimeoutInSec.
func (s *Server) bounded(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(ctx, s.config.Cluster.OperationTimeout)
}

// erase removes the directory of a database, durably.
func (s *Server) erase(name string) error {
	dir := s.layout.database(name)
	if err := s.fs.RemoveAll(dir); err != nil {
		return fmt.Errorf("erase %s: %w", dir, err)
	}
	if err := s.fs.SyncDir(s.layout.databases()); err != nil {
		return fmt.Errorf("erase %s: %w", dir, err)
	}
	return nil
}

// profileOf returns the sizes for the machine, with what an operator has set.
func profileOf(o Options) memory.Profile {
	var limit memory.Limit
	if o.Machine != nil {
		limit = o.Machine.Limit()
	}
	p := memory.ProfileOf(limit.Bytes)
	if o.Config.Memory.LowBytes > 0 {
		p.LowBytes = o.Config.Memory.LowBytes
	}
	return p
}
