package browse

import (
	"context"
	"errors"
	"io"
	"path"
	"time"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/logical"
	"github.com/rookerydb/rookery/internal/tasks/backup/plan"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// Options specifies the restore point to open.
type Options struct {
	Target objstore.Target
	Key    *archive.Key // nil unless the backup is encrypted
	Path   plan.RestorePath
	// Database holds the options of the scratch database, whose directory Close removes. For a
	// snapshot, Database.Encryption must match the encryption of the database that was backed up,
	// including its key. For a logical backup, Database.Encryption may have any key; it only keeps
	// the documents from reaching the disk in clear text.
	Database database.Options
	// Only selects the documents to read from a logical backup. A snapshot always contains all
	// documents.
	Only Selection
}

// Selection selects documents either by ID or by collection. If Collection is set, Recover ignores
// IDs.
type Selection struct {
	IDs        []string
	Collection string
}

// Backup is a restore point that can be read like a database. It has no indexes.
type Backup struct {
	*database.DB
	Tx storage.TxID // the last transaction included; 0 for a logical backup
	// Time is the time of the restore point.
	Time time.Time

	options database.Options
}

// Open opens a restore point. Reads from it fail once ctx is done. Errors come from package
// archive, the target and database.Open; after an error nothing remains in the scratch directory.
func Open(ctx context.Context, o Options) (*Backup, error) {
	b := &Backup{options: o.Database, Time: o.Path.Point.Time}
	if !o.Path.Last().Encrypted {
		o.Key = nil
	}
	open := b.openSnapshot
	if o.Path.Last().Kind == archive.Logical {
		open = b.openLogical
	}
	if err := open(ctx, &o); err != nil {
		return nil, errors.Join(err, b.Close())
	}
	return b, nil
}

// openSnapshot assembles a storage environment from the snapshot's header and log, but copies no
// pages: remoteFS supplies them on demand. Opening the database then replays the log. The data file
// is virtual, so it cannot be memory-mapped.
func (b *Backup) openSnapshot(ctx context.Context, o *Options) error {
	documents, options := &o.Path.Documents, o.Database
	if err := documents.Identity.Check(); err != nil {
		return err
	}
	options.Storage.NoMmap = true
	options.FS = &remoteFS{
		FS: options.FS, dataName: path.Join(options.Dir, storage.DataFileName),
		backup: newPageReader(ctx, o.Target, o.Key, documents.Parts), scratchOffsets: map[storage.PageNo]int64{},
	}
	assembly, err := storage.NewAssembly(options.FS, options.Dir)
	if err != nil {
		return err
	}
	defer assembly.Abort()
	for record, err := range o.Path.Log.Records(ctx, o.Target, o.Key) {
		if err == nil {
			err = assembly.AddRecord(record.Bytes)
		}
		if err != nil {
			return err
		}
	}
	if err := assembly.Finish(documents.Header); err != nil {
		return err
	}
	if b.DB, err = database.OpenReadOnly(options); err != nil {
		return err
	}
	last := b.Env().LastCommit()
	// If the restore point was requested by time, Log.NotAfter may have ended the replay within the
	// last log file. The time of the last replayed commit is then known only now.
	if b.Tx = last.Tx; !o.Path.Log.NotAfter.IsZero() && !last.Time.IsZero() {
		b.Time = last.Time
	}
	return nil
}

func (b *Backup) openLogical(ctx context.Context, o *Options) (err error) {
	var files []logical.File
	for _, backup := range o.Path.Backups {
		files = append(files, func() (io.ReadCloser, error) { return archive.OpenStream(ctx, o.Target, o.Key, *backup.Export) })
	}
	if b.DB, err = database.Open(o.Database); err != nil {
		return err
	}
	return logical.Restore(ctx, b.DB, logical.RestoreOptions{IDs: o.Only.IDs, Collection: o.Only.Collection}, files...)
}

// Close closes the database and removes the scratch directory.
func (b *Backup) Close() (err error) {
	if b.DB != nil {
		err = b.DB.Close()
	}
	return errors.Join(err, b.options.FS.RemoveAll(b.options.Dir))
}
