package unique

import (
	"bytes"
	"iter"

	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// Check compares each index with the documents that it has indexed, and yields the first problem of
// each. Duplicates are not a problem, because an index does not know whether it is enforced. An
// obsolete index is skipped, because it is rebuilt before it is used.
func Check(tx storage.Tx, store *docstore.Store) iter.Seq[error] {
	return func(yield func(error) bool) {
		indexes, err := List(tx)
		if err != nil {
			yield(err)
			return
		}
		for _, x := range indexes {
			if err := x.check(tx, store); err != nil && !yield(err) {
				return
			}
		}
	}
}

func (x *Index) check(tx storage.Tx, store *docstore.Store) error {
	h, _, err := x.loadHeader(tx)
	if err != nil || h.isObsolete {
		return err
	}
	want, err := x.checkDocuments(tx, store, h.writtenEtag)
	if err != nil {
		return err
	}
	got, err := x.countEntries(tx)
	if err != nil {
		return err
	}
	if got[duplicateEntry] != h.duplicates {
		return corruptf("%s has %d duplicates, but its header counts %d", x.encoded, got[duplicateEntry], h.duplicates)
	}
	// A stale index also has entries of documents that have changed since.
	if isUpToDate, err := x.IsUpToDate(tx, store); err != nil || !isUpToDate {
		return err
	}
	for _, kind := range []byte{documentEntry, keyEntry, duplicateEntry, oversizedEntry} {
		if got[kind] != want[kind] {
			return corruptf("%s has %d entries of kind %c instead of %d", x.encoded, got[kind], kind, want[kind])
		}
	}
	return nil
}

// checkDocuments checks that the documents up to lastEtag have their entries, and counts them by kind.
func (x *Index) checkDocuments(tx storage.Tx, store *docstore.Store, lastEtag int64) (map[byte]int64, error) {
	counts := map[byte]int64{}
	for d, err := range store.ScanCollection(tx, x.Collection, storage.NewScanPins(tx)) {
		if err != nil || d.Etag > lastEtag {
			return counts, err
		}
		entries, err := x.expectedEntries(tx, &d)
		if err != nil {
			return nil, err
		}
		for i, e := range entries {
			value, exists, err := get(tx, entriesTree, e.treeKey)
			if err != nil {
				return nil, err
			}
			if !exists && i == 0 && x.Where != "" { // This layer cannot evaluate it: a document has all entries or none.
				break
			}
			if !exists || !bytes.Equal(value, e.value) {
				return nil, corruptf("%s does not match document %q", x.encoded, d.ID)
			}
			counts[e.treeKey[idBytes]]++
		}
	}
	return counts, nil
}

// expectedEntries returns the entries of d. The entry of a duplicate counts for its first document.
func (x *Index) expectedEntries(tx storage.Tx, d *docstore.Document) (entries []entry, err error) {
	id := docstore.FoldCase(d.ID)
	entries = x.entries(d)
	for _, e := range entries {
		key, ok := e.key()
		if !ok {
			continue
		}
		ids, err := x.listIDs(tx, key, 2)
		if err != nil {
			return nil, err
		}
		if len(ids) == 2 && bytes.Equal(ids[0], id) {
			entries = append(entries, entry{treeKey: x.treeKey(duplicateEntry, key, nil)})
		}
	}
	return entries, nil
}

// countEntries counts the stored entries by kind.
func (x *Index) countEntries(tx storage.Tx) (map[byte]int64, error) {
	counts := map[byte]int64{}
	tree, ok := tx.Tree(entriesTree)
	if !ok {
		return counts, nil
	}
	pins := storage.NewScanPins(tx)
	c := tree.Cursor()
	for ok := c.Seek(x.treeKey(0, nil, nil)); ok && bytes.HasPrefix(c.Key(), x.id[:]); ok = c.Next() {
		counts[c.Key()[idBytes]]++
		if pins.Full() {
			position := bytes.Clone(c.Key())
			pins.Release()
			c = tree.Cursor()
			c.Seek(position)
		}
	}
	return counts, c.Err()
}
