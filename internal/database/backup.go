package database

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/storage"
)

// Env is the environment of the documents, for a backup to export and to follow. Writes go through Do.
func (db *DB) Env() *storage.Env { return db.env }

// Env is the environment itself, for a backup to export. That of an index closes when the index is deleted or replaced.
func (e Environment) Env() *storage.Env { return e.env }

// IndexDir is where the database in dir has the index whose directory is called name.
func IndexDir(dir, name string) string { return path.Join(dir, IndexesDirName, name) }

// OpenReadOnly opens the database in o.Dir to read its documents: it has no indexes, cleans nothing, and refuses writes with
// *storage.ReadOnlyError. Journals are applied to the data file first, as a long log does not fit into memory; nothing else changes.
//
// *storage.MissingError when there is no database; other errors as of Open.
func OpenReadOnly(o Options) (*DB, error) {
	env, err := o.openExisting()
	if err == nil {
		err = env.Close()
	}
	if err != nil {
		return nil, fmt.Errorf("open database %q: %w", o.Name, err)
	}
	environment := o.environment()
	environment.ReadOnly = true
	db, err := open(o, environment)
	if err == nil {
		db.cleaner.close()
	}
	return db, err
}

// OpenCopy is OpenReadOnly of a copy of this database's files, with its key and under its ID.
func (db *DB) OpenCopy(fsys vfs.FS, dir string) (*DB, error) {
	return OpenReadOnly(db.CopyOptions(fsys, dir))
}

// CopyOptions returns the options of a scratch database in dir, with this one's key and ID.
func (db *DB) CopyOptions(fsys vfs.FS, dir string) Options {
	o := db.options
	o.FS, o.Dir, o.Rand = fsys, dir, rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64()))
	return o
}

// openExisting opens the environment without anything in the background.
func (o *Options) openExisting() (*storage.Env, error) {
	if _, err := o.FS.Stat(path.Join(o.Dir, storage.DataFileName)); err != nil {
		return nil, errors.Join(&storage.MissingError{Dir: o.Dir}, err)
	}
	environment := o.environment()
	environment.ManualFlush = true
	return storage.Open(environment)
}

// CopyTo copies the database in from.Dir, which nobody may have open, into the empty directory to.Dir, with the Encryption of to.
// Documents, etags, change vectors and tombstones stay the same; indexes are left out. report, if not nil, is called after each step.
//
// After an error, also that of ctx, to.Dir holds half a database, which the caller removes.
func CopyTo(ctx context.Context, from, to Options, report func(storage.CopyProgress)) (err error) {
	source, err := from.openExisting()
	if err != nil {
		return fmt.Errorf("copy database %q: %w", from.Name, err)
	}
	defer func() { err = errors.Join(err, source.Close()) }()
	environment := to.environment()
	environment.ManualFlush = true
	target, err := storage.Open(environment)
	if err != nil {
		return fmt.Errorf("copy database %q: %w", from.Name, err)
	}
	defer func() { err = errors.Join(err, target.Close()) }()
	for progress, err := range storage.Copy(source, target, bundle.CopyParts()) {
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
	return source.Failed() // damage was met: what was copied is not all of it
}

// AdoptIndexes makes the indexes in o.Dir those of the copy o.DatabaseID, after they were restored with its documents. Nobody may have
// the database open. An index that cannot be used is removed, and so built again.
func AdoptIndexes(o Options) error {
	return index.Adopt(o.indexes(&DB{})) // it looks at no documents
}
