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

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/documents/attachment"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/changes"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/seriesstore"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/patch"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/compression"
)

// Options says what to open. Name, Dir, FS, NodeTag, DatabaseID, Now and Rand are required.
type Options struct {
	Name       string
	Dir        string // of the environment; created when missing
	FS         vfs.FS
	NodeTag    string // the node's tag in change vectors, such as A
	DatabaseID string // of this copy, 22 characters of base64
	GroupID    string // of the database that it is a copy of; empty: DatabaseID
	Now        func() time.Time
	Rand       *rand.Rand // owned by the database from here on
	Logger     *slog.Logger
	Storage    StorageOptions
	// BatchBytesMax bounds the documents in one transaction, in bytes: larger ones make larger journal records, and hold more in
	// memory. Default 16 MiB.
	BatchBytesMax int
	Values        index.Values // the compare-exchange values of the database, for indexes; nil: there are none
	// Scripts runs patches. It is the caller's, who closes it after the database. Nil: patches by script are refused.
	Scripts *script.Engine
	// ScriptLimits bound one script; zero fields mean the defaults of package script.
	ScriptLimits script.Limits
	// TrainAfterDocuments is how many documents of a collection that is to be compressed are seen before a dictionary is trained on them; see
	// compression.Options. Default 1024.
	TrainAfterDocuments int
	// Encryption has the key of an encrypted database; nil for others. Readers may outlive Close, and need the key until they
	// end: leave it to the collector.
	Encryption *storage.Encryption
	// WriteGuard is called before each write, and refuses it by returning an error. It must not block.
	// Nil allows all writes.
	WriteGuard func() error
}

// StorageOptions are the settings of a database's environment. Zero values mean storage's defaults.
type StorageOptions struct {
	// What an operator may change.

	CompressAboveBytes   int           // journal records above this many bytes are compressed
	SyncEvery            time.Duration // longest time between a flush and the sync after it
	SlowIOAfter          time.Duration // a write or sync that takes longer is reported as slow
	NoMapping            bool          // pages are read into memory, the data file is not mapped
	FlushAboveBytes      int64         // changed pages kept before they are written to the data file
	MaxUnflushedBytes    int64         // bound of all page versions in memory; a compaction's transactions are a part of it
	PoolBytesMax         int64         // released page buffers kept for the next transactions
	TxPageBytesMax       int64         // pages that one transaction holds where the file is not mapped
	PulseBytes           int64         // a long walk reads before it moves to the newest state
	HeldBackBytesMax     int64         // journals that one reader may keep on the disk; default 512 MiB
	HeldLogBytesMax      int64         // journals that wait for a continuous backup; default 10 GiB
	IgnoreInvalidJournal bool          // open in spite of a damaged journal, losing what comes after the damage

	// Small ones make rotation, flush and sync happen in a short run.

	JournalBytesMin, JournalBytesMax int64 // sizes of the first journal file and of the largest
	ManualFlush                      bool  // nothing is flushed or synced in the background
}

// environment returns the options of the database's environment.
func (o *Options) environment() storage.Options {
	return storage.Options{
		FS: o.FS, Dir: o.Dir, Logger: o.Logger, Now: o.Now, Rand: o.Rand, Encryption: o.Encryption,
		CompressAboveBytes:   o.Storage.CompressAboveBytes,
		SyncEvery:            o.Storage.SyncEvery,
		SlowIOAfter:          o.Storage.SlowIOAfter,
		NoMapping:            o.Storage.NoMapping,
		IgnoreInvalidJournal: o.Storage.IgnoreInvalidJournal,
		JournalBytesMin:      o.Storage.JournalBytesMin,
		JournalBytesMax:      o.Storage.JournalBytesMax,
		FlushAboveBytes:      o.Storage.FlushAboveBytes,
		MaxUnflushedBytes:    o.Storage.MaxUnflushedBytes,
		PoolBytesMax:         o.Storage.PoolBytesMax,
		TxPageBytesMax:       o.Storage.TxPageBytesMax,
		PulseBytes:           o.Storage.PulseBytes,
		HeldLogBytesMax:      o.Storage.HeldLogBytesMax,
		ManualFlush:          o.Storage.ManualFlush,
		KeptBytesMax:         keptBytesMax,
	}
}

// compression returns the options of what compresses documents in env.
func (o *Options) compression(env *storage.Env) compression.Options {
	c := compression.Options{
		Env: env, FS: o.FS, Dir: o.Dir, Now: o.Now, Logger: o.Logger, Rand: rand.New(rand.NewPCG(o.Rand.Uint64(), o.Rand.Uint64())),
		TrainAfterValues: o.TrainAfterDocuments,
	}
	if sealer, encrypted := env.Sealer(); encrypted {
		c.Sealer, c.Wipe = sealer, true
	}
	return c
}

// DestroyKey ends the key of an encrypted database that nothing has open with o; else the collector does.
func (o *Options) DestroyKey() {
	if o.Encryption != nil {
		o.Encryption.Key.Destroy()
	}
}

// DB is an open database. Its methods may be called by any number of goroutines.
type DB struct {
	name  string
	id    string
	group string // id of the database that this is a copy of
	env   *storage.Env
	store *bundle.Store
	queue *writeQueue

	patches     patch.Runner
	compression *compression.Service // of bodies

	options  Options                  // of Open
	recorder atomic.Pointer[recorder] // nil while nothing is recorded
	closing  chan struct{}
	close    func() // of closing, once

	refused   atomic.Pointer[refusal] // nil when the last write was taken
	awaited   awaited
	written   awaitedCollections
	consumers consumers
	replicas  atomic.Pointer[Replicas] // nil until SetReplicas

	changes  changes.Hub
	outbox   outbox
	leases   leases
	holders  holders
	batchLog batchLog
	stalls   stallLog
	batches  sync.Pool // *batch
	pendings sync.Pool // *pending
	cleaner  cleaner
	indexes  *index.Set
}

// Open opens the database in o.Dir, creating it when there is none. Errors are storage's.
func Open(o Options) (*DB, error) {
	db, err := open(o, o.environment())
	if err == nil {
		db.cleaner.wake() // last: it writes at once, like everybody who has the database
	}
	return db, err
}

// open is Open without the cleaner's first look.
func open(o Options, environment storage.Options) (*DB, error) {
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	o.Storage.HeldBackBytesMax = cmp.Or(o.Storage.HeldBackBytesMax, heldBackBytesMax)
	env, err := storage.Open(environment)
	if err != nil {
		return nil, fmt.Errorf("open database %q: %w", o.Name, err)
	}
	packing := o.compression(env)
	packing.ReadOnly = environment.ReadOnly
	packer, err := compression.Open(packing)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("open database %q: %w", o.Name, err), env.Close())
	}
	closing := make(chan struct{})
	db := &DB{
		options: o, closing: closing, close: sync.OnceFunc(func() { close(closing) }), batchLog: batchLog{now: o.Now},
		name: o.Name,
		id:   o.DatabaseID, group: cmp.Or(o.GroupID, o.DatabaseID),
		env: env, compression: packer,
		store: bundle.New(bundle.Options{NodeTag: o.NodeTag, DatabaseID: o.DatabaseID, Now: o.Now, Rand: o.Rand, Compression: packer}),
		queue: newWriteQueue(o.Name, cmp.Or(o.BatchBytesMax, batchBytesMax)),
	}
	if err := env.View(func(tx *storage.ReadTx) error { return db.store.ResumeEpoch(tx) }); err != nil {
		return nil, errors.Join(fmt.Errorf("open database %q: %w", o.Name, err), packer.Close(), env.Close())
	}
	db.patches = patch.Runner{Engine: o.Scripts, Store: db.store, Limits: o.ScriptLimits, Now: o.Now}
	db.indexes = index.Open(o.indexes(db))
	db.cleaner.open(db)
	return db, nil
}

// Close answers the writes that wait, ends a recording and all leases, then closes the environment. Calling it again does nothing.
func (db *DB) Close() error {
	db.close()
	db.indexes.Close()
	db.cleaner.close()
	db.queue.close()
	db.stopAtClose()
	db.leases.close()
	return errors.Join(db.compression.Close(), db.env.Close())
}

// Name returns the name the database was created with.
func (db *DB) Name() string { return db.name }

// ID returns the ID of this replica: 22 characters of base64. Change vectors have this ID, or that
// of one of the replica's epochs.
func (db *DB) ID() string { return db.id }

// GroupID returns the id of the database that this is a copy of.
func (db *DB) GroupID() string { return db.group }

// Failed returns why the database accepts no writes any more, or nil.
func (db *DB) Failed() error { return db.env.Failed() }

// Trim gives away memory that is kept for the next transactions; see storage.Env.Trim.
func (db *DB) Trim() {
	db.env.Trim()
	db.compression.Trim()
}

// StorageStats returns the figures of the environment, without reading a page.
func (db *DB) StorageStats() storage.Stats { return db.env.Stats() }

// Store returns the documents and what belongs to them, to be read within View.
func (db *DB) Store() *bundle.Store { return db.store }

// Changes tells whoever joins it of every document that is written, in the order of the commits: after the write is durable and to be
// read, and before its caller is answered.
func (db *DB) Changes() *changes.Hub { return &db.changes }

// View runs fn on one snapshot. What fn reads lies in pages and is valid until it returns.
func (db *DB) View(fn func(tx *storage.ReadTx) error) error { return db.env.View(fn) }

// Stats are figures of one moment.
type Stats struct {
	Documents    docstore.Stats
	Series       seriesstore.Stats
	Attachments  attachment.Stats
	Storage      storage.Stats
	Counters     int64 // groups of counters: one for a document with few of them
	WritesQueued int   // commands that wait for a batch
}

// WritesQueued is how many commands wait for a batch.
func (db *DB) WritesQueued() int { return db.queue.count() }

// Stats reads the database's figures from one snapshot.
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
