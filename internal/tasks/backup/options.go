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
	"github.com/rookerydb/rookery/internal/tasks/backup/target"
)

// Options is what a Runner needs of its node. DB, NodeTag, Open, FS and Dir are required.
type Options struct {
	DB      *database.DB
	Cluster *cluster.Cluster // nil: snapshots have no cluster data, and there are no logical backups
	NodeTag string
	Open    target.Opener

	// For an encrypted database: its key, which snapshots keep wrapped by Config.Key, and the keys of its values in the cluster, for one use.
	DatabaseKey *secret.Sealed
	Keys        func() *crypt.Outside

	FS  vfs.FS // of the database
	Dir string // of the database; the Runner keeps a small file below it

	TempFS  vfs.FS // default FS
	TempDir string // for restore drills, and logical backups on their way; default: below Dir

	Now    func() time.Time // default time.Now
	Random io.Reader        // for keys and IDs; default crypto/rand
	Logger *slog.Logger

	// Confirm returns nil only if this node still owns the task. It is asked before retention removes anything. Nil: it does.
	Confirm func(ctx context.Context) error
	// Pinned returns the backups that restores on any node are reading. Retention calls it before each
	// removal, and stops if it fails. Nil means that there are none.
	Pinned func(ctx context.Context) ([]archive.ID, error)
	// Turn, if not nil, is called before each backup that Ship makes by itself and each drill of Watch, and done after it. It may wait.
	Turn func(ctx context.Context) (done func(), err error)
	// OnBackup, if not nil, is told of each backup that Ship has made by itself.
	OnBackup func(Result, error)
}

// Config is what a backup task asks for. A Runner keeps its Config; after a change, close it and make another.
type Config struct {
	TaskID uint64 // 0: a one-time backup, of which nothing is remembered
	Name   string
	Kind   archive.Kind

	Continuous     bool // Ship runs; snapshots only
	Incremental    bool // increments are scheduled. Logical ones need tombstones, which then stay until they are backed up
	ExcludeIndexes bool // snapshots have only the definitions of indexes
	Compression    archive.Compression
	Key            *archive.Key // nil: not encrypted
	AllowClearText bool         // without Key, an encrypted database is backed up all the same

	Destinations   []target.Destination
	BytesPerSecond int64 // of all uploads together; 0: no limit
	Retention      plan.Rule

	// LockFor is how long the files of a restore point cannot be deleted, in targets with object lock; 0: they are not locked.
	LockFor time.Duration
	// FullEvery is the longest time between two scheduled full backups. A chain is locked for that much longer than LockFor, and takes no increments after it.
	// Default: LockFor.
	FullEvery time.Duration

	Drill bool // restore each full backup aside, and the continuous log once a day
}
