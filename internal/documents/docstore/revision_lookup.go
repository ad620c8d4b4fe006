package docstore

import (
	"bytes"
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// A change vector usually identifies one revision of a document. The exception is a cluster-wide
// write that changes the document's collection. It creates a pair of revisions with the same vector
// and time: a delete revision in the old collection, followed by a put revision in the new one.
// Every lookup by change vector must therefore state which type of revision it needs.

// revisionTypes selects put revisions, delete revisions, or both.
type revisionTypes uint8

const (
	putRevisions revisionTypes = 1 << iota
	deleteRevisions
	allRevisions = putRevisions | deleteRevisions
)

func revisionTypeOf(flags Flags) revisionTypes {
	if flags&DeleteRevision != 0 {
		return deleteRevisions
	}
	return putRevisions
}

func (t revisionTypes) match(row *table.Row) bool {
	return t&revisionTypeOf(docrow.AllFlags(row.Field(fieldFlags))) != 0
}

func isDeleteRevision(row *table.Row) bool { return deleteRevisions.match(row) }

// findPairedPut returns the put revision that has the same version as row, if row is a delete
// revision and such a pair exists.
func (s *Store) findPairedPut(tx storage.Tx, row *table.Row) (*table.Row, bool, error) {
	if !isDeleteRevision(row) {
		return nil, false, nil
	}
	lowerID := bytes.TrimSuffix(row.Field(fieldKey), []byte{0})
	return s.findRevision(tx, lowerID, row.Field(fieldVector), putRevisions)
}

// findRevision returns a revision with the given change vector of the document with the given
// lower-case ID. It must compare the ID, because documents written by one cluster-wide transaction
// can share a vector.
func (s *Store) findRevision(tx storage.Tx, lowerID, vector []byte, types revisionTypes) (*table.Row, bool, error) {
	for row, err := range s.revisions.AscendPrefix(tx, vectorIndex, vector) {
		if err != nil {
			return nil, false, err
		}
		isSameID := bytes.Equal(bytes.TrimSuffix(row.Field(fieldKey), []byte{0}), lowerID)
		if isSameID && bytes.Equal(row.Field(fieldVector), vector) && types.match(&row) {
			return &row, true, nil
		}
	}
	if s.hasExternalPeers.Load() || changevector.IsReceived(vector) {
		return s.findRevisionByVersion(tx, lowerID, vector, types)
	}
	return nil, false, nil
}

// findRevisionByVersion is like findRevision, but matches a revision with the same writes under a
// different change vector text. That happens when the stored or the requested revision came from
// outside the group.
func (s *Store) findRevisionByVersion(tx storage.Tx, lowerID, vectorText []byte, types revisionTypes) (*table.Row, bool, error) {
	vector, err := changevector.Parse(string(vectorText))
	if err != nil {
		return nil, false, err
	}
	known, err := s.KnownVector(tx)
	if err != nil {
		return nil, false, err
	}
	key, version := append(bytes.Clone(lowerID), 0), vector.Version()
	if vector.Local().Version().Sum() > 0 || len(changevector.Intersect(version, known.Version())) > 0 {
		return s.findRecentRevision(tx, key, version, types)
	}
	if len(version) == 0 {
		return nil, false, nil
	}
	// If the version has no writes of this group, the stored change vector starts with the
	// version's text.
	prefix := version.AppendText(nil)
	for row, err := range s.revisions.AscendPrefix(tx, vectorIndex, prefix[:min(len(prefix), table.IntactPrefixBytes)]) {
		if err != nil {
			return nil, false, err
		}
		if bytes.Equal(row.Field(fieldKey), key) && types.match(&row) && isSameVersion(row.Field(fieldVector), vectorText) {
			return &row, true, nil
		}
	}
	return nil, false, nil
}

// findRecentRevision searches a document's revisions for a version, from the last one stored
// backward. It gives up after passing olderRevisionsMax revisions of earlier versions.
func (s *Store) findRecentRevision(
	tx storage.Tx, key []byte, version changevector.Vector, types revisionTypes,
) (*table.Row, bool, error) {
	olderRevisions := 0
	for row, err := range s.revisions.Descend(tx, "", binary.BigEndian.AppendUint64(bytes.Clone(key), 1<<63)) {
		if err != nil || !bytes.Equal(row.Field(fieldKey), key) || olderRevisions == olderRevisionsMax {
			return nil, false, err
		}
		stored, err := changevector.Parse(string(row.Field(fieldVector)))
		order := changevector.Compare(stored.Version(), version)
		if err != nil || order == changevector.Equal && types.match(&row) {
			return &row, err == nil, err
		}
		if order == changevector.Before {
			olderRevisions++
		}
	}
	return nil, false, nil
}
