package backups

import (
	"context"
	"io"
	"log/slog"
	"math/rand/v2"
	"path"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/gossip"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/dbsettings"
	"github.com/rookerydb/rookery/internal/server/monitor/eventlog"
	"github.com/rookerydb/rookery/internal/server/operation"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/server/security"
	"github.com/rookerydb/rookery/internal/server/security/keyring"
	"github.com/rookerydb/rookery/internal/server/taskconfig"
	"github.com/rookerydb/rookery/internal/storage/secret"
	"github.com/rookerydb/rookery/internal/tasks/backup/restore"
	"github.com/rookerydb/rookery/internal/tasks/executor"
	"github.com/rookerydb/rookery/internal/tasks/job"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// Node is the part of the server that the service depends on.
type Node interface {
	// Propose commits a command, and returns when this node has begun to act on it.
	Propose(ctx context.Context, requestID string, cmd state.Command) (cluster.Result, error)
	// Database returns an open database, and waits while it is being opened.
	Database(ctx context.Context, name string) (*database.DB, error)
	// DatabaseAt is like Database, but also waits for the cluster-wide transactions up to the given
	// index of the Raft log.
	DatabaseAt(ctx context.Context, name string, index uint64) (*database.DB, error)
	// SyncStrict waits until the replica of a strict database has all acknowledged writes.
	SyncStrict(ctx context.Context, name string) error
	// DatabaseKey returns the key of an encrypted database. The caller may Open and Close the key,
	// but must not Destroy it.
	DatabaseKey(d *state.Database) (*secret.Sealed, error)
	// DatabaseOptions returns the options with which this node opens a database. A caller that does
	// not open a database with the options must call their DestroyKey method.
	DatabaseOptions(ctx context.Context, record *state.Database) (database.Options, error)
	// CheckEncryption returns an error if this node cannot create an encrypted database for the
	// request to which ctx belongs, for example because its keyring is not ready.
	CheckEncryption(ctx context.Context, name string) error
	// AwaitRemoval waits until the files of a deleted database have been removed from this node.
	AwaitRemoval(ctx context.Context, name string) error
	// Tasks returns the status of all tasks of a database. It needs no open replica.
	Tasks(st *state.State, d *state.Database) []job.TaskStatus
	// NewRand returns a generator that the caller owns.
	NewRand() *rand.Rand
	// Context returns a context that ends when the server begins to close.
	Context() context.Context
}

// Options holds the dependencies of a Service. All are required unless their comment states
// otherwise.
type Options struct {
	Node         Node
	Replicas     replica.Source[*Replica]
	Config       config.Config
	Cluster      *cluster.Cluster
	Security     *security.Service // nil on a node without TLS
	TaskConfig   *taskconfig.Service
	Settings     *dbsettings.Service
	Targets      objstore.Options // the targets that this node allows
	FS           vfs.FS           // file system of the data directory
	DatabasesDir string           // contains the directories of all databases
	Keyring      *keyring.Keyring
	PageMemory   *secret.Arena  // holds decrypted pages
	Profile      memory.Profile // sizes of caches and budgets
	Memory       *memory.Budget
	Executor     *executor.Executor
	Operations   *operation.Registry
	Events       *eventlog.Log
	Random       io.Reader // source of keys and nonces
	Now          func() time.Time
	Logger       *slog.Logger
}

// Service manages the backups and restores of all databases on one node. Its methods are safe for
// concurrent use.
type Service struct {
	node         Node
	replicas     replica.Source[*Replica]
	config       config.Config
	cluster      *cluster.Cluster
	security     *security.Service
	taskConfig   *taskconfig.Service
	settings     *dbsettings.Service
	targets      objstore.Options
	fs           vfs.FS
	databasesDir string
	keys         *keyring.Keyring
	pageMemory   *secret.Arena
	profile      memory.Profile
	memory       *memory.Budget
	restoreSlots chan struct{} // holds an element for each running restore
	executor     *executor.Executor
	operations   *operation.Registry
	events       *eventlog.Log
	random       io.Reader
	now          func() time.Time
	log          *slog.Logger

	backupSlots chan struct{}                    // semaphore with one element for each running backup or drill
	problems    atomic.Pointer[[]gossip.Problem] // problems of the backup tasks that this node owns
	restores    restoreRegistry
	// pins keeps retention from deleting backups while restores on this node read them.
	pins restore.Pins
}

// New returns a Service. It starts no goroutines.
func New(o Options) *Service {
	return &Service{
		node:         o.Node,
		replicas:     o.Replicas,
		config:       o.Config,
		cluster:      o.Cluster,
		security:     o.Security,
		taskConfig:   o.TaskConfig,
		settings:     o.Settings,
		targets:      o.Targets,
		fs:           o.FS,
		databasesDir: o.DatabasesDir,
		keys:         o.Keyring,
		pageMemory:   o.PageMemory,
		memory:       o.Memory,
		restoreSlots: make(chan struct{}, concurrentRestoresMax(o.Memory.LimitBytes())),
		profile:      o.Profile,
		executor:     o.Executor,
		operations:   o.Operations,
		events:       o.Events,
		random:       o.Random,
		now:          o.Now,
		log:          o.Logger,
		backupSlots:  make(chan struct{}, max(1, o.Config.Backup.ConcurrentMax)),
	}
}

// databaseDir returns the directory of the named database.
func (s *Service) databaseDir(name string) string {
	return path.Join(s.databasesDir, replica.DirName(name))
}

// RunningCount returns the number of backups and restore drills that are running on this node.
func (s *Service) RunningCount() int { return len(s.backupSlots) }
