package backup

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
)

// audit lists the target to check that it still contains the uploaded log files and backups,
// and records a gap if some are missing. It is unrelated to the server's audit log.
//
// Files missing from the middle of the log show as a gap in the listing. Files missing from its end
// show only because the listed log stops before s.auditedTx, up to which the log had been shipped
// at the previous audit. In that case nothing shipped so far is trusted, and the log
// is restorable again only after a new snapshot.
//
// After a slow listing, audit postpones the next audit by setting s.lastAudit to a time in the
// future; see auditPauseFactor.
func (s *shipper) audit(ctx context.Context, hold *storage.LogHold) error {
	start, txAtStart := time.Now(), s.position.Tx
	listing, err := s.listWhileSending(ctx, hold)
	if err != nil {
		return err
	}
	s.runner.mu.Lock()
	defer s.runner.mu.Unlock()
	if !s.isConnected() {
		return nil
	}
	// Ignore the files that were uploaded while the listing ran. The listing may lack any of them,
	// which would look like a gap.
	if log := listing.catalog.Log(s.timeline.Name()); log != nil && s.position.Tx > txAtStart {
		log.Files = slices.DeleteFunc(log.Files, func(f archive.LogFile) bool { return f.First > txAtStart })
		listing.analyze(s.dest.state.Damaged)
	}
	contiguousAfter, gap := listing.log.after, listing.log.gap
	if listing.log.end < s.auditedTx && s.contiguousAfter < s.auditedTx {
		contiguousAfter, gap = s.position.Tx, nil
	}
	if contiguousAfter > s.contiguousAfter {
		if s.contiguousAfter = contiguousAfter; gap == nil && !s.isRestorable() && s.dest.base != nil {
			gap = &Gap{AfterTx: s.dest.base.end.Tx, From: s.dest.base.time, Reason: reasonLogMissing}
		}
		if gap != nil {
			s.recordGap(*gap)
		}
	}
	s.lastAudit, s.auditedTx = time.Now().Add(max(0, auditPauseFactor*time.Since(start)-auditInterval)), s.position.Tx
	s.updateSafePoint()
	return nil
}

// listWhileSending lists the target and keeps shipping the log in the meantime, because listing
// weeks of log files takes minutes.
func (s *shipper) listWhileSending(ctx context.Context, hold *storage.LogHold) (*targetListing, error) {
	var listing *targetListing
	var err error
	var wg sync.WaitGroup
	listCtx, stop := context.WithCancel(ctx)
	defer wg.Wait()
	defer stop()
	timeline := s.timeline
	wg.Go(func() {
		defer stop()
		listing, err = s.runner.listTarget(listCtx, s.dest, timeline)
	})
	for retry.Sleep(listCtx, shipInterval) == nil {
		if err := s.send(ctx, hold); err != nil {
			return nil, err
		}
	}
	wg.Wait()
	return listing, err
}
