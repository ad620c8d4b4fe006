package transfer

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/documents/revision"
	"github.com/rookerydb/rookery/internal/storage"
)

// This file contains the sources (see the type source) that export documents, revisions, tombstones
// and conflicts.

// documentWalker iterates over documents, like eachDocument. It may visit only a subset.
type documentWalker func(kind dump.Kind, each func(tx *storage.ReadTx, d *docstore.Document) (done bool, err error)) error

// eachDocument calls visit for every document that passes the filter, except for those in
// bookkeeping collections (see docpolicy.IsBookkeeping). kind is the kind of item that visit adds to
// the batch. A document in conflict is represented by one of its versions (see
// docstore.MainVersion). The documents come in ID order, so each is visited once even if it is
// written concurrently.
//
// If visit returns done == false, the current batch ends, and the next batch starts with the same
// document.
func (e *exporter) eachDocument(kind dump.Kind, visit func(tx *storage.ReadTx, d *docstore.Document) (done bool, err error)) error {
	after := ""
	return e.walk(kind, func(tx *storage.ReadTx) (more bool, err error) {
		if has, err := e.mayHaveKind(tx, kind); err != nil || !has {
			return false, err
		}
		for d, err := range e.db.Store().ByID(e.memory.meter(tx), after) {
			if err != nil {
				return false, err
			}
			e.batch.scanned++
			if !e.selectDocument(&d) {
				if kind == dump.Documents {
					e.tally.counts[kind].SkippedCount++
				}
			} else if done, err := visit(tx, &d); err != nil || !done {
				return true, err
			}
			if after = d.ID; e.batch.isFull() {
				return true, nil
			}
		}
		return false, nil
	})
}

// selectDocument reports whether the options include d. If it is left out of an exported collection,
// it is remembered, so that its revisions are left out too.
func (e *exporter) selectDocument(d *docstore.Document) bool {
	reason := e.ownerFilter.ExclusionReason(dump.Documents, d.Data)
	if reason == dump.ExcludedCollection || docpolicy.IsBookkeeping(d.Collection) {
		return false
	}
	// The filter cannot see the flags, which are stored outside of d.Data.
	isSelected := reason == "" && (e.filter.IncludeArchived || d.Flags&docstore.Archived == 0)
	if !isSelected && d.Flags&dependentFlags != 0 {
		e.excluded.add(d.ID)
	}
	return isSelected
}

// mayHaveKind returns false if no document has extensions of the given kind, so that the scan can
// be skipped.
func (e *exporter) mayHaveKind(tx storage.Tx, kind dump.Kind) (bool, error) {
	switch store := e.db.Store(); kind {
	case dump.Attachments:
		stats, err := store.AttachmentStats(tx)
		return stats.Attachments > 0, err
	case dump.CounterGroups:
		return store.CounterGroups(tx) > 0, nil
	case dump.TimeSeries:
		return store.SeriesStats(tx).Segments > 0, nil
	default:
		return true, nil
	}
}

func (e *exporter) exportDocuments(walk documentWalker) error {
	return walk(dump.Documents, func(_ *storage.ReadTx, d *docstore.Document) (bool, error) {
		e.tally.counts[dump.Documents].ReadCount++
		e.addDocument(d, nil)
		return true, nil
	})
}

// addDocument adds a document or revision to the batch, without the metadata of extensions that are
// not exported. extra is as in docrow.Document.AppendJSONWith.
func (e *exporter) addDocument(d *docstore.Document, extra []byte) {
	if !e.filter.Kinds.Has(dump.Attachments) {
		d.Extensions.Attachments, d.Flags = nil, d.Flags&^docstore.HasAttachments
	}
	if !e.filter.Kinds.Has(dump.CounterGroups) {
		d.Extensions.Counters, d.Flags = nil, d.Flags&^docstore.HasCounters
	}
	if !e.filter.Kinds.Has(dump.TimeSeries) {
		d.Extensions.TimeSeries, d.Flags = nil, d.Flags&^docstore.HasTimeSeries
	}
	if !e.filter.Kinds.Has(dump.RevisionDocuments) {
		d.Flags &^= docstore.HasRevisions
	}
	e.batch.add(func(dst []byte) []byte { return d.AppendJSONWith(dst, extra) })
}

// eachRevision is like eachDocument, for the revisions that existed when the export began, oldest
// first. A batch never ends within a revision.
func (e *exporter) eachRevision(kind dump.Kind, visit func(tx *storage.ReadTx, d *docstore.Document) error) error {
	after := e.sinceEtag()
	return e.walk(kind, func(tx *storage.ReadTx) (more bool, err error) {
		if has, err := e.mayHaveKind(tx, kind); err != nil || !has {
			return false, err
		}
		for d, err := range e.db.Store().Revisions().Since(e.memory.meter(tx), after) {
			if err != nil {
				return false, err
			}
			if d.Etag > e.lastEtag {
				return false, nil
			}
			e.batch.scanned++
			if e.ownerFilter.Keep(dump.RevisionDocuments, d.Data) {
				if err := visit(tx, &d); err != nil {
					return false, err
				}
			} else if kind == dump.RevisionDocuments {
				e.tally.counts[kind].SkippedCount++
			}
			if after = d.Etag; e.batch.isFull() {
				return true, nil
			}
		}
		return false, nil
	})
}

// The metadata properties that place a revision of a dump in its history; see revision.PortableOrder.
const (
	orderProperty = "@revision-order"
	marksProperty = "@revision-marks"
)

func (e *exporter) exportRevisions() error {
	order := revision.NewPortableOrder(e.db.Store().Revisions())
	loadKey := e.db.Store().Revisions().KeyOf
	if e.backup == nil { // A backup keeps change vectors and keys as they are.
		loadKey = order.KeyOf
		if err := e.walk(dump.RevisionDocuments, func(tx *storage.ReadTx) (bool, error) { return order.Scan(tx) }); err != nil {
			return err
		}
	}
	return e.eachRevision(dump.RevisionDocuments, func(tx *storage.ReadTx, d *docstore.Document) error {
		key, err := loadKey(tx, d)
		if err != nil {
			return err
		}
		marks, err := order.MarksOf(tx, d)
		if err != nil {
			return err
		}
		var extra []byte
		if !key.IsZero() {
			extra = fmt.Appendf(extra, ",%q:%q", orderProperty, key)
		}
		if marks != (revision.Marks{}) {
			extra = fmt.Appendf(extra, ",%q:%q", marksProperty, marks)
		}
		e.tally.counts[dump.RevisionDocuments].ReadCount++
		e.addDocument(d, extra)
		return nil
	})
}

func (e *exporter) exportTombstones() error {
	after := int64(0)
	return e.walk(dump.Tombstones, func(tx *storage.ReadTx) (more bool, err error) {
		for t, err := range e.db.Store().Tombstones(tx, after) {
			if err != nil {
				return false, err
			}
			if t.Etag > e.lastEtag {
				return false, nil
			}
			e.batch.scanned++
			hadNoDocument := t.IsRedundant && t.Collection == docstore.EmptyCollection
			if text := appendTombstone(nil, &t); !hadNoDocument && !docpolicy.IsBookkeeping(t.Collection) && e.countAndFilter(dump.Tombstones, text) {
				e.batch.add(func(dst []byte) []byte { return append(dst, text...) })
			}
			if after = t.Etag; e.batch.isFull() {
				return true, nil
			}
		}
		return false, nil
	})
}

// exportConflicts writes the versions of documents in conflict, except for the version of each that
// was already written as the document itself (see docstore.MainVersion).
func (e *exporter) exportConflicts() error {
	after := ""
	return e.walk(dump.Conflicts, func(tx *storage.ReadTx) (more bool, err error) {
		for versions, err := range e.db.Store().DocumentsInConflict(e.memory.meter(tx), after) {
			if err != nil {
				return false, err
			}
			main := docstore.MainVersion(versions)
			if e.backup != nil {
				// if all versions are deletes, the backup has already written the first as a
				// tombstone
				main = max(main, 0)
			}
			for i := range versions {
				if i == main && e.filter.Kinds.Has(dump.Documents) {
					continue
				}
				if text := versions[i].AppendJSON(nil); e.countAndFilter(dump.Conflicts, text) {
					e.batch.add(func(dst []byte) []byte { return append(dst, text...) })
				}
			}
			e.batch.scanned += len(versions)
			if after = versions[0].ID; e.batch.isFull() {
				return true, nil
			}
		}
		return false, nil
	})
}

// countAndFilter counts an item that is already encoded, and reports whether it passes the filter.
func (e *exporter) countAndFilter(kind dump.Kind, text []byte) bool {
	e.tally.counts[kind].ReadCount++
	doc, err := jsondoc.Parse(text)
	if err == nil && e.filter.Keep(kind, doc) {
		return true
	}
	e.tally.counts[kind].SkippedCount++
	return false
}

func appendTombstone(dst []byte, t *docstore.Tombstone) []byte {
	dst = jsondoc.AppendString(append(dst, `{"Id":`...), t.ID)
	dst = jsondoc.AppendString(append(dst, `,"Collection":`...), t.Collection)
	dst = jsondoc.AppendString(append(dst, `,"ChangeVector":`...), t.ChangeVector)
	dst = timestamp.Append(append(dst, `,"LastModified":"`...), t.DeletedAt)
	return append(dst, `"}`...)
}
