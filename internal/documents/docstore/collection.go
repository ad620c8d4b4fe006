package docstore

import (
	"bytes"
	"cmp"
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
)

// CollectionStats holds the counts of one collection.
type CollectionStats struct {
	Name           string // in the casing in which it was first written
	Documents      int64
	Tombstones     int64
	SizeBytes      int64 // the stored size of the documents, including IDs, change vectors and other fields
	SavedBytes     int64 // the bytes saved by compression, which are not part of SizeBytes
	TombstoneBytes int64
	RevisionBytes  int64
}

// counts holds the counts of a collection, or a change to them.
type counts struct {
	documents, tombstones, documentBytes, tombstoneBytes int64
	savedBytes                                           int64 // bytes saved by compressing the documents
}

func (c counts) plus(d counts) counts {
	return counts{
		documents: c.documents + d.documents, tombstones: c.tombstones + d.tombstones,
		documentBytes: c.documentBytes + d.documentBytes, tombstoneBytes: c.tombstoneBytes + d.tombstoneBytes,
		savedBytes: c.savedBytes + d.savedBytes,
	}
}

func (c counts) hasNegative() bool {
	return c.documents < 0 || c.tombstones < 0 || c.documentBytes < 0 || c.tombstoneBytes < 0 || c.savedBytes < 0
}

// Collections returns the counts of every collection that has documents or tombstones, sorted by
// lower-case name. It reads two records for each.
func (s *Store) Collections(tx storage.Tx) ([]CollectionStats, error) {
	tree, ok := tx.Tree(collectionsTree)
	if !ok {
		return nil, nil
	}
	list := make([]CollectionStats, 0, tree.Entries())
	c := tree.Cursor()
	for ok := c.First(); ok; ok = c.Next() {
		n, name, err := decodeCollection(c.Key(), c.Value())
		if err != nil {
			return nil, err
		}
		_, revisionBytes, err := s.revisions.Stats(tx, string(name))
		if err != nil {
			return nil, err
		}
		list = append(list, CollectionStats{
			Name: s.names.intern(name), Documents: n.documents, Tombstones: n.tombstones,
			SizeBytes: n.documentBytes, SavedBytes: n.savedBytes, TombstoneBytes: n.tombstoneBytes, RevisionBytes: revisionBytes,
		})
	}
	return list, c.Err()
}

// RevisionCounts returns the number of revisions in each collection that has any. A collection that
// has neither documents nor tombstones is named in lower case.
func (s *Store) RevisionCounts(tx storage.Tx) (map[string]int64, error) {
	collections, err := s.Collections(tx)
	if err != nil {
		return nil, err
	}
	names := make(map[string]string, len(collections))
	for _, c := range collections {
		names[string(docrow.AppendFolded(nil, c.Name))] = c.Name
	}
	keys, err := s.revisions.Collections(tx)
	if err != nil {
		return nil, err
	}
	counts := make(map[string]int64, len(keys))
	for _, key := range keys {
		if counts[cmp.Or(names[key], key)], _, err = s.revisions.Stats(tx, key); err != nil {
			return nil, err
		}
	}
	return counts, nil
}

// CollectionState returns the number of documents in a collection and the etag of the last one
// written. Both are 0 for an empty collection. The name is case-insensitive. It reads one record
// and one row.
func (s *Store) CollectionState(tx storage.Tx, collection string) (documents, lastEtag int64, err error) {
	key := collectionKey(collection)
	tree, ok := tx.Tree(collectionsTree)
	if !ok {
		return 0, 0, nil
	}
	value, ok, err := tree.Get(key[:len(key)-1])
	if err != nil || !ok {
		return 0, 0, err
	}
	n, _, err := decodeCollection(key, value)
	if err != nil || n.documents == 0 {
		return 0, 0, err
	}
	last, err := s.documents.LastNumber(tx, collectionIndex, key)
	return n.documents, int64(last), err
}

// appendCollectionName appends the stored name of a collection to dst, or defaultName if the
// collection is new. key includes the trailing zero byte.
func appendCollectionName(dst []byte, tx storage.Tx, key, defaultName []byte) ([]byte, error) {
	if tree, ok := tx.Tree(collectionsTree); ok {
		value, ok, err := tree.Get(key[:len(key)-1])
		if err != nil {
			return dst, err
		}
		if ok {
			_, name, err := decodeCollection(key, value)
			return append(dst, name...), err
		}
	}
	return append(dst, defaultName...), nil
}

// addCollectionCounts adds delta to the counts of a collection, and marks it for
// TakeTouchedCollections. When a collection becomes empty, its record is deleted, and with it the
// casing of its name. key includes the trailing zero byte.
func (w *write) addCollectionCounts(key, name []byte, delta counts) error {
	tree, err := w.tx.WriteTree(collectionsTree)
	if err != nil {
		return err
	}
	w.store.touched.add(key)
	key = key[:len(key)-1]
	value, ok, err := tree.Get(key)
	if err != nil {
		return err
	}
	if ok {
		var stored counts
		if stored, name, err = decodeCollection(key, value); err != nil {
			return err
		}
		delta = delta.plus(stored)
	}
	switch {
	case delta.hasNegative():
		return &CorruptDocumentError{Where: collectionsTree, Key: string(key), Reason: "a count would become negative"}
	case delta.documents == 0 && delta.tombstones == 0:
		_, err = tree.Delete(key)
		return err
	}
	w.record = appendCollection(w.record[:0], delta, name)
	return tree.Put(key, w.record)
}

// appendCollection appends the encoding of a collection record.
func appendCollection(dst []byte, c counts, name []byte) []byte {
	version := byte(collectionVersion)
	if c.savedBytes != 0 {
		version = collectionCompressedVersion
	}
	dst = append(dst, version)
	for _, n := range [...]int64{c.documents, c.tombstones, c.documentBytes, c.tombstoneBytes} {
		dst = binary.BigEndian.AppendUint64(dst, uint64(n))
	}
	if version == collectionCompressedVersion {
		dst = binary.BigEndian.AppendUint64(dst, uint64(c.savedBytes))
	}
	return append(dst, name...)
}

// decodeCollection decodes a collection record. name points into value.
func decodeCollection(key, value []byte) (c counts, name []byte, err error) {
	nameOff := offName
	if len(value) > 0 && value[0] == collectionCompressedVersion {
		nameOff = offCompressedName
	}
	if len(value) < nameOff || value[0] != collectionVersion && value[0] != collectionCompressedVersion {
		return c, nil, &CorruptDocumentError{Where: collectionsTree, Key: string(bytes.Clone(key)), Reason: "unknown version or too short"}
	}
	c = counts{
		documents:      int64(binary.BigEndian.Uint64(value[offDocuments:])),
		tombstones:     int64(binary.BigEndian.Uint64(value[offTombstones:])),
		documentBytes:  int64(binary.BigEndian.Uint64(value[offDocumentBytes:])),
		tombstoneBytes: int64(binary.BigEndian.Uint64(value[offTombstoneBytes:])),
	}
	if nameOff == offCompressedName {
		c.savedBytes = int64(binary.BigEndian.Uint64(value[offSavedBytes:]))
	}
	if c.hasNegative() {
		return c, nil, &CorruptDocumentError{Where: collectionsTree, Key: string(key), Reason: "a count is negative"}
	}
	return c, value[nameOff:], nil
}
