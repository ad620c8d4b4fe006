package patch

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/storage"
)

const (
	// seriesEntriesMax is the maximum number of entries that one call returns to a script. That is
	// about 1 MiB of script values, and takes about 1 ms to validate in the writer.
	seriesEntriesMax = 10_000
	seriesEntryBytes = 24 // approximate size of an entry, for Write.sizeBytes
)

// series dispatches calls of the form timeseries(document, name).method(…). c.args holds the
// document's ID and the name of the series, followed by the arguments of the method.
func (h *host) series(c call) (script.Value, error) {
	id, err := c.stringArg(0, "the document")
	if err != nil {
		return script.Value{}, err
	}
	name, err := c.stringArg(1, "the name of the series")
	if err != nil {
		return script.Value{}, err
	}
	change := bundle.SeriesChange{ID: id, Name: name}
	methodCall := call{c.name, c.args[2:]}
	switch c.name {
	case "timeseries.get", "timeseries.getStats":
		return h.readSeries(methodCall, id, name)
	case "timeseries.append":
		change.Appends, err = methodCall.entryArgs(h.now)
	case "timeseries.increment":
		change.Increments, err = methodCall.entryArgs(h.now)
	case "timeseries.delete":
		var r bundle.SeriesRange
		r.From, r.To, err = methodCall.rangeArgs()
		change.Deletes = []bundle.SeriesRange{r}
	default:
		return script.Value{}, &script.UnavailableFunctionError{Name: c.name}
	}
	if err != nil {
		return script.Value{}, err
	}
	h.plan.add(Write{ID: id, Series: &change})
	return script.Value{}, nil
}

// entryArgs parses the arguments of an entry: a timestamp, one value or an array of values, and an
// optional tag. A single argument is the value. The timestamp defaults to now if it is omitted or
// null.
func (c call) entryArgs(now time.Time) ([]timeseries.Entry, error) {
	entry, valueIndex := timeseries.Entry{At: timeseries.InstantOf(now)}, 0
	if len(c.args) > 1 {
		var err error
		if entry.At, err = c.instantArg(0, entry.At); err != nil {
			return nil, err
		}
		valueIndex = 1
	}
	if valueIndex >= len(c.args) || c.args[valueIndex].Doc == nil {
		return nil, &ArgumentError{c.name, "a value is missing"}
	}
	values := c.args[valueIndex].Doc.Root()
	if f, ok := values.Float64(); ok {
		entry.Values = []float64{f}
	}
	for item := range values.Items() {
		f, ok := item.Float64()
		if !ok {
			return nil, &ArgumentError{c.name, "values must be numbers"}
		}
		entry.Values = append(entry.Values, f)
	}
	if len(entry.Values) == 0 {
		return nil, &ArgumentError{c.name, "values must be a number or an array of numbers"}
	}
	if valueIndex+1 < len(c.args) && c.args[valueIndex+1].Doc != nil && !c.args[valueIndex+1].Doc.Root().IsNull() {
		var err error
		if entry.Tag, err = c.stringArg(valueIndex+1, "the tag"); err != nil {
			return nil, err
		}
	}
	return []timeseries.Entry{entry}, nil
}

// rangeArgs parses the two optional arguments that give the start and the end of a time range. A
// bound that is missing or null leaves that end of the range open.
func (c call) rangeArgs() (from, to timeseries.Instant, err error) {
	if from, err = c.instantArg(0, timeseries.InstantMin); err == nil {
		to, err = c.instantArg(1, timeseries.InstantMax)
	}
	return from, to, err
}

// instantArg parses argument i as a date or as Unix milliseconds. It returns fallback if the
// argument is missing or null.
func (c call) instantArg(i int, fallback timeseries.Instant) (timeseries.Instant, error) {
	if i >= len(c.args) || c.args[i].Doc == nil || c.args[i].Doc.Root().IsNull() {
		return fallback, nil
	}
	v := c.args[i].Doc.Root()
	if ms, ok := v.Int64(); ok {
		return timeseries.Instant(ms), nil
	}
	at, err := timestamp.ParseDate(v.Str())
	if err != nil {
		return 0, &ArgumentError{c.name, fmt.Sprintf("%.60s is not a valid date", v.Raw())}
	}
	return timeseries.InstantOf(at), nil
}

// readSeries returns the entries or the statistics of a series. It cannot see pending changes, so
// it fails if the script has already changed the series.
func (h *host) readSeries(c call, id, name string) (script.Value, error) {
	for _, w := range h.plan.writes {
		if w.Series != nil && equalID(w.ID, id) && timeseries.FoldName(w.Series.Name) == timeseries.FoldName(name) {
			return script.Value{}, &ArgumentError{c.name, "read a series before you change it: changes are applied after the script ends"}
		}
	}
	from, to, err := c.rangeArgs()
	if err != nil {
		return script.Value{}, err
	}
	read := func(tx storage.Tx, store *bundle.Store) ([]byte, error) {
		if c.name == "timeseries.getStats" {
			return SeriesStats(tx, store, id, name)
		}
		return SeriesEntries(tx, store, id, name, from, to)
	}
	return h.readExtension(read)
}

// SeriesStats returns the result of the script function timeseries(…).getStats(), as JSON.
func SeriesStats(tx storage.Tx, store *bundle.Store, id, name string) ([]byte, error) {
	_, stats, ok, err := store.Series(tx, id, name)
	if err != nil || !ok {
		return []byte(`{"Start":null,"End":null,"Count":0}`), err
	}
	return fmt.Appendf(nil, `{"Start":%q,"End":%q,"Count":%d}`, stats.Start, stats.End, stats.Entries), nil
}

// SeriesEntries returns the result of the script function timeseries(…).get(from, to), as JSON.
// Both bounds are inclusive. It returns an *ArgumentError if the range has more than
// seriesEntriesMax entries, or a value that JSON cannot represent (NaN or an infinity).
func SeriesEntries(tx storage.Tx, store *bundle.Store, id, name string, from, to timeseries.Instant) ([]byte, error) {
	view, _, ok, err := store.Series(tx, id, name)
	if err != nil || !ok {
		return []byte(`[]`), err
	}
	type row struct {
		Timestamp string
		Value     float64
		Values    []float64
		Tag       string `json:",omitempty"`
	}
	rows := []row{}
	for e, err := range view.Range(from, to) {
		if err != nil {
			return nil, err
		}
		if len(rows) == seriesEntriesMax {
			return nil, &ArgumentError{"timeseries.get", fmt.Sprintf("more than %d entries: use a shorter time range", seriesEntriesMax)}
		}
		if len(e.Values) > 0 {
			rows = append(rows, row{Timestamp: e.At.String(), Value: e.Values[0], Values: append([]float64(nil), e.Values...), Tag: e.Tag})
		}
	}
	text, err := json.Marshal(rows)
	if _, notFinite := errors.AsType[*json.UnsupportedValueError](err); notFinite {
		return nil, &ArgumentError{"timeseries.get", fmt.Sprintf("the series contains %v, which JSON cannot represent", math.NaN())}
	}
	return text, err
}
