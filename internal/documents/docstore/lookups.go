package docstore

import (
	"sync"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// LookupsMax is the maximum number of documents in one batched lookup.
const LookupsMax = table.LookupsMax

// Lookups looks up a batch of documents, in a fraction of the time that individual lookups take.
type Lookups struct {
	store *Store
	tx    storage.Tx
	ids   []string
	keys  []byte
	rows  table.Lookups
	body  BodyBuffer
}

var lookupsPool = sync.Pool{New: func() any { return new(Lookups) }}

// Lookups returns an empty batch from a pool. tx must not write while the batch is in use. Call
// Release to return it to the pool.
func (s *Store) Lookups(tx storage.Tx) *Lookups {
	l := lookupsPool.Get().(*Lookups)
	l.store, l.tx = s, tx
	return l
}

// Find looks up at most LookupsMax documents, replacing earlier results. It does not copy ids.
func (l *Lookups) Find(ids []string) {
	l.ids, l.keys = ids, l.keys[:0]
	for i, id := range ids {
		from := len(l.keys)
		l.keys = appendFolded(l.keys, id)
		l.rows.SetKey(i, l.keys[from:])
	}
	l.store.documents.GetMany(l.tx, &l.rows, len(ids))
}

// Get is like Store.Get for the ID at index i. The body is valid until the next call, or Release.
func (l *Lookups) Get(i int) (Document, bool, error) {
	var row table.Row
	if !l.store.documents.LookupResult(&l.rows, i, &row) {
		return l.store.Get(l.tx, l.ids[i])
	}
	d, err := l.store.decodeWithoutBody(&row, l.ids[i])
	if err == nil {
		d.Data, err = l.body.read(l.store, l.tx, row.Field(fieldData))
	}
	return d, err == nil, err
}

// GetWithoutBody is like Get, but may leave Document.Data nil, which saves decompressing it.
func (l *Lookups) GetWithoutBody(i int) (Document, bool, error) {
	var row table.Row
	if !l.store.documents.LookupResult(&l.rows, i, &row) {
		return l.store.Get(l.tx, l.ids[i])
	}
	d, err := l.store.decodeWithoutBody(&row, l.ids[i])
	return d, err == nil, err
}

// Release returns l to the pool. The caller must not use it afterwards.
func (l *Lookups) Release() {
	clear(l.keys[:cap(l.keys)]) // IDs may be confidential, and all databases share the pool
	clear(l.body.buf[:cap(l.body.buf)])
	l.store, l.tx, l.ids = nil, nil, nil
	lookupsPool.Put(l)
}
