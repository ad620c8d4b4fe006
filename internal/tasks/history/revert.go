package history

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// RevertOptions selects the point in time and the collections to revert.
type RevertOptions struct {
	To time.Time
	// Window is how far past To the scan continues: it stops at the first revision that is older
	// than To minus Window. The margin is needed because revisions from other nodes are not stored
	// in time order.
	Window      time.Duration
	Collections []string // case-insensitive; empty means all
}

// RevertProgress counts the revisions scanned, the documents found and the documents changed so
// far.
type RevertProgress struct{ Revisions, Documents, Changed int64 }

// RevertTo restores all documents that have revisions to their state at options.To. It deletes
// documents that were created later, and skips documents that have not changed since. Documents
// that are written concurrently may or may not be reverted.
func RevertTo(ctx context.Context, db *database.DB, in RevertOptions, report func(RevertProgress)) (RevertProgress, error) {
	s := revertScan{RevertOptions: in, db: db}
	stats, err := db.Stats()
	s.start, s.next = stats.Documents.LastEtag, stats.Documents.LastEtag
	for err == nil && !s.ended {
		cmd := database.RevertTo{At: in.To}
		if cmd.IDs, err = s.nextIDs(); err == nil && len(cmd.IDs) > 0 {
			err = db.Do(ctx, &cmd)
		}
		s.done.Changed += int64(cmd.Changed)
		report(s.done)
		if err == nil {
			err = ctx.Err()
		}
	}
	return s.done, err
}

// revertScan iterates over revisions, newest first.
type revertScan struct {
	RevertOptions
	db          *database.DB
	start, next int64 // etags of the newest revision to consider, and of the next one to visit
	ended       bool
	done        RevertProgress
}

// nextIDs returns the next batch of documents that have changed since s.To. Each document is
// returned once, when the scan reaches its newest revision.
func (s *revertScan) nextIDs() (ids []string, err error) {
	err = s.db.View(func(tx *storage.ReadTx) error {
		scanned := 0
		for t, err := range s.db.Store().RevisionHeaders(tx, s.next) {
			if err != nil {
				return err
			}
			if t.LastModified.Before(s.To.Add(-s.Window)) {
				break
			}
			if scanned == scanBatchMax || len(ids) == revertBatchMax {
				s.next = t.Etag
				return nil
			}
			scanned++
			s.done.Revisions++
			if !t.LastModified.After(s.To) || !s.includes(t) {
				continue
			}
			newest, err := s.db.Store().IsNewestRevision(tx, t, s.start)
			if err != nil {
				return err
			}
			if newest {
				s.done.Documents++
				ids = append(ids, t.ID)
			}
		}
		s.ended = true
		return nil
	})
	return ids, err
}

func (s *revertScan) includes(t docstore.RevisionHeader) bool {
	return len(s.Collections) == 0 || slices.ContainsFunc(s.Collections, func(c string) bool { return strings.EqualFold(c, t.Collection) })
}
