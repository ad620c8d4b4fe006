package executor

import (
	"cmp"
	"context"
	"strings"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/query/patch"
	"github.com/rookerydb/rookery/internal/query/schema"
)

// Matches describes the documents that a BulkOperation would change.
type Matches struct {
	Total     int64
	FirstID   string // empty if Total is 0
	IndexName string
	Stale     bool // the index is behind, so the operation may find other documents
	Hints     []schema.Hint
	// RefusedKinds lists the kinds of Hints for which the operation would fail with a *HintError.
	RefusedKinds []string
}

// trialQuery returns a copy of the operation's query that selects the same documents, is not
// counted in the statistics, and is not refused for its hints.
func (c *BulkOperation) trialQuery() *Query {
	q := *c.query
	q.Page.KeepDuplicates, q.Page.ForceDocuments = false, true
	q.SkipStats, q.AllowHints = true, true
	q.planMemory = memory.Reservation{}
	return &q
}

// Count reports which documents Run would change, and writes nothing. It waits for a stale index
// as the Freshness of the request says. It reads all matches, because the total of a result can
// count a document several times, or one that has been deleted since it was indexed.
//
// Count returns *MapReduceError and the errors of Query.Run.
func (c *BulkOperation) Count(ctx context.Context) (matches Matches, err error) {
	q := c.trialQuery()
	err = q.Run(ctx, func(result *query.Result) error {
		matches = Matches{IndexName: result.IndexName, Stale: result.Stale, Hints: result.Hints}
		matches.RefusedKinds = hintKinds(q.refusedHints(result.Hints))
		for row, err := range result.Rows() {
			if err != nil {
				return err
			}
			if !row.IsDocument() {
				return &MapReduceError{Index: result.IndexName}
			}
			if matches.Total == 0 {
				matches.FirstID = strings.Clone(row.Document.ID)
			}
			matches.Total++
			if matches.Total%1024 == 0 && ctx.Err() != nil {
				return ctx.Err()
			}
		}
		return nil
	})
	return matches, err
}

// DryRunResult describes what an update would do.
type DryRunResult struct {
	Matches
	ID      string        // the document that Outcome describes; empty if there is none
	Outcome patch.Outcome // includes the document before and after the patch
}

// DryRun is like Count, and also reports what the update would do to the document with the given
// ID or, if id is empty, to the first match of the query.
func (u *Update) DryRun(ctx context.Context, id string) (dryRun DryRunResult, err error) {
	dryRun.Matches, err = u.Count(ctx)
	id = cmp.Or(id, dryRun.FirstID)
	if err != nil || id == "" {
		return dryRun, err
	}
	c := u.newPatch(id)
	c.In.Show = patch.Show{Modified: true, Original: true}
	if err := u.query.Source.DB.DryRunPatch(ctx, c); err != nil {
		return dryRun, u.locateError(err)
	}
	dryRun.ID, dryRun.Outcome = cmp.Or(c.Out.ID, id), c.Out
	return dryRun, nil
}
