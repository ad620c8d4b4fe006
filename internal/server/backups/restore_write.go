package backups

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/server/keyring"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/crypt"
	"github.com/rookerydb/rookery/internal/storage/secret"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/clusterdata"
	"github.com/rookerydb/rookery/internal/tasks/backup/logical"
	"github.com/rookerydb/rookery/internal/tasks/backup/restore"
	"github.com/rookerydb/rookery/internal/tasks/backup/target"
	"github.com/rookerydb/rookery/internal/tasks/executor"
)

// convertedName is the directory below a database's in which a snapshot lies while it is copied with another encryption.
const convertedName = "restore"

// write fills the database and its part of the cluster's state. Nobody else has it open meanwhile, and it is closed at the end.
func (r *restoration) write(ctx context.Context) (err error) {
	defer close(r.running.idle)
	defer r.release()
	defer r.offerReads(ctx)()
	r.stage("Copying")
	data, err := r.readClusterData(ctx) // first: it is small, and should not fail after hours
	if err != nil {
		return err
	}
	o, err := r.options(ctx)
	if err != nil {
		return err
	}
	defer o.DestroyKey()
	if r.isSnapshot() {
		if err := r.copySnapshot(ctx, o); err != nil {
			return err
		}
	}
	db, err := database.Open(o)
	if err != nil {
		return explainKey(err)
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	if r.isSnapshot() {
		err = r.adoptSnapshot(ctx, db)
	} else {
		err = r.importFiles(ctx, db, data)
	}
	if err == nil {
		err = r.applyClusterData(ctx, db, o, data)
	}
	if err != nil {
		return err
	}
	stats, err := db.Stats()
	r.result.Documents = stats.Documents.Documents
	return errors.Join(err, ctx.Err())
}

// readClusterData returns nil if the backup has none.
func (r *restoration) readClusterData(ctx context.Context) (data *clusterdata.Data, err error) {
	if len(r.exports) > 0 {
		return nil, nil
	}
	err = r.backup.ClusterData(ctx, r.path, func(file io.Reader) (err error) {
		if data != nil {
			return data.Add(file)
		}
		data, err = clusterdata.Read(file)
		return err
	})
	if err == nil && data != nil {
		err = r.backup.LaterClusterData(ctx, r.path, data.AddLater)
	}
	return data, err
}

// options stores the key of the database, and says how to open it.
func (r *restoration) options(ctx context.Context) (database.Options, error) {
	record, err := r.s.cluster.State().Find(r.name)
	if err != nil {
		return database.Options{}, err
	}
	if r.key != nil {
		if err := r.s.keys.Store(ctx, keyring.Database{Name: r.name, ID: r.id, Dir: r.s.databaseDir(r.name)}, r.key); err != nil {
			return database.Options{}, err
		}
	}
	return r.s.node.DatabaseOptions(ctx, record)
}

func (r *restoration) copySnapshot(ctx context.Context, o database.Options) error {
	from := o
	if r.converts() {
		from.Dir, from.Encryption = path.Join(o.Dir, convertedName), nil
	}
	copied, err := restore.Copy{
		Target: r.backup.Target, Key: r.backup.Key, FS: o.FS, Dir: from.Dir, DropDamagedIndexes: true,
		Progress: func(p restore.Progress) { r.report(RestoreProgress{Stage: "Copying", Message: "Copying", Progress: p}) },
	}.Run(ctx, r.path)
	if err != nil {
		return err
	}
	r.setOrigin()
	r.from.Transaction, r.from.Hash, r.path.Point.Tx, r.copied = uint64(copied.Point.Tx), copied.Point.Hash, copied.Point.Tx, copied.Progress
	if !copied.Point.Time.IsZero() {
		r.from.Time = copied.Point.Time
	}
	r.note(copied.Notes...)
	if r.converts() {
		return r.convert(ctx, from, o)
	}
	r.stage("Recovering")
	return database.AdoptIndexes(o)
}

func (r *restoration) setOrigin() {
	last := r.path.Last()
	r.from = state.Origin{Database: last.Database, DatabaseID: last.DatabaseID, Timeline: r.path.Point.Timeline, Time: r.path.Point.Time}
	r.result.Kind, r.result.LastFileName = last.Kind, last.FileName()
}

// convert copies a snapshot into the new database, and removes it.
func (r *restoration) convert(ctx context.Context, from, to database.Options) error {
	r.stage("Converting")
	if r.sourceKey != nil {
		key, err := secret.Seal(r.sourceKey, r.s.random, secret.Options{MustLock: r.s.config.Encryption.MustLock})
		if err != nil {
			return err
		}
		from.Encryption = &storage.Encryption{Key: key, Memory: r.s.decrypted, Random: r.s.random}
		defer from.DestroyKey()
	}
	err := database.CopyTo(ctx, from, to, func(p storage.CopyProgress) {
		r.report(RestoreProgress{Stage: "Converting", Message: fmt.Sprintf("Converting: %d of %d entries", p.Entries, p.Total), Progress: r.copied})
	})
	if err != nil {
		return explainKey(err)
	}
	if err := from.FS.RemoveAll(from.Dir); err != nil {
		return err
	}
	return to.FS.SyncDir(to.Dir)
}

// explainKey says which key was wrong: storage names only a directory.
func explainKey(err error) error {
	if _, wrong := errors.AsType[*storage.KeyError](err); wrong {
		return restore.Invalidf("wrong key: the snapshot can only be read with the key of the original database. Give that as BackupEncryptionSettings.Key")
	}
	return err
}

// adoptSnapshot checks what recovery has made of a snapshot, and makes it this replica's.
func (r *restoration) adoptSnapshot(ctx context.Context, db *database.DB) error {
	r.stage("Checking")
	if err := db.Env().CheckAll(ctx.Err); err != nil {
		return err
	}
	last := r.path.Last()
	if last.ReplicaID == "" {
		return nil
	}
	if _, err := changevector.Parse(last.Node + ":1-" + last.ReplicaID); err != nil {
		return &archive.DamagedError{Name: last.Name(), Damage: archive.Changed, Detail: "it names no valid replica"}
	}
	return db.Do(ctx, &inherit{tag: last.Node, replicaID: last.ReplicaID})
}

// inherit notes that a database has all writes of the replica whose files it has got. A replica stores how far it knows the others, but not itself: without this, it would
// take its documents for writes that it has not seen, and so would the replicas that it fills.
type inherit struct{ tag, replicaID string }

// Run implements database.Command.
func (c *inherit) Run(tx *storage.WriteTx, store *bundle.Store) error {
	last, err := store.LastEtag(tx)
	if err != nil || last == 0 {
		return err
	}
	made, err := store.Made(tx)
	if err != nil {
		return err
	}
	epochs := made.OfReplica(c.tag, c.replicaID)
	return store.Learn(tx, epochs.With(c.tag, last, epochs.Latest(c.tag, c.replicaID).DatabaseID))
}

// SizeBytes implements database.Command.
func (c *inherit) SizeBytes() int { return 0 }

// importFiles writes logical backups, or exports, into the empty database.
func (r *restoration) importFiles(ctx context.Context, db *database.DB, data *clusterdata.Data) error {
	o := logical.RestoreOptions{SkipIndexes: r.request.SkipIndexes, Note: func(text string) { r.note(text) }}
	if data == nil {
		o.Cluster = importingCluster{InCluster: r.s.executor.InCluster(db), s: r.s, db: db}
	} else {
		compress(db, data.Member("DocumentsCompression"))
	}
	files := r.logicalFiles(ctx)
	var opens []logical.File
	for _, f := range files {
		r.copied.TotalFiles++
		r.copied.TotalBytes += f.Size
		opens = append(opens, func() (io.ReadCloser, error) {
			from, err := f.open()
			if err != nil {
				return nil, err
			}
			return r.counted(from, f.Size), nil
		})
	}
	err := logical.Restore(ctx, db, o, opens...)
	failed, ok := errors.AsType[*logical.FileError](err)
	if !ok || ctx.Err() != nil {
		return err
	}
	f, err := files[failed.File], failed.Err
	if again, unread := f.open(); unread == nil { // only the end of a file tells whether it is damaged
		err = restore.Explain(again, err)
		_ = again.Close() // there is an error already
	}
	if _, named := errors.AsType[*archive.DamagedError](err); named {
		return err
	}
	return fmt.Errorf("backup file %q: %w", f.Name, err)
}

// logicalFile is a file that importFiles reads.
type logicalFile struct {
	Name string
	Size int64
	open logical.File
}

func (r *restoration) logicalFiles(ctx context.Context) (files []logicalFile) {
	for _, e := range r.exports {
		files = append(files, logicalFile{e.Name, e.Size, func() (io.ReadCloser, error) { return r.backup.Target.Get(ctx, e.Name, 0, -1) }})
		r.from, r.result.Kind, r.result.LastFileName = state.Origin{Database: e.Database, Time: e.Time}, archive.Logical, path.Base(e.Name)
	}
	if len(files) > 0 {
		r.note("These files have no manifest, so their hashes were not verified, and a missing incremental backup may go unnoticed.")
		return files
	}
	for _, b := range r.path.Backups {
		files = append(files, logicalFile{b.Export.Name, b.Export.Size, func() (io.ReadCloser, error) { return r.backup.OpenExport(ctx, b) }})
	}
	r.setOrigin()
	return files
}

// counted reports progress as a file of that size is read.
func (r *restoration) counted(file io.ReadCloser, size int64) io.ReadCloser {
	at := RestoreProgress{Stage: "Importing", Message: "Importing", Progress: r.copied}
	r.copied.Files++
	r.copied.Bytes += size
	end := r.copied.Bytes
	return target.ReadCloser(func(p []byte) (int, error) {
		n, err := file.Read(p)
		at.Bytes = min(at.Bytes+int64(n), end)
		r.report(at)
		return n, err
	}, file.Close)
}

// compress has documents compressed as they are written. A configuration that cannot be followed is logged when the database is loaded.
func compress(db *database.DB, configuration []byte) {
	if policy, err := docstore.ParseCompressionPolicy(configuration); err == nil {
		db.Store().SetCompressionPolicy(policy)
	}
}

// importingCluster takes what an export says of the record. It tells the database what the rest of the import needs of that, as no unit does.
type importingCluster struct {
	executor.InCluster
	s  *Service
	db *database.DB
}

// Propose implements transfer.Cluster.
func (c importingCluster) Propose(ctx context.Context, cmd state.Command) error {
	if err := c.InCluster.Propose(ctx, cmd); err != nil {
		return err
	}
	record, err := c.Record()
	if err != nil {
		return err
	}
	compress(c.db, record.Field("DocumentsCompression"))
	_ = c.db.Indexes().TakeAnalyzers(c.s.cluster.State().Code(record, state.Analyzers)) // an index that needs a bad one is skipped with a note
	return nil
}

func (r *restoration) applyClusterData(ctx context.Context, db *database.DB, o database.Options, data *clusterdata.Data) error {
	if data == nil {
		return clusterdata.GuardDocuments(ctx, r.s.executor.InCluster(db), db)
	}
	r.stage("Applying cluster data")
	into := clusterdata.Into{Cluster: r.s.executor.InCluster(db), DB: db, Random: r.s.random, State: r.s.cluster.State(), SkipIndexes: r.request.SkipIndexes}
	into.OlderNodes = into.State.ClusterVersion() < state.DurabilityVersion && !r.s.cluster.IsAlone()
	into.Point = clusterdata.Point{BeforeTx: r.path.Point.Tx + 1, Time: r.path.Want.Time}
	if r.path.Want.Tx != 0 { // changes after that commit may be the mistake that the user wants to undo
		into.Point.BeforeTx = r.path.Point.Tx
	}
	if o.Encryption != nil {
		into.Keys = func() *crypt.Outside {
			defer o.Encryption.Key.Close()
			return crypt.NewOutside(o.Encryption.Key.Open(), r.id)
		}
	}
	notes, err := data.Apply(ctx, into)
	r.note(notes...)
	return err
}
