package storage

import (
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/lazyfile"
	"github.com/rookerydb/rookery/internal/storage/crypt"
	"github.com/rookerydb/rookery/internal/storage/doublewrite"
	"github.com/rookerydb/rookery/internal/storage/iometrics"
)

// Open opens the environment in opts.Dir, creating it if necessary. It first finishes or removes an
// interrupted compaction; see Compaction.
//
// Every confirmed commit is readable after Open, however full the disk is. If there is no space to
// write, writes fail with *DiskFullError until there is.
//
// If Open fails, it leaves nothing open. The possible errors include:
//   - *vfs.LockedError if the environment is already open;
//   - *NewerFormatError;
//   - *CorruptError if the headers, the journals or the pages of the last transactions are corrupt;
//   - *DiskFullError if the environment had to be created;
//   - *SwapPendingError.
func Open(opts Options) (*Env, error) {
	opts = opts.withDefaults()
	if !opts.ReadOnly {
		if err := opts.FS.MkdirAll(opts.journalDir()); err != nil {
			return nil, fmt.Errorf("create environment directory: %w", err)
		}
	}
	lock, err := opts.FS.Lock(opts.path(lockName))
	if err != nil {
		return nil, fmt.Errorf("open environment %q: %w", opts.Dir, err)
	}
	return openLocked(opts, lock)
}

// openLocked is like Open, for a caller that holds the directory lock. It takes ownership of lock,
// even if it fails.
func openLocked(opts Options, lock io.Closer) (*Env, error) {
	e := &Env{opts: opts, lock: lock}
	e.io = iometrics.New(iometrics.Options{Now: opts.Now, SlowAfter: opts.SlowIOAfter, OnBegin: e.watchdog.start})
	if !opts.unmetered {
		e.opts.FS = newMeteredFS(&opts, e.io)
	}
	e.holds.env, e.holds.fs, e.holds.rawFS = e, e.opts.FS, opts.FS
	e.opts.FS = reclaimingFS{FS: e.opts.FS, holds: &e.holds}
	e.bufferAccount.account = opts.Memory.Open(memory.Holder{Kind: memory.Storage, Database: opts.Database, Name: "pages"})
	e.pool.bytesMax.Store(opts.PoolBytesMax)
	e.chain.pool, e.chain.now = &e.pool, opts.Now
	e.readTxPool.New = func() any { return &ReadTx{env: e, frames: frameCache{source: &e.frameSource, mayWait: true}} }
	e.frameSource = frameSource{
		memory: &heapMemory{}, pinnedBytesMax: opts.TxPageBytesMax, cachedBytesMax: opts.TxCacheBytes, counts: &e.counts,
		extraBytesMax: max(opts.TxPageBytesMax, largeRowsMax*opts.MaxUnflushedBytes), account: e.bufferAccount.account,
	}
	if opts.Encryption != nil {
		e.memory = secretMemory{opts.Encryption.Memory}
		e.pool.secret = e.memory
	}
	e.watchdog.init(e)
	if err := e.open(); err != nil {
		return nil, errors.Join(fmt.Errorf("open environment %q: %w", opts.Dir, asDiskFull(err)), e.closeAfterFailedOpen())
	}
	e.startBackground()
	return e, nil
}

// open performs the steps of opening. If it fails, closeAfterFailedOpen undoes the completed steps.
func (e *Env) open() error {
	if err := recoverSwap(&e.opts); err != nil {
		return err
	}
	exists, err := e.exists()
	if err != nil {
		return err
	}
	if !exists {
		if err := e.create(); err != nil {
			return fmt.Errorf("create: %w", err)
		}
	}
	if err := e.openFiles(); err != nil {
		return err
	}
	e.loadVersions()
	return e.recover()
}

// exists reports whether the data file exists. It is the last file that create puts in place. With
// Options.ReadOnly, nothing can be created, so a missing file is an error.
func (e *Env) exists() (bool, error) {
	_, err := e.opts.FS.Stat(e.opts.path(dataName))
	if err == nil {
		return true, nil
	}
	if !errors.Is(err, fs.ErrNotExist) || e.opts.ReadOnly {
		return false, err
	}
	return false, nil
}

// openFiles opens the headers and the data file.
func (e *Env) openFiles() (err error) {
	headerMode, dataMode := vfs.Write|vfs.Create, vfs.Write
	if e.opts.ReadOnly {
		headerMode, dataMode = 0, 0
	}
	if e.headers, err = openHeaders(&e.opts, headerMode); err != nil {
		return err
	}
	h := e.headers.current()
	e.id = h.env
	if err := e.loadKeys(h); err != nil {
		return err
	}
	e.headers.raw = [2][]byte{}
	e.flushed.Store(&h.commitState)
	e.synced.Store(&h.commitState)
	file, err := e.openData(dataMode)
	if err != nil {
		return err
	}
	if e.data, err = openDataFile(file, h.nextPage, !e.opts.NoMmap); err != nil {
		return errors.Join(err, file.Close())
	}
	e.data.file.warmUpBytes.Store(e.opts.MaxUnflushedBytes) // a share of the memory
	if e.keyCache != nil {
		if err := e.openCrypto(); err != nil {
			return err
		}
	}
	return nil
}

// openData opens the data file. A suspended environment can release it only if readers use a
// mapping.
func (e *Env) openData(mode vfs.Mode) (vfs.File, error) {
	if e.opts.NoMmap {
		return e.opts.FS.Open(e.opts.path(dataName), mode)
	}
	return lazyfile.Open(e.opts.FS, e.opts.path(dataName), mode)
}

// loadKeys checks the encryption options against header h, sets up the keys, and verifies them
// against the headers' MACs.
func (e *Env) loadKeys(h header) error {
	encryption := e.opts.Encryption
	switch {
	case h.algorithm == 0 && encryption == nil:
		return nil
	case h.algorithm == 0:
		return &KeyError{Dir: e.opts.Dir, Reason: "a key was given, but the environment is not encrypted"}
	case encryption == nil:
		return &KeyError{Dir: e.opts.Dir, Reason: "the environment is encrypted, and no key was given"}
	case !h.algorithm.Known():
		return &NewerFormatError{Dir: e.opts.Dir, Found: h.version, Readable: FormatVersion}
	}
	e.keyCache = newKeyCache(encryption, h.algorithm, h.env)
	return e.headers.authenticate(e.opts.Dir, e.keyCache)
}

// openCrypto sets up the nonces and image files for encrypted pages.
func (e *Env) openCrypto() error {
	images, err := doublewrite.Open(doublewrite.Options{
		FS: e.opts.FS, Dir: e.opts.Dir, EnvID: e.id, ReadOnly: e.opts.ReadOnly,
		NewerFormatError: func(found, readable uint32) error {
			return &NewerFormatError{Dir: e.opts.Dir, Part: "page image file", Found: found, Readable: readable}
		},
	})
	if err != nil {
		return err
	}
	e.data.crypto = &pageCrypto{keyCache: e.keyCache, nonces: crypt.NewNonces(e.keyCache.random), images: images}
	e.frameSource.keyCache = e.keyCache
	return nil
}

// closeAfterFailedOpen closes whatever a failed open has left open.
func (e *Env) closeAfterFailedOpen() error {
	e.bufferAccount.account.Close()
	e.watchdog.stop()
	e.chain.close()
	var err error
	if e.log != nil {
		err = e.log.Close()
	}
	if e.data != nil {
		err = errors.Join(err, e.data.close())
	}
	if e.headers != nil {
		err = errors.Join(err, e.headers.close())
	}
	return errors.Join(err, e.lock.Close())
}

// asDiskFull returns err, wrapped in a *DiskFullError if it is transient (see vfs.IsTransient).
func asDiskFull(err error) error {
	_, full := errors.AsType[*DiskFullError](err)
	_, failed := errors.AsType[*FailedError](err)
	if vfs.IsTransient(err) && !full && !failed {
		return &DiskFullError{Err: err}
	}
	return err
}
