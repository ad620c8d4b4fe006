package query

import (
	"sync"

	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
)

// hitPage yields the rows of the page, and reads no others. The page begins at a match, not at a row: rows that stand for a document which came
// before are matches too. Whoever wants the next page adds them to its start, so Skipped counts them.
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

// pageOfHits gathers hits, so that their documents are looked up together.
type pageOfHits struct {
	r          *Result
	documents  *docstore.Lookups
	left, gone int // rows that the page still takes; hits whose documents are there no more
	row        Row // one for all: a row is large, and note takes its address

	count    int
	hits     [docstore.LookupsMax]inverted.Hit
	ids      [docstore.LookupsMax]string
	repeated [docstore.LookupsMax]int // matches that were passed over before each
}

var pagesOfHits = sync.Pool{New: func() any { return new(pageOfHits) }}

func (p *pageOfHits) release() {
	p.documents.Release()
	*p = pageOfHits{}
	pagesOfHits.Put(p)
}

// yield hands on the rows of what was gathered. It is false when the page is complete, no more is wanted, and after an error.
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
		p.row = Row{} // a large document is not kept while its client takes its time
		if !yield(row, err) || err != nil {
			return false
		}
	}
	return p.left > 0
}
