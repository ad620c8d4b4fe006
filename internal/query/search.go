package query

import (
	"fmt"
	"iter"
	"math"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/embedding"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
)

// Index is a snapshot of an index. It must be taken before the snapshot of the documents, so that
// the index is never ahead of them.
type Index struct {
	Name      string
	Reader    *inverted.Reader
	IndexedAt time.Time // time of the last change to the index
	Etag      int64     // changes whenever the entries may have changed
	Temporary bool      // only this node has the index; responses report this
	Stale     bool      // some document changes are not indexed yet
	Fields    []string  // the fields that entries can have; nil if they can have any field

	// Building describes the progress of an index whose first build is not done. It is usually empty.
	Building string
	// Collections returns the collections that the index reads, where "" means all documents.
	Collections func() []string

	// DecimalFields lists the stored fields that official clients get as strings.
	DecimalFields []string
	VectorSearch  embedding.SearchOptions

	// IndexesExtensions is set for an index on counters or time series, which has many entries per
	// document. Queries return those entries; see stored_rows.go.
	IndexesExtensions bool

	// FindReduceResult returns the reduce result that a hit refers to; name is the hit's ID. It is
	// nil unless the index is a map-reduce index.
	FindReduceResult func(name string) (jsondoc.Doc, bool, error)
}

// countInIndex searches the index, records the state of the index in r, and returns the number of
// matches.
func (r *Result) countInIndex() (int64, error) {
	index := r.db.Index
	if index == nil {
		panic("BUG: a plan that needs an index was run without one: " + r.plan.String())
	}
	r.IndexName, r.IndexedAt, r.Stale = index.Name, index.IndexedAt, index.Stale
	matches, err := r.search()
	if err != nil {
		return 0, err
	}
	r.pendingSearch = matches
	r.hasAllCandidates = r.candidateCount > 0 && matches.Total >= r.candidateCount && index.Reader.RowCount() > matches.Total
	return int64(max(matches.Total, 0)), r.addIndexHints()
}

// search runs the index query. A search result can be read only once, so the first call after
// countInIndex takes over its result, and later calls search again.
func (r *Result) search() (*inverted.Result, error) {
	if matches := r.pendingSearch; matches != nil {
		r.pendingSearch = nil
		return matches, nil
	}
	l := r.plan.lookup
	q, err := r.rewrite(l.query)
	if err != nil {
		return nil, err
	}
	order, err := r.orderWithSorters(l)
	if err != nil {
		return nil, err
	}
	matches, err := r.db.Index.Reader.Search(r.ctx, inverted.Request{
		Query: q, Order: r.withRandomSeeds(order), KeepDuplicates: r.keepsDuplicates(), ExpectedHits: r.expectedCandidates(),
		SkipTotal: r.skipsTotal() && l.summaries == nil && r.plan.sort == nil,
		Memory:    &r.memory,
	})
	if err != nil {
		return nil, r.wrapIndexError(err)
	}
	if r.plan.extras != nil && r.plan.extras.explanations && r.clauses == nil {
		r.clauses, err = r.scoreClauses(matches, l.query)
	}
	return matches, err
}

// expectedHits returns the number of hits needed to reach the end of the page, or math.MaxInt for
// all hits.
func (r *Result) expectedHits() int { return r.page.Start + min(r.page.Size, math.MaxInt-r.page.Start) }

// expectedCandidates is like expectedHits, but allows for the hits that fail a later test.
func (r *Result) expectedCandidates() int {
	const candidatesPerHit = 4
	if hits := r.expectedHits(); hits > keptHitsMax || !r.plan.testsRows() || r.plan.lookup.hasVectorSearch {
		return hits
	}
	return candidatesPerHit * r.expectedHits()
}

// withRandomSeeds gives each unseeded random() ordering a seed that differs between runs but is
// constant within one result.
func (r *Result) withRandomSeeds(orders []inverted.Order) []inverted.Order {
	if !r.plan.volatile {
		return orders
	}
	orders = slices.Clone(orders)
	for i := range orders {
		if orders[i].By == inverted.ByRandom && orders[i].Seed == "" {
			orders[i].Seed = r.db.Now.String()
		}
	}
	return orders
}

// hits yields a row for each hit. It skips documents that were deleted after they were indexed.
func (r *Result) hits() iter.Seq2[Row, error] {
	return func(yield func(Row, error) bool) {
		matches, err := r.search()
		if err != nil {
			yield(Row{}, err)
			return
		}
		batch := r.newHitBatch(math.MaxInt)
		defer batch.release()
		batch.read(matches.Hits(), yield)
	}
}

// indexEntryJSON returns the indexed terms of a hit, as a JSON object.
func (r *Result) indexEntryJSON(hit *inverted.Hit) ([]byte, error) {
	values, err := r.db.Index.Reader.RowTerms(hit.Row)
	if err != nil {
		return nil, err
	}
	dst := []byte{'{'}
	for _, v := range values {
		dst = append(jsondoc.AppendString(dst, v.Field), ':')
		if len(v.Texts) == 1 {
			dst = append(jsondoc.AppendString(dst, v.Texts[0]), ',')
			continue
		}
		dst = append(dst, '[')
		for i, text := range v.Texts {
			if i > 0 {
				dst = append(dst, ',')
			}
			dst = jsondoc.AppendString(dst, text)
		}
		dst = append(dst, "],"...)
	}
	dst = jsondoc.AppendString(append(dst, `"@metadata":{"@projection":true,"@id":`...), hit.ID)
	return append(dst, "}}"...), nil
}

// collectExtras records the highlights, the explanation and the includes for a row of the page.
func (r *Result) collectExtras(row *Row) error {
	if err := r.collectSearchExtras(row); err != nil {
		return err
	}
	return r.collectIncludes(row)
}

// readHit fills row, which must be empty, from hit, and calls loadDocument to read the document by
// ID. It returns false if the document no longer exists.
func (r *Result) readHit(row *Row, hit *inverted.Hit, loadDocument func(id string) (docstore.Document, bool, error)) (ok bool, err error) {
	if err := r.ctx.Err(); err != nil {
		return false, r.wrapIndexError(err)
	}
	row.officialClient = r.page.OfficialClient
	row.Index = r.db.Index.Reader
	row.FoundByIndex, row.HasScore, row.Score, row.indexRow = true, true, hit.Score, hit.Row
	if r.page.ReturnIndexEntries {
		// a filter needs the document too
		if row.RawJSON, err = r.indexEntryJSON(hit); err != nil || r.plan.filter == nil {
			return true, err
		}
	}
	if row.Document, ok, err = loadDocument(hit.ID); ok {
		row.Spatial = r.plan.lookup.spatialMetadata(hit)
	}
	if err != nil {
		return false, fmt.Errorf("read %q, found by index %q: %w", hit.ID, r.IndexName, err)
	}
	return ok, nil
}

// loadHitDocument reads the document or the reduce result that a hit names.
func (r *Result) loadHitDocument(id string) (d docstore.Document, ok bool, err error) {
	if findResult := r.db.Index.FindReduceResult; findResult != nil {
		if d.Data, ok, err = findResult(id); ok {
			d.Data, err = r.plan.trimResult(r.markStyle().ReplaceMarksIn(d.Data))
		}
		return d, ok, err
	}
	return r.store.Get(r.tx, id)
}

func (r *Result) wrapIndexError(err error) error {
	return fmt.Errorf("search index %q: %w", r.IndexName, err)
}
