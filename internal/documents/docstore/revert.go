package docstore

import (
	"bytes"
	"encoding/binary"
	"iter"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
)

// PutReverted stores an earlier body of a document. The change callback sets the extension lists,
// as in UpdateExtensions. The document has the Reverted flag until the next put.
func (s *Store) PutReverted(tx *storage.WriteTx, id string, data jsondoc.Doc, change func(*Extensions)) (Document, error) {
	w := s.startWrite(tx, "PutReverted", Any())
	w.parseInput(Put{ID: id, Data: data})
	w.setID(id)
	w.load()
	w.checkCollection()
	w.validate(w.requiredSchema(&Put{}))
	w.updateArchived(&Put{})
	w.stripInput()
	w.loadExistingExtensions()
	w.changeLists(change)
	w.newFlags |= Reverted | HasRevisions
	w.planRevision()
	w.stamp()
	w.putRow()
	w.updateSchedules()
	w.clearTombstone()
	w.updateCounts()
	w.putRevision()
	w.putState()
	return w.finishPut()
}

// RevisionAsOf returns the revision that shows a document as it was at the given time: the newest
// one that is not later. If the older revisions were removed, it returns the oldest remaining one.
// It returns false if the document has no revisions, or was created later.
func (s *Store) RevisionAsOf(tx storage.Tx, id string, at time.Time) (Document, bool, error) {
	d, ok, err := s.RevisionBefore(tx, id, at)
	if err != nil || ok {
		return d, ok, err
	}
	for row, err := range s.revisions.AscendPrefix(tx, "", rowKeyPrefix(id)) {
		if err != nil || docrow.HasAnyFlag(row.Field(fieldFlags), docrow.FirstRevision) {
			return Document{}, false, err
		}
		d, err = s.decodeDocument(tx, &row, "")
		return d, err == nil, err
	}
	return Document{}, false, nil
}

// RevisionHeader describes a revision without its body.
type RevisionHeader struct {
	ID           string
	Collection   string
	Etag         int64
	LastModified time.Time
}

// RevisionHeaders yields the headers of all revisions with etags up to etag, newest first. The
// sequence ends at the first error.
func (s *Store) RevisionHeaders(tx storage.Tx, etag int64) iter.Seq2[RevisionHeader, error] {
	return func(yield func(RevisionHeader, error) bool) {
		for row, err := range s.revisions.Descend(tx, etagIndex, etagKey(nil, etag)) {
			if err == nil {
				err = checkLengths(revisionsTable, &row)
			}
			if err != nil {
				yield(RevisionHeader{}, err)
				return
			}
			header := RevisionHeader{
				ID: string(row.Field(fieldID)), Collection: s.names.intern(row.Field(fieldCollection)), Etag: docrow.Etag(&row),
				LastModified: ticksToTime(int64(binary.BigEndian.Uint64(row.Field(fieldTime)))),
			}
			if !yield(header, nil) {
				return
			}
		}
	}
}

// IsNewestRevision reports whether header describes the document's newest revision up to etag.
func (s *Store) IsNewestRevision(tx storage.Tx, header RevisionHeader, etag int64) (bool, error) {
	key := rowKeyPrefix(header.ID)
	for row, err := range s.revisions.Descend(tx, "", etagKey(bytes.Clone(key), etag)) {
		return err == nil && bytes.Equal(row.Field(fieldKey), key) && docrow.Etag(&row) == header.Etag, err
	}
	return false, nil
}
