package history

import (
	"context"
	"time"

	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/revision"
	"github.com/rookerydb/rookery/internal/storage"
)

// RemoveProgress counts the documents processed and the revisions removed so far.
type RemoveProgress struct{ Documents, Revisions int64 }

// EnforceOptions are the options of Enforce.
type EnforceOptions struct {
	revision.EnforceOptions
	DocumentsPerSecond int // 0 means no limit
}

// Enforce removes all revisions that the configuration does not keep. Otherwise that happens only
// when a document is written, so documents that no longer change would keep theirs. Enforce also
// removes the revisions of collections that have no configuration, except for explicitly created
// revisions, which are removed only if options.IncludeForced is set. It ignores options.Limit, and
// calls report after each batch of documents.
func Enforce(ctx context.Context, db *database.DB, options EnforceOptions, report func(RemoveProgress)) (RemoveProgress, error) {
	var progress RemoveProgress
	batchSize, pause := removeBatchMax, time.Duration(0)
	if rate := options.DocumentsPerSecond; rate > 0 {
		batchSize = min(batchSize, rate)
		pause = time.Duration(batchSize) * time.Second / time.Duration(rate)
	}
	for last := ""; ; {
		ids, err := nextIDsWithRevisions(db, last, batchSize)
		if err != nil || len(ids) == 0 {
			return progress, err
		}
		if last != "" && pause > 0 {
			if err := retry.Sleep(ctx, pause); err != nil {
				return progress, err
			}
		}
		n, err := removeAll(ctx, db, database.RemoveRevisions{IDs: ids, Enforce: &options.EnforceOptions, Limit: removeBatchMax})
		progress.Revisions += n
		if err != nil {
			return progress, err
		}
		progress.Documents += int64(len(ids))
		report(progress)
		last = ids[len(ids)-1]
	}
}

// nextIDsWithRevisions returns the IDs of the next batch of documents with revisions.
func nextIDsWithRevisions(db *database.DB, after string, limit int) (ids []string, err error) {
	err = db.View(func(tx *storage.ReadTx) error {
		for id, err := range db.Store().Revisions().IDs(tx, after) {
			if err != nil {
				return err
			}
			if ids = append(ids, id); len(ids) == limit {
				return nil
			}
		}
		return nil
	})
	return ids, err
}

// Delete removes the revisions that match filter from the documents with the given IDs, and returns
// the number of revisions removed.
func Delete(ctx context.Context, db *database.DB, ids []string, filter revision.Filter) (int64, error) {
	return removeAll(ctx, db, database.RemoveRevisions{IDs: ids, Filter: filter, Limit: removeBatchMax})
}

// removeAll repeats cmd until there is nothing left to remove, and returns the total number of
// revisions removed.
func removeAll(ctx context.Context, db *database.DB, cmd database.RemoveRevisions) (removed int64, err error) {
	for {
		if err := db.Do(ctx, &cmd); err != nil {
			return removed, err
		}
		removed += int64(cmd.Removed)
		if cmd.Removed < cmd.Limit {
			return removed, nil
		}
	}
}
