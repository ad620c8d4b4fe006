package database

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/quarantine"
	"github.com/rookerydb/rookery/internal/base/trace"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/database/contention"
	"github.com/rookerydb/rookery/internal/documents/attachment"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/changes"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/seriesstore"
	"github.com/rookerydb/rookery/internal/documents/unique"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/patch"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/compression"
)

// Options configures a database. Name, Dir, FS, NodeTag, DatabaseID, Now and Rand are required.
type Options struct {
	Name       string
	Dir        string // the directory of the storage environment; created if missing
	FS         vfs.FS
	NodeTag    string // the node's tag in change vectors, such as A
	DatabaseID string // the ID of this replica: 22 characters of base64
	GroupID    string // the ID of the database that this is a replica of; defaults to DatabaseID
	Now        func() time.Time
	Rand       *rand.Rand // owned by the database after Open
	Logger     *slog.Logger
	Tracer     *trace.Tracer // nil if tracing is off
	Storage    StorageOptions
	// BatchBytesMax limits the size of the documents in one transaction. A higher limit makes
	// journal records larger and uses more memory. The default is 16 MiB.
	BatchBytesMax int
	Values        index.CompareExchangeSource // the database's compare-exchange values, for indexes; may be nil
	// Scripts runs patches. The caller owns it, and closes it after the database. If it is nil,
	// scripted patches are rejected.
	Scripts *script.Engine
	// ScriptLimits limits each script. Zero fields select the defaults of package script.
	ScriptLimits script.Limits
	// Memory is the memory budget of the node. If it is nil, memory has no limit.
	Memory *memory.Budget
	// Quarantine tracks the items on which background work has crashed the node. It may be nil.
	Quarantine *quarantine.Registry
	// PlannedBytesMax limits what the patches of one Batch write in total. All of it is in memory
	// before the transaction starts. Zero means that only the caller's memory account limits it.
	PlannedBytesMax int64
	// TrainAfterDocuments is the number of documents of a compressed collection that are sampled
	// before a dictionary is trained; see compression.Options. The default is 1024.
	TrainAfterDocuments int
	// UpgradeFormat lets Compact introduce compact bodies, which builds before cluster version 10 cannot
	// read. It always uses them in a database that already does.
	UpgradeFormat bool
	// AllowCompactBodies, unless it is nil, must succeed before a collection gets a dictionary for them.
	AllowCompactBodies func() error
	// Encryption holds the key of an encrypted database, and is nil otherwise. Readers may outlive
	// Close and need the key until they end, so leave its destruction to the garbage collector.
	Encryption *storage.Encryption
	// WriteGuard is called before each write, and refuses it by returning an error. It must not
	// block. Nil allows all writes.
	WriteGuard    func() error
	Hints         HintOptions
	IndexDefaults index.Defaults
}

// StorageOptions configures a database's storage environment. Zero values select the defaults of
// package storage.
type StorageOptions struct {
	// Settings that an operator may change.

	CompressAboveBytes int           // journal records larger than this are compressed
	SyncEvery          time.Duration // the longest time between a flush and the following sync
	SlowIOAfter        time.Duration // a write or sync that takes longer is reported as slow
	NoMmap             bool          // read pages into memory instead of mapping the data file
	FlushAboveBytes    int64         // the size of changed pages that triggers a flush
	// MaxUnflushedBytes limits the total memory of page versions that are unflushed or retained for
	// readers. A compaction derives the size of its transactions from it.
	MaxUnflushedBytes     int64
	PoolBytesMax          int64 // limits the released page buffers kept for later transactions
	TxPageBytesMax        int64 // limits the pages that one transaction holds if the file is not mapped
	RenewSnapshotBytes    int64 // how much a long scan reads before it moves to the newest state
	ReaderJournalBytesMax int64 // limits the journals that one reader may retain on disk; default 512 MiB
	BackupJournalBytesMax int64 // limits the journals retained for a continuous backup; default 10 GiB
	IgnoreInvalidJournal  bool  // open despite a corrupt journal, losing everything after the corruption

	// Settings for tests. Small values make a short run exercise journal rotation, flushes and
	// syncs.

	JournalBytesMin, JournalBytesMax int64 // the sizes of the first and of the largest journal file
	ManualFlush                      bool  // disables flushing and syncing in the background
}

// storageOptions returns the options for the database's storage environment.
func (o *Options) storageOptions() storage.Options {
	return storage.Options{
		FS: o.FS, Dir: o.Dir, Logger: o.Logger, Now: o.Now, Rand: o.Rand, Encryption: o.Encryption,
		CompressAboveBytes:    o.Storage.CompressAboveBytes,
		SyncEvery:             o.Storage.SyncEvery,
		SlowIOAfter:           o.Storage.SlowIOAfter,
		NoMmap:                o.Storage.NoMmap,
		IgnoreInvalidJournal:  o.Storage.IgnoreInvalidJournal,
		JournalBytesMin:       o.Storage.JournalBytesMin,
		JournalBytesMax:       o.Storage.JournalBytesMax,
		FlushAboveBytes:       o.Storage.FlushAboveBytes,
		MaxUnflushedBytes:     o.Storage.MaxUnflushedBytes,
		PoolBytesMax:          o.Storage.PoolBytesMax,
		TxPageBytesMax:        o.Storage.TxPageBytesMax,
		RenewSnapshotBytes:    o.Storage.RenewSnapshotBytes,
		BackupJournalBytesMax: o.Storage.BackupJournalBytesMax,
		ManualFlush:           o.Storage.ManualFlush,
		Memory:                o.Memory,
		Database:              o.Name,
		DeleteReserveBytesMax: reservedBytesMax,
		SavesVersions:         true,
	}
}

// compressionOptions returns the options for the compression service of env.
func (o *Options) compressionOptions(env *storage.Env) compression.Options {
	c := compression.Options{
		Env: env, FS: o.FS, Dir: o.Dir, Now: o.Now, Logger: o.Logger, Rand: rand.New(rand.NewPCG(o.Rand.Uint64(), o.Rand.Uint64())),
		TrainAfterValues: o.TrainAfterDocuments, Sample: docstore.SampleBodies, AllowCompact: o.AllowCompactBodies,
	}
	if sealer, encrypted := env.Sealer(); encrypted {
		c.Sealer, c.Wipe = sealer, true
	}
	return c
}

// DestroyKey destroys the encryption key in o, if there is one. No database may be open with o. If
// DestroyKey is not called, the garbage collector destroys the key.
func (o *Options) DestroyKey() {
	if o.Encryption != nil {
		o.Encryption.Key.Destroy()
	}
}

// DB is an open database. It is safe for concurrent use.
type DB struct {
	name    string
	id      string
	groupID string // the ID of the database that this is a replica of
	env     *storage.Env
	store   *bundle.Store
	queue   *writeQueue
	losers  contention.Queues // see orderRetries

	queryOptions atomic.Pointer[QueryOptions]

	patches     patch.Runner
	compression *compression.Service // compresses document bodies

	options       Options                  // as passed to Open
	recorder      atomic.Pointer[recorder] // nil unless a recording is active
	closing       chan struct{}
	signalClosing func() // closes DB.closing; idempotent

	lastRefusal       atomic.Pointer[refusal] // nil if storage accepted the last write
	commitSignal      commitSignal
	collectionSignals collectionSignals
	consumers         runningConsumers
	replicas          atomic.Pointer[Replicas] // nil until SetReplicas

	uniqueConstraints atomic.Pointer[func() UniqueConstraints] // nil until SetUniqueConstraints
	uniqueUpdater     *unique.Updater

	sequencer           atomic.Pointer[Sequencer] // nil until SetSequencer
	proposedEtag        atomic.Int64              // see ProposedEtag
	abandonedEtag       int64                     // the proposedEtag for which the committer has last started an epoch
	lastCommitFailed    atomic.Bool
	lacksProposedWrites atomic.Bool // see LacksProposedWrites

	changes       changes.Hub
	outbox        outbox
	leases        leases
	snapshotHolds snapshotHolds
	batchLog      batchLog
	stalls        stallLog
	batchPool     sync.Pool // holds *batch values
	pendingPool   sync.Pool // holds *pendingCommand values
	cleaner       cleaner
	held          heldUploads
	tracedCommits *trace.Commits // nil if tracing is off
	indexes       *index.Set
}

// Open opens the database in o.Dir, and creates it if it does not exist. Errors come from package
// storage.
func Open(o Options) (*DB, error) {
	db, err := open(o, o.storageOptions())
	if err == nil {
		db.cleaner.wake() // last, because the cleaner starts writing at once and needs a complete database
	}
	return db, err
}

// open is Open without starting the cleaner.
func open(o Options, envOptions storage.Options) (*DB, error) {
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	o.Storage.ReaderJournalBytesMax = cmp.Or(o.Storage.ReaderJournalBytesMax, readerJournalBytesDefault)
	env, err := storage.Open(envOptions)
	if err != nil {
		return nil, fmt.Errorf("open database %q: %w", o.Name, err)
	}
	compressorOptions := o.compressionOptions(env)
	compressorOptions.ReadOnly = envOptions.ReadOnly
	compressor, err := compression.Open(compressorOptions)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("open database %q: %w", o.Name, err), env.Close())
	}
	closing := make(chan struct{})
	db := &DB{
		options: o, closing: closing, signalClosing: sync.OnceFunc(func() { close(closing) }), batchLog: batchLog{now: o.Now},
		name: o.Name,
		id:   o.DatabaseID, groupID: cmp.Or(o.GroupID, o.DatabaseID),
		env: env, compression: compressor,
		store: bundle.New(bundle.Options{NodeTag: o.NodeTag, DatabaseID: o.DatabaseID, Now: o.Now, Rand: o.Rand, Compression: compressor}),
		queue: newWriteQueue(o.Name, cmp.Or(o.BatchBytesMax, batchBytesMax)),
	}
	db.store.SetLargeDocumentHook(o.Hints.LargeDocument)
	if err := env.View(func(tx *storage.ReadTx) error { return db.store.ResumeEpoch(tx) }); err != nil {
		return nil, errors.Join(fmt.Errorf("open database %q: %w", o.Name, err), compressor.Close(), env.Close())
	}
	// The database must open even on a full disk. Its histories then keep their stored order.
	if !envOptions.ReadOnly {
		if err := db.rebuildRevisionOrder(); err != nil {
			o.Logger.Error("failed to build the order of revisions; the next start tries again", "db", o.Name, "err", err)
		}
	}
	db.patches = patch.Runner{Engine: o.Scripts, Store: db.store, Limits: o.ScriptLimits, Now: o.Now}
	db.tracedCommits = trace.NewCommits(o.Tracer, o.Name)
	db.indexes = index.Open(o.indexOptions(db))
	db.cleaner.init(db)
	db.uniqueUpdater = unique.NewUpdater(db.store.Documents(), o.Memory, o.Name)
	return db, nil
}

// Close completes the queued writes, ends any recording and all leases, and closes the environment.
// It is idempotent.
func (db *DB) Close() error {
	db.signalClosing()
	db.indexes.Close()
	db.cleaner.close()
	db.queue.close()
	db.uniqueUpdater.Close()
	if proposed := db.proposedEtag.Load(); proposed > 0 {
		last, _ := db.lastEtag() // After an error, the writes count as missing.
		db.lacksProposedWrites.Store(last < proposed)
	}
	if db.hasUnstoredEpoch() {
		db.lacksProposedWrites.Store(true)
	}
	db.stopRecordingOnClose()
	db.leases.close()
	return errors.Join(db.compression.Close(), db.env.Close())
}

// Name returns the name the database was created with.
func (db *DB) Name() string { return db.name }

// ID returns the ID of this replica: 22 characters of base64. Change vectors contain this ID, or
// the ID of one of the replica's epochs.
func (db *DB) ID() string { return db.id }

// GroupID returns the ID of the database that this is a replica of.
func (db *DB) GroupID() string { return db.groupID }

// Failed returns the error that has permanently stopped writes, or nil.
func (db *DB) Failed() error { return db.env.Failed() }

// Trim releases the memory that is kept for later transactions; see storage.Env.Trim.
func (db *DB) Trim() {
	db.env.Trim()
	db.compression.Trim()
	db.indexes.Trim()
}

// StorageStats returns the statistics of the storage environment, without reading any page.
func (db *DB) StorageStats() storage.Stats { return db.env.Stats() }

// Store returns the store of documents and extensions, for reading within View.
func (db *DB) Store() *bundle.Store { return db.store }

// Changes returns the changes.Hub through which subscribers are notified of every write, in commit
// order. A change is published after it is durable and readable, and before its Do returns.
func (db *DB) Changes() *changes.Hub { return &db.changes }

// View runs fn on a snapshot. Data that fn reads points into pages, and is valid only until fn
// returns.
func (db *DB) View(fn func(tx *storage.ReadTx) error) error { return db.env.View(fn) }

// Stats holds the statistics of a database at one point in time.
type Stats struct {
	Documents    docstore.Stats
	Series       seriesstore.Stats
	Attachments  attachment.Stats
	Storage      storage.Stats
	Counters     int64 // the number of counter groups (rows), not of individual counters; a document with few counters has one row
	WritesQueued int   // commands waiting in the write queue
}

// WritesQueued returns the number of commands waiting in the write queue.
func (db *DB) WritesQueued() int { return db.queue.count() }

// Congested reports whether enough writes are queued to fill the next batch. More writes would take
// memory without raising the throughput.
func (db *DB) Congested() bool { return db.queue.congested.Load() }

// Stats reads the database's statistics from one snapshot.
func (db *DB) Stats() (Stats, error) {
	s := Stats{Storage: db.env.Stats(), WritesQueued: db.WritesQueued()}
	err := db.View(func(tx *storage.ReadTx) (err error) {
		s.Counters = db.store.CounterGroups(tx)
		s.Series = db.store.SeriesStats(tx)
		if s.Documents, err = db.store.Stats(tx); err != nil {
			return err
		}
		s.Attachments, err = db.store.AttachmentStats(tx)
		return err
	})
	return s, err
}
