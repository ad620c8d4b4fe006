package database

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/storage"
)

// Env returns the storage environment of the documents, so that a backup can export it and follow
// its journal. Writes must go through Do.
func (db *DB) Env() *storage.Env { return db.env }

// Env returns the storage environment, so that a backup can export it. The environment of an index
// is closed when the index is deleted or replaced.
func (e Environment) Env() *storage.Env { return e.env }

// IndexDir returns the path of an index's directory, for the database in dir. name is the last
// element of that path.
func IndexDir(dir, name string) string { return path.Join(dir, IndexesDirName, name) }

// OpenReadOnly opens the database in o.Dir for reading its documents. The result has no indexes,
// runs no cleanup, and rejects writes with a *storage.ReadOnlyError. OpenReadOnly first applies the
// journals to the data file, because a long journal might not fit into memory. It changes nothing
// else.
//
// It returns a *storage.MissingError if there is no database. Other errors are the same as for
// Open.
func OpenReadOnly(o Options) (*DB, error) {
	env, err := o.openExisting()
	if err == nil {
		err = env.Close()
	}
	if err != nil {
		return nil, fmt.Errorf("open database %q: %w", o.Name, err)
	}
	envOptions := o.storageOptions()
	envOptions.ReadOnly = true
	db, err := open(o, envOptions)
	if err == nil {
		db.cleaner.close()
	}
	return db, err
}

// OpenCopy is like OpenReadOnly for a copy of this database's files. It uses this database's key
// and ID.
func (db *DB) OpenCopy(fsys vfs.FS, dir string) (*DB, error) {
	return OpenReadOnly(db.CopyOptions(fsys, dir))
}

// CopyOptions returns the options for a scratch database in dir, with the key and the ID of db.
func (db *DB) CopyOptions(fsys vfs.FS, dir string) Options {
	o := db.options
	o.FS, o.Dir, o.Rand = fsys, dir, rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64()))
	return o
}

// openExisting opens an existing environment without background flushing.
func (o *Options) openExisting() (*storage.Env, error) {
	if _, err := o.FS.Stat(path.Join(o.Dir, storage.DataFileName)); err != nil {
		return nil, errors.Join(&storage.MissingError{Dir: o.Dir}, err)
	}
	envOptions := o.storageOptions()
	envOptions.ManualFlush = true
	return storage.Open(envOptions)
}

// CopyTo copies the database in from.Dir, which must not be open, into the empty directory to.Dir,
// using to.Encryption. Documents, etags, change vectors and tombstones are preserved; indexes are
// not copied. If report is not nil, it is called after each transaction of the copy.
//
// After an error, including the end of ctx, to.Dir holds a partial database that the caller must
// remove.
func CopyTo(ctx context.Context, from, to Options, report func(storage.CopyProgress)) (err error) {
	source, err := from.openExisting()
	if err != nil {
		return fmt.Errorf("copy database %q: %w", from.Name, err)
	}
	defer func() { err = errors.Join(err, source.Close()) }()
	envOptions := to.storageOptions()
	envOptions.ManualFlush = true
	target, err := storage.Open(envOptions)
	if err != nil {
		return fmt.Errorf("copy database %q: %w", from.Name, err)
	}
	defer func() { err = errors.Join(err, target.Close()) }()
	for progress, err := range storage.Copy(source, target, newCopyParts()) {
		if err == nil {
			err = ctx.Err()
		}
		if err != nil {
			return fmt.Errorf("copy database %q: %w", from.Name, err)
		}
		if report != nil {
			report(progress)
		}
	}
	return source.Failed() // if the source turned out to be corrupt, the copy is incomplete
}

// AdoptIndexes assigns the indexes in o.Dir to the replica o.DatabaseID, after they were restored
// together with its documents. The database must not be open. An unusable index is removed, so that
// it is rebuilt.
func AdoptIndexes(o Options) error {
	return index.Adopt(o.indexOptions(&DB{})) // index.Adopt reads no documents, so an empty DB is enough
}
