package query

import (
	"encoding/binary"
	"hash/fnv"
	"strconv"

	"github.com/zeebo/xxh3"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/rql"
	"github.com/rookerydb/rookery/internal/query/schema"
	"github.com/rookerydb/rookery/internal/storage"
)

// sourceState is the version of the documents that a query reads. Etags only grow, and every write
// gives its document a new one. So if the last etag is unchanged, nothing was written; if the
// document count is also unchanged, nothing was deleted.
type sourceState struct {
	replicaID       string // each replica has its own etags, which are not comparable across replicas
	documentCount   int64
	lastEtag        int64
	externalVersion uint64 // changes with compare-exchange values or the time, if either is used

	collection schema.CollectionState // of the collection alone, or of all documents
}

// readSourceState reads the document count and the last etag of the source. A plan that reads
// related documents uses the last etag of the whole store, because they may be in any collection.
// Deleting a document also advances that etag.
func (p *Plan) readSourceState(tx storage.Tx, db *Database) (state sourceState, err error) {
	store := db.Store.Documents()
	_, state.replicaID = db.Store.LastWriter()
	if p.volatile { // the same data gives a different result at a different time
		state.externalVersion = uint64(db.Now.UnixNano())
	}
	if p.readsCompareExchange && db.CompareExchange != nil {
		values, err := db.CompareExchange.State()
		if err != nil {
			return state, err
		}
		state.externalVersion += values
	}
	if p.allDocs || p.index != "" || p.readsOtherData {
		stats, err := store.Stats(tx)
		if err != nil {
			return state, err
		}
		state.documentCount, state.lastEtag = stats.Documents, stats.LastEtag
		state.collection = schema.CollectionState{Documents: stats.Documents, LastEtag: stats.LastDocumentEtag}
	}
	if !p.allDocs && p.index == "" {
		documents, lastEtag, err := store.CollectionState(tx, p.collection)
		if err != nil {
			return state, err
		}
		state.documentCount, state.lastEtag = documents, max(state.lastEtag, lastEtag)
		state.collection = schema.CollectionState{Documents: documents, LastEtag: lastEtag}
	}
	return state, nil
}

// queryHash hashes the query, its parameters, and the external values that were bound into the
// plan, such as compare-exchange values. If text is empty, it prints the query.
func queryHash(q *rql.Query, text string, params jsondoc.Doc, external []byte) uint64 {
	if text == "" {
		text = q.String()
	}
	h := fnv.New64a()
	h.Write([]byte(text))
	h.Write([]byte{0})
	if len(params) > 0 {
		// FNV is too slow for long parameters, such as vectors.
		h.Write(binary.BigEndian.AppendUint64(nil, xxh3.Hash(params.Text())))
	}
	h.Write(external)
	return h.Sum64()
}

// etag computes the etag of a result: a 64-bit FNV-1a hash of the query, the page, and the state of
// the source and of the index.
func (p *Plan) etag(s sourceState, page Page, index *Index) int64 {
	b := append(make([]byte, 0, 160), s.replicaID...)
	for _, n := range [...]uint64{p.hash, uint64(s.documentCount), uint64(s.lastEtag), s.externalVersion, uint64(page.Start), uint64(page.Size)} {
		b = binary.BigEndian.AppendUint64(b, n)
	}
	b = strconv.AppendBool(b, page.OfficialClient)
	if index != nil {
		b = binary.BigEndian.AppendUint64(b, uint64(index.Etag))
		b = append(b, index.Name...)
		b = strconv.AppendBool(b, index.Stale)
		b = strconv.AppendBool(b, index.Temporary)
		b = strconv.AppendBool(b, page.KeepDuplicates)
		b = strconv.AppendBool(b, page.ReturnIndexEntries)
	}
	if index != nil || page.SkipTotal {
		b = strconv.AppendBool(b, page.SkipTotal)
	}
	h := fnv.New64a()
	h.Write(b)
	return int64(h.Sum64())
}

// addHints adds hints to the result and mixes them into its etag. Hints depend on more than the
// rows do, for example on the names of other collections.
func (r *Result) addHints(hints ...schema.Hint) {
	before := len(r.Hints)
	r.Hints = schema.AppendHints(r.Hints, hints...)
	for _, hint := range r.Hints[before:] {
		r.Etag ^= int64(xxh3.HashString(hint.Message))
	}
}
