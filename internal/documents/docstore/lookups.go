package docstore

import (
	"sync"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// LookupsMax is how many documents are looked up together at most.
const LookupsMax = table.LookupsMax

// Lookups are documents that are looked up together, which takes a fraction of the time that they take one by one.
type Lookups struct {
	store *Store
	tx    storage.Tx
	ids   []string
	keys  []byte
	rows  table.Lookups
}

var lookups = sync.Pool{New: func() any { return new(Lookups) }}

// Lookups returns none yet, in a transaction that must not write while they are used. Release gives their memory to the next caller.
func (s *Store) Lookups(tx storage.Tx) *Lookups {
	l := lookups.Get().(*Lookups)
	l.store, l.tx = s, tx
	return l
}

// Find looks up the documents called ids, LookupsMax at most, in place of those before. It keeps the slice.
func (l *Lookups) Find(ids []string) {
	l.ids, l.keys = ids, l.keys[:0]
	for i, id := range ids {
		from := len(l.keys)
		l.keys = appendFolded(l.keys, id)
		l.rows.Ask(i, l.keys[from:])
	}
	l.store.documents.GetMany(l.tx, &l.rows, len(ids))
}

// Get is Store.Get of the id at place i. A body that is compressed takes its memory only now.
func (l *Lookups) Get(i int) (Document, bool, error) {
	var row table.Row
	if !l.store.documents.Found(&l.rows, i, &row) {
		return l.store.Get(l.tx, l.ids[i])
	}
	d, err := l.store.decodeDocument(l.tx, &row, l.ids[i])
	return d, err == nil, err
}

// Release ends the use of l.
func (l *Lookups) Release() {
	clear(l.keys[:cap(l.keys)]) // ids may be secret
	l.store, l.tx, l.ids = nil, nil, nil
	lookups.Put(l)
}
