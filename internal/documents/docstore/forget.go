package docstore

import (
	"bytes"
	"encoding/binary"
	"maps"
	"slices"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
)

// forgottenKey is under which the tree of the store has the etag up to which tombstones and departures may be missing.
var forgottenKey = []byte("forgotten")

// Traces are how many tombstones and departures were removed.
type Traces struct{ Tombstones, Departures int }

// trace is what is left of a document that is gone.
type trace struct {
	key, collectionKey []byte // key is the document's id in lower case
	etag               int64
	bytes              int64 // of a tombstone
	undeleted          bool  // the tombstone stays, and its tentative delete is completed first
}

// HasTraces says whether there is anything that Forget would remove.
func (s *Store) HasTraces(tx storage.Tx, upto int64) (bool, error) {
	graves, err := s.gravesUpto(tx, upto, 1)
	if err != nil || len(graves) > 0 {
		return err == nil, err
	}
	left, err := departuresUpto(tx, upto, 1)
	return len(left) > 0, err
}

// CountTombstones counts the tombstones of deletes after an etag, without reading them.
func (s *Store) CountTombstones(tx storage.Tx, after int64) (int64, error) {
	return s.tombstones.CountFrom(tx, etagIndex, uint64(after)+1)
}

// Forget removes tombstones and departures of writes up to an etag, at most so many of each. Where there are other copies, tombstones stay until they are settled. To the documents this is no write. Whoever follows the store from an earlier etag
// cannot learn any more of what was deleted, so all who do must have come that far; CollectionChanged and PrefixChanged say yes to them.
func (s *Store) Forget(tx *storage.WriteTx, upto int64, most int) (Traces, error) {
	last, err := s.LastEtag(tx)
	if err != nil {
		return Traces{}, err
	}
	upto = min(upto, last)
	graves, err := s.gravesUpto(tx, upto, most)
	if err != nil {
		return Traces{}, err
	}
	left, err := departuresUpto(tx, upto, most)
	if err != nil || len(graves)+len(left) == 0 {
		return Traces{}, err
	}
	if graves, err = s.completeDeletes(tx, graves); err != nil {
		return Traces{}, err
	}
	w := write{store: s, tx: tx}
	for _, g := range graves {
		if _, err := s.tombstones.Delete(tx, g.key); err != nil {
			return Traces{}, err
		}
		if s.parts != nil {
			if err := s.parts.Vanished(tx, g.key); err != nil {
				return Traces{}, err
			}
		}
		if err := w.changeCollection(g.collectionKey, counts{tombstones: -1, tombstoneBytes: -g.bytes}); err != nil {
			return Traces{}, err
		}
	}
	for _, d := range left {
		if err := forgetDeparture(tx, d); err != nil {
			return Traces{}, err
		}
	}
	if err := markForgottenIn(tx, graves, left); err != nil {
		return Traces{}, err
	}
	return Traces{len(graves), len(left)}, raise(tx, forgottenKey, upto)
}

// completeDeletes completes the tentative deletes among tombstones, and returns the others.
func (s *Store) completeDeletes(tx *storage.WriteTx, tombstones []trace) ([]trace, error) {
	for _, t := range tombstones {
		if !t.undeleted {
			continue
		}
		if err := s.CompleteDelete(tx, string(t.key)); err != nil {
			return nil, err
		}
	}
	return slices.DeleteFunc(tombstones, func(t trace) bool { return t.undeleted }), nil
}

// ForgottenIn is the etag of the newest trace that Gone does not yield any more for that collection; 0: none is known. Whoever has
// not come so far can never learn of it.
func (s *Store) ForgottenIn(tx storage.Tx, collection string) (int64, error) {
	return countOf(tx, storeTree, forgottenInKey(collectionKey(collection)))
}

func forgottenInKey(collectionKey []byte) []byte {
	return slices.Concat(forgottenKey, []byte{0}, collectionKey)
}

// markForgottenIn notes the newest of the traces for each collection, and that of the tombstones for all documents.
func markForgottenIn(tx *storage.WriteTx, graves, left []trace) error {
	newest := map[string]int64{}
	for _, t := range slices.Concat(graves, left) {
		newest[string(t.collectionKey)] = max(newest[string(t.collectionKey)], t.etag)
	}
	if all := string(collectionKey("")); len(graves) > 0 {
		newest[all] = max(newest[all], graves[len(graves)-1].etag)
	}
	for _, collection := range slices.Sorted(maps.Keys(newest)) {
		if err := raise(tx, forgottenInKey([]byte(collection)), newest[collection]); err != nil {
			return err
		}
	}
	return nil
}

// Forgotten is the etag up to which tombstones and departures may be missing; 0: all are there.
func (s *Store) Forgotten(tx storage.Tx) (int64, error) { return countOf(tx, storeTree, forgottenKey) }

// raise sets the etag under a key of the store, which never goes back: departures that are gone may be newer than upto.
func raise(tx *storage.WriteTx, key []byte, upto int64) error {
	before, err := countOf(tx, storeTree, key)
	if err != nil || upto <= before {
		return err
	}
	tree, err := tx.WriteTree(storeTree)
	if err != nil {
		return err
	}
	return tree.Put(key, etagKey(nil, upto))
}

// Forgettable returns what tells by its change vector whether a trace of a delete may go: where there are other copies, not before it is settled.
func (s *Store) Forgettable(tx storage.Tx) (func(vector []byte) (bool, error), error) {
	if !s.grouped.Load() {
		return func([]byte) (bool, error) { return true, nil }, nil
	}
	settled, err := s.Settled(tx)
	return func(text []byte) (bool, error) {
		vector, err := changevector.Parse(string(text))
		return err == nil && Contains(settled, vector), err
	}, err
}

// gravesUpto returns the oldest tombstones.
func (s *Store) gravesUpto(tx storage.Tx, upto int64, most int) (list []trace, err error) {
	may, err := s.Forgettable(tx)
	if err != nil {
		return nil, err
	}
	isSettled := func(etag int64, vector []byte) (bool, error) {
		if etag > upto {
			return false, nil
		}
		return may(vector)
	}
	for row, err := range s.tombstones.Ascend(tx, etagIndex, etagKey(nil, 0)) {
		if err == nil {
			err = checkLengths(tombstonesTable, &row)
		}
		if err != nil {
			return nil, err
		}
		etag := docrow.Etag(&row)
		if etag > upto || len(list) == most {
			break
		}
		if ok, err := may(row.Field(fieldVector)); err != nil || !ok {
			if err != nil {
				return nil, err
			}
			continue
		}
		remains, err := s.remainsOf(tx, &row, isSettled)
		if err != nil {
			return nil, err
		}
		if remains.Unsettled {
			continue
		}
		list = append(list, trace{
			undeleted: remains.Undeleted,
			key:       bytes.Clone(row.Field(fieldKey)), collectionKey: bytes.Clone(row.Field(fieldCollectionKey)), etag: etag, bytes: int64(row.FieldBytes()),
		})
	}
	return list, nil
}

// departuresUpto returns departures, collection by collection.
func departuresUpto(tx storage.Tx, upto int64, most int) (list []trace, err error) {
	tree, ok := tx.Tree(departuresTree)
	if !ok {
		return nil, nil
	}
	c := tree.Cursor()
	for ok := c.First(); ok && len(list) < most; ok = c.Next() {
		k := c.Key()
		if len(k) <= 8 {
			return nil, &CorruptDocumentError{Where: departuresTree, Key: string(k), Why: "it is too short"}
		}
		if etag := int64(binary.BigEndian.Uint64(k[len(k)-8:])); etag <= upto {
			list = append(list, trace{key: bytes.Clone(c.Value()), collectionKey: bytes.Clone(k[:len(k)-8]), etag: etag})
		}
	}
	return list, c.Err()
}

func forgetDeparture(tx *storage.WriteTx, d trace) error {
	tree, err := tx.WriteTree(departuresTree)
	if err == nil {
		_, err = tree.Delete(etagKey(bytes.Clone(d.collectionKey), d.etag))
	}
	if err != nil {
		return err
	}
	last, err := tx.WriteTree(lastDeparturesTree)
	if err == nil {
		_, err = last.Delete(append(bytes.Clone(d.collectionKey), d.key...)) // there is but one departure of a document from a collection
	}
	return err
}
