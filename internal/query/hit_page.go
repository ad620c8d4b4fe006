package query

import (
	"sync"

	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
)

// yieldIndexPage yields the rows of the requested page without reading any other documents. The
// page start counts matches, not rows: a duplicate index entry of an earlier document is also a
// match. Result.Skipped counts those matches, so that a client can add them to the start of its
// next page.
func (r *Result) hitPage(yield func(Row, error) bool) {
	found, err := r.search()
	if err != nil {
		yield(Row{}, err)
		return
	}
	p := pagesOfHits.Get().(*pageOfHits)
	p.r, p.documents, p.left = r, r.store.Lookups(r.tx), r.page.Size
	defer p.release()
	for hit, err := range found.HitsFrom(r.page.Start) {
		if err != nil {
			if p.yield(yield) {
				yield(Row{}, r.askFailed(err))
			}
			return
		}
		p.hits[p.count], p.ids[p.count], p.repeated[p.count] = hit, hit.ID, found.Repeated()
		if p.count++; p.count == min(len(p.hits), p.left) && !p.yield(yield) {
			return
		}
	}
	p.yield(yield)
}

// hitBatch collects hits so that their documents can be looked up together.
type pageOfHits struct {
	r          *Result
	documents  *docstore.Lookups
	left, gone int // rows still needed for the page; hits whose documents no longer exist
	row        Row // reused for all hits: a Row is large, and collectExtras takes its address

	count    int
	hits     [docstore.LookupsMax]inverted.Hit
	ids      [docstore.LookupsMax]string
	repeated [docstore.LookupsMax]int // number of duplicates skipped before each hit
}

var pagesOfHits = sync.Pool{New: func() any { return new(pageOfHits) }}

func (p *pageOfHits) release() {
	p.documents.Release()
	*p = pageOfHits{}
	pagesOfHits.Put(p)
}

// flush yields the rows for the collected hits. It returns false if the page is complete, the
// consumer stopped, or an error occurred.
func (p *pageOfHits) yield(yield func(Row, error) bool) bool {
	r, count := p.r, p.count
	p.count = 0
	i := 0
	document := r.documentOf
	if r.db.Index.Group == nil && !r.page.Entries {
		p.documents.Find(p.ids[:count])
		document = func(string) (docstore.Document, bool, error) { return p.documents.Get(i) }
	}
	for ; i < count; i++ {
		ok, err := r.readHit(&p.row, &p.hits[i], document)
		if !ok && err == nil {
			p.gone++
			continue
		}
		p.left--
		r.Skipped = int64(p.repeated[i] + p.gone)
		if err == nil && p.row.Made == nil {
			err = r.note(&p.row)
		}
		row := p.row
		p.row = Row{} // do not pin a large document while a slow client reads
		if !yield(row, err) || err != nil {
			return false
		}
	}
	return p.left > 0
}
