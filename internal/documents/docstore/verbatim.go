package docstore

import (
	"bytes"
	"iter"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// Restoring a logical backup, which holds documents instead of pages, fills a store that has no
// other writers. Unlike an import, it writes verbatim: it keeps change vectors and flags regardless
// of what is stored, and no policy creates or removes revisions. Only the etags are new.

// verbVerbatim identifies a verbatim write.
const verbVerbatim = "Restore"

// PutVerbatim stores a document exactly as it appears in a backup. It ends a conflict without
// saving revisions. Of d.Extensions it uses only the attachment list, and derives the other lists
// from the stored extensions.
//
// It returns an *InvalidIDError, *InvalidDocumentError or InvalidRevisionVector for invalid input.
// After any error, the caller must roll back tx.
func (s *Store) PutVerbatim(tx *storage.WriteTx, d *Document) error {
	w := s.startVerbatim(tx, d)
	w.parseInput(Put{ID: d.ID, Data: d.Data})
	w.loadExistingExtensions()
	w.extensions.Attachments = d.Extensions.Attachments
	w.newFlags = d.Flags&^HasExtensions | w.extensions.Flags()
	w.resolveCollection()
	w.stripInput()
	w.stampApplied()
	w.resolveConflict()
	w.putRow()
	w.updateSchedules()
	w.clearTombstone()
	if w.err == nil && w.exists && !bytes.Equal(w.collectionKey, w.oldCollectionKey) {
		w.recordDeparture(w.oldCollectionKey, w.documentEtag)
	}
	w.updateCounts()
	w.putState()
	_, err := w.finishPut()
	return err
}

// PutTombstoneVerbatim stores a tombstone exactly as it appears in a backup, even if the document
// does not exist. The caller must remove the document's extensions. The errors are the same as for
// PutVerbatim.
func (s *Store) PutTombstoneVerbatim(tx *storage.WriteTx, t *Tombstone) error {
	w := s.startVerbatim(tx, &Document{ID: t.ID, ChangeVector: t.ChangeVector, LastModified: t.DeletedAt})
	if w.err == nil {
		w.err = checkCollectionName(t.ID, []byte(t.Collection))
	}
	if t.Collection != "" {
		w.input.collection = []byte(t.Collection)
	}
	w.resolveCollection()
	w.stampApplied()
	w.resolveConflict()
	if w.exists {
		w.deleteRow()
		w.updateSchedules()
	}
	if w.err == nil {
		w.newFlags, w.extensions = 0, Extensions{}
		fields := w.buildRow(w.collectionKey, nil)[:tombstoneFields]
		w.addedCounts = counts{tombstones: 1, tombstoneBytes: sumLengths(fields)}
		w.err = s.tombstones.Put(tx, fields)
	}
	if w.err == nil && (w.exists || w.wasDeleted) && !bytes.Equal(w.collectionKey, w.oldCollectionKey) {
		w.recordDeparture(w.oldCollectionKey, w.documentEtag)
	}
	w.updateCounts()
	w.putState()
	_, _, err := w.finishDelete()
	return err
}

func (s *Store) startVerbatim(tx *storage.WriteTx, d *Document) *write {
	w := s.startWrite(tx, verbVerbatim, Any())
	w.checkRestored(RestoredRevision{ID: d.ID, ChangeVector: d.ChangeVector})
	w.setID(d.ID)
	w.load()
	w.id, w.vector, w.at = d.ID, append(w.vector[:0], d.ChangeVector...), d.LastModified
	return w
}

// putRevisionVerbatim stores a revision exactly as it appears in a backup, after the document's
// existing revisions.
func (s *Store) putRevisionVerbatim(tx *storage.WriteTx, in *RestoredRevision) error {
	w := s.startWrite(tx, verbRestoreRevision, Any())
	w.parseInput(Put{ID: in.ID, Data: in.Data})
	w.checkRestored(*in)
	w.setID(in.ID)
	w.resolveCollection()
	w.stripInput()
	if w.err == nil && w.state.isNew() {
		w.err = markDatesTracked(tx, Expiration)
	}
	if w.err == nil {
		w.addRestored(in, []byte(in.ChangeVector))
	}
	w.putState()
	return w.finish()
}

// WithVerbatimWrites runs fn in a mode in which a document keeps its change vector, time and flags
// when its extension lists change. Only the writer may call it.
func (s *Store) WithVerbatimWrites(fn func() error) error {
	s.verbatim = true
	defer func() { s.verbatim = false }()
	return fn()
}

// WithRemovalRecords runs fn in a mode in which explicitly removed revisions leave removal records,
// even if the database has no other replicas. Only the writer may call it.
func (s *Store) WithRemovalRecords(fn func() error) error {
	s.forceRemovalRecords = true
	defer func() { s.forceRemovalRecords = false }()
	return fn()
}

// RevisionRef identifies a revision among those of its document. The change vector alone does not;
// see revision_lookup.go.
type RevisionRef struct {
	ChangeVector string
	IsDelete     bool
}

func revisionRefOf(row *table.Row) RevisionRef {
	return RevisionRef{ChangeVector: string(row.Field(fieldVector)), IsDelete: isDeleteRevision(row)}
}

// RevisionRefs yields references to a document's revisions up to an etag, without reading their
// bodies. The sequence ends at the first error.
func (s *Store) RevisionRefs(tx storage.Tx, id string, upto int64) iter.Seq2[RevisionRef, error] {
	return func(yield func(RevisionRef, error) bool) {
		for row, err := range s.revisions.AscendPrefix(tx, "", rowKeyPrefix(id)) {
			if err == nil {
				err = checkLengths(revisionsTable, &row)
			}
			if err != nil {
				yield(RevisionRef{}, err)
				return
			}
			if docrow.Etag(&row) > upto || !yield(revisionRefOf(&row), nil) {
				return
			}
		}
	}
}

// KeepRevisions calls keep for each of a document's revisions, and removes the revision if it
// returns false.
func (s *Store) KeepRevisions(tx *storage.WriteTx, id string, keep func(RevisionRef) bool) error {
	count, err := s.RevisionCount(tx, id)
	if err == nil && count > 0 {
		_, err = s.removeMatchingRevisions(tx, id, int(count), func(row *table.Row) bool { return !keep(revisionRefOf(row)) })
	}
	return err
}

// Stripper removes server-owned metadata from documents in advance, so that the writer need not do
// it while other writes wait. The zero value is ready to use. A Stripper is not safe for concurrent
// use.
type Stripper struct {
	parser    jsondoc.Parser
	text, doc []byte
}

// Strip returns a newly allocated copy of doc without server-owned metadata. A document that the
// store would reject, or that is very large, is copied unchanged.
func (s *Stripper) Strip(doc jsondoc.Doc) jsondoc.Doc {
	const bufferBytesMax = 1 << 20 // one huge document must not pin large buffers
	input, err := parseInput("", doc)
	if err != nil || !input.needsStrip || len(doc) > bufferBytesMax {
		return bytes.Clone(doc)
	}
	s.text = input.appendStripped(s.text[:0], string(input.collectionName()))
	// Usually the metadata comes last and is not empty, and only that part must be parsed again.
	if start, end := input.meta.Span(); end == len(doc.Text())-1 && len(s.text) > start {
		if s.doc, err = s.parser.Append(s.doc[:0], s.text[start:len(s.text)-1]); err == nil {
			if stripped, ok := jsondoc.ReplaceLast(doc, s.doc); ok {
				return stripped
			}
		}
	}
	if s.doc, err = s.parser.Append(s.doc[:0], s.text); err != nil {
		return bytes.Clone(doc)
	}
	return bytes.Clone(s.doc)
}
