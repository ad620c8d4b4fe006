package docstore

import (
	"bytes"
	"encoding/binary"
	"iter"
	"math"

	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/btree"
)

// A reader of a collection learns of deletes from tombstones. But a document can leave a collection
// without one: when it is deleted and then stored in another collection, or when it goes into
// conflict. Such an event is recorded as a departure.
//
// The key in the departures tree is the lower-case collection name, a zero byte, and the etag of
// the write. The value is the lower-case ID. A document in conflict gets a second departure under
// the empty collection name, because it also leaves the set of all documents.
//
// Only a document's last departure from each collection is kept, so a document that moves back and
// forth takes no more space than a deleted one. A reader that missed an earlier departure will see
// the last one.

// RemovedDocument identifies a document that is no longer in a collection.
type RemovedDocument struct {
	ID   string // in any casing
	Etag int64  // the etag of the write that deleted or moved it
}

// RemovedDocuments yields the documents that left a collection after afterEtag, in etag order. With
// an empty collection name, it yields the documents that were deleted or went into conflict. A
// document that has returned since may be included, with an etag below its current one. The
// sequence ends at the first error.
func (s *Store) RemovedDocuments(tx storage.Tx, collection string, afterEtag int64) iter.Seq2[RemovedDocument, error] {
	if afterEtag == math.MaxInt64 {
		return func(func(RemovedDocument, error) bool) {}
	}
	tombstones := s.tombstoneRows(tx, collection, afterEtag)
	departures := newDepartureCursor(tx, collection, afterEtag)
	if departures == nil {
		return tombstones
	}
	return func(yield func(RemovedDocument, error) bool) {
		for t, err := range tombstones {
			if err == nil && !departures.yieldBefore(t.Etag, yield) || !yield(t, err) || err != nil {
				return
			}
		}
		departures.yieldBefore(-1, yield)
	}
}

// tombstoneRows yields the tombstones for RemovedDocuments, decoding only their ID and etag.
func (s *Store) tombstoneRows(tx storage.Tx, collection string, afterEtag int64) iter.Seq2[RemovedDocument, error] {
	rows := s.tombstones.Ascend(tx, etagIndex, etagKey(nil, afterEtag+1))
	if collection != "" {
		rows = collectionRows(s.tombstones, tx, collection, afterEtag)
	}
	return func(yield func(RemovedDocument, error) bool) {
		for row, err := range rows {
			var removed RemovedDocument
			if err == nil {
				err = docrow.CheckLengths(tombstonesTable, &row)
			}
			if err == nil {
				removed = RemovedDocument{ID: string(row.Field(fieldKey)), Etag: docrow.Etag(&row)}
			}
			if !yield(removed, err) || err != nil {
				return
			}
		}
	}
}

// departureCursor iterates over the departures of one collection.
type departureCursor struct {
	cursor btree.Cursor
	prefix []byte
	valid  bool
}

// newDepartureCursor returns a cursor over a collection's departures after afterEtag, or nil if
// there are none, which is the common case.
func newDepartureCursor(tx storage.Tx, collection string, afterEtag int64) *departureCursor {
	tree, ok := tx.Tree(departuresTree)
	if !ok {
		return nil
	}
	d := &departureCursor{cursor: tree.Cursor(), prefix: collectionKey(collection)}
	d.valid = d.cursor.Seek(etagKey(bytes.Clone(d.prefix), afterEtag+1))
	if !d.valid && d.cursor.Err() == nil || d.valid && !bytes.HasPrefix(d.cursor.Key(), d.prefix) {
		return nil
	}
	return d
}

// yieldBefore yields the departures below etag, or all of them if etag is negative. It returns
// false if the iteration must stop.
func (d *departureCursor) yieldBefore(etag int64, yield func(RemovedDocument, error) bool) bool {
	for ; d.valid; d.valid = d.cursor.Next() {
		k := d.cursor.Key()
		if len(k) != len(d.prefix)+8 || !bytes.HasPrefix(k, d.prefix) {
			d.valid = false
			break
		}
		departureEtag := int64(binary.BigEndian.Uint64(k[len(d.prefix):]))
		if etag >= 0 && departureEtag >= etag {
			return true
		}
		if !yield(RemovedDocument{ID: string(d.cursor.Value()), Etag: departureEtag}, nil) {
			return false
		}
	}
	if err := d.cursor.Err(); err != nil {
		yield(RemovedDocument{}, err)
		return false
	}
	return true
}

func putDeparture(tx *storage.WriteTx, collectionKey, id []byte, etag int64) error {
	tree, err := tx.WriteTree(departuresTree)
	if err != nil {
		return err
	}
	last, err := tx.WriteTree(lastDeparturesTree)
	if err != nil {
		return err
	}
	idKey := append(bytes.Clone(collectionKey), id...)
	previousEtag, found, err := last.Get(idKey)
	if err == nil && found {
		_, err = tree.Delete(append(bytes.Clone(collectionKey), previousEtag...))
	}
	if err == nil {
		err = tree.Put(etagKey(bytes.Clone(collectionKey), etag), id)
	}
	if err == nil {
		err = last.Put(idKey, etagKey(nil, etag))
	}
	return err
}
