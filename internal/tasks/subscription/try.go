package subscription

import (
	"context"
	"errors"
	"time"

	"github.com/rookerydb/rookery/internal/base/backpressure"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/documents/docstore"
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
	body     backpressure.Peak // the memory of the largest document
	scanned  int64
	complete bool
}

// Try is a dry run: it returns up to limit items that a subscription with the given query and
// options would deliver. It examines the documents in ids. If ids is empty, it reads the feed
// instead, from the given starting point, in a form that feed.Start accepts.
//
// Try works on any replica and changes no position. It takes a new snapshot every fillTimeMax, and
// stops searching after tryTimeout. It returns the errors of query.NewMatcher and feed.Start.
func (h *Hub) Try(ctx context.Context, queryText string, o state.SubscriptionOptions, from string, ids []string, limit int) (*DryRun, error) {
	db := h.queryDatabase()
	matcher, err := query.NewMatcher(queryText, query.MatcherOptions{OrderBy: o.OrderBy, Scripts: db.Scripts})
	if err != nil {
		return nil, err
	}
	position, err := feed.Start(h.opts.DB, from)
	if err != nil {
		return nil, err
	}
	runner := &dryRunner{options: o, matcher: matcher, limit: min(max(limit, 1), TryDocsMax)}
	runner.body = backpressure.NewPeak(memory.FromContext(ctx)) // It lasts until the response is sent.
	if runner.cursor, err = feed.Open(h.opts.DB, runner.feedSource(), position, nil); err != nil {
		return nil, err
	}
	defer runner.cursor.Close()
	var includes query.BatchIncludes
	byID := len(ids) > 0
	for start, done := time.Now(), false; !done; {
		err := h.opts.DB.View(func(tx *storage.ReadTx) (err error) {
			if runner.matches == nil {
				runner.matches = matcher.Begin(ctx, tx, db)
			}
			metered := &docstore.MeteredTx{Tx: tx, Reserve: runner.reserve}
			if runner.matches.Resume(tx); byID {
				ids, err = runner.fetchByID(metered, db, ids)
			} else {
				err = runner.scan(metered)
			}
			if done = runner.complete || runner.isFull() || time.Since(start) >= tryTimeout; done && err == nil {
				includes, err = runner.matches.Includes()
			}
			return err
		})
		if errors.Is(err, backpressure.ErrNoRoom) {
			done = false
			err = runner.body.Wait(ctx)
		}
		if err == nil {
			err = ctx.Err()
		}
		if err != nil {
			return nil, err
		}
	}
	return &DryRun{Batch: *runner.batch(includes), Scanned: runner.scanned, Complete: runner.complete}, nil
}

// reserve reserves memory for a body, its item, and its copy in the response.
func (d *dryRunner) reserve(bodyBytes int64) error { return d.body.TryRaise(3 * bodyBytes) }

func (d *dryRunner) isFull() bool { return len(d.items) >= d.limit || len(d.buffer) >= batchBytesMax }

// scan reads more rows from the feed, for at most fillTimeMax.
func (d *dryRunner) scan(tx storage.Tx) error {
	start := time.Now()
	for r, err := range d.cursor.Read(tx) {
		if err != nil || d.isFull() {
			return err
		}
		d.cursor.Drop(r.Etag) // so that the cursor does not accumulate rows
		if err := d.addRow(r); err != nil || time.Since(start) >= fillTimeMax {
			return err
		}
	}
	d.complete = d.cursor.CaughtUp()
	return nil
}

// fetchByID examines the documents in ids for at most fillTimeMax, and returns the remaining IDs.
// For a revisions subscription, it uses each document's latest revision.
func (d *dryRunner) fetchByID(tx storage.Tx, db query.Database, ids []string) (rest []string, err error) {
	for start := time.Now(); len(ids) > 0 && !d.isFull() && time.Since(start) < fillTimeMax; ids = ids[1:] {
		doc, _, err := db.Store.Get(tx, ids[0])
		if err != nil {
			return ids, err
		}
		r, ok, err := d.cursor.GetVersion(tx, ids[0], feed.Version{ChangeVector: doc.ChangeVector})
		if err == nil && ok {
			err = d.addRow(&r)
		}
		if err != nil {
			return ids, err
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
