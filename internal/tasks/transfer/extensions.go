package transfer

import (
	"cmp"
	"errors"
	"strings"

	"github.com/rookerydb/rookery/internal/documents/attachment"
	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/documents/dump/item"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
)

// This file contains the sources (see the type source) that export document extensions:
// attachments, counters and time series.

// exportAttachments writes each distinct attachment content of the documents once. It includes the
// contents of revisions if revisions are exported.
func (e *exporter) exportAttachments(walk documentWalker) error {
	e.exportedBlobs = map[blob.Hash]struct{}{}
	if err := walk(dump.Attachments, func(tx *storage.ReadTx, d *docstore.Document) (bool, error) {
		return true, e.queueBlobs(tx, d)
	}); err != nil || !e.filter.Kinds.Has(dump.RevisionDocuments) {
		return err
	}
	return e.eachRevision(dump.Attachments, e.queueBlobs)
}

// queueBlobs queues the attachment contents of a document, to be written after the current
// batch. It skips blobs already written to this file or an earlier backup of the chain.
func (e *exporter) queueBlobs(tx *storage.ReadTx, d *docstore.Document) error {
	list, err := attachment.ParseList(d.Extensions.Attachments)
	if err != nil {
		return err
	}
	for _, a := range list {
		if _, exported := e.exportedBlobs[a.Hash]; exported {
			continue
		}
		if backedUp, err := e.isBackedUp(tx, d.ID, &a); err != nil {
			return err
		} else if backedUp {
			continue
		}
		b, ok, err := e.db.Store().Blobs().Get(tx, a.Hash)
		if err != nil {
			return err
		}
		// to save memory, remember only the contents that may occur again because they are shared
		if !ok || b.References > 1 {
			if len(e.exportedBlobs) >= contentsMax && e.backup == nil {
				return &dump.TooLargeError{What: "different attachments in one file (export some collections at a time)", Max: contentsMax}
			}
			e.exportedBlobs[a.Hash] = struct{}{}
		}
		e.pendingBlobs = append(e.pendingBlobs, a)
	}
	return nil
}

// writeBlobs writes the contents that the last batch has queued.
func (e *exporter) writeBlobs() error {
	for _, a := range e.pendingBlobs {
		if err := e.ctx.Err(); err != nil {
			return err
		}
		e.tally.counts[dump.Attachments].ReadCount++
		content, err := e.longRead.OpenContent(a.Hash)
		// A blob can be missing only if the export has moved to a newer snapshot.
		if missing := (*blob.MissingError)(nil); errors.As(err, &missing) {
			if e.backup != nil {
				return cmp.Or(e.longRead.View(e.checkSnapshot), err)
			}
			e.tally.counts[dump.Attachments].SkippedCount++
			e.tally.note("attachment %s was deleted during the export", a.Hash)
			continue
		}
		if err != nil {
			return err
		}
		err = e.dumpWriter.AddAttachment(a.Hash.String(), a.Length, content)
		content.Close()
		if content.Err() != nil {
			err = cmp.Or(e.longRead.View(e.checkSnapshot), err)
		}
		if err != nil {
			return err
		}
		e.textBytes += a.Length
		e.tally.counts[dump.Attachments].WrittenCount++
	}
	e.pendingBlobs = e.pendingBlobs[:0]
	return nil
}

// exportCounters writes the values of counters, several per item.
func (e *exporter) exportCounters(walk documentWalker) error {
	return walk(dump.CounterGroups, func(tx *storage.ReadTx, d *docstore.Document) (bool, error) {
		if d.Extensions.Counters == nil && hasCompleteLists(d) {
			return true, nil
		}
		return true, e.addDocumentCounters(tx, d, 0)
	})
}

// addDocumentCounters adds to the batch the counters of a document that may have changed after the
// given etag. Counters are stored in groups, and have the etag of their group.
func (e *exporter) addDocumentCounters(tx *storage.ReadTx, d *docstore.Document, after int64) error {
	chunk := item.Counters{Owner: newOwner(d)}
	for c, err := range e.db.Store().Counters(tx, d.ID) {
		if err != nil {
			return err
		}
		if c.Etag > after && chunk.Add(c.Name, c.Total) {
			e.addCounters(&chunk)
		}
	}
	if chunk.Len() > 0 {
		e.addCounters(&chunk)
	}
	return nil
}

func (e *exporter) addCounters(chunk *item.Counters) {
	e.tally.counts[dump.CounterGroups].ReadCount++
	e.batch.add(chunk.Append)
}

// newOwner returns the reference by which an exported extension names its owner, the document that
// it belongs to.
func newOwner(d *docstore.Document) item.Owner {
	return item.Owner{ID: d.ID, Collection: d.Collection}
}

// seriesPosition records how far the time series of one document have been written, so that the
// next batch can continue there.
type seriesPosition struct {
	id string // document ID
	// name is the series that is being written. Its entries in the time range [from, to] remain to
	// be written.
	name     string
	from, to timeseries.Instant
}

// exportSeries writes the entries of time series, many per item. A series may span several batches.
func (e *exporter) exportSeries(walk documentWalker) error {
	var pos seriesPosition
	return walk(dump.TimeSeries, func(tx *storage.ReadTx, d *docstore.Document) (bool, error) {
		if d.Extensions.TimeSeries == nil && hasCompleteLists(d) {
			return true, nil
		}
		if pos.id != d.ID {
			pos = seriesPosition{id: d.ID, from: timeseries.InstantMin, to: timeseries.InstantMax}
		}
		for r, err := range e.db.Store().SeriesRecords(tx, d.ID) {
			if err != nil {
				return false, err
			}
			order := strings.Compare(timeseries.FoldName(r.Name), timeseries.FoldName(pos.name))
			if order < 0 {
				continue // written in an earlier batch
			}
			if order > 0 {
				pos.name, pos.from = r.Name, timeseries.InstantMin
			}
			if done, err := e.addSeriesRange(tx, d, &pos); err != nil || !done {
				return false, err
			}
		}
		return true, nil
	})
}

// addSeriesRange adds the entries of a series to the batch, starting at pos, until the range ends
// or the batch is full.
func (e *exporter) addSeriesRange(tx *storage.ReadTx, d *docstore.Document, pos *seriesPosition) (done bool, err error) {
	view, _, ok, err := e.db.Store().Series(tx, d.ID, pos.name)
	if err != nil || !ok {
		return true, err
	}
	chunk := item.Series{Owner: newOwner(d), Name: pos.name}
	for entry, err := range view.Range(pos.from, pos.to) {
		if err != nil {
			return false, err
		}
		if chunk.Full(entry.At) {
			e.addEntries(&chunk)
			if pos.from = entry.At; e.batch.isFull() {
				return false, nil
			}
		}
		chunk.Add(&entry)
	}
	if chunk.Len() > 0 {
		e.addEntries(&chunk)
	}
	pos.from = timeseries.InstantMax
	return true, nil
}

// addEntries adds a chunk of time series entries to the batch as one item. Toward the batch's limit
// of examined items, 16 entries count as one.
func (e *exporter) addEntries(chunk *item.Series) {
	e.tally.counts[dump.TimeSeries].ReadCount++
	e.batch.scanned += chunk.Len() / 16
	e.batch.add(chunk.Append)
}

// exportDeletedRanges writes the deleted ranges of time series. They precede the entries in a dump,
// because entries may have been added to a range after it was deleted, and an import must not
// delete those.
func (e *exporter) exportDeletedRanges() error {
	after := int64(0)
	return e.walk(dump.TimeSeriesDeletedRanges, func(tx *storage.ReadTx) (more bool, err error) {
		for r, err := range e.db.Store().DeletedRanges(tx, after) {
			if err != nil {
				return false, err
			}
			if r.Etag > e.lastEtag {
				return false, nil
			}
			owner, err := e.lookupOwner(tx, r.Document)
			if err != nil {
				return false, err
			}
			deleted := item.DeletedRange{Owner: owner, Name: r.Name, From: r.From, To: r.To}
			e.batch.scanned++
			if text := deleted.Append(nil); e.countAndFilter(dump.TimeSeriesDeletedRanges, text) {
				e.batch.add(func(dst []byte) []byte { return append(dst, text...) })
			}
			if after = r.Etag; e.batch.isFull() {
				return true, nil
			}
		}
		return false, nil
	})
}

// lookupOwner returns the ID and collection of the document with the lower-case id, which may be
// deleted or in conflict.
func (e *exporter) lookupOwner(tx *storage.ReadTx, id string) (item.Owner, error) {
	store := e.db.Store()
	d, ok, err := store.Get(tx, id)
	if _, inConflict := errors.AsType[*docstore.InConflictError](err); inConflict {
		for v, err := range store.Versions(tx, id) {
			return newOwner(&v.Document), err
		}
	}
	if err != nil || ok {
		return newOwner(&d), err
	}
	t, ok, err := store.Tombstone(tx, id)
	if !ok {
		t.ID = id
	}
	return item.Owner{ID: t.ID, Collection: t.Collection}, err
}

// hasCompleteLists reports whether d lists all its counters and time series. A document in conflict
// does not list those that have arrived from other replicas during the conflict.
func hasCompleteLists(d *docstore.Document) bool { return d.Flags&docstore.Conflicted == 0 }
