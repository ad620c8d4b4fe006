package index

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"path"
	"time"

	"github.com/rookerydb/rookery/internal/base/cpulabel"
	"github.com/rookerydb/rookery/internal/base/quarantine"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/query/index/pacing"
	"github.com/rookerydb/rookery/internal/storage"
)

// Values for the storage.Options of an index. A database has many small index environments, so each
// starts with little space and retains little memory.
const (
	journalBytesMin = 64 << 10
	journalBytesMax = 4 << 20
	flushAboveBytes = 16 << 20
	poolBytesMax    = 8 << 20
)

func (s *Set) storageOptions(dir string) storage.Options {
	s.randMu.Lock()
	defer s.randMu.Unlock()
	o := s.opts.Storage
	return storage.Options{
		FS: s.opts.FS, Dir: path.Join(s.opts.Dir, dir), Logger: s.opts.Logger, Now: s.opts.Now,
		Rand: rand.New(rand.NewPCG(s.opts.Rand.Uint64(), s.opts.Rand.Uint64())), Encryption: s.opts.Encryption,
		JournalBytesMin: journalBytesMin, JournalBytesMax: journalBytesMax, FlushAboveBytes: flushAboveBytes, PoolBytesMax: poolBytesMax,
		CompressAboveBytes: o.CompressAboveBytes, SyncEvery: o.SyncEvery, SlowIOAfter: o.SlowIOAfter, NoMmap: o.NoMmap,
		MaxUnflushedBytes: o.MaxUnflushedBytes, ManualFlush: o.ManualFlush,
	}
}

// errDatabaseMismatch reports that the index in a directory does not match the documents of this
// database.
var errDatabaseMismatch = errors.New("the index was built from different documents")

// openIndex opens the index in dir with the spec sp, and starts its loop. The caller passes a zero
// sp for an index that is about to be replaced; its spec is then read from the directory. If the
// index in dir does not match the documents (errDatabaseMismatch), openIndex deletes it and starts
// with an empty one.
//
// If opening fails, openIndex still returns an Index, which reports the error to every query. It
// also logs the error, unless the error is transient and the previous attempt to open dir failed
// with a transient error too.
func (s *Set) openIndex(sp spec, dir string) *Index {
	x := &Index{
		set: s, dir: dir, wakeCh: make(chan struct{}, 1), stopped: make(chan struct{}), statusChanged: make(chan struct{}),
		pacer: pacing.NewPacer(),
		stop:  func() {}, program: &program{}, history: newHistory(),
	}
	x.openedAt = s.opts.Now().UnixNano()
	x.paused = s.paused.Load() || s.inheritsPauseLocked(sp)
	err := s.openEnvironment(x, sp, s.storageOptions(dir))
	if errors.Is(err, errDatabaseMismatch) {
		s.opts.Logger.Info("index belongs to other data, rebuilding it", "index", sp.name())
		s.removeDirectory(dir)
		err = s.openEnvironment(x, sp, s.storageOptions(dir))
	}
	x.log = s.opts.Logger.With("db", s.opts.Database, "index", x.Name())
	if err != nil {
		if x.openError = err; !x.isOpenDeferred() || !s.hasDeferredOpen(dir) {
			x.log.Error("failed to open index", "err", err)
		}
		x.err = &FaultyError{Name: x.Name(), Cause: err}
		close(x.stopped)
		return x
	}
	if sp == (spec{}) { // The stored settings date from the creation of the index.
		x.spec.Store(new(x.spec.Load().withSettings(s.desiredSpecs[foldName(x.Name())])))
	}
	x.guard = s.opts.Quarantine.Guard(quarantine.Work{
		Database:    s.opts.Database,
		Name:        "index " + x.Name(),
		Instance:    path.Join(s.opts.DatabaseID, dir),
		IsEncrypted: s.opts.Encryption != nil,
	})
	x.pending.Store(s.mustWaitLocked(x))
	ctx, cancel := context.WithCancel(s.ctx)
	x.stop = cancel
	go func() { x.run(cpulabel.Set(ctx, cpulabel.Index, s.opts.Database, x.Name())) }()
	return x
}

// openEnvironment opens the storage environment of x, compiles its program and opens its sink. On
// error, it leaves nothing open.
func (s *Set) openEnvironment(x *Index, sp spec, o storage.Options) (err error) {
	x.spec.Store(&sp)
	env, err := storage.Open(o)
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, env.Close())
			x.env = nil
		}
	}()
	x.env, x.totalCache = env, &inverted.TotalCache{}
	if err = x.loadOrInit(sp); err != nil {
		return err
	}
	if x.meter == nil {
		x.openAccounts()
	}
	x.tuner = inverted.NewTuner(x.wake, x.cacheMemory)
	if err = x.dropOutdatedCompounds(); err != nil {
		return err
	}
	if x.program, err = s.compile(x.builtSpec()); err != nil {
		x.program = &program{}
		return err
	}
	if err = env.View(x.initEtag); err != nil {
		return err
	}
	x.mapCtx.store, x.mapCtx.meter = s.store, x.meter
	if x.program.outputCollection != "" {
		x.mapCtx.producesCollection = x.producesCollection
	}
	return x.resetSink()
}

// loadOrInit loads the stored state of the index, or initializes a new environment for sp.
func (x *Index) loadOrInit(sp spec) error {
	var initialized bool
	err := x.env.View(func(tx *storage.ReadTx) error {
		database, err := getMeta(tx, databaseKey)
		if err != nil || database == nil {
			return err
		}
		initialized = true
		if string(database) != x.set.opts.DatabaseID {
			return errDatabaseMismatch
		}
		return x.loadState(tx, sp)
	})
	if err != nil || initialized {
		return err
	}
	if sp == (spec{}) {
		return &CorruptError{What: "definition", Reason: "it is missing"}
	}
	x.createdAt, x.progress = x.set.opts.Now().UTC(), &progress{}
	return x.env.Update(func(tx *storage.WriteTx) error {
		createdAt := binary.BigEndian.AppendUint64(nil, uint64(x.createdAt.UnixNano()))
		return errors.Join(putMeta(tx, databaseKey, []byte(x.set.opts.DatabaseID)), putMeta(tx, specKey, sp.json()),
			putMeta(tx, createdAtKey, createdAt))
	})
}

// loadState loads the state that the index had when it was closed. Documents may have been lost
// since, if an operator forced the database open despite a damaged journal. The index is then ahead
// of the documents, which checkConsistency detects.
func (x *Index) loadState(tx *storage.ReadTx, sp spec) error {
	createdAt, err := getMeta(tx, createdAtKey)
	if err != nil || len(createdAt) != 8 {
		return firstError(err, &CorruptError{What: "beginning", Reason: "it is missing"})
	}
	x.createdAt = time.Unix(0, int64(binary.BigEndian.Uint64(createdAt))).UTC()
	if x.progress, err = getProgress(tx); err != nil {
		return err
	}
	limitFailures, err := getMeta(tx, limitFailuresKey)
	if err != nil {
		return err
	}
	x.progress.limitFailures, _ = binary.Varint(limitFailures)
	if sp == (spec{}) {
		text, err := getMeta(tx, specKey)
		if err != nil {
			return err
		}
		if sp, err = parseSpec(text); err != nil {
			return fmt.Errorf("read the definition: %w", err)
		}
		x.spec.Store(&sp)
	}
	if x.storedExchangeIndex, err = getExchangeIndex(tx); err != nil {
		return err
	}
	_, x.hasReferences = tx.Tree(linksTree)
	x.wakeOnAnyWrite.Store(x.hasReferences)
	return x.checkConsistency()
}

func firstError(err, fallback error) error {
	if err != nil {
		return err
	}
	return fallback
}

// checkConsistency returns errDatabaseMismatch if the index is ahead of the documents, or is so far
// behind that tombstones it needs have been purged. The latter happens if older index files were
// restored.
func (x *Index) checkConsistency() error {
	store := x.set.store
	return x.set.opts.Documents.View(func(tx *storage.ReadTx) error {
		last, err := store.LastEtag(tx)
		if err != nil || x.progress.extensionEtag > last {
			return firstError(err, errDatabaseMismatch)
		}
		for _, c := range x.progress.cursors {
			purged, err := store.CollectionPurgedEtag(tx, c.collection)
			if err != nil || max(c.documentEtag, c.tombstoneEtag) > last || c.tombstoneEtag < purged {
				return firstError(err, errDatabaseMismatch)
			}
		}
		return nil
	})
}

// close stops the loop and closes the environment. Open snapshots stay valid.
func (x *Index) close() {
	x.stop()
	<-x.stopped
	x.updateStatus(func(s *indexStatus) { s.closed = true })
	x.workMemory.Close()
	x.cacheMemory.Close()
	if x.env != nil {
		x.meter.Release()
		if err := x.env.Close(); err != nil {
			x.log.Error("index not closed cleanly", "err", err)
		}
	}
}

// listedName returns the name under which the index is listed, which has ReplacementPrefix while it
// is a replacement.
func (x *Index) listedName() string {
	if x.isReplacement.Load() {
		return ReplacementPrefix + x.Name()
	}
	return x.Name()
}
