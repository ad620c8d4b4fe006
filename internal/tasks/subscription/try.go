package subscription

import (
	"context"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

// DryRun is the result of Hub.Try. Its batch has no ID, and may be empty.
type DryRun struct {
	Batch
	Scanned  int64 // number of documents examined
	Complete bool  // there were no more documents to examine
}

// dryRunner holds the state of one call of Hub.Try.
type dryRunner struct {
	source
	itemBuffer
	cursor   *feed.Cursor
	matches  *query.MatchBatch
	limit    int
	scanned  int64
	complete bool
}

// Try returns up to limit items that a subscription would deliver. It examines the documents in ids
// or, if there are none, the feed from the starting point from, as accepted by feed.Start. It works
// on any replica, changes no position, and stops searching after tryTimeout. It returns the errors
// of query.NewMatcher and feed.Start.
func (h *Hub) Try(ctx context.Context, text string, o state.SubscriptionOptions, from string, ids []string, limit int) (*DryRun, error) {
	db := h.queryDatabase()
	matcher, err := query.NewMatcher(text, query.MatcherOptions{OrderBy: o.OrderBy, Scripts: db.Scripts})
	if err != nil {
		return nil, err
	}
	position, err := feed.Start(h.o.DB, from)
	if err != nil {
		return nil, err
	}
	t := &dryRunner{source: source{options: o, matcher: matcher}, limit: min(max(limit, 1), TryDocsMax)}
	if t.cursor, err = feed.Open(h.o.DB, t.feed(), position, nil); err != nil {
		return nil, err
	}
	defer t.cursor.Close()
	var in query.BatchIncludes
	byID := len(ids) > 0
	for began, isOver := time.Now(), false; !isOver; {
		err := h.o.DB.View(func(tx *storage.ReadTx) (err error) {
			if t.matches == nil {
				t.matches = matcher.Begin(ctx, tx, db)
			}
			if t.matches.Resume(tx); byID {
				ids, err = t.fetchByID(tx, db, ids)
			} else {
				err = t.scan(tx)
			}
			if isOver = t.complete || t.isFull() || time.Since(began) >= tryTimeout; isOver && err == nil {
				in, err = t.matches.Includes()
			}
			return err
		})
		if err == nil {
			err = ctx.Err()
		}
		if err != nil {
			return nil, err
		}
	}
	return &DryRun{Batch: *t.batch(in), Scanned: t.scanned, Complete: t.complete}, nil
}

func (d *dryRunner) isFull() bool { return len(d.list) >= d.limit || len(d.buffer) >= batchBytesMax }

// scan reads more rows from the feed, for at most fillTimeMax.
func (d *dryRunner) scan(tx storage.Tx) error {
	began := time.Now()
	for r, err := range d.cursor.Read(tx) {
		if err != nil || d.isFull() {
			return err
		}
		d.cursor.Drop(r.Etag) // so that the cursor does not accumulate rows
		if err := d.addRow(r); err != nil || time.Since(began) >= fillTimeMax {
			return err
		}
	}
	d.complete = d.cursor.CaughtUp()
	return nil
}

// fetchByID examines the documents in ids for at most fillTimeMax, and returns the remaining IDs.
// For a revisions subscription, it uses each document's latest revision.
func (d *dryRunner) fetchByID(tx storage.Tx, db query.Database, ids []string) (rest []string, err error) {
	for began := time.Now(); len(ids) > 0 && !d.isFull() && time.Since(began) < fillTimeMax; ids = ids[1:] {
		doc, _, err := db.Store.Get(tx, ids[0])
		if err != nil {
			return nil, err
		}
		r, ok, err := d.cursor.GetVersion(tx, ids[0], doc.ChangeVector)
		if err == nil && ok {
			err = d.addRow(&r)
		}
		if err != nil {
			return nil, err
		}
	}
	d.complete = len(ids) == 0
	return ids, nil
}

func (d *dryRunner) addRow(r *feed.Row) error {
	d.scanned++
	buffer, m, err := d.appendItem(d.buffer, d.matches, r)
	if err == nil && m.OK {
		d.add(buffer, r, m, 1)
	}
	return err
}
