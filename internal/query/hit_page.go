package query

import (
	"slices"
	"sync"

	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/storage"
)

// yieldIndexPage yields the rows of the requested page, and reads no documents outside that page.
// Page.Start counts matches, not rows: a second index entry of the same document is a match, but
// produces no row. Result.Skipped counts the matches that produce no row, so that a client can add
// them to the start of its next page.
func (r *Result) yieldIndexPage(yield func(Row, error) bool) {
	matches, err := r.search()
	if err != nil {
		yield(Row{}, err)
		return
	}
	batch := hitBatchPool.Get().(*hitBatch)
	batch.r, batch.lookups, batch.remaining = r, r.store.Lookups(r.tx), r.page.Size
	batch.isUncounted = matches.Total == inverted.UnknownTotal
	batch.pins = r.scanPins()
	defer batch.release()
	for hit, err := range matches.HitsFrom(r.page.Start) {
		if err != nil {
			if batch.flush(yield) {
				yield(Row{}, r.wrapIndexError(err))
			}
			return
		}
		batch.hits[batch.count], batch.ids[batch.count], batch.duplicates[batch.count] = hit, hit.ID, matches.Duplicates()
		if batch.count++; batch.count == min(len(batch.hits), batch.remaining) && !batch.flush(yield) {
			return
		}
	}
	batch.flush(yield)
}

// SkipUnusedBodies declares that the caller passes rows only to AppendRow. If the query selects only
// IDs, Rows may then leave Document.Data nil.
func (r *Result) SkipUnusedBodies() {
	p, sel := r.plan, r.plan.selection
	if sel == nil || sel.program != nil || sel.wantsCustomMetadata || len(p.loads) > 0 || p.includes != nil || p.extras != nil {
		return
	}
	r.skipsBodies = !slices.ContainsFunc(sel.columns, func(c column) bool { return c.value != documentID(0) })
}

// hitBatch collects hits so that their documents can be looked up together.
type hitBatch struct {
	r                  *Result
	lookups            *docstore.Lookups
	pins               *storage.ScanPins
	isUncounted        bool // see Page.SkipTotal
	remaining, deleted int  // rows still needed for the page; hits whose documents no longer exist
	row                Row  // reused for all hits: a Row is large, and collectExtras takes its address

	count      int
	hits       [docstore.LookupsMax]inverted.Hit
	ids        [docstore.LookupsMax]string
	duplicates [docstore.LookupsMax]int // running total of skipped duplicates at each hit
}

var hitBatchPool = sync.Pool{New: func() any { return new(hitBatch) }}

func (b *hitBatch) release() {
	b.lookups.Release()
	*b = hitBatch{}
	hitBatchPool.Put(b)
}

// flush yields the rows for the collected hits. It returns false if the page is complete, the
// consumer stopped, or an error occurred.
func (b *hitBatch) flush(yield func(Row, error) bool) bool {
	r, count := b.r, b.count
	b.count = 0
	i := 0
	loadDocument := r.loadHitDocument
	// If pages are pinned, documents are read one by one, because a batch might exceed the limit.
	if b.pins == nil && r.db.Index.FindReduceResult == nil && !r.page.ReturnIndexEntries {
		b.lookups.Find(b.ids[:count])
		loadDocument = func(string) (docstore.Document, bool, error) { return b.lookups.Get(i) }
		if r.skipsBodies {
			loadDocument = func(string) (docstore.Document, bool, error) { return b.lookups.GetWithoutBody(i) }
		}
	}
	for ; i < count; i++ {
		b.pins.ReleaseIfFull()
		ok, err := r.readHit(&b.row, &b.hits[i], loadDocument)
		if !ok && err == nil {
			b.deleted++
			continue
		}
		b.remaining--
		r.Returned++
		r.Skipped = int64(b.duplicates[i] + b.deleted)
		if b.isUncounted {
			r.Total = int64(r.page.Start+r.page.Size-b.remaining) + r.Skipped
		}
		if err == nil && b.row.RawJSON == nil {
			err = r.collectExtras(&b.row)
		}
		row := b.row
		b.row = Row{} // do not pin a large document while a slow client reads
		if !yield(row, err) || err != nil {
			return false
		}
	}
	return b.remaining > 0
}
