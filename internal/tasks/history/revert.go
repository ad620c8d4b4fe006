package history

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/revision"
	"github.com/rookerydb/rookery/internal/storage"
)

// RevertOptions selects the point in time and the collections to revert.
type RevertOptions struct {
	To time.Time
	// Window is how far back before To the scan continues. The scan visits the most recently stored
	// revisions first, and stops at the first one that is older than To minus Window. The margin is
	// needed because revisions from other nodes are not stored in time order. A revision that was
	// imported or saved late can be arbitrarily old, and does not stop the scan.
	Window      time.Duration
	Collections []string // case-insensitive; empty means all
}

// RevertProgress counts the revisions scanned, the documents found and the documents changed so
// far.
type RevertProgress struct{ Revisions, Documents, Changed int64 }

// RevertTo restores all documents that have revisions to their state at options.To. It deletes
// documents that were created later, and skips documents that have not changed since. Documents
// that are written concurrently may or may not be reverted.
func RevertTo(ctx context.Context, db *database.DB, options RevertOptions, report func(RevertProgress)) (RevertProgress, error) {
	s := revertScan{RevertOptions: options, db: db}
	stats, err := db.Stats()
	s.newestEtag, s.nextEtag = stats.Documents.LastEtag, stats.Documents.LastEtag
	for err == nil && !s.ended {
		var ids []string
		if ids, err = s.nextIDs(); err == nil {
			err = database.WriteInParts(ids, func(part []string) error { return s.revert(ctx, part) })
		}
		report(s.progress)
		if err == nil {
			err = ctx.Err()
		}
	}
	return s.progress, err
}

// revertScan iterates over revisions, newest first.
type revertScan struct {
	RevertOptions
	db *database.DB
	// newestEtag is the database's last etag when the revert began; the scan ignores later
	// revisions, including the ones that the revert itself creates. nextEtag is the etag at which
	// the scan continues.
	newestEtag, nextEtag int64
	ended                bool
	progress             RevertProgress
}

// revert reverts documents in one transaction.
func (s *revertScan) revert(ctx context.Context, ids []string) error {
	cmd := database.RevertTo{IDs: ids, At: s.To}
	if err := s.db.Do(ctx, &cmd); err != nil {
		return err
	}
	s.progress.Changed += int64(cmd.Changed)
	return nil
}

// nextIDs returns the next batch of documents that have changed since s.To. Each document is
// returned once, at the first of its revisions after s.To that the scan reaches. A batch may be
// empty although more follow; s.ended is set after the last one.
func (s *revertScan) nextIDs() (ids []string, err error) {
	err = s.db.View(func(tx *storage.ReadTx) error {
		scanned := 0
		pins := storage.NewScanPins(tx)
		for header, err := range s.db.Store().Revisions().Headers(tx, s.nextEtag) {
			if err != nil {
				return err
			}
			if !header.IsLate && header.LastModified.Before(s.To.Add(-s.Window)) {
				break
			}
			if scanned == scanBatchMax || len(ids) == revertBatchMax || scanned > 0 && pins.Full() {
				s.nextEtag = header.Etag
				return nil
			}
			scanned++
			s.progress.Revisions++
			if !header.LastModified.After(s.To) || !s.includesCollectionOf(header) {
				continue
			}
			isLast, err := s.db.Store().Revisions().IsLastAfter(tx, header, s.To, s.newestEtag)
			if err != nil {
				return err
			}
			if isLast {
				s.progress.Documents++
				ids = append(ids, header.ID)
			}
		}
		s.ended = true
		return nil
	})
	return ids, err
}

func (s *revertScan) includesCollectionOf(header revision.Header) bool {
	return len(s.Collections) == 0 || slices.ContainsFunc(s.Collections, func(c string) bool { return strings.EqualFold(c, header.Collection) })
}
