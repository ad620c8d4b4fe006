package docstore

import (
	"iter"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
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
	var state table.Row
	found := false
	for row, err := range s.historyRows(tx, id) {
		if err != nil {
			return Document{}, false, err
		}
		isLater := ticksToTime(revisionTicks(&row)).After(at)
		state = row
		found = !isLater || !docrow.HasAnyFlag(row.Field(fieldFlags), docrow.FirstRevision)
		if !isLater {
			break
		}
	}
	if !found {
		return Document{}, false, nil
	}
	d, err := s.decodeDocument(tx, &state, "")
	return d, err == nil, err
}

// RevisionHeader describes a revision without its body.
type RevisionHeader struct {
	ID           string
	Collection   string
	Etag         int64
	LastModified time.Time
	// IsLate indicates that the revision may have been stored long after LastModified; see
	// docrow.Late.
	IsLate bool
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
				LastModified: ticksToTime(revisionTicks(&row)), IsLate: docrow.HasAnyFlag(row.Field(fieldFlags), docrow.Late),
			}
			if !yield(header, nil) {
				return
			}
		}
	}
}

// IsLastRevisionAfter reports whether header describes the revision that was stored last among the
// document's revisions that are later than the given time, and have etags up to etag.
func (s *Store) IsLastRevisionAfter(tx storage.Tx, header RevisionHeader, at time.Time, etag int64) (bool, error) {
	for row, err := range s.lastStoredRevisions(tx, header.ID, etag) {
		if err != nil || ticksToTime(revisionTicks(&row)).After(at) {
			return err == nil && docrow.Etag(&row) == header.Etag, err
		}
	}
	return false, nil
}
