package query

import (
	"iter"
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
	batch := r.newHitBatch(r.page.Size)
	defer batch.release()
	batch.isPage = true
	if r.filtered != nil {
		batch.read(func(yield func(inverted.Hit, error) bool) {
			for _, hit := range r.filtered.pageHits {
				if !yield(hit, nil) {
					return
				}
			}
		}, yield)
		return
	}
	var err error
	if batch.matches, err = r.search(); err != nil {
		yield(Row{}, err)
		return
	}
	batch.read(batch.matches.HitsFrom(r.page.Start), yield)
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
	isPage             bool             // the rows are those of the result, and not candidates
	matches            *inverted.Result // set if Result.Skipped and an unknown total must follow the rows
	remaining, deleted int              // rows still needed for the page; hits whose documents no longer exist
	row                Row              // reused for all hits: a Row is large, and collectExtras takes its address

	count      int
	hits       [docstore.LookupsMax]inverted.Hit
	ids        [docstore.LookupsMax]string
	duplicates [docstore.LookupsMax]int // running total of skipped duplicates at each hit
}

var hitBatchPool = sync.Pool{New: func() any { return new(hitBatch) }}

// newHitBatch returns a batch that yields up to rowsMax rows. The caller must release it.
func (r *Result) newHitBatch(rowsMax int) *hitBatch {
	b := hitBatchPool.Get().(*hitBatch)
	b.r, b.lookups, b.pins, b.remaining = r, r.store.Lookups(r.tx), r.scanPins(), rowsMax
	return b
}

// read yields a row for each hit whose document exists.
func (b *hitBatch) read(hits iter.Seq2[inverted.Hit, error], yield func(Row, error) bool) {
	for hit, err := range hits {
		if err != nil {
			if b.flush(yield) {
				yield(Row{}, b.r.wrapIndexError(err))
			}
			return
		}
		if b.hits[b.count], b.ids[b.count] = hit, hit.ID; b.matches != nil {
			b.duplicates[b.count] = b.matches.Duplicates()
		}
		if b.count++; b.count == min(len(b.hits), b.remaining) && !b.flush(yield) {
			return
		}
	}
	b.flush(yield)
}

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
		if r.skipsBodies && b.isPage {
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
		if !b.isPage {
			r.currentHit = b.hits[i]
		} else if err == nil {
			err = b.countRow(b.duplicates[i])
		}
		row := b.row
		b.row = Row{} // do not pin a large document while a slow client reads
		if !yield(row, err) || err != nil {
			return false
		}
	}
	return b.remaining > 0
}

// countRow adds b.row to the statistics and the includes of the result.
func (b *hitBatch) countRow(duplicates int) error {
	r := b.r
	r.Returned++
	r.Skipped = int64(duplicates + b.deleted)
	if b.matches != nil && b.matches.Total == inverted.UnknownTotal {
		r.Total = int64(r.page.Start+r.page.Size-b.remaining) + r.Skipped
	}
	if b.row.RawJSON != nil {
		return nil
	}
	return r.collectExtras(&b.row)
}
