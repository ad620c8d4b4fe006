package bundle

import (
	"bytes"
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// bookmarksTree has, by a key of 16 bytes, the etag (8 bytes) at which a task that moves to this copy may begin to read. Unlike a consumer, a bookmark holds nothing back, and
// losing it costs only time.
const bookmarksTree = "bookmarks"

// BookmarkKey says whose bookmark it is.
type BookmarkKey [16]byte

// Bookmark returns the etag of a bookmark; 0 if there is none.
func (s *Store) Bookmark(tx storage.Tx, key BookmarkKey) (int64, error) {
	tree, ok := tx.Tree(bookmarksTree)
	if !ok {
		return 0, nil
	}
	value, ok, err := tree.Get(key[:])
	if err != nil || !ok {
		return 0, err
	}
	if len(value) != 8 {
		return 0, &docstore.CorruptDocumentError{Where: bookmarksTree, Key: string(key[:]), Why: "it does not have 8 bytes"}
	}
	return int64(binary.BigEndian.Uint64(value)), nil
}

// Bookmarks returns the keys of all bookmarks.
func (s *Store) Bookmarks(tx storage.Tx) (keys []BookmarkKey, err error) {
	tree, ok := tx.Tree(bookmarksTree)
	if !ok {
		return nil, nil
	}
	c := tree.Cursor()
	for ok := c.First(); ok; ok = c.Next() {
		if len(c.Key()) != len(BookmarkKey{}) {
			return nil, &docstore.CorruptDocumentError{Where: bookmarksTree, Key: string(bytes.Clone(c.Key())), Why: "its key does not have 16 bytes"}
		}
		keys = append(keys, BookmarkKey(c.Key()))
	}
	return keys, c.Err()
}

// SetBookmark moves a bookmark. The etag 0 removes it.
func (s *Store) SetBookmark(tx *storage.WriteTx, key BookmarkKey, etag int64) error {
	tree, err := tx.WriteTree(bookmarksTree)
	if err != nil {
		return err
	}
	if etag == 0 {
		_, err = tree.Delete(key[:])
		return err
	}
	return tree.Put(key[:], binary.BigEndian.AppendUint64(nil, uint64(etag)))
}
