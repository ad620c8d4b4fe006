package revision

import (
	"bytes"
	"iter"
	"math"

	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/btree"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// entry is a revision in the index of the order.
type entry struct {
	key  Key
	etag int64
}

// revisionRow is a revision with its key. It points into a page.
type revisionRow struct {
	table.Row
	key Key
}

type direction uint8

const (
	oldestFirst direction = iota
	newestFirst
)

// isIndexed reports whether every revision has an entry in the index. That is false only for data of
// an earlier release that could not be written when it was opened.
func (s *Store) isIndexed(tx storage.Tx) bool {
	tree, ok := tx.Tree(orderTree)
	if !ok {
		return s.revisions.Count(tx) == 0
	}
	return tree.Entries() == s.revisions.Count(tx)
}

// ordered yields the history of a document. Without a complete index, it uses the stored order.
func (s *Store) ordered(tx storage.Tx, prefix []byte, dir direction) iter.Seq2[revisionRow, error] {
	if !s.isIndexed(tx) || dir == oldestFirst && mutation.Is(mutation.RetainInArrivalOrder) {
		return s.inStoredOrder(tx, prefix, dir)
	}
	return func(yield func(revisionRow, error) bool) {
		tree, ok := tx.Tree(orderTree)
		if !ok {
			return
		}
		c := tree.Cursor()
		advance := c.Next
		if dir == newestFirst {
			ok, advance = seekBefore(&c, prefix, keyAfterAll()), c.Prev
		} else {
			ok = c.Seek(prefix)
		}
		for ; ok && bytes.HasPrefix(c.Key(), prefix); ok = advance() {
			e, err := decodeEntry(c.Key(), prefix)
			row := revisionRow{key: e.key}
			if err == nil {
				row.Row, err = s.indexedRow(tx, prefix, e.etag)
			}
			if !yield(row, err) || err != nil {
				return
			}
		}
		if err := c.Err(); err != nil {
			yield(revisionRow{}, err)
		}
	}
}

func (s *Store) inStoredOrder(tx storage.Tx, prefix []byte, dir direction) iter.Seq2[revisionRow, error] {
	rows := s.storedRows(tx, prefix)
	if dir == newestFirst {
		rows = s.lastStoredRows(tx, prefix, math.MaxInt64)
	}
	return func(yield func(revisionRow, error) bool) {
		for row, err := range rows {
			var key Key
			if err == nil {
				key, err = keyOfRow(tx, &row)
			}
			if !yield(revisionRow{Row: row, key: key}, err) || err != nil {
				return
			}
		}
	}
}

func keyAfterAll() Key { return Key{ClusterTx: math.MaxInt64} }

// seekBefore moves c to the last entry of a document below limit, and reports whether there is one.
func seekBefore(c *btree.Cursor, prefix []byte, limit Key) bool {
	var buf [128]byte // Longer keys are allocated on the heap.
	c.Seek(appendKey(append(buf[:0], prefix...), limit))
	return c.Err() == nil && c.Prev() && bytes.HasPrefix(c.Key(), prefix)
}

// keyBefore returns the highest key of a document below limit, or the zero Key.
func keyBefore(tx storage.Tx, prefix []byte, limit Key) (Key, error) {
	tree, ok := tx.Tree(orderTree)
	if !ok {
		return Key{}, nil
	}
	c := tree.Cursor()
	if !seekBefore(&c, prefix, limit) {
		return Key{}, c.Err()
	}
	e, err := decodeEntry(c.Key(), prefix)
	return e.key, err
}

// NewestKey returns the key of a document's newest revision, or the zero Key.
func (s *Store) NewestKey(tx storage.Tx, id string) (Key, error) {
	return keyBefore(tx, docrow.KeyPrefix(id), keyAfterAll())
}

// KeyOf returns the key of a stored revision, or the zero Key if the order has yet to be rebuilt.
func (s *Store) KeyOf(tx storage.Tx, revision *docrow.Document) (Key, error) {
	if !s.isIndexed(tx) {
		return Key{}, nil
	}
	return loadKey(tx, appendEtag(nil, revision.Etag), docrow.TimeToTicks(revision.LastModified))
}

func keyOfRow(tx storage.Tx, row *table.Row) (Key, error) {
	return loadKey(tx, row.Field(docrow.FieldEtag), docrow.Ticks(row))
}

func loadKey(tx storage.Tx, etag []byte, ticks int64) (Key, error) {
	value, err := lookup(tx, keysTree, etag)
	if err != nil || value == nil {
		return KeyAt(ticks), err
	}
	if len(value) != keyBytes {
		return Key{}, &docrow.CorruptError{Where: keysTree, Key: string(etag), Reason: "invalid record length"}
	}
	return decodeKey(value), nil
}

// entryOfRow returns the entry that a stored revision must have in the index.
func entryOfRow(tx storage.Tx, row *table.Row) ([]byte, error) {
	key, err := keyOfRow(tx, row)
	prefix := row.Field(docrow.FieldKey)
	dst := make([]byte, 0, len(prefix)+entryBytes)
	return appendEntry(dst, prefix, entry{key: key, etag: docrow.Etag(row)}, flagsOf(row), row.Field(docrow.FieldVector)), err
}

// putEntry adds an encoded entry to the index. isDefault is true if the revision's time implies its key.
func putEntry(tx *storage.WriteTx, encoded []byte, isDefault bool) error {
	if !isDefault {
		suffix := encoded[len(encoded)-entryBytes:]
		if err := putInTree(tx, keysTree, suffix[entryBytes-8:], suffix[:keyBytes]); err != nil {
			return err
		}
	}
	return putInTree(tx, orderTree, encoded, nil)
}

func deleteEntry(tx *storage.WriteTx, encoded []byte) error {
	if err := deleteFromTree(tx, keysTree, encoded[len(encoded)-8:]); err != nil {
		return err
	}
	return deleteFromTree(tx, orderTree, encoded)
}

// lookup returns the value under key in the named tree, or nil.
func lookup(tx storage.Tx, name string, key []byte) ([]byte, error) {
	tree, ok := tx.Tree(name)
	if !ok {
		return nil, nil
	}
	value, _, err := tree.Get(key)
	return value, err
}

func putInTree(tx *storage.WriteTx, name string, key, value []byte) error {
	tree, err := tx.WriteTree(name)
	if err != nil {
		return err
	}
	return tree.Put(key, value)
}

func deleteFromTree(tx *storage.WriteTx, name string, key []byte) error {
	if _, ok := tx.Tree(name); !ok {
		return nil
	}
	tree, err := tx.WriteTree(name)
	if err == nil {
		_, err = tree.Delete(key)
	}
	return err
}
