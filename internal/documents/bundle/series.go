package bundle

import (
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/changes"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/seriesstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
)

// SeriesRange is a time range that includes both ends.
type SeriesRange struct{ From, To timeseries.Instant }

// SeriesChange describes a change to one time series of a document. The deletes are applied first,
// and then the appends or increments.
type SeriesChange struct {
	ID      string // the document ID
	Name    string
	Deletes []SeriesRange
	Appends []timeseries.Entry
	// values to add to the entries of an incremental series, whose name starts with "INC:"
	Increments []timeseries.Entry
}

// SeriesResult is the result of a change to a time series.
type SeriesResult struct {
	ChangeVector         string // the change vector of the last segment written; empty if nothing was written
	DocumentChangeVector string // set only if the document changed, because a series was created or removed
	Previous             string // the document's previous change vector; empty if it did not change
}

// ChangeSeries applies a change to a time series. It writes the document only if the series is
// created or removed.
//
// It returns a *docstore.MissingDocumentError if the document does not exist, and a
// *timeseries.InvalidError or *timeseries.LimitError for a name or an entry that cannot be stored.
// After one of the last two, the caller must roll back tx, because the deletes may have been
// applied.
func (s *Store) ChangeSeries(tx *storage.WriteTx, in SeriesChange) (SeriesResult, error) {
	return s.ChangeSeriesAs(tx, version.Extension, in)
}

// ChangeSeriesAs is like ChangeSeries, and writes the document by the rules of the given source.
func (s *Store) ChangeSeriesAs(tx *storage.WriteTx, source version.Source, in SeriesChange) (SeriesResult, error) {
	w, err := s.startSeries(tx, source, in.ID, in.Name)
	if err != nil {
		return SeriesResult{}, err
	}
	for _, r := range in.Deletes {
		w.delete(r)
	}
	w.appendChecked(in.Appends)
	w.increment(in.Increments)
	return w.finish()
}

// SeriesCopy describes a range of one time series to copy into another.
type SeriesCopy struct {
	ID, Name             string
	TargetID, TargetName string
	Range                SeriesRange
}

// CopySeries copies entries into another series, overwriting existing ones. The two series must be
// both plain or both incremental. A missing source series counts as empty. The errors are the same
// as for ChangeSeries.
func (s *Store) CopySeries(tx *storage.WriteTx, in SeriesCopy) (SeriesResult, error) {
	if _, err := s.requireSeriesDocument(tx, in.ID); err != nil {
		return SeriesResult{}, err
	}
	w, err := s.startSeries(tx, version.Extension, in.TargetID, in.TargetName)
	if err != nil {
		return SeriesResult{}, err
	}
	kind := timeseries.KindOf(in.Name)
	if kind != timeseries.KindOf(in.TargetName) {
		return SeriesResult{}, &timeseries.InvalidError{Reason: "cannot copy between an incremental and a non-incremental time series"}
	}
	from, source := in.Range.From, s.series.View(tx, foldID(in.ID), in.Name)
	for more := true; more && w.err == nil; {
		var batch []timeseries.Entry
		if batch, more, w.err = nextCopyBatch(source, &from, in.Range.To); w.err != nil {
			break
		}
		if kind == timeseries.Plain {
			w.appendChecked(batch)
		} else {
			w.merge(batch)
		}
	}
	return w.finish()
}

// nextCopyBatch returns the next entries to copy, and advances *from past them. The batch size is
// limited, but entries with the same timestamp are never split.
func nextCopyBatch(
	source timeseries.View, from *timeseries.Instant, to timeseries.Instant,
) (batch []timeseries.Entry, more bool, err error) {
	for e, err := range source.Range(*from, to) {
		if err != nil {
			return nil, false, err
		}
		if len(batch) >= copyEntriesMax && batch[len(batch)-1].At != e.At {
			*from = e.At
			return batch, true, nil
		}
		batch = append(batch, e.Clone())
	}
	return batch, false, nil
}

// seriesWrite holds the state of a change to one time series. The change consists of steps, each of
// which is one call of delete, append, increment or merge, and ends with finish. After the first
// error, these methods do nothing.
type seriesWrite struct {
	store    *Store
	tx       *storage.WriteTx
	document docstore.Document
	update   docstore.ExtensionUpdate // see Store.prepareUpdate
	seriesID seriesstore.SeriesID
	existed  bool // the series existed before the change
	// exists reports whether the series exists after the steps so far.
	exists bool
	// vector is the change vector of the last step that changed the series.
	vector string
	err    error
}

// startSeries validates the name, loads the document, and starts a change to the series.
func (s *Store) startSeries(tx *storage.WriteTx, source version.Source, id, name string) (*seriesWrite, error) {
	if err := timeseries.CheckWritable(name); err != nil {
		return nil, err
	}
	doc, err := s.requireSeriesDocument(tx, id)
	if err != nil {
		return nil, err
	}
	return s.newSeriesWrite(tx, source, doc, name)
}

// newSeriesWrite starts a change to the named series of doc. If the series exists, the change uses
// the stored casing of its name.
func (s *Store) newSeriesWrite(tx *storage.WriteTx, source version.Source, doc docstore.Document, name string) (*seriesWrite, error) {
	w := &seriesWrite{store: s, tx: tx, document: doc}
	w.seriesID = seriesstore.SeriesID{Document: foldID(doc.ID), Collection: string(foldID(doc.Collection)), Name: name}
	var r seriesstore.Record
	if r, w.existed, w.err = s.series.Record(tx, w.seriesID.Document, name); w.existed {
		w.seriesID.Name = r.Name
	}
	if w.exists = w.existed; w.err == nil {
		w.update, w.err = s.prepareUpdate(tx, source, &doc)
	}
	return w, w.err
}

func (s *Store) requireSeriesDocument(tx storage.Tx, id string) (docstore.Document, error) {
	doc, ok, err := s.GetWithoutBody(tx, id)
	if err == nil && !ok {
		err = &docstore.MissingDocumentError{ID: id, Reason: "Cannot operate on time series of a missing document"}
	}
	return doc, err
}

func (w *seriesWrite) delete(r SeriesRange) {
	if w.err != nil {
		return
	}
	out, err := w.store.series.Delete(w.tx, w.seriesID, r.From, r.To)
	w.finishStep(out, err, changes.Delete, r)
}

// appendChecked appends entries from a client. For a rollup series, which holds aggregates of
// another series, it first checks that each entry has the number of values that such aggregates
// need.
func (w *seriesWrite) appendChecked(entries []timeseries.Entry) {
	if w.err == nil && timeseries.IsRollup(w.seriesID.Name) {
		w.err = timeseries.CheckRollupEntries(entries)
	}
	w.append(entries)
}

func (w *seriesWrite) append(entries []timeseries.Entry) {
	if w.err == nil && len(entries) > 0 {
		out, err := w.store.series.Append(w.tx, w.seriesID, entries)
		w.finishStep(out, err, changes.Put, entriesRange(entries))
	}
}

func (w *seriesWrite) increment(entries []timeseries.Entry) {
	if w.err == nil && len(entries) > 0 {
		out, err := w.store.series.Increment(w.tx, w.seriesID, w.store.writerName(), entries)
		w.finishStep(out, err, changes.Put, entriesRange(entries))
	}
}

// merge merges entries into an incremental series. The entries are in their stored form, with
// separate values for each replica, as a copy or a restore supplies them.
func (w *seriesWrite) merge(entries []timeseries.Entry) {
	if w.err == nil && len(entries) > 0 {
		out, err := w.store.series.Restore(w.tx, w.seriesID, entries)
		w.finishStep(out, err, changes.Put, entriesRange(entries))
	}
}

// finishStep updates w with the result of one step. If the step changed the series, it records a
// change event of the given type for the range r.
func (w *seriesWrite) finishStep(out seriesstore.WriteResult, err error, event changes.EventType, r SeriesRange) {
	if w.err = err; err != nil || !out.Changed {
		return
	}
	w.exists = (w.exists || out.Created) && !out.Removed
	w.vector = out.Vector
	out.Name = w.seriesID.Name
	w.store.RecordChange(seriesEvent(&w.document, out, event, r))
	w.store.MarkCollectionTouched(w.document.Collection)
}

// seriesEvent returns the change event for a write to the range r. An unbounded end of r becomes
// the zero time.
func seriesEvent(doc *docstore.Document, out seriesstore.WriteResult, event changes.EventType, r SeriesRange) changes.TimeSeries {
	change := changes.TimeSeries{Type: event, Name: out.Name, DocumentID: doc.ID, Collection: doc.Collection, ChangeVector: out.Vector}
	if r.From != timeseries.InstantMin {
		change.From = r.From.Time()
	}
	if r.To != timeseries.InstantMax {
		change.To = r.To.Time()
	}
	return change
}

// finish updates the document's list of time series if the series was created or removed.
func (w *seriesWrite) finish() (SeriesResult, error) {
	out := SeriesResult{ChangeVector: w.vector}
	if w.err != nil || w.existed == w.exists {
		return out, w.err
	}
	edit, err := w.store.seriesEdit(w.tx, w.document.ID, w.seriesID.Name, w.existed)
	if err != nil {
		return out, err
	}
	out.Previous = w.document.ChangeVector
	out.DocumentChangeVector, err = w.store.updateList(w.tx, w.document.ID, w.update, seriesList, edit)
	return out, err
}

// seriesNames returns the names of a document's time series as a JSON array, or nil if it has none.
func (s *Store) seriesNames(tx storage.Tx, key []byte) ([]byte, error) {
	var list []byte
	for r, err := range s.series.Records(tx, key) {
		if err != nil {
			return nil, err
		}
		list = append(list, ',')
		list = jsondoc.AppendString(list, r.Name)
	}
	if list == nil {
		return nil, nil
	}
	list[0] = '['
	return append(list, ']'), nil
}

// entriesRange returns the smallest range that covers entries, which need not be sorted.
func entriesRange(entries []timeseries.Entry) SeriesRange {
	r := SeriesRange{From: entries[0].At, To: entries[0].At}
	for _, e := range entries {
		r.From, r.To = min(r.From, e.At), max(r.To, e.At)
	}
	return r
}
