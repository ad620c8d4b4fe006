package backups

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/server/operation"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/secret"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/browse"
	"github.com/rookerydb/rookery/internal/tasks/backup/clusterdata"
	"github.com/rookerydb/rookery/internal/tasks/backup/plan"
	"github.com/rookerydb/rookery/internal/tasks/backup/restore"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// DocumentsRequest is the body of a request for documents of a backup. It selects them either by
// IDs or by Collection. If Preview is set, the documents are only shown, not restored. The request
// contains secrets and must not be logged.
type DocumentsRequest struct {
	restore.Source
	IDs         []string `json:"Ids"`
	Collection  string
	Into        string // destination database on this node; optional for a preview
	Preview     bool
	OnlyMissing bool // leave existing documents unchanged
}

// DocumentsPoint identifies the restore point from which documents were read.
type DocumentsPoint struct {
	SourceDatabase string
	Kind           archive.Kind
	Timeline       string
	Transaction    uint64
	Time           time.Time
	Notes          []string
}

// DocumentsResult is the result of restoring documents.
type DocumentsResult struct {
	Message string
	DocumentsPoint
	browse.Result
}

func (req *DocumentsRequest) check() error {
	switch {
	case (len(req.IDs) == 0) == (req.Collection == ""):
		return restore.Invalidf("give either Ids, a list of document IDs, or Collection")
	case len(req.IDs) > browse.IDsMax:
		return restore.Invalidf(
			"Ids has %d entries, but may have %d at most: send several requests, or restore the Collection with OnlyMissing",
			len(req.IDs), browse.IDsMax,
		)
	case req.Into == "" && !req.Preview:
		return restore.Invalidf("Into is missing: name the database that gets the documents, or set Preview to view them")
	}
	for i, id := range req.IDs {
		if id == "" {
			return restore.Invalidf("Ids[%d] is empty", i)
		}
	}
	return nil
}

// documentsSource holds the restore point of a DocumentsRequest and its destination database, which
// is nil if the request names none.
type documentsSource struct {
	*DocumentsRequest
	backup      *restore.Location
	restorePath plan.RestorePath
	pagesKey    *[archive.KeyBytes]byte // key of the pages of an encrypted snapshot
	destination *database.DB
}

// openDocumentsSource finds the restore point and the destination of a request. It returns the
// errors that can be detected before any page is fetched. The caller closes the result.
func (s *Service) openDocumentsSource(ctx context.Context, req *DocumentsRequest) (d *documentsSource, err error) {
	if err := req.check(); err != nil {
		return nil, err
	}
	d = &documentsSource{DocumentsRequest: req}
	if req.Into != "" {
		if d.destination, err = s.node.Database(ctx, req.Into); err != nil {
			return nil, err
		}
	}
	if d.backup, err = s.openBackup(ctx, req.Source, &s.pins); err != nil {
		return nil, err
	}
	if err := d.findRestorePoint(); err != nil {
		d.close()
		return nil, err
	}
	return d, nil
}

// findRestorePoint sets d.restorePath and, for an encrypted snapshot backup, d.pagesKey. It refuses
// to restore the documents of an encrypted database into an unencrypted database.
func (d *documentsSource) findRestorePoint() (err error) {
	if d.restorePath, err = d.backup.Find(); err != nil {
		return fmt.Errorf("%s: %w", d.backup.Target.Location(), err)
	}
	last, pagesEncrypted := d.restorePath.Last(), d.restorePath.Documents.Identity.Encrypted
	if (last.DatabaseEncrypted || pagesEncrypted) && !d.Preview && !d.destination.Env().Identity().Encrypted {
		return restore.Invalidf("database %q was encrypted, and %q is not: its documents would be stored unencrypted. Name an encrypted database, "+
			"or restore the whole backup with Encrypted set to false", last.Database, d.destination.Name())
	}
	if pagesEncrypted {
		d.pagesKey = new([archive.KeyBytes]byte)
		return d.backup.DatabaseKey(d.restorePath, d.pagesKey)
	}
	return nil
}

func (d *documentsSource) close() {
	if d.pagesKey != nil {
		clear(d.pagesKey[:])
	}
	_ = d.backup.Close() // the backup was only read
}

// withDocuments opens the restore point, calls fn with it, and closes it.
func (s *Service) withDocuments(ctx context.Context, d *documentsSource, fn func(*browse.Backup, DocumentsPoint) error) error {
	b, cleanup, err := s.openRestorePoint(ctx, d.backup.Target, d.backup.Key, d.restorePath, d.pagesKey, d.selection())
	if err != nil {
		return err
	}
	defer cleanup()
	last := d.restorePath.Last()
	return fn(b, DocumentsPoint{
		SourceDatabase: last.Database, Kind: last.Kind, Timeline: d.restorePath.Point.Timeline, Transaction: uint64(b.Tx), Time: b.Time,
		Notes: append([]string{}, d.restorePath.Notes...),
	})
}

func (req *DocumentsRequest) selection() browse.Selection {
	return browse.Selection{IDs: req.IDs, Collection: req.Collection}
}

// openRestorePoint opens a restore point as a database in a scratch directory. The caller calls
// cleanup to close and remove it. archiveKey decrypts the files of the backup. pagesKey is the key
// of the original database; it is nil unless the pages of a snapshot are encrypted.
func (s *Service) openRestorePoint(
	ctx context.Context, t objstore.Target, archiveKey *archive.Key, p plan.RestorePath, pagesKey *[archive.KeyBytes]byte, selection browse.Selection,
) (b *browse.Backup, cleanup func(), err error) {
	random, last := s.node.NewRand(), p.Last()
	fs, temp := s.backupTemp()
	opts := database.Options{
		Name: last.Database, Dir: path.Join(
			temp, fmt.Sprintf("browse-%016x", random.Uint64()),
		), FS: fs, NodeTag: s.cluster.Tag(), DatabaseID: state.NewDatabaseID(random),
		Now: s.now, Rand: random, Logger: s.log, Memory: s.memory,
		Storage: database.StorageOptions{
			FlushAboveBytes: s.profile.FlushAboveBytes, MaxUnflushedBytes: s.profile.MaxUnflushedBytes,
			PoolBytesMax: s.profile.PoolBytesMax, TxPageBytesMax: s.profile.TxPageBytesMax,
		},
	}
	if pagesKey != nil || last.Kind == archive.Logical && (last.Encrypted || last.DatabaseEncrypted) {
		if opts.Encryption, err = s.scratchEncryption(pagesKey); err != nil {
			return nil, nil, err
		}
	}
	if b, err = browse.Open(ctx, browse.Options{Target: t, Key: archiveKey, Path: p, Database: opts, Only: selection}); err != nil {
		opts.DestroyKey()
		return nil, nil, explainKeyError(err)
	}
	return b, func() {
		if err := b.Close(); err != nil {
			s.log.Warn("failed to remove temporary files of a restore point", "dir", opts.Dir, "err", err)
		}
		opts.DestroyKey()
	}, nil
}

// scratchEncryption returns the encryption options for a scratch database. They use a copy of key
// or, if key is nil, a random key that is never stored.
func (s *Service) scratchEncryption(key *[archive.KeyBytes]byte) (*storage.Encryption, error) {
	keyCopy := new([archive.KeyBytes]byte)
	if key != nil {
		*keyCopy = *key
	} else if _, err := io.ReadFull(s.random, keyCopy[:]); err != nil {
		return nil, err
	}
	sealed, err := secret.Seal(keyCopy, s.random, secret.Options{MustLock: s.config.Encryption.MustLock})
	return &storage.Encryption{Key: sealed, Memory: s.pageMemory, Random: s.random}, err
}

// PreviewDocuments calls preview with the restore point that req selects and with the database
// req.Into, which is nil if req names none. It does not check the caller's permissions.
func (s *Service) PreviewDocuments(
	ctx context.Context, req DocumentsRequest, preview func(backup, current *database.DB, point DocumentsPoint) error,
) error {
	d, err := s.openDocumentsSource(ctx, &req)
	if err != nil {
		return err
	}
	defer d.close()
	return s.withDocuments(ctx, d, func(b *browse.Backup, point DocumentsPoint) error { return preview(b.DB, d.destination, point) })
}

// StartDocumentsRestore starts a server operation that writes documents from a backup into a
// database, as new versions.
func (s *Service) StartDocumentsRestore(ctx context.Context, req DocumentsRequest) (operation.ID, error) {
	d, err := s.openDocumentsSource(ctx, &req)
	if err != nil {
		return 0, err
	}
	id, err := s.operations.Start(operation.Spec{
		Kind: "DocumentsRestore", Description: d.destination.Name(),
	}, func(ctx context.Context, report func(any)) (result any, err error) {
		defer d.close()
		err = d.destination.RunBulkLoad(ctx, func(ctx context.Context) (err error) {
			result, err = s.restoreDocuments(ctx, d, report)
			return err
		})
		return result, err
	})
	if err != nil {
		d.close()
	}
	return id, err
}

// restoreDocuments writes the selected documents into d.destination. It reads the backup's cluster
// data only to learn which documents had atomic guards, and recreates those guards.
func (s *Service) restoreDocuments(ctx context.Context, d *documentsSource, report func(any)) (result DocumentsResult, err error) {
	var data clusterdata.Data
	dataErr := d.backup.ClusterData(ctx, d.restorePath, data.Add)
	err = s.withDocuments(ctx, d, func(b *browse.Backup, point DocumentsPoint) (err error) {
		result.DocumentsPoint = point
		if dataErr != nil { // the documents are useful even without the cluster data
			result.Notes = append(result.Notes, fmt.Sprintf("Some documents may lack their atomic guards: %v.", dataErr))
		}
		result.Result, err = browse.Recover(ctx, b.DB, d.destination, browse.Recovery{
			Selection: d.selection(), OnlyMissing: d.OnlyMissing, HadGuard: data.HasGuard,
			CreateGuards: func(ids []string) error {
				guards := make([]values.MissingGuard, len(ids))
				for i, id := range ids {
					guards[i].ID = id
				}
				return values.RestoreGuards(ctx, d.destination.Name(), guards, s.executor.ClusterAccess(d.destination).Propose)
			},
			Progress: func(r browse.Result) { report(struct{ Processed, Total int64 }{r.Processed(), r.Total}) },
		})
		return err
	})
	if result.Restored > 0 {
		s.log.Info("documents restored", "db", d.destination.Name(), "source", result.SourceDatabase, "as_of", result.Time,
			"documents", result.Restored)
	}
	switch {
	case ctx.Err() != nil:
		return result, errors.Join(ctx.Err(), err)
	case err != nil:
		return result, fmt.Errorf("%w; %d documents were restored before that", err, result.Restored)
	case result.Total == 0:
		return result, restore.Invalidf("the backup has no documents in collection %q: check its spelling, or choose an earlier point",
			d.Collection)
	}
	result.NotFound = append([]string{}, result.NotFound...)
	result.Message = fmt.Sprintf("Restored %d of %d documents into %q.", result.Restored, result.Total, d.destination.Name())
	return result, nil
}
