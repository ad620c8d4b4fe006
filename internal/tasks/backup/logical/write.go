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

// Point is where a backup ends. It is stored as JSON, and may name documents. The zero value asks for a full backup.
type Point = transfer.Position

// Source is what is backed up.
type Source struct {
	DB      *database.DB
	Cluster *cluster.Cluster
	// Holds are names, one for each target that gets the file and is to get incremental ones after it. See Advance.
	Holds []string
	// Encrypted says that the caller encrypts the file, ClearText that the user wants it in clear. An encrypted database needs one of them.
	Encrypted, ClearText bool
	Compression          dump.Compression // the zero value is gzip, which every importer reads
	// TempDir on FS takes a copy of the database's files, if one is needed.
	FS       vfs.FS
	TempDir  string
	Progress func(Progress) // may be nil
}

// Progress says how far a backup or restore is.
type Progress struct {
	Message string
	Items   int64
	Bytes   int64 // before compression
}

// Counts are of the state that a backup gives.
type Counts struct{ Documents, Revisions, Versions int64 }

// Result says what was written.
type Result struct {
	Point     Point
	Counts    Counts
	Items     int64 // in the file
	TextBytes int64 // before compression
	Unchanged bool  // it is incremental, and no document, nor anything of one, was written since the point
	Scratch   bool  // it was read from a scratch copy
}

// Begin returns where a file goes. It is called as soon as the state is chosen, with the last cluster-wide transaction that this is sure to have: the time to capture cluster data.
// When it is called a second time, what was written is of no use.
type Begin func(lastDecision uint64) (io.Writer, error)

// Write writes one state of a database: all of it, or what has changed after a point. The database never waits for it, and refuses nothing because of it.
//
// *FullNeededError, *clusterdata.ClearTextError, and errors of begin and its writer.
func Write(ctx context.Context, src Source, after Point, begin Begin) (Result, error) {
	in := clusterdata.In(src.Cluster, src.DB.Name())
	record, err := in.Record()
	if err != nil {
		return Result{}, err
	}
	if record.Encrypted && !src.Encrypted && !src.ClearText {
		return Result{}, &clusterdata.ClearTextError{Database: record.Name}
	}
	if after.IsZero() {
		if err := register(ctx, src.DB, src.Holds); err != nil {
			return Result{}, err
		}
	}
	// The cluster must keep the transactions that the chosen state lacks until begin has read them.
	release := src.Cluster.HoldTransactions(record.ID)
	defer func() { release() }()
	beginAndRelease := func(lastDecision uint64) (io.Writer, error) {
		defer release()
		return begin(lastDecision)
	}
	result, err := src.write(ctx, src.DB, after, beginAndRelease)
	if _, moved := errors.AsType[*transfer.MovedError](err); moved {
		release()
		release = src.Cluster.HoldTransactions(record.ID)
		return src.writeFromScratch(ctx, record.Topology.ClusterTransactionID, after, beginAndRelease)
	}
	return result, err
}

// write reads db, which is the database or its copy.
func (s *Source) write(ctx context.Context, db *database.DB, after Point, begin Begin) (r Result, err error) {
	in := clusterdata.In(s.Cluster, s.DB.Name())
	o := transfer.BackupOptions{After: after, Compression: s.Compression, Subscriptions: subscriptions{in}}
	o.Begin = func(tx *storage.ReadTx, h *transfer.Header) (io.Writer, error) {
		if err := checkFollows(tx, db, s.Holds, &after); err != nil {
			return nil, err
		}
		r.Counts, r.Unchanged = Counts{Documents: h.Documents, Revisions: h.Revisions, Versions: h.Versions}, h.Incremental && h.Etag == h.After
		return begin(uint64(h.Decision))
	}
	point, report, err := transfer.Backup(ctx, db, in, o, told(s.Progress))
	if err != nil {
		return Result{}, err
	}
	r.Point, r.Items, r.TextBytes = point, report.Total(), report.TextBytes
	return r, nil
}

func told(progress func(Progress)) func(transfer.Report) {
	return func(r transfer.Report) {
		if progress != nil {
			progress(Progress{Message: r.Message, Items: r.Total(), Bytes: r.TextBytes})
		}
	}
}
