package transform

import (
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// entryBytes is the approximate JSON size of a time series entry or a counter.
const entryBytes = 64

// addExtensions adds attachments, counters and time series to the output row that keeps the
// document's ID: all of them if there is no script, and otherwise only the counters and time series
// that a behavior function selects. A revision gets no counters or time series. addExtensions then
// adds the size of the extensions of all output rows to r.out.Bytes.
func (r *run) addExtensions() (err error) {
	if row := r.sourceIDRow(); row != nil && r.feedRow.Extensions.Flags() != 0 {
		if r.transformer.program == nil {
			row.Attachments, err = r.attachments()
		}
		if err == nil && !r.transformer.transform.Revisions {
			err = r.addCounters(row)
		}
		if err == nil && !r.transformer.transform.Revisions {
			err = r.addSeries(row)
		}
	}
	for i := range r.outputRows {
		for _, a := range r.outputRows[i].Attachments {
			r.out.Bytes += int(a.Size)
		}
		r.addExtensionBytes(r.outputRows[i].Counters, r.outputRows[i].Series)
	}
	return err
}

func (r *run) addExtensionBytes(counters []load.Counter, series []load.Series) {
	r.out.Bytes += entryBytes * len(counters)
	for i := range series {
		r.out.Bytes += entryBytes * (1 + len(series[i].Entries))
	}
}

// addCounters adds the current values of all wanted counters. This covers counter changes that were
// not sent because they came before the document, or while the script filtered the document out.
func (r *run) addCounters(row *load.Row) error {
	for c, err := range r.db.Store().Counters(r.tx, r.feedRow.ID) {
		isWanted := false
		if err == nil {
			isWanted, err = r.wantsCounter(c.Name)
		}
		if err != nil {
			return err
		}
		if isWanted {
			row.Counters = append(row.Counters, load.Counter{Name: c.Name, Value: c.Total})
		}
	}
	return nil
}

// addSeries adds the wanted series without their entries, which the feed delivers as separate
// changes. A destination that lacks a series can fetch the entries through Series.Backfill. The
// exception is a feed row that was read again, for a retry or a dry run: its series are sent whole.
func (r *run) addSeries(row *load.Row) error {
	for record, err := range r.db.Store().SeriesRecords(r.tx, r.feedRow.ID) {
		if err != nil {
			return err
		}
		wanted, ok, err := r.wantedSeriesRange(record.Name)
		if err != nil {
			return err
		}
		if !ok {
			continue
		}
		s := load.Series{Name: record.Name, Backfill: backfillFunc(r.db, r.feedRow.ID, record.Name, wanted, r.feedRow.Etag)}
		if r.feedRow.Refetched {
			s.Deleted, s.Backfill = []load.Range{wanted.toRange()}, nil
			if s.Entries, err = readEntries(r.tx, r.db.Store(), r.feedRow.ID, s.Name, wanted); err != nil {
				return err
			}
		}
		row.Series = append(row.Series, s)
	}
	return nil
}

// applyExtensionChange builds the change for counters or a time series that changed independently
// of their document. Such a change applies to the document with the same ID at the destination, so
// nothing is sent if the script never loads to the document's own collection.
//
// If the document's own feed row is still to come, the destination may lack the document, so the
// change includes it. If the script filters the document out, nothing is sent.
func (r *run) applyExtensionChange() error {
	change, feedChange := &r.out.Change, r.feedRow.ExtensionChange
	r.out.Skip = true
	if r.transformer.program != nil &&
		!slices.ContainsFunc(r.transformer.targets, func(name string) bool { return strings.EqualFold(name, r.feedRow.Collection) }) {
		return nil
	}
	for i := range feedChange.Counters {
		c := &feedChange.Counters[i]
		if isWanted, err := r.wantsCounter(c.Name); err != nil {
			return err
		} else if isWanted {
			change.Counters = append(change.Counters, load.Counter{Name: c.Name, Value: c.Total, Deleted: !c.Parts.Live()})
		}
	}
	if feedChange.Series != "" {
		if err := r.addChangedSeries(); err != nil {
			return err
		}
	}
	if len(change.Counters)+len(change.Series) == 0 {
		return nil
	}
	if feedChange.BeforeDocument {
		err := r.buildRows()
		row := r.sourceIDRow()
		if err != nil || row == nil {
			return err
		}
		change.Rows = []load.Row{{Target: row.Target, Body: row.Body}}
	}
	r.out.Skip = false
	r.addExtensionBytes(change.Counters, change.Series)
	return nil
}

// addChangedSeries adds to the change the current entries of the changed time series, in the wanted
// part of the changed range. If entries may have been deleted, the destination is to clear that
// part first. The feed has the name of the series in lower case, so the original spelling is looked
// up.
func (r *run) addChangedSeries() error {
	feedChange, store := r.feedRow.ExtensionChange, r.db.Store()
	s := load.Series{Name: feedChange.Series}
	if _, storedName, ok, err := store.StoredSeries(r.tx, r.feedRow.ID, s.Name); err != nil {
		return err
	} else if ok {
		s.Name = storedName
	}
	wanted, ok, err := r.wantedSeriesRange(s.Name)
	changed := timeRange{max(wanted.from, feedChange.From), min(wanted.to, feedChange.To)}
	if err != nil || !ok || changed.from > changed.to {
		return err
	}
	if feedChange.MayHaveDeletes {
		s.Deleted = []load.Range{changed.toRange()}
	}
	s.Entries, err = readEntries(r.tx, store, r.feedRow.ID, s.Name, changed)
	s.Backfill = backfillFunc(r.db, r.feedRow.ID, s.Name, wanted, r.feedRow.Etag)
	r.out.Change.Series = []load.Series{s}
	return err
}

// backfillFunc returns the load.Series.Backfill function for a row with the given etag. The
// function returns no entries unless part of the series was written before etag, because later
// writes still arrive as changes.
func backfillFunc(db *database.DB, id, name string, wanted timeRange, etag int64) func() ([]load.Entry, error) {
	return func() (entries []load.Entry, err error) {
		err = db.View(func(tx *storage.ReadTx) error {
			hasEarlierWrites, err := db.Store().SeriesWrittenBefore(tx, id, name, etag)
			if hasEarlierWrites {
				entries, err = readEntries(tx, db.Store(), id, name, wanted)
			}
			return err
		})
		return entries, err
	}
}

func (r timeRange) toRange() load.Range { return load.Range{From: r.from.Time(), To: r.to.Time()} }

// counter returns the document's counter with the given name, or nil if there is none. For a
// revision it returns the value stored in the revision, whose metadata has an object of values
// instead of an array of names.
func (r *run) counter(name string) (*load.Counter, error) {
	if stored := r.feedRow.Extensions.Counters; len(stored) == 0 {
		return nil, nil
	} else if stored[0] == '{' {
		values, err := jsondoc.Parse(stored)
		for counterName, v := range values.Root().Fields() {
			if total, _ := v.Int64(); strings.EqualFold(counterName, name) {
				return &load.Counter{Name: counterName, Value: total}, nil
			}
		}
		return nil, err
	}
	c, ok, err := r.db.Store().Counter(r.tx, r.feedRow.ID, name)
	if err != nil || !ok {
		return nil, err
	}
	return &load.Counter{Name: c.Name, Value: c.Total}, nil
}

// series returns the entries of the named time series within the given bounds, or nil if there is
// no such series.
func (r *run) series(name string, bounds timeRange) (*load.Series, error) {
	_, record, ok, err := r.db.Store().Series(r.tx, r.feedRow.ID, name)
	if err != nil || !ok {
		return nil, err
	}
	s := &load.Series{Name: record.Name}
	s.Entries, err = readEntries(r.tx, r.db.Store(), r.feedRow.ID, name, bounds)
	if r.loadedEntries += len(s.Entries); err == nil && r.loadedEntries > entriesMax {
		return nil, errorf("a script can load at most %d entries of time series for a document", entriesMax)
	}
	return s, err
}

// readEntries reads the entries of a series within bounds. For an incremental series it returns one
// entry for each timestamp, with the sum of its increments. It fails if there are more than
// entriesMax entries.
func readEntries(tx storage.Tx, store *bundle.Store, id, name string, bounds timeRange) (entries []load.Entry, err error) {
	view, _, ok, err := store.StoredSeries(tx, id, name)
	if err != nil || !ok || bounds.from > bounds.to {
		return nil, err
	}
	add := func(e timeseries.Entry, readErr error) bool {
		if err = readErr; err == nil && len(entries) == entriesMax {
			err = errorf("the time series %q has more than %d entries to send at once: choose a range of time", name, entriesMax)
		}
		entries = append(entries, load.Entry{At: e.At.Time(), Tag: e.Tag, Values: slices.Clone(e.Values)})
		return err == nil
	}
	if timeseries.KindOf(name) == timeseries.Plain {
		view.Range(bounds.from, bounds.to)(add)
	} else {
		view.Sums(bounds.from, bounds.to)(func(s timeseries.Sum, err error) bool { return add(timeseries.Entry{At: s.At, Values: s.Values}, err) })
	}
	return entries, err
}

// appendEntries appends a JSON array of entries, in the format that clients use.
func appendEntries(dst []byte, entries []load.Entry) []byte {
	dst = append(dst, '[')
	for i, e := range entries {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = jsondoc.AppendString(append(dst, `{"Timestamp":`...), timeseries.InstantOf(e.At).String())
		if dst = append(dst, `,"Tag":`...); e.Tag == "" {
			dst = append(dst, "null"...)
		} else {
			dst = jsondoc.AppendString(dst, e.Tag)
		}
		dst = append(bundle.AppendSeriesValues(append(dst, `,"Values":`...), e.Values), '}')
	}
	return append(dst, ']')
}
