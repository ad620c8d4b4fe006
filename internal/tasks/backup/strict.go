package backup

import (
	"context"
	"fmt"
	"math"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/storage"
)

// A restore point of a strict database must be a prefix of its log. The commits with which a replica catches
// up are not, or not at their time, so they are neither shipped nor the end of a backup. See ADR 0180.

const reasonReplicaBehind = "the node's replica of the strict database was behind"

func newReplicaBehindError() error {
	return fault.Errorf(fault.Unavailable, "this replica of a strict database has been receiving earlier writes, "+
		"and may have held only a part of a transaction: use another node, or try again later")
}

// syncStrict waits briefly until the replica has all acknowledged writes.
func (r *Runner) syncStrict(ctx context.Context) error {
	if r.opts.SyncStrict == nil || !r.opts.DB.IsStrict() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, barrierTimeout)
	defer cancel()
	return r.opts.SyncStrict(ctx)
}

// checkPrefixSince returns an error unless every commit from the given one on is a prefix of the log.
func (r *Runner) checkPrefixSince(tx storage.TxID) error {
	gap, err := r.opts.DB.LogGap()
	if err == nil && (gap.IsOpen || gap.ClosedTx > tx) {
		return newReplicaBehindError()
	}
	return err
}

// admitCommits sets s.admittedTx to the last commit that may be shipped. If the replica has caught up after
// a gap, it skips that gap, and returns a new hold. An error says why no further commits are admitted.
func (s *shipper) admitCommits(ctx context.Context, hold *storage.LogHold) (*storage.LogHold, error) {
	r := s.runner
	if !r.opts.DB.IsStrict() {
		s.admittedTx = math.MaxUint64
		return hold, nil
	}
	syncErr := r.syncStrict(ctx)
	if syncErr == nil {
		s.syncedAt = time.Now()
	}
	last := r.env.LastCommit().Tx
	if s.admittedTx > last { // The database has just become strict.
		s.admittedTx = s.position.Tx
	}
	gap, err := r.opts.DB.LogGap()
	hasGap := max(gap.ClosedTx, gap.LateTx) > s.position.Tx
	switch {
	case err != nil:
		return hold, err
	case gap.IsOpen, hasGap && (syncErr != nil || s.position.Tx < s.admittedTx):
		return hold, newReplicaBehindError()
	case hasGap:
		return s.skipCommits(ctx, hold)
	case time.Since(s.syncedAt) > unsyncedShippingMax:
		// A later commit would show a restore that nothing was written in between.
		return hold, fmt.Errorf("confirm that the replica of a strict database is current: %w", syncErr)
	}
	s.admittedTx = last
	return hold, nil
}

// skipCommits turns the commits that have not been shipped into a gap, which the next snapshot closes.
func (s *shipper) skipCommits(ctx context.Context, hold *storage.LogHold) (*storage.LogHold, error) {
	r := s.runner
	// A restore would not see a gap that consists only of the snapshot's last commit.
	if err := r.opts.DB.Do(ctx, &database.OpenLogGap{}); err != nil {
		return hold, err
	}
	next, point, err := s.holdFirstAvailable(nil, 0)
	if err != nil {
		return hold, err
	}
	defer r.saveState()
	r.mu.Lock()
	defer r.mu.Unlock()
	s.contiguousAfter = point.Tx
	if s.dest.base != nil {
		s.recordGap(Gap{AfterTx: s.position.Tx, From: s.shippedUntil, Reason: reasonReplicaBehind})
	}
	s.hold = next
	s.position = point
	s.pending = nil
	s.afterGap = true
	s.auditedTx = point.Tx
	return next, nil
}
