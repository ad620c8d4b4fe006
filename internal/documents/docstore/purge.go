package docstore

import (
	"bytes"
	"encoding/binary"
	"maps"
	"slices"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/tally"
	"github.com/rookerydb/rookery/internal/storage"
)

// purgedKey is the key in the store tree for the etag up to which tombstones and departures may
// have been purged.
var purgedKey = []byte("forgotten")

// PurgeCounts holds the number of tombstones and departures that were purged.
type PurgeCounts struct{ Tombstones, Departures int }

// deletionMarker is a tombstone or a departure that is about to be purged.
type deletionMarker struct {
	key, collectionKey []byte // key is the lower-case document ID
	etag               int64
	rowBytes           int64 // the row size of a tombstone
	deletePending      bool  // its tentative delete must be completed now; a later call purges it
}

// HasPurgeable reports whether PurgeTombstones would remove anything.
func (s *Store) HasPurgeable(tx storage.Tx, upto int64) (bool, error) {
	tombstones, err := s.purgeableTombstones(tx, upto, 1)
	if err != nil || len(tombstones) > 0 {
		return err == nil, err
	}
	departures, err := purgeableDepartures(tx, upto, 1)
	return len(departures) > 0, err
}

// CountTombstones counts the tombstones written after the given etag, without reading them.
func (s *Store) CountTombstones(tx storage.Tx, after int64) (int64, error) {
	return s.tombstones.CountFrom(tx, etagIndex, uint64(after)+1)
}

// PurgeTombstones removes tombstones and departures up to the given etag, at most limit of each. If
// the database has other replicas, tombstones are kept until they are settled. Purging is not a
// write of any document.
//
// A reader at an earlier etag can no longer learn of the purged deletes, so the caller must ensure
// that all readers have passed that etag. CollectionChanged and PrefixChanged report true for an
// earlier etag.
func (s *Store) PurgeTombstones(tx *storage.WriteTx, upto int64, limit int) (PurgeCounts, error) {
	last, err := s.LastEtag(tx)
	if err != nil {
		return PurgeCounts{}, err
	}
	upto = min(upto, last)
	tombstones, err := s.purgeableTombstones(tx, upto, limit)
	if err != nil {
		return PurgeCounts{}, err
	}
	departures, err := purgeableDepartures(tx, upto, limit)
	if err != nil || len(tombstones)+len(departures) == 0 {
		return PurgeCounts{}, err
	}
	if tombstones, err = s.completeDeletes(tx, tombstones); err != nil {
		return PurgeCounts{}, err
	}
	w := write{store: s, tx: tx}
	for _, marker := range tombstones {
		if _, err := s.tombstones.Delete(tx, marker.key); err != nil {
			return PurgeCounts{}, err
		}
		if s.extensionStore != nil {
			if err := s.extensionStore.OnTombstonePurged(tx, marker.key); err != nil {
				return PurgeCounts{}, err
			}
		}
		if err := w.addCollectionCounts(marker.collectionKey, nil, counts{tombstones: -1, tombstoneBytes: -marker.rowBytes}); err != nil {
			return PurgeCounts{}, err
		}
	}
	for _, d := range departures {
		if err := purgeDeparture(tx, d); err != nil {
			return PurgeCounts{}, err
		}
	}
	if err := recordPurgedEtags(tx, tombstones, departures); err != nil {
		return PurgeCounts{}, err
	}
	return PurgeCounts{len(tombstones), len(departures)}, raiseEtag(tx, purgedKey, upto)
}

// completeDeletes completes the pending deletes among tombstones, and returns the other tombstones.
func (s *Store) completeDeletes(tx *storage.WriteTx, tombstones []deletionMarker) ([]deletionMarker, error) {
	for _, t := range tombstones {
		if !t.deletePending {
			continue
		}
		if err := s.CompleteDelete(tx, string(t.key)); err != nil {
			return nil, err
		}
	}
	return slices.DeleteFunc(tombstones, func(t deletionMarker) bool { return t.deletePending }), nil
}

// CollectionPurgedEtag returns the etag of the newest purged tombstone or departure of a
// collection, or 0 if none is recorded. RemovedDocuments no longer yields it, so a reader at an
// earlier etag can never learn of that removal.
func (s *Store) CollectionPurgedEtag(tx storage.Tx, collection string) (int64, error) {
	return tally.Load(tx, storeTree, collectionPurgedKey(collectionKey(collection)))
}

func collectionPurgedKey(collectionKey []byte) []byte {
	return slices.Concat(purgedKey, []byte{0}, collectionKey)
}

// recordPurgedEtags records the newest purged etag for each collection. The empty name, which means
// all documents, also gets the etag of the newest purged tombstone.
func recordPurgedEtags(tx *storage.WriteTx, tombstones, departures []deletionMarker) error {
	newest := map[string]int64{}
	for _, t := range slices.Concat(tombstones, departures) {
		newest[string(t.collectionKey)] = max(newest[string(t.collectionKey)], t.etag)
	}
	if all := string(collectionKey("")); len(tombstones) > 0 {
		newest[all] = max(newest[all], tombstones[len(tombstones)-1].etag)
	}
	for _, collection := range slices.Sorted(maps.Keys(newest)) {
		if err := raiseEtag(tx, collectionPurgedKey([]byte(collection)), newest[collection]); err != nil {
			return err
		}
	}
	return nil
}

// PurgedEtag returns the etag up to which tombstones and departures may have been purged, or 0 if
// none were.
func (s *Store) PurgedEtag(tx storage.Tx) (int64, error) { return tally.Load(tx, storeTree, purgedKey) }

// raiseEtag sets the etag under a key of the store tree to upto, unless it is already higher. It
// must never decrease, because departures that were purged earlier may be newer than upto.
func raiseEtag(tx *storage.WriteTx, key []byte, upto int64) error {
	current, err := tally.Load(tx, storeTree, key)
	if err != nil || upto <= current {
		return err
	}
	tree, err := tx.WriteTree(storeTree)
	if err != nil {
		return err
	}
	return tree.Put(key, etagKey(nil, upto))
}

// PurgeFilter returns a function that reports whether a tombstone, or another record of a deletion,
// may be purged, given its change vector. With other replicas, the vector must be settled.
func (s *Store) PurgeFilter(tx storage.Tx) (func(vector []byte) (bool, error), error) {
	if !s.Config().HasOtherReplicas {
		return func([]byte) (bool, error) { return true, nil }, nil
	}
	settled, err := s.SettledVector(tx)
	return func(text []byte) (bool, error) {
		vector, err := changevector.Parse(string(text))
		return err == nil && changevector.ContainsLocalWrites(settled, vector), err
	}, err
}

// purgeableTombstones returns up to limit of the oldest tombstones that may be purged.
func (s *Store) purgeableTombstones(tx storage.Tx, upto int64, limit int) (list []deletionMarker, err error) {
	canPurge, err := s.PurgeFilter(tx)
	if err != nil {
		return nil, err
	}
	isSettled := func(etag int64, vector []byte) (bool, error) {
		if etag > upto {
			return false, nil
		}
		return canPurge(vector)
	}
	for row, err := range s.tombstones.Ascend(tx, etagIndex, etagKey(nil, 0)) {
		if err == nil {
			err = docrow.CheckLengths(tombstonesTable, &row)
		}
		if err != nil {
			return nil, err
		}
		etag := docrow.Etag(&row)
		if etag > upto || len(list) == limit {
			break
		}
		if ok, err := canPurge(row.Field(fieldVector)); err != nil || !ok {
			if err != nil {
				return nil, err
			}
			continue
		}
		remains, err := s.inspectRemains(tx, &row, isSettled)
		if err != nil {
			return nil, err
		}
		if remains.Unsettled {
			continue
		}
		list = append(list, deletionMarker{
			deletePending: remains.DeletePending,
			key:           bytes.Clone(row.Field(fieldKey)), collectionKey: bytes.Clone(row.Field(fieldCollectionKey)),
			etag: etag, rowBytes: int64(row.FieldBytes()),
		})
	}
	return list, nil
}

// purgeableDepartures returns up to limit departures at or below the given etag, ordered by
// collection.
func purgeableDepartures(tx storage.Tx, upto int64, limit int) (list []deletionMarker, err error) {
	tree, ok := tx.Tree(departuresTree)
	if !ok {
		return nil, nil
	}
	c := tree.Cursor()
	for ok := c.First(); ok && len(list) < limit; ok = c.Next() {
		k := c.Key()
		if len(k) <= 8 {
			return nil, &CorruptDocumentError{Where: departuresTree, Key: string(k), Reason: "it is too short"}
		}
		if etag := int64(binary.BigEndian.Uint64(k[len(k)-8:])); etag <= upto {
			list = append(list, deletionMarker{key: bytes.Clone(c.Value()), collectionKey: bytes.Clone(k[:len(k)-8]), etag: etag})
		}
	}
	return list, c.Err()
}

func purgeDeparture(tx *storage.WriteTx, d deletionMarker) error {
	tree, err := tx.WriteTree(departuresTree)
	if err == nil {
		_, err = tree.Delete(etagKey(bytes.Clone(d.collectionKey), d.etag))
	}
	if err != nil {
		return err
	}
	last, err := tx.WriteTree(lastDeparturesTree)
	if err == nil {
		// a document has at most one departure per collection
		_, err = last.Delete(append(bytes.Clone(d.collectionKey), d.key...))
	}
	return err
}
