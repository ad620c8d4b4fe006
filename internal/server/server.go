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
	"github.com/rookerydb/rookery/internal/base/quarantine"
	"github.com/rookerydb/rookery/internal/base/spill"
	"github.com/rookerydb/rookery/internal/base/trace"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/documents/validation"
	"github.com/rookerydb/rookery/internal/query/embedding"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/server/backups"
	"github.com/rookerydb/rookery/internal/server/clustertx"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/dbsettings"
	"github.com/rookerydb/rookery/internal/server/integrity"
	"github.com/rookerydb/rookery/internal/server/membership"
	"github.com/rookerydb/rookery/internal/server/monitor"
	"github.com/rookerydb/rookery/internal/server/monitor/advisor"
	"github.com/rookerydb/rookery/internal/server/monitor/alert"
	"github.com/rookerydb/rookery/internal/server/monitor/diagnosis"
	"github.com/rookerydb/rookery/internal/server/monitor/eventlog"
	"github.com/rookerydb/rookery/internal/server/monitor/export/otlp"
	"github.com/rookerydb/rookery/internal/server/monitor/notification"
	"github.com/rookerydb/rookery/internal/server/monitor/sampler"
	"github.com/rookerydb/rookery/internal/server/monitor/withhold"
	"github.com/rookerydb/rookery/internal/server/ongoing"
	"github.com/rookerydb/rookery/internal/server/operation"
	"github.com/rookerydb/rookery/internal/server/playground"
	"github.com/rookerydb/rookery/internal/server/readiness"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/server/security"
	"github.com/rookerydb/rookery/internal/server/security/audit"
	"github.com/rookerydb/rookery/internal/server/security/keyring"
	"github.com/rookerydb/rookery/internal/server/subscriptions"
	"github.com/rookerydb/rookery/internal/server/taskconfig"
	"github.com/rookerydb/rookery/internal/storage/secret"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/executor"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
	"github.com/rookerydb/rookery/internal/tasks/queuesink/consume"
	"github.com/rookerydb/rookery/internal/tasks/replication"
)

// Options configures a Server. Config, FS, Now, Rand and Logger are required.
type Options struct {
	Config  config.Config
	FS      vfs.FS // ignored if Config.RunInMemory is set
	Now     func() time.Time
	Rand    *mathrand.Rand // the server takes ownership of it
	Logger  *slog.Logger
	Version string // product version that the server reports
	// CryptoRand is the source of keys and nonces. Nil, as in production, means crypto/rand.
	CryptoRand io.Reader
	// Machine describes the resources that this process may use. Cache sizes and limits are derived
	// from it. If it is nil, the server uses the sizes for a large machine and does not monitor
	// memory.
	Machine *memory.Machine
	// OmitProcessMetrics turns off the sampling of the process's memory, CPU use and request rate.
	// A simulation sets it, because its execution must not depend on the host.
	OmitProcessMetrics bool
	// URL is the address at which clients reach this node, with the port that was actually bound.
	// The node announces it to the cluster. Empty means that the node is not reachable from
	// outside; the cluster then keeps the URL that it already has.
	URL string
	// Hosts lists the host names and IP addresses for the certificate of a secured node.
	Hosts []string
	// Network connects to other nodes. If it is nil, the node stays a single-node cluster.
	Network transport.Network
	// OpenTarget connects to remote backup targets. If it is nil, only local folders can be used.
	OpenTarget objstore.Connector
	// Drivers connect to the systems named in connection strings. A task whose driver is missing
	// reports an error.
	Drivers load.Drivers
	// Consumers connect queue sinks to the systems that they read from.
	Consumers consume.Drivers
	// OnApplied, if not nil, is called with each committed cluster command as this node applies it.
	// It must not block.
	OnApplied func(cluster.AppliedCommand)
	// Playground, if not nil, limits the size of databases and the cluster commands.
	Playground *playground.Playground
	// Sizes is zero in production. Tests set small values so that journal files are rotated and
	// Raft snapshots are taken within a short run.
	Sizes Sizes
}

// Sizes sets the thresholds at which the server starts a new journal file or takes a Raft snapshot.
// A zero field means the default of the component concerned.
type Sizes struct {
	JournalBytesMin, JournalBytesMax int64 // sizes of a database's first and largest journal file
	SnapshotEvery                    int   // number of Raft log entries between snapshots
}

// Server is one node of a cluster. Its methods are safe for concurrent use.
type Server struct {
	config    config.Config
	fs        vfs.FS
	disk      *monitor.Disk // monitors fs
	now       func() time.Time
	log       *slog.Logger
	version   string
	startedAt time.Time
	layout    layout
	// cache sizes and limits for the machine's memory
	memoryProfile memory.Profile
	memory        *memory.Budget
	spill         *spill.Dir
	schemas       *validation.Cache
	quarantine    *quarantine.Registry
	sizes         Sizes
	requests      atomic.Uint64 // number of completed requests
	events        *eventlog.Log

	plannedBytesMax int64 // see database.Options

	lock       io.Closer // lock on the data directory
	operations *operation.Registry
	cluster    *cluster.Cluster
	// drives the timeouts of Raft
	ticker     *time.Ticker
	keys       *keyring.Keyring
	security   *security.Service // nil without TLS
	audit      *audit.Log        // may be nil
	pageMemory *secret.Arena     // memory for decrypted pages
	cryptoRand io.Reader
	scripts    *script.Engine // shared by all databases
	executor   *executor.Executor
	tracer     *trace.Tracer  // nil if tracing is off
	otlp       *otlp.Exporter // nil if OpenTelemetry is off
	// slows down the catch-up of other replicas while this node serves clients
	pacer *replication.Pacer

	// The services are set before servicesReady is closed.
	servicesReady chan struct{}
	sampler       *sampler.Sampler
	alerts        *notification.Service
	hints         alert.Hints
	diagnosis     *diagnosis.Service
	taskConfig    *taskconfig.Service
	clusterTx     *clustertx.Service
	subscriptions *subscriptions.Service
	membership    *membership.Service
	dbSettings    *dbsettings.Service
	advisor       *advisor.Service
	integrity     *integrity.Service
	readiness     *readiness.Checker
	backups       *backups.Service
	ongoing       *ongoing.Service
	monitor       *monitor.Service
	replicas      atomic.Pointer[replicaMap]
	loadSlots     chan struct{} // semaphore with one element for each database that is being opened

	// offlineRequests passes work to the reconcile loop. It is unbuffered, so that no request is
	// left in it when the loop exits.
	offlineRequests chan *offlineWork
	// reconcileWakeup signals that offline work has ended and its database must be reopened. Its
	// capacity is 1.
	reconcileWakeup chan struct{}

	randMu sync.Mutex
	rand   *mathrand.Rand

	ctx     context.Context    //nolint:containedctx // Close cancels it to stop background work
	closing <-chan struct{}    // closed when Close begins
	cancel  context.CancelFunc // cancels ctx, which stops the goroutines in loops and replicaWork
	loops   sync.WaitGroup     // the background loops of the server and its services
	// replicaWork tracks the goroutines that work on individual replicas.
	replicaWork sync.WaitGroup
	close       func() error // calls shutDown once

	// stopping is closed by beginStop, or when Close begins; see BeginStop.
	stopping  <-chan struct{}
	beginStop context.CancelFunc
}

// Open opens the data directory and starts to reconcile the node with the cluster state. It returns
// when the Raft log is ready. Databases are opened in the background, and Database waits until the
// requested database is open.
//
// Open returns a *DataDirInUseError if another server is using the directory, and the errors of
// cluster.Open.
func Open(o Options) (*Server, error) {
	s := &Server{
		config: o.Config, fs: o.FS, now: o.Now, log: o.Logger, version: o.Version, startedAt: o.Now(), rand: o.Rand,
		layout: layout{root: o.Config.DataDir}, memoryProfile: memoryProfile(o), sizes: o.Sizes,
		loadSlots:       make(chan struct{}, o.Config.ConcurrentLoads),
		offlineRequests: make(chan *offlineWork), reconcileWakeup: make(chan struct{}, 1), servicesReady: make(chan struct{}),
	}
	if o.Config.RunInMemory {
		s.fs = memfs.New(memfs.WithoutCrashTracking())
	}
	s.plannedBytesMax = plannedBytesMax(o)
	if o.Playground != nil {
		s.fs = o.Playground.LimitFS(s.fs, s.layout.databases())
		s.sizes.JournalBytesMax = playground.JournalBytesMax
	}
	s.spill = spill.NewDir(s.fs, s.layout.spill())
	budget := memory.BudgetOptions{LimitBytes: memoryLimitBytes(o)}
	if !o.Config.RunInMemory { // Its files would take memory that no account holds.
		budget.Spill = s.spill
	}
	budget.Reclaim = func() { s.replicas.Load().trim() }
	s.memory = memory.NewBudget(budget)
	s.schemas = validation.NewCache(s.memory)
	s.disk = monitor.NewDisk(s.fs, s.layout.probe(), o.Config.Cluster.ElectionTimeout)
	s.fs = s.disk.FS()
	s.pacer = replication.NewPacer(o.Now, s.requests.Load)
	s.operations = operation.New(operation.Options{
		Now: o.Now, Logger: o.Logger, FS: s.fs, Path: s.layout.operations(), Memory: s.memory,
		ErrorText: func(db string, err error) string { return withhold.ForName(s.cluster.State(), db).ErrorText(err) },
	})
	if s.cryptoRand = o.CryptoRand; s.cryptoRand == nil {
		s.cryptoRand = rand.Reader
	}
	s.keys = keyring.New(keyringOptions(o.Config, s.fs, o.FS, s.cryptoRand, o.Now))
	s.pageMemory = secret.NewArena(secret.Options{})
	s.scripts = script.New(script.Options{ProgramsMax: o.Config.Patching.ProgramsMax, Memory: s.memory, Now: o.Now})
	s.executor = executor.New(executor.Options{
		Node: s, Now: o.Now, FailOnHints: o.Config.Queries.FailOnHintsFor,
		Embeddings: func(database string) embedding.Generator { return s.ongoing.Embeddings(database) },
	})
	ctx, cancel := context.WithCancel(context.Background())
	s.ctx, s.closing, s.cancel = ctx, ctx.Done(), cancel
	streamsCtx, beginStop := context.WithCancel(ctx)
	s.stopping, s.beginStop = streamsCtx.Done(), beginStop
	s.close = sync.OnceValue(s.shutDown)
	s.replicas.Store(&replicaMap{superseded: make(chan struct{})})
	if err := s.start(ctx, o); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// start opens the components of the server in order, and starts the background loops. If it fails,
// Close releases whatever it has opened.
func (s *Server) start(ctx context.Context, o Options) error {
	if err := s.lockDataDir(); err != nil {
		return err
	}
	if err := s.spill.Clear(); err != nil {
		return fmt.Errorf("remove temporary files: %w", err)
	}
	s.ticker = time.NewTicker(s.config.Cluster.ElectionTimeout / ticksPerElection)
	peers := security.NewPeers(o.Network)
	network, authenticator := s.clusterNetwork(o.Network, peers)
	compared, equalAtJoin := s.config.ComparedSettings()
	var intercept cluster.Interceptor
	if o.Playground != nil {
		intercept = o.Playground.InterceptProposal
	}
	var err error
	s.cluster, err = cluster.Open(cluster.Options{
		FS: s.fs, Dir: s.layout.system(), Now: s.now, Rand: s.newRand(), Logger: s.log, Ticks: s.ticker.C,
		NodeURL: o.URL, Network: network, Authenticator: authenticator, Services: s.peerServices(),
		Settings: compared, EqualAtJoin: equalAtJoin, Build: s.version, VersionMax: s.config.Cluster.VersionMax,
		HeartbeatIdleTimeout: heartbeatIdleElections * s.config.Cluster.ElectionTimeout,
		CommandBytesMax:      s.config.Cluster.CommandBytesMax, IgnoreInvalidJournal: s.config.Storage.IgnoreInvalidJournal,
		SlowIOAfter:   s.config.Storage.SlowIOThreshold,
		Encryption:    values.Encryption{Key: s.databaseKey, Random: s.cryptoRand},
		SnapshotEvery: s.sizes.SnapshotEvery,
		OnApplied:     o.OnApplied,
		Intercept:     intercept,
		Memory:        s.memory,
		DiskStalled:   s.disk.StalledRecently, StallTimeout: s.disk.StallAfter(),
	})
	if err != nil {
		return fmt.Errorf("open the state of the cluster: %w%s", err, replica.RecoveryHint(err))
	}
	s.events = eventlog.Open(eventlog.Options{FS: s.fs, Path: s.layout.events(), Now: s.now, Logger: s.log})
	isAfterCrash := monitor.RecordStart(s.events, s.NodeTag(), s.version)
	s.quarantine = s.openQuarantine(isAfterCrash)
	if err := s.openSecurity(ctx, o, peers); err != nil {
		return err
	}
	if err := s.openAudit(ctx, o); err != nil {
		return err
	}
	s.newServices(o)
	s.backups.RemoveTempFiles()
	if err := s.startTelemetry(o.URL); err != nil {
		return err
	}
	s.membership.AnnounceAddresses(o.URL, "")
	// If there are database files from before this node joined its cluster, no database may be
	// opened yet: the reconcile loop first moves those files aside.
	if !s.cluster.HasPreJoinDatabases() {
		s.applyState(ctx, s.cluster.State(), nil)
	}

	// These loops run until Close, which waits for them before it closes the databases.
	loops := []func(context.Context){
		s.reconcile,
		s.runCatchUpChecks,
		s.readiness.Run,
		s.clusterTx.RunExpiration,
		s.clusterTx.RunApplier,
		s.membership.RunDrain,
		s.membership.RunObserver,
		s.membership.RunNodeComparison,
		s.advisor.Run,
		s.integrity.RunHealer,
		s.integrity.RunSchedule,
		s.backups.RunWatcher,
		s.alerts.RunLogger,
		s.diagnosis.RunRecorder,
		s.diagnosis.RunProfiler,
		s.sampler.Run,
		s.monitor.RunHealthReports,
		s.monitor.RunDiskProbe,
		s.monitor.RunWatcher,
	}
	if o.Machine != nil {
		loops = append(loops, s.monitor.MemoryLoop())
	}
	for _, loop := range loops {
		s.loops.Go(func() { loop(ctx) })
	}
	return nil
}

func (s *Server) lockDataDir() error {
	if err := s.fs.MkdirAll(s.layout.databases()); err != nil {
		return fmt.Errorf("create data directory: %w", err)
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

// Close cancels all operations, stops the background loops, closes all databases and then the Raft
// log, and finally unlocks the data directory. Later calls return the same result.
func (s *Server) Close() error { return s.close() }

func (s *Server) shutDown() error {
	s.cancel()
	s.operations.Close()
	if s.ongoing != nil { // Open may have failed earlier.
		s.ongoing.Close()
	}
	s.loops.Wait()
	s.replicaWork.Wait()
	err := s.closeAudit()
	last := s.replicas.Swap(&replicaMap{superseded: make(chan struct{})})
	close(last.superseded)
	for name, r := range last.byName {
		if name == state.Key(r.Record.Name) { // The map may hold a replica under two spellings of its name.
			err = errors.Join(err, r.closeOnce())
		}
	}
	s.quarantine.Close()
	s.scripts.Close()
	if s.otlp != nil {
		s.otlp.Close() // after the databases, whose tasks end spans when they stop
	}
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
	s.closeKeys()
	if s.lock != nil {
		err = errors.Join(err, s.lock.Close())
	}
	return err
}

// Scripts returns the script engine that all databases share.
func (s *Server) Scripts() *script.Engine { return s.scripts }

// Executor returns the executor that runs queries and writes on the databases of this node.
func (s *Server) Executor() *executor.Executor { return s.executor }

// Cluster returns this node's handle on the cluster. The caller must not close it.
func (s *Server) Cluster() *cluster.Cluster { return s.cluster }

// Operations returns the registry of this node's long-running operations. The caller must not close
// it.
func (s *Server) Operations() *operation.Registry { return s.operations }

// NodeTag returns this node's tag, such as A.
func (s *Server) NodeTag() string { return s.cluster.Tag() }

// Version returns the product version from Options.
func (s *Server) Version() string { return s.version }

// CountRequest records that the node has completed a request.
func (s *Server) CountRequest() { s.requests.Add(1) }

// StartedAt returns when the server was opened.
func (s *Server) StartedAt() time.Time { return s.startedAt }

// PublicURL returns the configured address that clients should use, or the empty string if none is
// configured.
func (s *Server) PublicURL() string { return s.config.PublicURL }

// Config returns the settings that the server was opened with.
func (s *Server) Config() config.Config { return s.config }

// newRand returns a new random number generator, seeded from the server's, so that components do
// not have to share one.
func (s *Server) newRand() *mathrand.Rand {
	s.randMu.Lock()
	defer s.randMu.Unlock()
	return mathrand.New(mathrand.NewPCG(s.rand.Uint64(), s.rand.Uint64()))
}

// Closing returns a channel that is closed when Close begins. Long-running goroutines that use the
// server wait for it in order to stop.
func (s *Server) Closing() <-chan struct{} { return s.closing }

// withOperationTimeout returns a context that ends after the timeout of a cluster command, which is
// the setting Cluster.OperationTimeoutInSec.
func (s *Server) withOperationTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(ctx, s.config.Cluster.OperationTimeout)
}

// removeDatabaseDir durably removes the directory of a database.
func (s *Server) removeDatabaseDir(name string) error {
	dir := s.layout.database(name)
	if err := s.fs.RemoveAll(dir); err != nil {
		return fmt.Errorf("erase %s: %w", dir, err)
	}
	if err := s.fs.SyncDir(s.layout.databases()); err != nil {
		return fmt.Errorf("erase %s: %w", dir, err)
	}
	return nil
}

// plannedBytesMax returns the value for database.Options.PlannedBytesMax.
func plannedBytesMax(o Options) int64 {
	if o.Playground != nil {
		return playground.PlannedBytesMax
	}
	return 0
}

// memoryProfile returns the memory profile for the machine, with the overrides from the settings.
func memoryProfile(o Options) memory.Profile {
	p := memory.NewProfile(memoryLimitBytes(o))
	if o.Config.Memory.LowThresholdBytes > 0 {
		p.LowBytes = o.Config.Memory.LowThresholdBytes
	}
	return p
}

// memoryLimitBytes returns the memory that the node may use, or 0 if that is unknown.
func memoryLimitBytes(o Options) int64 {
	if o.Machine == nil {
		return o.Config.Memory.LimitBytes
	}
	return o.Machine.Limit().Bytes
}

// Memory returns the budget from which all requests and jobs of the node reserve memory.
func (s *Server) Memory() *memory.Budget { return s.memory }

// Schemas returns the cache of the compiled JSON Schemas of all databases on the node.
func (s *Server) Schemas() *validation.Cache { return s.schemas }
