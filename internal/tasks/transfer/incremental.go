package transfer

import (
	"encoding/base64"
	"errors"
	"iter"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/attachment"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/documents/dump/item"
	"github.com/rookerydb/rookery/internal/documents/seriesstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
)

// This file contains the sources of backups: the functions that write each kind of item. They write
// what has changed since the previous backup; for a full backup, that is everything.
//
// Some data is deleted without leaving a tombstone, such as a revision that its policy no longer
// keeps. For such data, an incremental backup does not record what was deleted, but what remains
// wherever something has changed: a document lists its extensions, a changed range of a time series
// is cleared and written again, and the surviving revisions are listed.

// eachSince calls visit for the rows written since the previous backup, oldest first. If visit
// returns done == false, the current batch ends, and the next batch starts with the same row.
func eachSince[T any](
	e *exporter, kind dump.Kind, rows func(storage.Tx, int64) iter.Seq2[T, error], getEtag func(*T) int64,
	visit func(*storage.ReadTx, *T) (done bool, err error),
) error {
	after := e.sinceEtag()
	var row T // declared once, because it escapes to the heap
	return e.walk(kind, func(tx *storage.ReadTx) (more bool, err error) {
		if has, err := e.mayHaveKind(tx, kind); err != nil || !has {
			return false, err
		}
		for row, err = range rows(e.memory.meter(tx), after) {
			if err != nil {
				return false, err
			}
			e.batch.scanned++
			if done, err := visit(tx, &row); err != nil || !done {
				return true, err
			}
			if after = getEtag(&row); e.batch.isFull() {
				return true, nil
			}
		}
		return false, nil
	})
}

// eachChanged is the documentWalker of backups. It visits the changed documents in etag order,
// which preserves their order for subscriptions after a restore. It then visits all documents in
// conflict, changed or not, because a restore can change their extensions only by rewriting the
// documents.
func (e *exporter) eachChanged(kind dump.Kind, visit func(*storage.ReadTx, *docstore.Document) (bool, error)) error {
	documents := func(tx storage.Tx, after int64) iter.Seq2[docstore.Document, error] {
		return e.db.Store().Since(tx, after, 0)
	}
	if err := eachSince(e, kind, documents, func(d *docstore.Document) int64 { return d.Etag }, visit); err != nil {
		return err
	}
	return e.eachConflict(kind, func(tx *storage.ReadTx, versions []docstore.Version) error {
		d, ok, err := e.mainVersion(tx, versions)
		if ok {
			_, err = visit(tx, &d)
		}
		return err
	})
}

// eachConflict calls visit with the versions of each document in conflict, in ID order.
func (e *exporter) eachConflict(kind dump.Kind, visit func(*storage.ReadTx, []docstore.Version) error) error {
	after := ""
	return e.walk(kind, func(tx *storage.ReadTx) (more bool, err error) {
		for versions, err := range e.db.Store().DocumentsInConflict(e.memory.meter(tx), after) {
			if err == nil {
				err = visit(tx, versions)
			}
			if err != nil {
				return false, err
			}
			e.batch.scanned += len(versions)
			if after = versions[0].ID; e.batch.isFull() {
				return true, nil
			}
		}
		return false, nil
	})
}

// mainVersion returns the version that represents a document in conflict, with all of the
// document's extensions. ok is false if all versions are deletes.
func (e *exporter) mainVersion(tx storage.Tx, versions []docstore.Version) (d docstore.Document, ok bool, err error) {
	main := docstore.MainVersion(versions)
	if main < 0 {
		return d, false, nil
	}
	d = versions[main].Document
	if d.Extensions, err = e.db.Store().ExistingExtensions(tx, docstore.FoldCase(d.ID)); err != nil {
		return d, false, err
	}
	for i := range versions {
		// Check every version: the attachment list may be on a delete that replaced the local
		// version.
		if list := versions[i].Extensions.Attachments; list != nil {
			d.Extensions.Attachments = list
		}
	}
	d.Flags = d.Flags&^docstore.HasExtensions | d.Extensions.Flags()
	return d, true, nil
}

// liveDocument returns a document as the backup contains it, which for a document in conflict is
// the result of mainVersion. ok is false if the document is deleted. A deleted document that still
// has extensions is recorded as hidden (see Position.Hidden).
func (e *exporter) liveDocument(tx storage.Tx, id string) (d docstore.Document, ok bool, err error) {
	store := e.db.Store()
	d, ok, err = store.Get(tx, id)
	if _, inConflict := errors.AsType[*docstore.InConflictError](err); !inConflict {
		if err == nil && !ok {
			err = e.recordIfHidden(tx, id)
		}
		return d, ok, err
	}
	var versions []docstore.Version
	for v, err := range store.Versions(tx, id) {
		if err != nil {
			return d, false, err
		}
		versions = append(versions, v)
	}
	return e.mainVersion(tx, versions)
}

// recordIfHidden checks whether the given deleted document still has counters, time series or
// attachments. If so, the document counts as hidden, and is recorded for Position.Hidden.
func (e *exporter) recordIfHidden(tx storage.Tx, id string) error {
	extensions, err := e.db.Store().ExistingExtensions(tx, docstore.FoldCase(id))
	if extensions.Flags() != 0 {
		e.backup.markHidden(id)
	}
	return err
}

// markHidden adds id to the IDs for Position.Hidden. It collects at most one more than hiddenMax,
// which is enough for Backup to detect the overflow.
func (b *backupState) markHidden(id string) {
	if len(b.hidden) <= hiddenMax {
		b.hidden[string(docstore.FoldCase(id))] = true
	}
}

// eachRecreated is a documentWalker over the documents that were hidden in the previous backup (see
// Position.Hidden) and exist again.
func (e *exporter) eachRecreated(kind dump.Kind, visit func(*storage.ReadTx, *docstore.Document) (bool, error)) error {
	ids := e.backup.after.Hidden
	return e.walk(kind, func(tx *storage.ReadTx) (more bool, err error) {
		for ; len(ids) > 0 && !e.batch.isFull(); ids = ids[1:] {
			d, ok, err := e.liveDocument(tx, ids[0])
			done := !ok
			if ok {
				done, err = visit(tx, &d)
			}
			if err != nil || !done {
				return true, err
			}
		}
		return len(ids) > 0, nil
	})
}

// isBackedUp reports whether an earlier backup of the chain has the content of an attachment. That
// is so if the document has had this attachment since before the previous backup.
func (e *exporter) isBackedUp(tx storage.Tx, id string, a *attachment.Attachment) (bool, error) {
	if e.sinceEtag() == 0 || e.backup.wasHidden[string(docstore.FoldCase(id))] {
		return false, nil
	}
	current, ok, err := e.db.Store().Attachment(tx, id, a.Name)
	if err != nil || !ok || current.Hash != a.Hash || current.Etag > e.sinceEtag() {
		return false, err
	}
	// The document must also still exist. Otherwise a restore would delete it, and the content with
	// it, before it restores a revision that refers to that content.
	_, ok, err = e.liveDocument(tx, id)
	return ok, err
}

// exportChangedTombstones writes the tombstones since the previous backup. For each conflict whose
// versions are all deletes, it also writes the first version as a tombstone; exportConflicts writes
// the others.
func (e *exporter) exportChangedTombstones() error {
	add := func(t *docstore.Tombstone) {
		e.tally.counts[dump.Tombstones].ReadCount++
		e.batch.add(func(dst []byte) []byte { return appendTombstone(dst, t) })
	}
	getEtag := func(t *docstore.Tombstone) int64 { return t.Etag }
	if err := eachSince(e, dump.Tombstones, e.db.Store().Tombstones, getEtag, func(tx *storage.ReadTx, t *docstore.Tombstone) (bool, error) {
		add(t)
		return true, e.recordIfHidden(tx, t.ID)
	}); err != nil {
		return err
	}
	return e.eachConflict(dump.Tombstones, func(_ *storage.ReadTx, versions []docstore.Version) error {
		if v := &versions[0]; docstore.MainVersion(versions) < 0 {
			add(&docstore.Tombstone{ID: v.ID, Collection: v.Collection, ChangeVector: v.ChangeVector, DeletedAt: v.LastModified})
			e.backup.markHidden(v.ID)
		}
		return nil
	})
}

// recentIDs is a set of recently processed IDs. It is cleared when it reaches recentIDsMax, so an
// ID may be processed more than once.
type recentIDs map[string]struct{}

// add adds id to the set, and reports whether it was new.
func (s recentIDs) add(id string) bool {
	if _, ok := s[id]; ok {
		return false
	}
	if len(s) == recentIDsMax {
		clear(s)
	}
	s[id] = struct{}{}
	return true
}

// exportChangedCounters writes the counters that have changed since the previous backup, and all
// counters of recreated documents (see eachRecreated).
func (e *exporter) exportChangedCounters() error {
	seen := recentIDs{}
	getEtag := func(c *counter.ChangedDocument) int64 { return c.Etag }
	if err := eachSince(e, dump.CounterGroups, e.db.Store().CountersSince, getEtag, func(tx *storage.ReadTx, c *counter.ChangedDocument) (bool, error) {
		if !seen.add(c.Document) {
			return true, nil
		}
		d, ok, err := e.liveDocument(tx, c.Document)
		if ok {
			err = e.addDocumentCounters(tx, &d, e.sinceEtag())
		}
		return true, err
	}); err != nil {
		return err
	}
	return e.exportCounters(e.eachRecreated)
}

// eachSpan calls visit for each time range of a series that may have changed since the previous
// backup. There is one such span for each changed segment, the unit in which entries are stored
// (see seriesstore.ChangedSpan). It skips deleted documents and series. The series names have their
// original casing.
func (e *exporter) eachSpan(
	kind dump.Kind, visit func(*storage.ReadTx, *docstore.Document, *seriesstore.ChangedSpan) (done bool, err error),
) error {
	store := e.db.Store()
	var owner docstore.Document // cached ID and collection, since a document's segments are usually consecutive
	getEtag := func(s *seriesstore.ChangedSpan) int64 { return s.Etag }
	return eachSince(e, kind, store.SpansSince, getEtag, func(tx *storage.ReadTx, s *seriesstore.ChangedSpan) (bool, error) {
		if !store.SameID(owner.ID, s.Document) {
			d, ok, err := e.liveDocument(tx, s.Document)
			if !ok {
				return true, err
			}
			owner = docstore.Document{ID: d.ID, Collection: d.Collection}
		}
		_, r, ok, err := store.Series(tx, s.Document, s.Name)
		if err != nil || !ok {
			return true, err
		}
		s.Name = r.Name
		return visit(tx, &owner, s)
	})
}

// exportChangedRanges writes each span that may have changed as a deleted range. A restore thus
// clears the span, and then fills it with the entries from exportChangedSeries. A full backup has
// nothing to clear.
func (e *exporter) exportChangedRanges() error {
	if e.sinceEtag() == 0 {
		return nil
	}
	return e.eachSpan(dump.TimeSeriesDeletedRanges, func(_ *storage.ReadTx, d *docstore.Document, s *seriesstore.ChangedSpan) (bool, error) {
		deleted := item.DeletedRange{Owner: newOwner(d), Name: s.Name, From: s.From, To: s.To}
		e.tally.counts[dump.TimeSeriesDeletedRanges].ReadCount++
		e.batch.add(deleted.Append)
		return true, nil
	})
}

// exportChangedSeries writes the entries in the changed spans, and all series of recreated
// documents (see eachRecreated). A full backup instead writes a whole series when it reaches the
// span of its first segment, and skips its other spans, because entries are restored faster in time
// order.
func (e *exporter) exportChangedSeries() error {
	var pos seriesPosition
	var etag int64 // etag of the segment that pos belongs to
	if err := e.eachSpan(dump.TimeSeries, func(tx *storage.ReadTx, d *docstore.Document, s *seriesstore.ChangedSpan) (bool, error) {
		if e.sinceEtag() == 0 {
			if s.To = timeseries.InstantMax; s.From != timeseries.InstantMin {
				return true, nil
			}
		}
		if etag != s.Etag {
			etag, pos = s.Etag, seriesPosition{name: s.Name, from: s.From, to: s.To}
		}
		return e.addSeriesRange(tx, d, &pos)
	}); err != nil {
		return err
	}
	return e.exportSeries(e.eachRecreated)
}

// exportKeptRevisions writes an item for each document that has changed, or has gained or lost a
// revision. The item lists which of the document's revisions from earlier backups still exist, as
// the base64 of their concatenated fingerprints. A restore deletes the others.
func (e *exporter) exportKeptRevisions() error {
	if !e.backup.after.Revisions {
		return nil
	}
	store, seen := e.db.Store(), recentIDs{}
	changes := func(tx storage.Tx, after int64) iter.Seq2[bundle.Change, error] {
		return store.Feed(tx, after,
			bundle.NewKinds(bundle.Documents, bundle.Tombstones, bundle.Revisions, bundle.Conflicts, bundle.RemovedRevisions))
	}
	return eachSince(e, dump.RevisionsKept, changes, func(c *bundle.Change) int64 { return c.Etag }, func(tx *storage.ReadTx, c *bundle.Change) (bool, error) {
		id := c.DocumentID()
		if !seen.add(id) {
			return true, nil
		}
		var kept []byte
		for ref, err := range store.Revisions().Refs(tx, id, e.sinceEtag()) {
			if err != nil {
				return false, err
			}
			kept = appendKeptRevision(kept, ref)
		}
		e.tally.counts[dump.RevisionsKept].ReadCount++
		e.batch.add(func(dst []byte) []byte {
			dst = jsondoc.AppendString(append(dst, `{"Id":`...), id)
			return append(base64.StdEncoding.AppendEncode(append(dst, `,"Kept":"`...), kept), `"}`...)
		})
		return true, nil
	})
}
