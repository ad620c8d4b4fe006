package bundle

import (
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/changes"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/seriesstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
)

// SeriesRange is the time from one entry to another, both included.
type SeriesRange struct{ From, To timeseries.Instant }

// SeriesChange is what is to be done with one time series of a document: first the deletes, then the appends or increments.
type SeriesChange struct {
	ID         string // of the document
	Name       string
	Deletes    []SeriesRange
	Appends    []timeseries.Entry
	Increments []timeseries.Entry // of an incremental series
}

// SeriesChanged is what became of it.
type SeriesChanged struct {
	ChangeVector         string // of the newest segment that was written; empty when nothing was
	DocumentChangeVector string // the document changes when a series comes or goes; empty when it did not
	Previous             string // what that was before this change; likewise
}

// ChangeSeries changes a time series. The document is written only when the series comes or goes.
//
// Errors are *docstore.MissingDocumentError, and *timeseries.InvalidError and *timeseries.LimitError for a name or entry that cannot be stored.
// After any of the last two, drop tx: deletes may have been done.
func (s *Store) ChangeSeries(tx *storage.WriteTx, in SeriesChange) (SeriesChanged, error) {
	w, err := s.startSeries(tx, in.ID, in.Name)
	if err != nil {
		return SeriesChanged{}, err
	}
	for _, r := range in.Deletes {
		w.delete(r)
	}
	w.appendGiven(in.Appends)
	w.increment(in.Increments)
	return w.done()
}

// SeriesCopy says which entries of a series are to be merged into another one.
type SeriesCopy struct {
	ID, Name             string
	TargetID, TargetName string
	Range                SeriesRange
}

// CopySeries writes the entries of one series into another of the same kind, over what is there. Errors are those of ChangeSeries; a missing
// source has no entries.
func (s *Store) CopySeries(tx *storage.WriteTx, in SeriesCopy) (SeriesChanged, error) {
	if _, err := s.documentOfSeries(tx, in.ID); err != nil {
		return SeriesChanged{}, err
	}
	w, err := s.startSeries(tx, in.TargetID, in.TargetName)
	if err != nil {
		return SeriesChanged{}, err
	}
	kind := timeseries.KindOf(in.Name)
	if kind != timeseries.KindOf(in.TargetName) {
		return SeriesChanged{}, &timeseries.InvalidError{Reason: "a time series and an incremental one cannot be copied into each other"}
	}
	from, source := in.Range.From, s.series.View(tx, foldedID(in.ID), in.Name)
	for more := true; more && w.err == nil; {
		var part []timeseries.Entry
		if part, more, w.err = copyPart(source, &from, in.Range.To); w.err != nil {
			break
		}
		if kind == timeseries.Plain {
			w.appendGiven(part)
		} else {
			w.merge(part)
		}
	}
	return w.done()
}

// copyPart returns the next entries to copy: a bounded number, but all of one time. It moves from behind them.
func copyPart(source timeseries.View, from *timeseries.Instant, to timeseries.Instant) (part []timeseries.Entry, more bool, err error) {
	for e, err := range source.Range(*from, to) {
		if err != nil {
			return nil, false, err
		}
		if len(part) >= copyEntriesMax && part[len(part)-1].At != e.At {
			*from = e.At
			return part, true, nil
		}
		part = append(part, e.Clone())
	}
	return part, false, nil
}

// seriesWrite is a change of one series on its way. Steps do nothing after the first error.
type seriesWrite struct {
	store    *Store
	tx       *storage.WriteTx
	document docstore.Document
	past     *docstore.Extensions // see ExtendFrom
	at       seriesstore.Place
	was      bool // the series was there
	is       bool
	vector   string
	err      error
}

// startSeries looks for the document, and checks the name.
func (s *Store) startSeries(tx *storage.WriteTx, id, name string) (*seriesWrite, error) {
	if err := timeseries.CheckWritable(name); err != nil {
		return nil, err
	}
	doc, err := s.documentOfSeries(tx, id)
	if err != nil {
		return nil, err
	}
	return s.continueSeries(tx, doc, name)
}

func (s *Store) continueSeries(tx *storage.WriteTx, doc docstore.Document, name string) (*seriesWrite, error) {
	w := &seriesWrite{store: s, tx: tx, document: doc}
	w.at = seriesstore.Place{Document: foldedID(doc.ID), Collection: string(foldedID(doc.Collection)), Name: name}
	var r seriesstore.Record
	if r, w.was, w.err = s.series.Record(tx, w.at.Document, name); w.was {
		w.at.Name = r.Name
	}
	if w.is = w.was; w.err == nil {
		w.past, w.err = s.past(tx, &doc)
	}
	return w, w.err
}

func (s *Store) documentOfSeries(tx storage.Tx, id string) (docstore.Document, error) {
	doc, ok, err := s.Get(tx, id)
	if err == nil && !ok {
		err = &docstore.MissingDocumentError{ID: id, Why: "Cannot operate on time series of a missing document"}
	}
	return doc, err
}

func (w *seriesWrite) delete(r SeriesRange) {
	if w.err != nil {
		return
	}
	out, err := w.store.series.Delete(w.tx, w.at, r.From, r.To)
	w.take(out, err, changes.Delete, r)
}

// appendGiven appends what comes from a client, which may be of another form than the series.
func (w *seriesWrite) appendGiven(entries []timeseries.Entry) {
	if w.err == nil && timeseries.IsRollup(w.at.Name) {
		w.err = timeseries.CheckRolledUp(entries)
	}
	w.append(entries)
}

func (w *seriesWrite) append(entries []timeseries.Entry) {
	if w.err == nil && len(entries) > 0 {
		out, err := w.store.series.Append(w.tx, w.at, entries)
		w.take(out, err, changes.Put, extent(entries))
	}
}

func (w *seriesWrite) increment(entries []timeseries.Entry) {
	if w.err == nil && len(entries) > 0 {
		out, err := w.store.series.Increment(w.tx, w.at, w.store.writerName(), entries)
		w.take(out, err, changes.Put, extent(entries))
	}
}

func (w *seriesWrite) merge(entries []timeseries.Entry) {
	if w.err == nil && len(entries) > 0 {
		out, err := w.store.series.Restore(w.tx, w.at, entries)
		w.take(out, err, changes.Put, extent(entries))
	}
}

// take notes what a step did.
func (w *seriesWrite) take(out seriesstore.Outcome, err error, act changes.Act, r SeriesRange) {
	if w.err = err; err != nil || !out.Changed {
		return
	}
	w.is = (w.is || out.Came) && !out.Went
	w.vector = out.Vector
	out.Name = w.at.Name
	w.store.Note(noteOfSeries(&w.document, out, act, r))
	w.store.NoteTouched(w.document.Collection)
}

func noteOfSeries(doc *docstore.Document, out seriesstore.Outcome, act changes.Act, r SeriesRange) changes.TimeSeries {
	change := changes.TimeSeries{Act: act, Name: out.Name, DocumentID: doc.ID, Collection: doc.Collection, ChangeVector: out.Vector}
	if r.From != timeseries.InstantMin {
		change.From = r.From.Time()
	}
	if r.To != timeseries.InstantMax {
		change.To = r.To.Time()
	}
	return change
}

// done tells the document, if its list of series has changed.
func (w *seriesWrite) done() (SeriesChanged, error) {
	out := SeriesChanged{ChangeVector: w.vector}
	if w.err != nil || w.was == w.is {
		return out, w.err
	}
	names, err := w.store.seriesNames(w.tx, w.at.Document)
	if err != nil {
		return out, err
	}
	doc, err := w.store.ExtendFrom(w.tx, w.document.ID, w.past, func(e *docstore.Extensions) { e.TimeSeries = names })
	out.DocumentChangeVector, out.Previous = doc.ChangeVector, w.document.ChangeVector
	return out, err
}

// seriesNames returns the names of a document's series as a JSON array; nil for none.
func (s *Store) seriesNames(tx storage.Tx, document []byte) ([]byte, error) {
	var list []byte
	for r, err := range s.series.Records(tx, document) {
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

// extent returns the time from the first to the last of entries, in any order.
func extent(entries []timeseries.Entry) SeriesRange {
	r := SeriesRange{From: entries[0].At, To: entries[0].At}
	for _, e := range entries {
		r.From, r.To = min(r.From, e.At), max(r.To, e.At)
	}
	return r
}
