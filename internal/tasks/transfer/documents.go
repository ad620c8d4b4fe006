package transfer

import (
	"github.com/rookerydb/rookery/internal/base/instant"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/storage"
)

// The sources of documents, and of what is left of them.

// walker is eachDocument, or the like for some documents.
type walker func(kind dump.Kind, each func(tx *storage.ReadTx, d *docstore.Document) (done bool, err error)) error

// eachDocument calls each with every document that takes part, of one in conflict with its main version, in the order of their ids: so each comes once, however many are written meanwhile. When each says that it is not done the visit ends, and the
// next one begins with the same document.
func (e *exporter) eachDocument(kind dump.Kind, each func(tx *storage.ReadTx, d *docstore.Document) (done bool, err error)) error {
	after := ""
	return e.walk(kind, func(tx *storage.ReadTx) (more bool, err error) {
		if has, err := e.hasAny(tx, kind); err != nil || !has {
			return false, err
		}
		for d, err := range e.db.Store().ByID(tx, after) {
			if err != nil {
				return false, err
			}
			e.visit.seen++
			if !e.ofAny.Keep(dump.Documents, d.Data) || docstore.IsBookkeeping(d.Collection) {
				if kind == dump.Documents {
					e.tally.counts[kind].SkippedCount++
				}
			} else if done, err := each(tx, &d); err != nil || !done {
				return true, err
			}
			if after = d.ID; e.visit.full() {
				return true, nil
			}
		}
		return false, nil
	})
}

// hasAny is false when no document has anything of a kind, so that none has to be read for it.
func (e *exporter) hasAny(tx storage.Tx, kind dump.Kind) (bool, error) {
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

func (e *exporter) documents(each walker) error {
	return each(dump.Documents, func(_ *storage.ReadTx, d *docstore.Document) (bool, error) {
		e.tally.counts[dump.Documents].ReadCount++
		e.addDocument(d)
		return true, nil
	})
}

// addDocument adds a document, or revision, without the lists of what is not exported with it.
func (e *exporter) addDocument(d *docstore.Document) {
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
	e.visit.add(d.AppendJSON)
}

// eachRevision is eachDocument for the revisions that were there when the export began, oldest first. There is no end within one.
func (e *exporter) eachRevision(kind dump.Kind, each func(tx *storage.ReadTx, d *docstore.Document) error) error {
	after := e.after()
	return e.walk(kind, func(tx *storage.ReadTx) (more bool, err error) {
		if has, err := e.hasAny(tx, kind); err != nil || !has {
			return false, err
		}
		for d, err := range e.db.Store().RevisionsSince(tx, after) {
			if err != nil {
				return false, err
			}
			if d.Etag > e.lastEtag {
				return false, nil
			}
			e.visit.seen++
			if e.ofAny.Keep(dump.RevisionDocuments, d.Data) {
				if err := each(tx, &d); err != nil {
					return false, err
				}
			} else if kind == dump.RevisionDocuments {
				e.tally.counts[kind].SkippedCount++
			}
			if after = d.Etag; e.visit.full() {
				return true, nil
			}
		}
		return false, nil
	})
}

func (e *exporter) revisions() error {
	return e.eachRevision(dump.RevisionDocuments, func(_ *storage.ReadTx, d *docstore.Document) error {
		e.tally.counts[dump.RevisionDocuments].ReadCount++
		e.addDocument(d)
		return nil
	})
}

func (e *exporter) tombstones() error {
	after := int64(0)
	return e.walk(dump.Tombstones, func(tx *storage.ReadTx) (more bool, err error) {
		for t, err := range e.db.Store().Tombstones(tx, after) {
			if err != nil {
				return false, err
			}
			if t.Etag > e.lastEtag {
				return false, nil
			}
			e.visit.seen++
			if text := appendTombstone(nil, &t); !docstore.IsBookkeeping(t.Collection) && e.takes(dump.Tombstones, text) {
				e.visit.add(func(dst []byte) []byte { return append(dst, text...) })
			}
			if after = t.Etag; e.visit.full() {
				return true, nil
			}
		}
		return false, nil
	})
}

// conflicts writes the versions of documents in conflict, but those that came with the documents.
func (e *exporter) conflicts() error {
	after := ""
	return e.walk(dump.Conflicts, func(tx *storage.ReadTx) (more bool, err error) {
		for versions, err := range e.db.Store().InConflict(tx, after) {
			if err != nil {
				return false, err
			}
			main := docstore.MainVersion(versions)
			if e.backup != nil {
				main = max(main, 0) // of deletes alone the first came as a tombstone
			}
			for i := range versions {
				if i == main && e.filter.Kinds.Has(dump.Documents) {
					continue
				}
				if text := versions[i].AppendJSON(nil); e.takes(dump.Conflicts, text) {
					e.visit.add(func(dst []byte) []byte { return append(dst, text...) })
				}
			}
			e.visit.seen += len(versions)
			if after = versions[0].ID; e.visit.full() {
				return true, nil
			}
		}
		return false, nil
	})
}

// takes counts an item that was printed already, and reports whether it takes part.
func (e *exporter) takes(kind dump.Kind, text []byte) bool {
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
	dst = instant.Append(append(dst, `,"LastModified":"`...), t.DeletedAt)
	return append(dst, `"}`...)
}
