package docstore

import (
	"bytes"
	"iter"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// The restore of a logical backup fills a store that nobody else writes to. Unlike an import it keeps change vectors and flags, whatever is there, and no policy makes or removes
// a revision. Only etags are new.

// verbExact tells such a write.
const verbExact = "Restore"

// PutExactly stores a document as a backup has it. A conflict ends without revisions. Of d.Extensions only the attachments count: the other lists are made of what is there.
//
// *InvalidIDError, *InvalidDocumentError, *VectorError. After any error, drop tx.
func (s *Store) PutExactly(tx *storage.WriteTx, d *Document) error {
	w := s.startExact(tx, d)
	w.readGiven(Put{ID: d.ID, Data: d.Data})
	w.findParts()
	w.extensions.Attachments = d.Extensions.Attachments
	w.newFlags = d.Flags&^HasExtensions | w.extensions.Flags()
	w.settleCollection()
	w.stripGiven()
	w.stampApplied()
	w.settleConflict()
	w.putRow()
	w.moveDates()
	w.clearTombstone()
	if w.err == nil && w.exists && !bytes.Equal(w.collectionKey, w.oldCollectionKey) {
		w.leave(w.oldCollectionKey, w.stamped)
	}
	w.count()
	w.putState()
	_, err := w.document()
	return err
}

// BuryExactly stores a tombstone as a backup has it, also where there is nothing. What belonged to the document is the caller's to remove. Errors are those of PutExactly.
func (s *Store) BuryExactly(tx *storage.WriteTx, t *Tombstone) error {
	w := s.startExact(tx, &Document{ID: t.ID, ChangeVector: t.ChangeVector, LastModified: t.DeletedAt})
	if w.err == nil {
		w.err = checkCollection(t.ID, []byte(t.Collection))
	}
	if t.Collection != "" {
		w.given.collection = []byte(t.Collection)
	}
	w.settleCollection()
	w.stampApplied()
	w.settleConflict()
	if w.exists {
		w.deleteRow()
		w.moveDates()
	}
	if w.err == nil {
		w.newFlags, w.extensions = 0, Extensions{}
		fields := w.row(w.collectionKey, nil)[:tombstoneFields]
		w.added = counts{tombstones: 1, tombstoneBytes: sumLengths(fields)}
		w.err = s.tombstones.Put(tx, fields)
	}
	if w.err == nil && (w.exists || w.wasDeleted) && !bytes.Equal(w.collectionKey, w.oldCollectionKey) {
		w.leave(w.oldCollectionKey, w.stamped)
	}
	w.count()
	w.putState()
	_, _, err := w.tombstone()
	return err
}

func (s *Store) startExact(tx *storage.WriteTx, d *Document) *write {
	w := s.startWrite(tx, verbExact, Any())
	w.checkRestored(RestoredRevision{ID: d.ID, ChangeVector: d.ChangeVector})
	w.lookFor(d.ID)
	w.load()
	w.id, w.vector, w.at = d.ID, append(w.vector[:0], d.ChangeVector...), d.LastModified
	return w
}

// putRevisionExactly stores a revision as a backup has it, behind those that the document has.
func (s *Store) putRevisionExactly(tx *storage.WriteTx, in *RestoredRevision) error {
	w := s.startWrite(tx, verbRestore, Any())
	w.readGiven(Put{ID: in.ID, Data: in.Data})
	w.checkRestored(*in)
	w.lookFor(in.ID)
	w.settleCollection()
	w.stripGiven()
	if w.err == nil && w.state.isNew() {
		w.err = markTracked(tx)
	}
	if w.err == nil {
		w.addRestored(in, []byte(in.ChangeVector))
	}
	w.putState()
	return w.done()
}

// Exactly runs fn, in which a document keeps its change vector, time and flags when its lists change. Like a write it is for the one writer.
func (s *Store) Exactly(fn func() error) error {
	s.exact = true
	defer func() { s.exact = false }()
	return fn()
}

// Tracing runs fn, in which revisions that somebody removes leave a row although there is no other copy of the database. Like a write it is for the one writer.
func (s *Store) Tracing(fn func() error) error {
	s.tracing = true
	defer func() { s.tracing = false }()
	return fn()
}

// RevisionVectors yields the change vectors of a document's revisions up to an etag, and reads no body. They lie in pages. The sequence ends at its first error.
func (s *Store) RevisionVectors(tx storage.Tx, id string, upto int64) iter.Seq2[[]byte, error] {
	return func(yield func([]byte, error) bool) {
		for row, err := range s.revisions.AscendPrefix(tx, "", revisionKey(id)) {
			if err == nil {
				err = checkLengths(revisionsTable, &row)
			}
			if err != nil {
				yield(nil, err)
				return
			}
			if docrow.Etag(&row) > upto || !yield(row.Field(fieldVector), nil) {
				return
			}
		}
	}
}

// KeepRevisions removes the revisions of a document whose change vectors keeps refuses.
func (s *Store) KeepRevisions(tx *storage.WriteTx, id string, keeps func(vector []byte) bool) error {
	count, err := s.RevisionCount(tx, id)
	if err == nil && count > 0 {
		_, err = s.removeRevisions(tx, id, int(count), func(row *table.Row) bool { return !keeps(row.Field(fieldVector)) })
	}
	return err
}

// Stripper takes the server's keys out of the metadata of documents ahead of their write, which then need not do so while others wait. The zero value is ready; it is for one goroutine.
type Stripper struct {
	parser    jsondoc.Parser
	text, doc []byte
}

// Strip returns the document in memory of its own. One that the store would refuse comes back as it is.
func (s *Stripper) Strip(doc jsondoc.Doc) jsondoc.Doc {
	const keptBytesMax = 1 << 20 // one huge document must not hold memory for good
	g, err := readGiven("", doc)
	if err != nil || !g.strip || len(doc) > keptBytesMax {
		return bytes.Clone(doc)
	}
	s.text = g.appendKept(s.text[:0], string(g.name()))
	if start, end := g.meta.Span(); end == len(doc.Text())-1 && len(s.text) > start { // mostly the metadata stand last, and some of them stay
		if s.doc, err = s.parser.Append(s.doc[:0], s.text[start:len(s.text)-1]); err == nil {
			if stripped, ok := jsondoc.ExchangeLast(doc, s.doc); ok {
				return stripped
			}
		}
	}
	if s.doc, err = s.parser.Append(s.doc[:0], s.text); err != nil {
		return bytes.Clone(doc)
	}
	return bytes.Clone(s.doc)
}
