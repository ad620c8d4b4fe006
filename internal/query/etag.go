package query

import (
	"encoding/binary"
	"hash/fnv"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/rql"
	"github.com/rookerydb/rookery/internal/query/schema"
	"github.com/rookerydb/rookery/internal/storage"
)

// sourceState says how far a source has come. Etags only grow, and a write gives its document a new one. So as long as the
// newest etag is the same nothing was written, and as long as the count is the same too, nothing was deleted.
type sourceState struct {
	replica   string // etags are counted by each replica: equal numbers on two of them say nothing
	documents int64
	lastEtag  int64
	values    uint64 // of compare-exchange, where the answer depends on them
}

// readsOthers tells whether something else than the documents of the source is in the answer.
func (p *Plan) readsOthers() bool {
	return p.includes != nil || len(p.loads) > 0 || p.selection != nil && p.selection.related
}

// sourceState reads the counts that are kept of the source. What rows refer to may be of any collection: with it, it is the etag of
// the whole store, which deletes raise as well.
func (p *Plan) sourceState(tx storage.Tx, db *Database) (state sourceState, err error) {
	store := db.Store.Documents()
	_, state.replica = db.Store.Owner()
	if p.volatile { // the clock makes another answer of the same data
		state.values = uint64(db.Now.UnixNano())
	}
	if p.exchange && db.Values != nil {
		values, err := db.Values.State()
		if err != nil {
			return state, err
		}
		state.values += values
	}
	if p.all || p.index != "" || p.readsOthers() {
		stats, err := store.Stats(tx)
		if err != nil {
			return state, err
		}
		state.documents, state.lastEtag = stats.Documents, stats.LastEtag
	}
	if !p.all && p.index == "" {
		documents, lastEtag, err := store.CollectionState(tx, p.collection)
		if err != nil {
			return state, err
		}
		state.documents, state.lastEtag = documents, max(state.lastEtag, lastEtag)
	}
	return state, nil
}

// identity hashes what was asked, with the compare-exchange values that became part of it.
func identity(q *rql.Query, params jsondoc.Doc, exchanged []byte) uint64 {
	h := fnv.New64a()
	h.Write([]byte(q.String()))
	h.Write([]byte{0})
	if len(params) > 0 {
		h.Write(params.Text())
	}
	h.Write(exchanged)
	return h.Sum64()
}

// etag hashes what was asked together with how far source and index have come (FNV-1a, 64 bits).
func (p *Plan) etag(s sourceState, page Page, index *Index) int64 {
	b := append(make([]byte, 0, 160), s.replica...)
	for _, n := range [...]uint64{p.identity, uint64(s.documents), uint64(s.lastEtag), s.values, uint64(page.Start), uint64(page.Size)} {
		b = binary.BigEndian.AppendUint64(b, n)
	}
	if index != nil {
		b = binary.BigEndian.AppendUint64(b, uint64(index.Etag))
		b = append(b, index.Name...)
		b = strconv.AppendBool(b, index.Stale)
		b = strconv.AppendBool(b, index.Temporary)
		b = strconv.AppendBool(b, page.Repeated)
		b = strconv.AppendBool(b, page.Entries)
	}
	h := fnv.New64a()
	h.Write(b)
	return int64(h.Sum64())
}

// AddHints makes hints a part of the answer, and so of its etag: they depend on more than the rows do, such as on the names of other collections.
func (r *Result) AddHints(hints []schema.Hint) {
	if len(hints) == 0 {
		return
	}
	h := fnv.New64a()
	for _, hint := range hints {
		h.Write([]byte(hint.Message))
	}
	r.Hints, r.Etag = append(r.Hints, hints...), r.Etag^int64(h.Sum64())
}
