package query

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/query/schema"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/storage"
)

// Result is the answer to a query in one snapshot. Rows and Includes read on in the transaction that Run was given.
type Result struct {
	IndexName string // see Plan.IndexName
	Total     int64  // how many rows there are, whatever the page
	Scanned   int64  // how many matches filter has looked at; 0 without it
	Skipped   int64  // matches among those of the page that gave no row; known when Rows has ended
	Etag      int64  // another one whenever the answer may have changed; the same as long as no document did
	Stale     bool   // documents were written that the index has not taken in
	IndexedAt time.Time
	Hints     []schema.Hint // at names that are probably mistakes; see AddHints

	searched *inverted.Result // what counting has found, until Rows takes it
	// highlighted has the fragments for each highlight of the query, explained how scores came to be; both by row.
	highlighted [][]keyed
	explained   []keyed
	parts       []scorePart // of the condition, where scores are to be explained
	own         []string    // the fields of own rows of the index, once one was made
	summaries   [][]byte    // the rows of a query for facets or suggestions
	plan        *Plan
	ctx         context.Context //nolint:containedctx // ends scripts with the request: a result is read in the call it was made in
	tx          storage.Tx
	db          Database
	store       *docstore.Store
	page        Page
	found       []docstore.Document // of accessIDs, in the order of the answer
	included    includeSet
	sifted      *sifted // nil: every match is in the answer

	program     *script.Program // of select, compiled; nil when it needs none
	projector   projector
	related     map[string]*docstore.Document // documents that rows refer to, by id as it was written; nil for missing ones
	runs, steps int64                         // of scripts: how many there were, and what they took
	background  bool                          // of a subscription: its scripts run behind others, each with steps of its own
	// relatedBytes is the size of related, as far as it may be in memory of its own: what is compressed is.
	relatedBytes int
}

// Run counts the matches and prepares the rows. page comes from the request; a limit clause in the query goes first, see limits. When the plan NeedsIndex,
// db has a snapshot of it.
//
// Errors are those of the store and of the index, and an *InvalidError for fields that the index cannot have.
func (p *Plan) Run(ctx context.Context, tx storage.Tx, db Database, page Page) (*Result, error) {
	store := db.Store.Documents()
	r := &Result{IndexName: p.IndexName(), plan: p, ctx: ctx, tx: tx, db: db, store: store, page: p.limits.page(page)}
	if p.told != nil {
		r.highlighted = make([][]keyed, len(p.told.highlights))
	}
	if p.lookup != nil && db.Index != nil {
		var err error
		if r.Hints, err = db.Index.checkFields(p.lookup.asked); err != nil {
			return nil, err
		}
		if in := p.includes; in != nil && in.own != nil && db.Index.Group != nil {
			return nil, in.own
		}
		if err := r.showRepeated(); err != nil {
			return nil, err
		}
	}
	source, err := p.sourceState(tx, &r.db)
	if err != nil {
		return nil, fmt.Errorf("read the state of %s: %w", r.IndexName, err)
	}
	if r.Total, err = r.count(source.documents); err != nil {
		return nil, err
	}
	r.Etag = p.etag(source, r.page, db.Index)
	if p.lookup != nil && p.lookup.summaries != nil {
		return r, r.sumUp()
	}
	if err := r.compile(); err != nil {
		return nil, err
	}
	return r, r.sift()
}

// OnPage returns how many of the matches are on the page.
func (r *Result) OnPage() int64 { return max(0, min(r.Total-int64(r.page.Start), int64(r.page.Size))) }

// count returns how many documents match; all is how many the source has.
func (r *Result) count(all int64) (int64, error) {
	if r.plan.lookup != nil {
		return r.countInIndex()
	}
	switch r.plan.access.kind {
	case accessAll:
		return all, nil
	case accessIDs:
		if err := r.findIDs(); err != nil {
			return 0, fmt.Errorf("find documents of %s: %w", r.IndexName, err)
		}
		return int64(len(r.found)), nil
	case accessPrefix:
		return r.countPrefix()
	default:
		return 0, nil
	}
}

// findIDs reads the documents with the ids. Without an order of its own the query has them as the collection does: the one
// written last comes last.
func (r *Result) findIDs() error {
	ids := r.plan.access.ids
	switch r.plan.order {
	case orderIDUp:
		ids = sortedIDs(ids, 1)
	case orderIDDown:
		ids = sortedIDs(ids, -1)
	case orderStored: // sorted below, when the etags are known
	}
	for _, id := range ids {
		doc, ok, err := r.store.Get(r.tx, id)
		if err != nil {
			return err
		}
		if ok && r.plan.inSource(&doc) {
			r.found = append(r.found, doc)
		}
	}
	if r.plan.order == orderStored {
		slices.SortFunc(r.found, func(a, b docstore.Document) int { return cmp.Compare(a.Etag, b.Etag) })
	}
	return nil
}

func (r *Result) countPrefix() (int64, error) {
	var n int64
	for _, err := range r.byID() {
		if err != nil {
			return 0, fmt.Errorf("count documents of %s: %w", r.IndexName, err)
		}
		n++
	}
	return n, nil
}

// inSource reports whether the document belongs to what the query reads.
func (p *Plan) inSource(doc *docstore.Document) bool {
	return p.all || doc.Collection == p.collection || fold(doc.Collection) == fold(p.collection)
}
