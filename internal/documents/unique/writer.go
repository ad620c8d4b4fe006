package unique

import (
	"bytes"
	"slices"

	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/btree"
)

// A writer applies changes to an index, during one call of Update or Enforce.
type writer struct {
	index   *Index
	tx      *storage.WriteTx
	store   *docstore.Store
	entries *btree.Tree // nil until the first change

	header       header
	storedHeader header
	isNew        bool // the writer has created the index

	entryCount int // the changes and keys that were read
	readBytes  int // the size of the documents that were read

	collisions  []collision
	oversizedID []byte // a document with more than KeysMax keys, or nil
}

// A collision records that a document got a key while another document had it. A later change of
// the other document may resolve it.
type collision struct{ id, key []byte }

// A change holds the new keys of a document. A removed document has none.
type change struct {
	id          []byte // in lower case
	keys        [][]byte
	isOversized bool
}

// newWriter creates the index if it does not exist.
func (x *Index) newWriter(tx *storage.WriteTx, store *docstore.Store) (*writer, error) {
	h, exists, err := x.loadHeader(tx)
	if err == nil && !exists {
		// Earlier removals do not concern an empty index.
		if h.removedEtag, err = store.LastEtag(tx); err == nil {
			err = x.putHeader(tx, h)
		}
	}
	return &writer{index: x, tx: tx, store: store, header: h, storedHeader: h, isNew: !exists}, err
}

func (w *writer) saveHeader() error {
	if w.header == w.storedHeader {
		return nil
	}
	return w.index.putHeader(w.tx, w.header)
}

func (w *writer) isFull() bool {
	return w.entryCount >= updateEntriesMax || w.readBytes >= updateBytesMax || isTxFull(w.tx)
}

func isTxFull(tx *storage.WriteTx) bool {
	return max(tx.MemoryShare(), tx.PinnedShare()) >= updateMemoryShareMax
}

// applyChunk applies the next few changes, and reports whether they were the last.
//
// Documents are indexed only when no removal is pending. So every removal is newer than the entries
// that it deletes, and a document that has returned since is still ahead of writtenEtag.
func (w *writer) applyChunk() (isLast bool, err error) {
	changes, err := w.readRemovals()
	if err == nil && len(changes) == 0 {
		changes, isLast, err = w.readDocuments()
	}
	if err != nil || len(changes) == 0 {
		return isLast, err
	}
	if w.entries, err = w.tx.WriteTree(entriesTree); err != nil {
		return false, err
	}
	for _, c := range changes {
		if err := w.apply(c); err != nil {
			return false, err
		}
	}
	return isLast, nil
}

func (w *writer) readRemovals() (changes []change, err error) {
	for removed, err := range w.store.RemovedDocuments(w.tx, w.index.Collection, w.header.removedEtag) {
		if err != nil || len(changes) == chunkEntriesMax {
			return changes, err
		}
		changes = append(changes, change{id: docstore.FoldCase(removed.ID)})
		w.header.removedEtag = removed.Etag
		w.entryCount++
	}
	return changes, nil
}

func (w *writer) readDocuments() (changes []change, isLast bool, err error) {
	entryLimit := w.entryCount + chunkEntriesMax
	byteLimit := w.readBytes + chunkBytesMax
	for d, err := range w.store.InCollection(w.tx, w.index.Collection, w.header.writtenEtag) {
		if err != nil || w.entryCount >= entryLimit || w.readBytes >= byteLimit {
			return changes, false, err
		}
		c := change{id: docstore.FoldCase(d.ID)}
		c.keys, c.isOversized = w.index.keys(&d)
		changes = append(changes, c)
		w.header.writtenEtag = d.Etag
		w.entryCount += max(1, len(c.keys))
		w.readBytes += len(d.Data)
	}
	return changes, true, nil
}

// apply replaces the entries of one document. It writes nothing if its keys are unchanged.
func (w *writer) apply(c change) error {
	if err := w.updateOversized(c); err != nil {
		return err
	}
	treeKey := w.index.treeKey(documentEntry, nil, c.id)
	value := slices.Concat(c.keys...)
	oldValue, _, err := w.entries.Get(treeKey)
	if err != nil || bytes.Equal(oldValue, value) {
		return err
	}
	oldKeys := slices.Collect(slices.Chunk(bytes.Clone(oldValue), keyBytes))
	for _, key := range difference(oldKeys, c.keys) {
		if err := w.deleteKey(key, c.id); err != nil {
			return err
		}
	}
	for _, key := range difference(c.keys, oldKeys) {
		if err := w.addKey(key, c.id); err != nil {
			return err
		}
	}
	if len(value) == 0 {
		return w.deleteEntry(treeKey)
	}
	return w.entries.Put(treeKey, value)
}

// difference returns the keys of a that b lacks. b must be sorted.
func difference(a, b [][]byte) [][]byte {
	return slices.DeleteFunc(slices.Clone(a), func(key []byte) bool {
		_, found := slices.BinarySearchFunc(b, key, bytes.Compare)
		return found
	})
}

func (w *writer) updateOversized(c change) error {
	treeKey := w.index.treeKey(oversizedEntry, nil, c.id)
	if !c.isOversized {
		return w.deleteEntry(treeKey)
	}
	w.oversizedID = c.id
	return w.entries.Put(treeKey, nil)
}

func (w *writer) addKey(key, id []byte) error {
	others, err := w.index.listIDs(w.tx, key, 2)
	if err != nil {
		return err
	}
	if len(others) > 0 {
		w.collisions = append(w.collisions, collision{id: id, key: key})
	}
	if len(others) == 1 {
		w.header.duplicates++
		if err := w.entries.Put(w.index.treeKey(duplicateEntry, key, nil), nil); err != nil {
			return err
		}
	}
	return w.entries.Put(w.index.treeKey(keyEntry, key, id), nil)
}

func (w *writer) deleteKey(key, id []byte) error {
	if err := w.deleteEntry(w.index.treeKey(keyEntry, key, id)); err != nil {
		return err
	}
	others, err := w.index.listIDs(w.tx, key, 2)
	if err != nil || len(others) != 1 {
		return err
	}
	w.header.duplicates--
	return w.deleteEntry(w.index.treeKey(duplicateEntry, key, nil))
}

func (w *writer) deleteEntry(treeKey []byte) error {
	_, err := w.entries.Delete(treeKey)
	return err
}
