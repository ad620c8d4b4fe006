package backups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/restore"
)

// prepare finds the backup, and rejects a request that would fail later. It changes neither the
// cluster state nor any file.
func (r *restoration) prepare(ctx context.Context) error {
	for _, step := range []func(context.Context) error{r.checkRequest, r.checkName, r.findRestorePoint, r.chooseKeys, r.checkDiskSpace} {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}

// checkRequest validates the properties of the request, and parses its EncryptionKey, if any, into
// r.key.
func (r *restoration) checkRequest(context.Context) error {
	req := &r.request
	switch nodes := len(r.service.cluster.State().Nodes); {
	case req.DatabaseName == "":
		return restore.Invalidf("DatabaseName is missing: give a name for the new database")
	case req.DataDirectory != "":
		return restore.Invalidf("DataDirectory is not supported: all databases are in the server's DataDir")
	case req.ReplicationFactor < 0 || req.ReplicationFactor > nodes:
		return restore.Invalidf("ReplicationFactor is %d, but must be between 1 and the number of nodes, %d", req.ReplicationFactor, nodes)
	case req.EncryptionKey == "":
		return nil
	case req.Encrypted != nil && !*req.Encrypted:
		return restore.Invalidf("EncryptionKey is the key of the new database, but Encrypted is false: the key of the backup is BackupEncryptionSettings.Key")
	}
	r.key = new([archive.KeyBytes]byte)
	return restore.ParseKey(r.key, req.EncryptionKey, "EncryptionKey")
}

// checkName checks that the name of the new database is valid and unused. The database's directory
// must also be empty, because a failed restore erases it.
func (r *restoration) checkName(context.Context) error {
	if err := state.ValidateName(r.name); err != nil {
		return err
	}
	st := r.service.cluster.State()
	if _, exists := st.DatabaseID(r.name); exists {
		existsErr := &state.DatabaseExistsError{Name: r.name}
		if _, active := st.Database(r.name); !active {
			existsErr.Deleting = st.DeletingNodes(r.name)
		}
		return existsErr
	}
	dir := r.service.databaseDir(r.name)
	names, err := r.service.fs.List(dir)
	if len(names) > 0 {
		return restore.Invalidf(
			"the directory %q is not empty: it contains the files of a deleted database, or a stored key. Choose another name, or move the directory away",
			dir,
		)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// findRestorePoint opens the source as r.backup, and selects what to restore from it: either
// r.exports or r.restorePath.
func (r *restoration) findRestorePoint(ctx context.Context) (err error) {
	source := r.request.Source
	// The RavenDB clients send a single key for both an encrypted database and its backup.
	if source.FromTask == nil {
		source.BackupEncryptionSettings.Key = cmp.Or(source.BackupEncryptionSettings.Key, r.request.EncryptionKey)
	}
	if r.backup, err = r.service.openBackup(ctx, source, &r.service.pins); err != nil {
		return err
	}
	if r.exports, err = r.backup.FindExports(); err != nil || len(r.exports) > 0 {
		return err
	}
	if r.restorePath, err = r.backup.Find(); err != nil {
		return fmt.Errorf("%s: %w", r.backup.Target.Location(), err)
	}
	r.addNotes(r.restorePath.Notes...)
	if last := r.restorePath.Last(); r.request.BackupEncryptionSettings.Key != "" && !last.Encrypted && !last.DatabaseEncrypted {
		r.addNotes("A key was given for the backup, but the backup is not encrypted.")
	}
	if r.request.SkipIndexes {
		r.restorePath.Indexes = nil
	}
	return restore.CheckFormat(r.restorePath)
}

// isSnapshot reports whether the restore copies the pages of a snapshot backup, rather than
// importing dump files.
func (r *restoration) isSnapshot() bool {
	return len(r.exports) == 0 && r.restorePath.Last().Kind == archive.Snapshot
}

// chooseKeys decides whether the new database is encrypted, and with which key. Data that was
// encrypted is never written in plaintext unless the request sets Encrypted to false.
func (r *restoration) chooseKeys(ctx context.Context) error {
	wasEncrypted := len(r.exports) == 0 && r.restorePath.Last().DatabaseEncrypted
	if r.isSnapshot() && r.restorePath.Documents.Identity.Encrypted {
		wasEncrypted, r.sourceKey = true, new([archive.KeyBytes]byte)
		if err := r.backup.DatabaseKey(r.restorePath, r.sourceKey); err != nil {
			return err
		}
	}
	if r.encrypted = wasEncrypted || r.key != nil; r.request.Encrypted != nil {
		r.encrypted = *r.request.Encrypted
	}
	if !r.encrypted {
		return nil
	}
	r.key = cmp.Or(r.key, r.sourceKey)
	err := r.service.node.CheckEncryption(ctx, r.name)
	switch {
	case err != nil && r.request.Encrypted == nil && r.request.EncryptionKey == "":
		return fmt.Errorf("the original was encrypted, so the restored database is too unless Encrypted is false, but %w", err)
	case err != nil || r.request.ReplicationFactor <= 1 || r.service.security != nil:
	case r.key == nil:
		return restore.Invalidf("without TLS, nodes do not send each other keys: give an EncryptionKey, and " +
			"store it on the nodes of the other replicas afterwards")
	default:
		r.addNotes(fmt.Sprintf(
			"Without TLS, nodes do not send each other keys: store the database's key on the nodes of the other replicas (POST /admin/secrets?name=%s).",
			r.name,
		))
	}
	return err
}

// needsConversion reports whether the pages of a snapshot must be rewritten, because their
// encryption differs from the new database's.
func (r *restoration) needsConversion() bool {
	if r.sourceKey == nil {
		return r.encrypted
	}
	return !r.encrypted || *r.key != *r.sourceKey
}

// checkDiskSpace returns an error if the restored database will not fit on the disk. A conversion
// (see needsConversion) needs room for a second copy of the documents. A conversion does not use
// the backup's index files, so in that case checkDiskSpace also removes them from r.restorePath.
func (r *restoration) checkDiskSpace(context.Context) error {
	needed := int64(replica.FreeDiskBytesMin)
	for _, e := range r.exports {
		if e.Full {
			needed += e.Size
		}
	}
	if r.isSnapshot() && r.needsConversion() {
		r.restorePath.Indexes = nil // the indexes are rebuilt after a conversion
		needed += r.restorePath.Documents.DataBytes
	}
	needed += restore.RequiredBytes(r.restorePath)
	if free, known := vfs.FreeBytes(r.service.fs, r.service.databasesDir); known && free < needed {
		return &storage.DiskFullError{Err: fmt.Errorf(
			"restoring database %q needs at least %d MiB, and %d MiB are free: %w", r.name, needed>>20, free>>20,
			vfs.ErrNoSpace,
		)}
	}
	return nil
}
