package logical

import (
	"context"
	"errors"
	"io"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/clusterdata"
	"github.com/rookerydb/rookery/internal/tasks/transfer"
)

// Point is the end of a backup. It is stored as JSON, and may contain the IDs of deleted documents
// (see transfer.Position.Hidden). The zero value requests a full backup.
type Point = transfer.Position

// Source describes the database to back up.
type Source struct {
	DB      *database.DB
	Cluster *cluster.Cluster
	// Holds names the holds that retain tombstones for the next incremental backup (see hold.go):
	// one for each target that receives this file and will receive incremental backups after it.
	// The caller calls AdvanceHold for each hold once its target has the file.
	Holds []string
	// Encrypted is set if the caller encrypts the file, and ClearText if the user wants it
	// unencrypted. An encrypted database requires one of them.
	Encrypted, ClearText bool
	Compression          dump.Compression // the zero value is gzip, which every importer reads
	// TempDir is the directory in FS for a copy of the database's files, if one is needed.
	FS       vfs.FS
	TempDir  string
	Progress func(Progress) // may be nil
}

// Progress describes the progress of a backup or restore.
type Progress struct {
	Message string
	Items   int64
	Bytes   int64 // before compression
}

// Counts holds the numbers of items in the state that a backup restores to. Versions counts
// conflicting versions.
type Counts struct{ Documents, Revisions, Versions int64 }

// Result describes the backup that was written.
type Result struct {
	Point     Point
	Counts    Counts
	Items     int64 // number of items in the file
	TextBytes int64 // before compression
	Unchanged bool  // the backup is incremental, and no document or extension was written since the previous backup
	Scratch   bool  // the backup was read from a scratch copy
}

// A BeginFunc returns the writer for the backup file. It is called as soon as the state to export
// is chosen, with the Raft log index of the last cluster-wide transaction that this state is known
// to include. The function should capture the cluster data at that moment. It is called a second
// time if Write starts over from a scratch copy, and must then discard everything written so far.
type BeginFunc func(lastClusterTx uint64) (io.Writer, error)

// Write exports one state of a database: all of it, or the changes after a point. It never blocks
// the database, nor causes it to reject writes. If the database gives up the old pages that the
// export is reading (*transfer.SnapshotLostError), Write starts over from a scratch copy.
//
// Errors are *FullNeededError, fault.Invalid, and the errors of the BeginFunc and its writer.
func Write(ctx context.Context, src Source, after Point, begin BeginFunc) (Result, error) {
	dbCluster := clusterdata.ForDatabase(src.Cluster, src.DB.Name())
	record, err := dbCluster.Record()
	if err != nil {
		return Result{}, err
	}
	if record.Encrypted && !src.Encrypted && !src.ClearText {
		return Result{}, clusterdata.KeyRequiredError(record.Name)
	}
	if after.IsZero() {
		if err := createMissingHolds(ctx, src.DB, src.Holds); err != nil {
			return Result{}, err
		}
	}
	// The cluster must not discard the cluster-wide transactions that the chosen state lacks, until
	// the BeginFunc has captured them. This is unrelated to the holds on tombstones.
	release := src.Cluster.HoldTransactions(record.ID)
	defer func() { release() }()
	beginAndRelease := func(lastClusterTx uint64) (io.Writer, error) {
		defer release()
		return begin(lastClusterTx)
	}
	result, err := src.write(ctx, src.DB, after, beginAndRelease)
	if _, snapshotLost := errors.AsType[*transfer.SnapshotLostError](err); snapshotLost {
		release()
		release = src.Cluster.HoldTransactions(record.ID)
		return src.writeFromScratchCopy(ctx, record.Topology.ClusterTransactionID, after, beginAndRelease)
	}
	return result, err
}

// write exports db, which is the database or its scratch copy. The header's field Decision, which
// it passes to the BeginFunc, is the Raft log index of the last cluster-wide transaction in the
// exported state.
func (s *Source) write(ctx context.Context, db *database.DB, after Point, begin BeginFunc) (r Result, err error) {
	dbCluster := clusterdata.ForDatabase(s.Cluster, s.DB.Name())
	o := transfer.BackupOptions{After: after, Compression: s.Compression, Subscriptions: subscriptionExporter{dbCluster}}
	o.Begin = func(tx *storage.ReadTx, h *transfer.Header) (io.Writer, error) {
		if err := checkIncremental(tx, db, s.Holds, &after); err != nil {
			return nil, err
		}
		r.Counts, r.Unchanged = Counts{Documents: h.Documents, Revisions: h.Revisions, Versions: h.Versions}, h.Incremental && h.Etag == h.After
		return begin(uint64(h.Decision))
	}
	point, report, err := transfer.Backup(ctx, db, dbCluster, o, adaptProgress(s.Progress))
	if err != nil {
		return Result{}, err
	}
	r.Point, r.Items, r.TextBytes = point, report.TotalWritten(), report.TextBytes
	return r, nil
}

func adaptProgress(progress func(Progress)) func(transfer.Report) {
	return func(r transfer.Report) {
		if progress != nil {
			progress(Progress{Message: r.Message, Items: r.TotalWritten(), Bytes: r.TextBytes})
		}
	}
}
