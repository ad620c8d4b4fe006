package backup

import (
	"context"
	"io"
	"log/slog"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/storage/crypt"
	"github.com/rookerydb/rookery/internal/storage/secret"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/plan"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// Options holds the resources that a Runner needs from its node. DB, NodeTag, Open, FS and Dir are
// required.
type Options struct {
	DB      *database.DB
	Cluster *cluster.Cluster // if nil, snapshots have no cluster data and logical backups are refused
	NodeTag string
	Open    objstore.Opener

	// DatabaseKey and Keys are set for an encrypted database. Snapshots store DatabaseKey wrapped
	// with Config.Key. Keys returns the keys that encrypt the database's data in the cluster state,
	// such as its compare-exchange values. It is called for each use, because its result is not
	// safe for concurrent use.
	DatabaseKey *secret.Sealed
	Keys        func() *crypt.ExternalKeys

	FS  vfs.FS // the database's file system
	Dir string // the database's directory; the Runner keeps its state file below it

	TempFS  vfs.FS // the file system of TempDir; nil means the same as FS
	TempDir string // for restore drills and spooled logical backups; the default is below Dir

	Now    func() time.Time // default time.Now
	Random io.Reader        // for keys and IDs; default crypto/rand
	Logger *slog.Logger

	// SyncStrict, if not nil, waits until the replica of a strict database has all acknowledged writes.
	SyncStrict func(ctx context.Context) error
	// ConfirmOwnership returns nil only if this node still owns the task. Retention calls it before
	// it deletes anything. If it is nil, the node is assumed to own the task.
	ConfirmOwnership func(ctx context.Context) error
	// PinnedBackups returns the backups that restores on any node are reading. Retention calls it
	// before each removal, and stops if it fails. Nil means that there are none.
	PinnedBackups func(ctx context.Context) ([]archive.ID, error)
	// AcquireSlot lets the node limit how many backups and drills run at once. If it is not nil, it
	// is called before each backup that Ship starts and each drill that Watch starts, and blocks
	// until that work may begin. The done function that it returns is called afterwards.
	AcquireSlot func(ctx context.Context) (done func(), err error)
	// OnBackup, if not nil, is called with the outcome of each backup that Ship starts.
	OnBackup func(Result, error)
}

// Config is the configuration of a backup task. It is fixed for the lifetime of a Runner: to change
// it, close the Runner and create another.
type Config struct {
	TaskID uint64 // 0 for a one-time backup, which keeps no state
	Name   string
	Kind   archive.Kind

	Continuous bool // the log is shipped by Ship; snapshots only
	// Incremental is set if incremental backups are scheduled. An incremental logical backup needs
	// tombstones to record deletions, so a logical task then retains them until they are backed up.
	Incremental    bool
	ExcludeIndexes bool // snapshots omit the files of indexes, but still include their definitions
	Compression    archive.Compression
	Key            *archive.Key // nil means no encryption
	AllowClearText bool         // allows backing up an encrypted database without Key

	Destinations   []objstore.Destination
	BytesPerSecond int64 // limit for all uploads together; 0 means no limit
	// Retention decides which backups and log files are kept in the targets.
	Retention plan.Rule

	// LockFor is how long the files of a restore point are protected from deletion, in targets with
	// object lock. 0 means that files are not locked.
	LockFor time.Duration
	// FullEvery is the longest interval between two scheduled full backups. A chain is locked for
	// FullEvery longer than LockFor, and accepts no incremental backups once FullEvery has passed.
	// The default is LockFor.
	FullEvery time.Duration

	// Drill enables restore drills: a test restore of each full backup, and of the continuous log
	// once a day.
	Drill bool
}
