package transfer

import (
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"iter"
	"slices"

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

// The sources of backups. Much goes without a trace, such as a revision that its policy no longer keeps. So an incremental backup does not tell what was deleted, but what is left
// where something has changed: a document lists what it has, a time of a series is emptied and written again, and the revisions that stay are named.

// eachSince calls each with the rows that were written after the backup before, oldest first. When each says that it is not done the visit ends, and the next one begins with the same row.
func eachSince[T any](
	e *exporter, kind dump.Kind, rows func(storage.Tx, int64) iter.Seq2[T, error], etagOf func(*T) int64, each func(*storage.ReadTx, *T) (done bool, err error),
) error {
	after := e.after()
	var row T // one for all: it escapes
	return e.walk(kind, func(tx *storage.ReadTx) (more bool, err error) {
		if has, err := e.hasAny(tx, kind); err != nil || !has {
			return false, err
		}
		for row, err = range rows(tx, after) {
			if err != nil {
				return false, err
			}
			e.visit.seen++
			if done, err := each(tx, &row); err != nil || !done {
				return true, err
			}
			if after = etagOf(&row); e.visit.full() {
				return true, nil
			}
		}
		return false, nil
	})
}

// eachChanged is the walker of backups: the documents that have changed, in that order, which subscriptions keep after a restore. Then come all that are in conflict, as a restore
// can change what these have only by writing them anew.
func (e *exporter) eachChanged(kind dump.Kind, each func(*storage.ReadTx, *docstore.Document) (bool, error)) error {
	documents := func(tx storage.Tx, after int64) iter.Seq2[docstore.Document, error] {
		return e.db.Store().Since(tx, after, 0)
	}
	if err := eachSince(e, kind, documents, func(d *docstore.Document) int64 { return d.Etag }, each); err != nil {
		return err
	}
	return e.eachConflict(kind, func(tx *storage.ReadTx, versions []docstore.Version) error {
		d, ok, err := e.mainOf(tx, versions)
		if ok {
			_, err = each(tx, &d)
		}
		return err
	})
}

func (e *exporter) eachConflict(kind dump.Kind, each func(*storage.ReadTx, []docstore.Version) error) error {
	after := ""
	return e.walk(kind, func(tx *storage.ReadTx) (more bool, err error) {
		for versions, err := range e.db.Store().InConflict(tx, after) {
			if err == nil {
				err = each(tx, versions)
			}
			if err != nil {
				return false, err
			}
			e.visit.seen += len(versions)
			if after = versions[0].ID; e.visit.full() {
				return true, nil
			}
		}
		return false, nil
	})
}

// mainOf returns the version that stands for a document in conflict, with all that the document has; false when all are deletes.
func (e *exporter) mainOf(tx storage.Tx, versions []docstore.Version) (d docstore.Document, ok bool, err error) {
	main := docstore.MainVersion(versions)
	if main < 0 {
		return d, false, nil
	}
	d = versions[main].Document
	if d.Extensions, err = e.db.Store().Found(tx, docstore.Folded(d.ID)); err != nil {
		return d, false, err
	}
	for i := range versions {
		if list := versions[i].Extensions.Attachments; list != nil { // that of a delete, if it took the place of the version that was here
			d.Extensions.Attachments = list
		}
	}
	d.Flags = d.Flags&^docstore.HasExtensions | d.Extensions.Flags()
	return d, true, nil
}

// living returns a document as the backup has it. One that it lacks, though something of it is left, is noted as hidden.
func (e *exporter) living(tx storage.Tx, id string) (d docstore.Document, ok bool, err error) {
	store := e.db.Store()
	d, ok, err = store.Get(tx, id)
	if _, inConflict := errors.AsType[*docstore.InConflictError](err); !inConflict {
		if err == nil && !ok {
			err = e.noteDeleted(tx, id)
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
	return e.mainOf(tx, versions)
}

func (e *exporter) noteDeleted(tx storage.Tx, id string) error {
	left, err := e.db.Store().Found(tx, docstore.Folded(id))
	if left.Flags() != 0 {
		e.backup.hide(id)
	}
	return err
}

func (b *backup) hide(id string) {
	if len(b.hidden) <= hiddenMax {
		b.hidden[string(docstore.Folded(id))] = true
	}
}

// eachRevived is the walker of the documents that were hidden, and are there now.
func (e *exporter) eachRevived(kind dump.Kind, each func(*storage.ReadTx, *docstore.Document) (bool, error)) error {
	ids := e.backup.after.Hidden
	return e.walk(kind, func(tx *storage.ReadTx) (more bool, err error) {
		for ; len(ids) > 0 && !e.visit.full(); ids = ids[1:] {
			d, ok, err := e.living(tx, ids[0])
			done := !ok
			if ok {
				done, err = each(tx, &d)
			}
			if err != nil || !done {
				return true, err
			}
		}
		return len(ids) > 0, nil
	})
}

// isBackedUp tells whether an earlier backup of the chain has the content of an attachment, because the document has had it ever since.
func (e *exporter) isBackedUp(tx storage.Tx, id string, a *attachment.Attachment) (bool, error) {
	if e.after() == 0 || e.backup.wasHidden[string(docstore.Folded(id))] {
		return false, nil
	}
	there, ok, err := e.db.Store().Attachment(tx, id, a.Name)
	if err != nil || !ok || there.Hash != a.Hash || there.Etag > e.after() {
		return false, err
	}
	_, ok, err = e.living(tx, id) // else the restore has removed it before a revision asks for it
	return ok, err
}

func (e *exporter) changedTombstones() error {
	add := func(t *docstore.Tombstone) {
		e.tally.counts[dump.Tombstones].ReadCount++
		e.visit.add(func(dst []byte) []byte { return appendTombstone(dst, t) })
	}
	etagOf := func(t *docstore.Tombstone) int64 { return t.Etag }
	if err := eachSince(e, dump.Tombstones, e.db.Store().Tombstones, etagOf, func(tx *storage.ReadTx, t *docstore.Tombstone) (bool, error) {
		add(t)
		return true, e.noteDeleted(tx, t.ID)
	}); err != nil {
		return err
	}
	return e.eachConflict(dump.Tombstones, func(_ *storage.ReadTx, versions []docstore.Version) error {
		if v := &versions[0]; docstore.MainVersion(versions) < 0 {
			add(&docstore.Tombstone{ID: v.ID, Collection: v.Collection, ChangeVector: v.ChangeVector, DeletedAt: v.LastModified})
			e.backup.hide(v.ID)
		}
		return nil
	})
}

// seen are IDs that were dealt with lately.
type seen map[string]struct{}

// add is false for one that is there.
func (s seen) add(id string) bool {
	if _, ok := s[id]; ok {
		return false
	}
	if len(s) == seenMax {
		clear(s)
	}
	s[id] = struct{}{}
	return true
}

func (e *exporter) changedCounters() error {
	done := seen{}
	etagOf := func(c *counter.Changed) int64 { return c.Etag }
	if err := eachSince(e, dump.CounterGroups, e.db.Store().CountersSince, etagOf, func(tx *storage.ReadTx, c *counter.Changed) (bool, error) {
		if !done.add(c.Document) {
			return true, nil
		}
		d, ok, err := e.living(tx, c.Document)
		if ok {
			err = e.countersOf(tx, &d, e.after())
		}
		return true, err
	}); err != nil {
		return err
	}
	return e.counters(e.eachRevived)
}

// eachSpan calls each with the times of series that may have changed. Their names are as users see them.
func (e *exporter) eachSpan(kind dump.Kind, each func(*storage.ReadTx, *docstore.Document, *seriesstore.ChangedSpan) (done bool, err error)) error {
	store := e.db.Store()
	var owner docstore.Document // its ID and collection, as segments of one document mostly follow each other
	etagOf := func(s *seriesstore.ChangedSpan) int64 { return s.Etag }
	return eachSince(e, kind, store.SpansSince, etagOf, func(tx *storage.ReadTx, s *seriesstore.ChangedSpan) (bool, error) {
		if !store.SameID(owner.ID, s.Document) {
			d, ok, err := e.living(tx, s.Document)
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
		return each(tx, &owner, s)
	})
}

func (e *exporter) changedRanges() error {
	if e.after() == 0 {
		return nil
	}
	return e.eachSpan(dump.TimeSeriesDeletedRanges, func(_ *storage.ReadTx, d *docstore.Document, s *seriesstore.ChangedSpan) (bool, error) {
		gone := item.DeletedRange{Owner: ownerOf(d), Name: s.Name, From: s.From, To: s.To}
		e.tally.counts[dump.TimeSeriesDeletedRanges].ReadCount++
		e.visit.add(gone.Append)
		return true, nil
	})
}

// changedSeries writes the entries in those times. A full backup writes each series at its first segment, as entries are restored faster in their order.
func (e *exporter) changedSeries() error {
	var place seriesPlace
	var etag int64 // of the segment that place is in
	if err := e.eachSpan(dump.TimeSeries, func(tx *storage.ReadTx, d *docstore.Document, s *seriesstore.ChangedSpan) (bool, error) {
		if e.after() == 0 {
			if s.To = timeseries.InstantMax; s.From != timeseries.InstantMin {
				return true, nil
			}
		}
		if etag != s.Etag {
			etag, place = s.Etag, seriesPlace{name: s.Name, from: s.From, to: s.To}
		}
		return e.entries(tx, d, &place)
	}); err != nil {
		return err
	}
	return e.series(e.eachRevived)
}

// keptRevisions names, for each document that has changed or lost a revision, those of its revisions in earlier backups that are still there.
func (e *exporter) keptRevisions() error {
	if !e.backup.after.Revisions {
		return nil
	}
	store, done := e.db.Store(), seen{}
	changes := func(tx storage.Tx, after int64) iter.Seq2[bundle.Change, error] {
		return store.Feed(tx, after, bundle.KindsOf(bundle.Documents, bundle.Tombstones, bundle.Revisions, bundle.Conflicts, bundle.RemovedRevisions))
	}
	return eachSince(e, dump.RevisionsKept, changes, func(c *bundle.Change) int64 { return c.Etag }, func(tx *storage.ReadTx, c *bundle.Change) (bool, error) {
		id := c.DocumentID()
		if !done.add(id) {
			return true, nil
		}
		var kept []byte
		for vector, err := range store.RevisionVectors(tx, id, e.after()) {
			if err != nil {
				return false, err
			}
			mark := markOf(vector)
			kept = append(kept, mark[:]...)
		}
		e.tally.counts[dump.RevisionsKept].ReadCount++
		e.visit.add(func(dst []byte) []byte {
			dst = jsondoc.AppendString(append(dst, `{"Id":`...), id)
			return append(base64.StdEncoding.AppendEncode(append(dst, `,"Kept":"`...), kept), `"}`...)
		})
		return true, nil
	})
}

// revisionMark tells a revision from the others of its document.
type revisionMark [8]byte

func markOf(changeVector []byte) revisionMark {
	sum := sha256.Sum256(changeVector)
	return revisionMark(sum[:])
}

// parseMarks reads what keptRevisions has written.
func parseMarks(text string) (map[revisionMark]bool, bool) {
	all, err := base64.StdEncoding.DecodeString(text)
	if err != nil || len(all)%len(revisionMark{}) != 0 {
		return nil, false
	}
	marks := map[revisionMark]bool{}
	for mark := range slices.Chunk(all, len(revisionMark{})) {
		marks[revisionMark(mark)] = true
	}
	return marks, true
}
