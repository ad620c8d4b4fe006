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
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/server/security/keyring"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/crypt"
	"github.com/rookerydb/rookery/internal/storage/secret"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/clusterdata"
	"github.com/rookerydb/rookery/internal/tasks/backup/logical"
	"github.com/rookerydb/rookery/internal/tasks/backup/restore"
	"github.com/rookerydb/rookery/internal/tasks/executor"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// convertDirName is the subdirectory of a database's directory that holds a snapshot while it is
// converted to a different encryption.
const convertDirName = "restore"

// writeDatabase restores the files of the database and its part of the cluster state. The restore
// has exclusive access to the database meanwhile, and writeDatabase closes the database before it
// returns.
func (r *restoration) writeDatabase(ctx context.Context) (err error) {
	defer close(r.registration.writesDone)
	defer r.release()
	defer r.enableReads(ctx)()
	r.reportStage("Copying")
	select {
	case r.service.restoreSlots <- struct{}{}:
		defer func() { <-r.service.restoreSlots }()
	case <-ctx.Done():
		return ctx.Err()
	}
	// Read the cluster data first: it is small, and an error in it should not surface only after
	// hours of copying.
	data, err := r.readClusterData(ctx)
	if err != nil {
		return err
	}
	opts, err := r.storeKeyAndLoadOptions(ctx)
	if err != nil {
		return err
	}
	defer opts.DestroyKey()
	if r.isSnapshot() {
		if err := r.copySnapshot(ctx, opts); err != nil {
			return err
		}
	}
	db, err := database.Open(opts)
	if err != nil {
		return explainKeyError(err)
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	if r.isSnapshot() {
		if err = db.CheckFormatAllowed(opts); err == nil {
			err = r.adoptSnapshot(ctx, db)
		}
	} else {
		err = r.importFiles(ctx, db, data)
	}
	if err == nil {
		err = r.applyClusterData(ctx, db, opts, data)
	}
	if err != nil {
		return err
	}
	stats, err := db.Stats()
	r.result.Documents = stats.Documents.Documents
	return errors.Join(err, ctx.Err())
}

// readClusterData reads the part of the cluster state that the backup contains. It returns nil if
// there is none.
func (r *restoration) readClusterData(ctx context.Context) (data *clusterdata.Data, err error) {
	if len(r.exports) > 0 {
		return nil, nil
	}
	err = r.backup.ClusterData(ctx, r.restorePath, func(file io.Reader) (err error) {
		if data != nil {
			return data.Add(file)
		}
		data, err = clusterdata.Read(file)
		return err
	})
	if err == nil && data != nil {
		err = r.backup.LaterClusterData(ctx, r.restorePath, data.AddLaterCapture)
	}
	return data, err
}

// storeKeyAndLoadOptions stores the chosen key of the new database, if any, and returns the options
// to open the database.
func (r *restoration) storeKeyAndLoadOptions(ctx context.Context) (database.Options, error) {
	record, err := r.service.cluster.State().Find(r.name)
	if err != nil {
		return database.Options{}, err
	}
	if r.key != nil {
		if err := r.service.keys.Store(ctx, keyring.Database{Name: r.name, ID: r.databaseID, Dir: r.service.databaseDir(r.name)}, r.key); err != nil {
			return database.Options{}, err
		}
	}
	return r.service.node.DatabaseOptions(ctx, record)
}

// copySnapshot writes the files of a snapshot backup into the directory of the new database, and
// records the point that they reach in r.origin. If the encryption must change, it copies the files
// into convertDirName first, and converts them from there.
func (r *restoration) copySnapshot(ctx context.Context, opts database.Options) error {
	from := opts
	if r.needsConversion() {
		from.Dir, from.Encryption = path.Join(opts.Dir, convertDirName), nil
	}
	copied, err := restore.Copy{
		Target: r.backup.Target, Key: r.backup.Key, FS: opts.FS, Dir: from.Dir, DropDamagedIndexes: true,
		Progress: func(p restore.Progress) {
			r.reportProgress(RestoreProgress{Stage: "Copying", Message: "Copying", Progress: p})
		},
	}.Run(ctx, r.restorePath)
	if err != nil {
		return err
	}
	r.setOrigin()
	r.origin.Transaction, r.origin.Hash, r.restorePath.Point.Tx, r.copyProgress = uint64(copied.Point.Tx), copied.Point.Hash, copied.Point.Tx, copied.Progress
	if !copied.Point.Time.IsZero() {
		r.origin.Time = copied.Point.Time
	}
	r.addNotes(copied.Notes...)
	if r.needsConversion() {
		return r.convert(ctx, from, opts)
	}
	r.reportStage("Recovering")
	return database.AdoptIndexes(opts)
}

// setOrigin fills in r.origin from r.restorePath, and records the kind and the name of the last
// backup in r.result.
func (r *restoration) setOrigin() {
	last := r.restorePath.Last()
	r.origin = state.Origin{Database: last.Database, DatabaseID: last.DatabaseID, Timeline: r.restorePath.Point.Timeline, Time: r.restorePath.Point.Time}
	r.result.Kind, r.result.LastFileName = last.Kind, last.FileName()
}

// convert copies the snapshot in src.Dir into the new database in dst.Dir, changing its encryption,
// and then removes the snapshot.
func (r *restoration) convert(ctx context.Context, src, dst database.Options) error {
	r.reportStage("Converting")
	if r.sourceKey != nil {
		key, err := secret.Seal(r.sourceKey, r.service.random, secret.Options{MustLock: r.service.config.Encryption.MustLock})
		if err != nil {
			return err
		}
		src.Encryption = &storage.Encryption{Key: key, Memory: r.service.pageMemory, Random: r.service.random}
		defer src.DestroyKey()
	}
	err := database.CopyTo(ctx, src, dst, func(p storage.CopyProgress) {
		r.reportProgress(RestoreProgress{
			Stage: "Converting", Message: fmt.Sprintf("Converting: %d of %d entries", p.Entries, p.Total), Progress: r.copyProgress,
		})
	})
	if err != nil {
		return explainKeyError(err)
	}
	if err := src.FS.RemoveAll(src.Dir); err != nil {
		return err
	}
	return dst.FS.SyncDir(dst.Dir)
}

// explainKeyError replaces a *storage.KeyError, which names only a directory, with an error that
// explains which key was wrong. It returns other errors unchanged.
func explainKeyError(err error) error {
	if _, wrong := errors.AsType[*storage.KeyError](err); wrong {
		return restore.Invalidf("wrong key: the snapshot can only be read with the key of the original database. Give that as BackupEncryptionSettings.Key")
	}
	return err
}

// adoptSnapshot verifies a snapshot after recovery, and marks the writes of the snapshot's source
// replica as known. The manifest gives that replica's node tag and ID; adoptSnapshot validates them
// by parsing them as a change vector entry.
func (r *restoration) adoptSnapshot(ctx context.Context, db *database.DB) error {
	r.reportStage("Checking")
	if err := db.Env().CheckAll(ctx.Err); err != nil {
		return err
	}
	last := r.restorePath.Last()
	if last.ReplicaID == "" {
		return nil
	}
	if _, err := changevector.Parse(last.Node + ":1-" + last.ReplicaID); err != nil {
		return &archive.DamagedError{Name: last.Name(), Damage: archive.Changed, Detail: "it names no valid replica"}
	}
	return db.Do(ctx, &inheritWrites{tag: last.Node, replicaID: last.ReplicaID})
}

// inheritWrites is a database.Command that marks all writes of the original replica as known to the
// restored database. A replica stores how much it has received from other replicas, but not from
// itself. The restored replica has a new ID, so the original replica now counts as another replica.
// Without this command, the restored replica would treat its documents as writes that it has not
// seen, and so would the new replicas that get their data from it.
type inheritWrites struct{ tag, replicaID string }

// Run adds the original replica's writes to the known vector, the change vector of the writes that
// this replica has (see docstore.Store.AdvanceKnown). The original replica may have written in
// several epochs, each with its own entry. Run adds all these entries, and raises the entry of the
// latest epoch to the last etag in the restored files.
func (w *inheritWrites) Run(tx *storage.WriteTx, store *bundle.Store) error {
	last, err := store.LastEtag(tx)
	if err != nil || last == 0 {
		return err
	}
	written, err := store.AuthoredVector(tx)
	if err != nil {
		return err
	}
	epochs := written.ReplicaEntries(w.tag, w.replicaID)
	return store.AdvanceKnown(tx, epochs.With(w.tag, last, epochs.Latest(w.tag, w.replicaID).DatabaseID))
}

// SizeBytes returns 0, because the command carries no data.
func (w *inheritWrites) SizeBytes() int { return 0 }

// Traits implements database.Command.
func (w *inheritWrites) Traits() database.Traits { return database.Bookkeeping }

// importFiles imports logical backups, or exports, into the empty database. data is the cluster
// data of the backup. If it is nil, the changes to the database record are taken from the files
// themselves; see importingCluster.
func (r *restoration) importFiles(ctx context.Context, db *database.DB, data *clusterdata.Data) error {
	opts := logical.RestoreOptions{SkipIndexes: r.request.SkipIndexes, OnNote: func(text string) { r.addNotes(text) }}
	if data == nil {
		opts.Cluster = importingCluster{ClusterAccess: r.service.executor.ClusterAccess(db), service: r.service, db: db}
	} else {
		setCompression(db, data.RecordField("DocumentsCompression"))
	}
	files := r.prepareLogicalFiles(ctx)
	var openers []logical.File
	for _, f := range files {
		r.copyProgress.TotalFiles++
		r.copyProgress.TotalBytes += f.Size
		openers = append(openers, func() (io.ReadCloser, error) {
			content, err := f.open()
			if err != nil {
				return nil, err
			}
			return r.withProgress(content, f.Size), nil
		})
	}
	err := logical.Restore(ctx, db, opts, openers...)
	failed, ok := errors.AsType[*logical.FileError](err)
	if !ok || ctx.Err() != nil {
		return err
	}
	f, err := files[failed.File], failed.Err
	// Read the file again to its end, because only its hash shows whether it is damaged.
	if reopened, openErr := f.open(); openErr == nil {
		err = restore.DrainAndCheck(reopened, err)
		_ = reopened.Close() // an error is already being returned
	}
	if _, damaged := errors.AsType[*archive.DamagedError](err); damaged {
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

// prepareLogicalFiles returns the files to import, in order: r.exports if there are any, and
// otherwise the dump file of each logical backup, which its manifest names in the field Export. It
// also fills in r.origin and r.result from the last of them.
func (r *restoration) prepareLogicalFiles(ctx context.Context) (files []logicalFile) {
	for _, e := range r.exports {
		files = append(files, logicalFile{e.Name, e.Size, func() (io.ReadCloser, error) { return r.backup.Target.Get(ctx, e.Name, 0, -1) }})
		r.origin, r.result.Kind, r.result.LastFileName = state.Origin{Database: e.Database, Time: e.Time}, archive.Logical, path.Base(e.Name)
	}
	if len(files) > 0 {
		r.addNotes("These files have no manifest, so their hashes were not verified, and a missing incremental backup may go unnoticed.")
		return files
	}
	for _, b := range r.restorePath.Backups {
		files = append(files, logicalFile{
			b.Export.Name, b.Export.Size, func() (io.ReadCloser, error) { return r.backup.OpenExport(ctx, b) },
		})
	}
	r.setOrigin()
	return files
}

// withProgress wraps a file of the given size so that reading it reports the progress of the
// restore.
func (r *restoration) withProgress(file io.ReadCloser, size int64) io.ReadCloser {
	progress := RestoreProgress{Stage: "Importing", Message: "Importing", Progress: r.copyProgress}
	r.copyProgress.Files++
	r.copyProgress.Bytes += size
	end := r.copyProgress.Bytes
	return objstore.ReadCloser(func(p []byte) (int, error) {
		n, err := file.Read(p)
		progress.Bytes = min(progress.Bytes+int64(n), end)
		r.reportProgress(progress)
		return n, err
	}, file.Close)
}

// setCompression makes db compress documents as they are written. An invalid configuration is
// ignored here, and logged when the database is loaded.
func setCompression(db *database.DB, configuration []byte) {
	if policy, err := docpolicy.ParseCompression(configuration); err == nil {
		db.Store().Configure(func(cfg *docpolicy.Config) { cfg.Compression = policy })
	}
}

// importingCluster commits an export's changes to the database record. It also gives the database
// the settings needed for the rest of the import, because the server does not apply the record to a
// database that is being restored.
type importingCluster struct {
	executor.ClusterAccess
	service *Service
	db      *database.DB
}

// Propose commits cmd, and then applies the record's compression configuration and analyzers to the
// database.
func (c importingCluster) Propose(ctx context.Context, cmd state.Command) error {
	if err := c.ClusterAccess.Propose(ctx, cmd); err != nil {
		return err
	}
	record, err := c.Record()
	if err != nil {
		return err
	}
	setCompression(c.db, record.Field("DocumentsCompression"))
	// The error is ignored, because the import later skips, with a note, each index that needs an
	// invalid analyzer.
	_ = c.db.Indexes().SetAnalyzers(c.service.cluster.State().Code(record, state.Analyzers))
	return nil
}

// applyClusterData restores the database's part of the cluster state from data. Changes to the
// cluster state fall between the commits of the database, and applyClusterData normally includes
// the changes between the last restored commit and the next commit. If the backup has no cluster
// data, applyClusterData only creates atomic guards for the documents that cluster-wide
// transactions have written.
func (r *restoration) applyClusterData(ctx context.Context, db *database.DB, opts database.Options, data *clusterdata.Data) error {
	if data == nil {
		return clusterdata.GuardDocuments(ctx, r.service.executor.ClusterAccess(db), db)
	}
	r.reportStage("Applying cluster data")
	applyOpts := clusterdata.ApplyOptions{
		Cluster: r.service.executor.ClusterAccess(db), DB: db, Random: r.service.random, State: r.service.cluster.State(), SkipIndexes: r.request.SkipIndexes,
	}
	applyOpts.MayHaveOlderNodes = applyOpts.State.ClusterVersion() < state.DurabilityVersion && !r.service.cluster.IsSingleNode()
	applyOpts.Point = clusterdata.Point{BeforeTx: r.restorePath.Point.Tx + 1, Time: r.restorePath.Request.Time}
	// The user asked for a specific transaction, so also omit the cluster data that changed right
	// after that commit. Such a change may be the mistake that the user wants to undo.
	if r.restorePath.Request.Tx != 0 {
		applyOpts.Point.BeforeTx = r.restorePath.Point.Tx
	}
	if opts.Encryption != nil {
		applyOpts.Keys = func() *crypt.ExternalKeys {
			defer opts.Encryption.Key.Close()
			return crypt.NewExternalKeys(opts.Encryption.Key.Open(), r.databaseID)
		}
	}
	notes, err := data.Apply(ctx, applyOpts)
	r.addNotes(notes...)
	return err
}
