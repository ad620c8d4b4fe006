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

// This file has the sources of document extensions: attachments, counters and time series.

// attachments writes each attachment content of the documents once, and those of revisions if they
// are exported.
func (e *exporter) attachments(each walker) error {
	e.sent = map[blob.Hash]struct{}{}
	if err := each(dump.Attachments, func(tx *storage.ReadTx, d *docstore.Document) (bool, error) {
		return true, e.wantContents(tx, d)
	}); err != nil || !e.filter.Kinds.Has(dump.RevisionDocuments) {
		return err
	}
	return e.eachRevision(dump.Attachments, e.wantContents)
}

// queueContents queues the attachment contents of a document, to be written after the current
// batch.
func (e *exporter) wantContents(tx *storage.ReadTx, d *docstore.Document) error {
	list, err := attachment.ParseList(d.Extensions.Attachments)
	if err != nil {
		return err
	}
	for _, a := range list {
		if _, sent := e.sent[a.Hash]; sent {
			continue
		}
		if known, err := e.isBackedUp(tx, d.ID, &a); err != nil {
			return err
		} else if known {
			continue
		}
		b, ok, err := e.db.Store().Blobs().Get(tx, a.Hash)
		if err != nil {
			return err
		}
		if !ok || b.References > 1 { // only shared contents can occur again
			if len(e.sent) >= contentsMax && e.backup == nil {
				return &dump.TooLargeError{What: "different attachments in one file (export some collections at a time)", Max: contentsMax}
			}
			e.sent[a.Hash] = struct{}{}
		}
		e.wanted = append(e.wanted, a)
	}
	return nil
}

// writeContents writes the contents that the last batch has queued.
func (e *exporter) writeContents() error {
	for _, a := range e.wanted {
		if err := e.ctx.Err(); err != nil {
			return err
		}
		e.tally.counts[dump.Attachments].ReadCount++
		content, err := e.read.OpenContent(a.Hash)
		// the export has moved to a newer snapshot
		if missing := (*blob.MissingError)(nil); errors.As(err, &missing) {
			if e.backup != nil {
				return cmp.Or(e.read.View(e.checkState), err)
			}
			e.tally.counts[dump.Attachments].SkippedCount++
			e.tally.note("attachment %s was deleted during the export", a.Hash)
			continue
		}
		if err != nil {
			return err
		}
		err = e.dump.AddAttachment(a.Hash.String(), a.Length, content)
		content.Close()
		if content.Err() != nil {
			err = cmp.Or(e.read.View(e.checkState), err)
		}
		if err != nil {
			return err
		}
		e.bytes += a.Length
		e.tally.counts[dump.Attachments].WrittenCount++
	}
	e.wanted = e.wanted[:0]
	return nil
}

// counters writes the values of counters, several per item.
func (e *exporter) counters(each walker) error {
	return each(dump.CounterGroups, func(tx *storage.ReadTx, d *docstore.Document) (bool, error) {
		if d.Extensions.Counters == nil {
			return true, nil
		}
		return true, e.countersOf(tx, d, 0)
	})
}

// countersOf adds the counters of a document whose groups were written after the given etag.
func (e *exporter) countersOf(tx *storage.ReadTx, d *docstore.Document, after int64) error {
	piece := item.Counters{Owner: ownerOf(d)}
	for c, err := range e.db.Store().Counters(tx, d.ID) {
		if err != nil {
			return err
		}
		if c.Etag > after && piece.Add(c.Name, c.Total) {
			e.addCounters(&piece)
		}
	}
	if piece.Len() > 0 {
		e.addCounters(&piece)
	}
	return nil
}

func (e *exporter) addCounters(piece *item.Counters) {
	e.tally.counts[dump.CounterGroups].ReadCount++
	e.visit.add(piece.Append)
}

func ownerOf(d *docstore.Document) item.Owner {
	return item.Owner{ID: d.ID, Collection: d.Collection}
}

// seriesPosition records how far the time series of one document have been written.
type seriesPlace struct {
	id       string // document ID
	name     string
	from, to timeseries.Instant
}

// series writes the entries of time series, many per item. A series may span several batches.
func (e *exporter) series(each walker) error {
	var place seriesPlace
	return each(dump.TimeSeries, func(tx *storage.ReadTx, d *docstore.Document) (bool, error) {
		if d.Extensions.TimeSeries == nil {
			return true, nil
		}
		if place.id != d.ID {
			place = seriesPlace{id: d.ID, from: timeseries.InstantMin, to: timeseries.InstantMax}
		}
		for r, err := range e.db.Store().SeriesOf(tx, d.ID) {
			if err != nil {
				return false, err
			}
			order := strings.Compare(timeseries.Identity(r.Name), timeseries.Identity(place.name))
			if order < 0 {
				continue // written in an earlier batch
			}
			if order > 0 {
				place.name, place.from = r.Name, timeseries.InstantMin
			}
			if done, err := e.entries(tx, d, &place); err != nil || !done {
				return false, err
			}
		}
		return true, nil
	})
}

// entries writes a series from pos on, until it ends or the batch is full.
func (e *exporter) entries(tx *storage.ReadTx, d *docstore.Document, place *seriesPlace) (done bool, err error) {
	view, _, ok, err := e.db.Store().Series(tx, d.ID, place.name)
	if err != nil || !ok {
		return true, err
	}
	piece := item.Series{Owner: ownerOf(d), Name: place.name}
	for entry, err := range view.Range(place.from, place.to) {
		if err != nil {
			return false, err
		}
		if piece.Full(entry.At) {
			e.addEntries(&piece)
			if place.from = entry.At; e.visit.full() {
				return false, nil
			}
		}
		piece.Add(&entry)
	}
	if piece.Len() > 0 {
		e.addEntries(&piece)
	}
	place.from = timeseries.InstantMax
	return true, nil
}

func (e *exporter) addEntries(piece *item.Series) {
	e.tally.counts[dump.TimeSeries].ReadCount++
	e.visit.seen += piece.Len() / 16
	e.visit.add(piece.Append)
}

// deletedRanges writes the deleted ranges of time series. They precede the entries in a dump,
// because entries in a range may have been written again.
func (e *exporter) deletedRanges() error {
	after := int64(0)
	return e.walk(dump.TimeSeriesDeletedRanges, func(tx *storage.ReadTx) (more bool, err error) {
		for r, err := range e.db.Store().DeletedRanges(tx, after) {
			if err != nil {
				return false, err
			}
			if r.Etag > e.lastEtag {
				return false, nil
			}
			owner, err := e.ownerOf(tx, r.Document)
			if err != nil {
				return false, err
			}
			gone := item.DeletedRange{Owner: owner, Name: r.Name, From: r.From, To: r.To}
			e.visit.seen++
			if text := gone.Append(nil); e.takes(dump.TimeSeriesDeletedRanges, text) {
				e.visit.add(func(dst []byte) []byte { return append(dst, text...) })
			}
			if after = r.Etag; e.visit.full() {
				return true, nil
			}
		}
		return false, nil
	})
}

// ownerOf returns the ID and collection of the document with the lower-case id, which may be
// deleted or in conflict.
func (e *exporter) ownerOf(tx *storage.ReadTx, id string) (item.Owner, error) {
	store := e.db.Store()
	d, ok, err := store.Get(tx, id)
	if _, inConflict := errors.AsType[*docstore.InConflictError](err); inConflict {
		for v, err := range store.Versions(tx, id) {
			return ownerOf(&v.Document), err
		}
	}
	if err != nil || ok {
		return ownerOf(&d), err
	}
	t, ok, err := store.Tombstone(tx, id)
	if !ok {
		t.ID = id
	}
	return item.Owner{ID: t.ID, Collection: t.Collection}, err
}
