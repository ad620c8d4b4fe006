package query

import (
	"sync"

	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
)

// yieldIndexPage yields the rows of the requested page without reading any other documents. The
// page start counts matches, not rows: a duplicate index entry of an earlier document is also a
// match. Result.Skipped counts the matches that produce no row, so that a client can add them to
// the start of its next page.
func (r *Result) yieldIndexPage(yield func(Row, error) bool) {
	found, err := r.search()
	if err != nil {
		yield(Row{}, err)
		return
	}
	p := hitBatchPool.Get().(*hitBatch)
	p.r, p.documents, p.remaining = r, r.store.Lookups(r.tx), r.page.Size
	defer p.release()
	for hit, err := range found.HitsFrom(r.page.Start) {
		if err != nil {
			if p.flush(yield) {
				yield(Row{}, r.wrapIndexError(err))
			}
			return
		}
		p.hits[p.count], p.ids[p.count], p.duplicates[p.count] = hit, hit.ID, found.Duplicates()
		if p.count++; p.count == min(len(p.hits), p.remaining) && !p.flush(yield) {
			return
		}
	}
	p.flush(yield)
}

// hitBatch collects hits so that their documents can be looked up together.
type hitBatch struct {
	r                  *Result
	documents          *docstore.Lookups
	remaining, deleted int // rows still needed for the page; hits whose documents no longer exist
	row                Row // reused for all hits: a Row is large, and collectExtras takes its address

	count      int
	hits       [docstore.LookupsMax]inverted.Hit
	ids        [docstore.LookupsMax]string
	duplicates [docstore.LookupsMax]int // number of duplicates skipped before each hit
}

var hitBatchPool = sync.Pool{New: func() any { return new(hitBatch) }}

func (b *hitBatch) release() {
	b.documents.Release()
	*b = hitBatch{}
	hitBatchPool.Put(b)
}

// flush yields the rows for the collected hits. It returns false if the page is complete, the
// consumer stopped, or an error occurred.
func (b *hitBatch) flush(yield func(Row, error) bool) bool {
	r, count := b.r, b.count
	b.count = 0
	i := 0
	document := r.documentOf
	if r.db.Index.Group == nil && !r.page.Entries {
		b.documents.Find(b.ids[:count])
		document = func(string) (docstore.Document, bool, error) { return b.documents.Get(i) }
	}
	for ; i < count; i++ {
		ok, err := r.readHit(&b.row, &b.hits[i], document)
		if !ok && err == nil {
			b.deleted++
			continue
		}
		b.remaining--
		r.Skipped = int64(b.duplicates[i] + b.deleted)
		if err == nil && b.row.Encoded == nil {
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
