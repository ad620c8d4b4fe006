package bundle

import (
	"bytes"
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// bookmarksTree maps a BookmarkKey to a bookmark: the etag (8 bytes) at which a task may start
// reading the change feed if it moves to this replica. Unlike a consumer, a bookmark does not keep
// tombstones from being purged, and losing it only costs time.
const bookmarksTree = "bookmarks"

// BookmarkKey identifies a bookmark. It is a hash that the task chooses, and is opaque to this
// package.
type BookmarkKey [16]byte

// Bookmark returns the etag of a bookmark, or 0 if there is none.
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
		return 0, &docstore.CorruptDocumentError{Where: bookmarksTree, Key: string(key[:]), Reason: "it is not 8 bytes long"}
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
			return nil, &docstore.CorruptDocumentError{
				Where: bookmarksTree, Key: string(bytes.Clone(c.Key())), Reason: "its key is not 16 bytes long",
			}
		}
		keys = append(keys, BookmarkKey(c.Key()))
	}
	return keys, c.Err()
}

// SetBookmark sets a bookmark to etag. An etag of 0 removes the bookmark.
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
