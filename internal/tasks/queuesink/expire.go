package queuesink

import (
	"context"
	"strings"

	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/storage"
)

// expireReceipts periodically deletes the receipts that are older than the deduplication window. It
// skips a round if the sink is failing, or was failing in the previous round. An unreachable broker
// may still hold messages that were stored but not acknowledged, and their receipts are needed when
// it redelivers them.
func (s *sink) expireReceipts(ctx context.Context, onProgress func(backlog int64)) error {
	for after, wasFailing := int64(0), false; ; {
		if err := retry.Sleep(ctx, expireInterval); err != nil {
			return err
		}
		onProgress(0)
		isFailing := ParseStatus(s.Task.Position()).Reason != ""
		for more := !isFailing && !wasFailing; more; {
			var batch database.Batch
			err := s.DB.View(func(tx *storage.ReadTx) (err error) {
				batch.Commands, after, more, err = s.findExpiredReceipts(tx, after)
				return err
			})
			if err == nil && len(batch.Commands) > 0 {
				if err = s.Task.Confirm(ctx); err == nil {
					err = s.DB.Do(ctx, &batch)
				}
			}
			if err != nil {
				return err
			}
		}
		wasFailing = isFailing
	}
}

// findExpiredReceipts returns delete commands for the expired receipts after the given etag, and
// the etag from which to continue. It stops at the first unexpired receipt, since receipts are in
// the order in which they were written or replicated. more reports that it stopped at
// expireBatchMax or expireScanMax instead, so that the caller should call it again.
func (s *sink) findExpiredReceipts(tx storage.Tx, after int64) (deletes []database.Command, next int64, more bool, err error) {
	cutoff, scanned := s.Now().Add(-s.Definition.Window()), 0
	for d, err := range s.DB.Store().InCollection(tx, Collection, after) {
		if scanned++; err != nil || len(deletes) == expireBatchMax || scanned > expireScanMax {
			return deletes, after, true, err
		}
		if strings.HasPrefix(d.ID, string(s.checkpoints)) && !strings.HasPrefix(d.ID, s.checkpoints.offsetsPrefix()) {
			if d.LastModified.After(cutoff) {
				break
			}
			deletes = append(deletes, &database.Delete{ID: d.ID})
		}
		after = d.Etag
	}
	return deletes, after, false, nil
}
