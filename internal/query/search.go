package query

import (
	"fmt"
	"iter"
	"math"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
)

// Index is a snapshot of an index. It must be older than that of the documents: then it never knows more than they do.
type Index struct {
	Name      string
	Rows      *inverted.Reader
	IndexedAt time.Time // of its last change
	Etag      int64     // another one whenever rows may have changed
	Temporary bool      // only this node has it, and responses say so
	Stale     bool      // documents have changes that are not in the rows
	Fields    []string  // that rows can have; nil when there can be others

	// Parts says that rows are about parts of documents, such as counters, of which a document has many. They are what queries find there; see own_rows.go.
	Parts bool

	// Group returns the row of a group by the name that it was found under. It is nil when the rows are about documents.
	Group func(name string) (jsondoc.Doc, bool, error)
}

// countInIndex finds the matches, and notes what is known of the index.
func (r *Result) countInIndex() (int64, error) {
	index := r.db.Index
	if index == nil {
		panic("BUG: a plan that needs an index was run without one: " + r.plan.String())
	}
	r.IndexName, r.IndexedAt, r.Stale = index.Name, index.IndexedAt, index.Stale
	found, err := r.search()
	if err != nil {
		return 0, err
	}
	r.searched = found
	return int64(found.Total), nil
}

// search asks the index. What counting has found is handed on; it can be read once.
func (r *Result) search() (*inverted.Result, error) {
	if found := r.searched; found != nil {
		r.searched = nil
		return found, nil
	}
	l := r.plan.lookup
	q, err := r.settled(l.query)
	if err != nil {
		return nil, err
	}
	order, err := r.sorted(l)
	if err != nil {
		return nil, err
	}
	found, err := r.db.Index.Rows.Search(r.ctx, inverted.Request{Query: q, Order: r.seeded(order), Repeated: r.repeated(), Likely: r.likely()})
	if err != nil {
		return nil, r.askFailed(err)
	}
	if r.plan.told != nil && r.plan.told.explanations && r.parts == nil {
		r.parts, err = r.partsOf(found, l.query)
	}
	return found, err
}

// likely returns how many hits will be taken, if it is a page of them: the largest int for all.
func (r *Result) likely() int { return r.page.Start + min(r.page.Size, math.MaxInt-r.page.Start) }

// seeded gives random() without a seed one that is another each time, but the same for one answer.
func (r *Result) seeded(all []inverted.Order) []inverted.Order {
	if !r.plan.volatile {
		return all
	}
	all = slices.Clone(all)
	for i := range all {
		if all[i].By == inverted.ByRandom && all[i].Seed == "" {
			all[i].Seed = r.db.Now.String()
		}
	}
	return all
}

// hits yields all that the index finds, as rows. What was deleted since it was indexed is passed over.
func (r *Result) hits() iter.Seq2[Row, error] {
	return func(yield func(Row, error) bool) {
		found, err := r.search()
		if err != nil {
			yield(Row{}, err)
			return
		}
		for hit, err := range found.Hits() {
			if err != nil {
				yield(Row{}, r.askFailed(err))
				return
			}
			var row Row
			ok, err := r.readHit(&row, &hit, r.documentOf)
			if !ok && err == nil {
				continue
			}
			if !yield(row, err) || err != nil {
				return
			}
		}
	}
}

// entryOf tells what the index has of a match, as an object.
func (r *Result) entryOf(hit *inverted.Hit) ([]byte, error) {
	values, err := r.db.Index.Rows.Values(hit.Row)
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

// note gathers what is told of a row of the page besides itself.
func (r *Result) note(row *Row) error {
	if err := r.tell(row); err != nil {
		return err
	}
	return r.gather(row)
}

// readHit sets row, which is empty, to what a hit is about; false when that is there no more. document reads it by its id.
func (r *Result) readHit(row *Row, hit *inverted.Hit, document func(id string) (docstore.Document, bool, error)) (ok bool, err error) {
	if err := r.ctx.Err(); err != nil {
		return false, r.askFailed(err)
	}
	row.Stored = storedFields{r.db.Index.Rows, hit.Row}
	row.Indexed, row.Scored, row.Score, row.hit = true, true, hit.Score, hit.Row
	if r.page.Entries {
		if row.Made, err = r.entryOf(hit); err != nil || r.plan.filter == nil { // which looks at documents
			return true, err
		}
	}
	if row.Document, ok, err = document(hit.ID); ok {
		row.Spatial = r.plan.lookup.distanceOf(hit, row)
	}
	if err != nil {
		return false, fmt.Errorf("read %q, which index %q has found: %w", hit.ID, r.IndexName, err)
	}
	return ok, nil
}

// documentOf reads the document that a hit names, or the result of its group.
func (r *Result) documentOf(id string) (d docstore.Document, ok bool, err error) {
	if group := r.db.Index.Group; group != nil {
		d.Data, ok, err = group(id)
		return d, ok, err
	}
	return r.store.Get(r.tx, id)
}

func (r *Result) askFailed(err error) error { return fmt.Errorf("ask index %q: %w", r.IndexName, err) }

// storedFields are what the index keeps of a row.
type storedFields struct {
	rows *inverted.Reader
	row  uint64
}

// Field implements Stored.
func (s storedFields) Field(name string) (jsondoc.Value, bool, error) {
	return s.rows.Stored(s.row, name)
}
