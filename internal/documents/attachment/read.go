package attachment

import (
	"encoding/binary"
	"iter"

	"github.com/rookerydb/rookery/internal/documents/attachment/attachrow"
	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// Store stores the attachments of one database. It is stateless: all data is in the transaction
// that each method receives.
type Store struct {
	rows  *table.Table
	blobs *blob.Store
}

// New returns a store that keeps attachment contents in blobs.
func New(blobs *blob.Store) *Store { return &Store{rows: newRowsTable(), blobs: blobs} }

// Attachment is a named reference to a blob.
type Attachment = attachrow.Attachment

// Get returns an attachment of the document with the given lower-case ID. The name is
// case-insensitive.
func (s *Store) Get(tx storage.Tx, documentID []byte, name string) (Attachment, bool, error) {
	row, ok, err := s.rows.Get(tx, docrow.AppendFolded(documentKey(documentID), name))
	if err != nil || !ok {
		return Attachment{}, false, err
	}
	a, err := decodeRow(&row)
	return a, err == nil, err
}

// All yields the attachments of a document, sorted by lower-case name. The sequence ends at the
// first error.
func (s *Store) All(tx storage.Tx, documentID []byte) iter.Seq2[Attachment, error] {
	return func(yield func(Attachment, error) bool) {
		for row, err := range s.rows.AscendPrefix(tx, "", documentKey(documentID)) {
			var a Attachment
			if err == nil {
				a, err = decodeRow(&row)
			}
			if !yield(a, err) || err != nil {
				return
			}
		}
	}
}

// Rows returns the undecoded rows of the attachments written after the given etag, in etag order.
func (s *Store) Rows(tx storage.Tx, after int64) (table.Sequence, error) {
	return s.rows.Sequence(tx, etagIndex, uint64(after)+1)
}

// Count returns the number of attachments of all documents, not counting the attachments of
// revisions. The table stores its number of rows, so Count does not scan.
func (s *Store) Count(tx storage.Tx) int64 { return int64(s.rows.Count(tx)) }

// Stats holds the counts of a store.
type Stats struct {
	Attachments int64 // attachments of documents and of revisions
	Unique      int64 // distinct contents
}

// Stats returns the counts. They are stored, so Stats does not scan.
func (s *Store) Stats(tx storage.Tx) (Stats, error) {
	revisionRefs, err := readRevisionRefs(tx)
	return Stats{Attachments: s.Count(tx) + revisionRefs, Unique: s.blobs.Stats(tx).Blobs}, err
}

// readRevisionRefs returns the number of content references that revisions hold.
func readRevisionRefs(tx storage.Tx) (int64, error) {
	tree, ok := tx.Tree(stateTree)
	if !ok {
		return 0, nil
	}
	value, ok, err := tree.Get([]byte(revisionRefsKey))
	if err != nil || !ok {
		return 0, err
	}
	if len(value) != 8 {
		return 0, &CorruptError{Where: stateTree, Key: revisionRefsKey, Reason: "stored number has an invalid length"}
	}
	return int64(binary.BigEndian.Uint64(value)), nil
}
