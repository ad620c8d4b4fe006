package client

import (
	"context"
	"encoding/json"
	"iter"
	"math"
	"net/http"
	"net/url"
	"reflect"
	"time"
)

// TimeSeries provides access to one named time series of a document. A series has at most one entry
// for each timestamp, and timestamps have millisecond precision.
//
// Methods that modify the series only queue the change; [Session.SaveChanges] sends it.
type TimeSeries struct {
	session  *Session
	id, name string
}

// TimeSeries returns a handle for the named time series of the document with the given ID. It does
// not contact the server. A name that starts with "INC:" denotes an incremental series; see
// [TimeSeries.Increment].
func (s *Session) TimeSeries(id, name string) TimeSeries { return TimeSeries{s, id, name} }

// An Entry holds the values of a time series at one timestamp.
type Entry struct {
	At     time.Time
	Values []float64 // 1 to 32 values
	Tag    string    // optional subject or source of the values, often a document ID
}

// seriesCommand is a batch command that changes one series. The server applies its deletes first.
type seriesCommand struct {
	Type       string
	ID         string `json:"Id"`
	TimeSeries struct {
		Name       string
		Deletes    []seriesRange `json:",omitempty"`
		Appends    []seriesEntry `json:",omitempty"`
		Increments []seriesEntry `json:",omitempty"`
	}
}

type seriesRange struct{ From, To *time.Time }

// seriesEntry is the wire format of an Entry.
type seriesEntry struct {
	Timestamp time.Time
	Values    []seriesValue
	Tag       *string
}

func wireEntry(e Entry) seriesEntry {
	w := seriesEntry{Timestamp: e.At.UTC(), Values: make([]seriesValue, len(e.Values))}
	for i, v := range e.Values {
		w.Values[i] = seriesValue(v)
	}
	if e.Tag != "" {
		w.Tag = &e.Tag
	}
	return w
}

// seriesValue is a float64 whose JSON encoding supports NaN and the infinities, as strings.
type seriesValue float64

var nonFinite = map[string]float64{`"NaN"`: math.NaN(), `"Infinity"`: math.Inf(1), `"-Infinity"`: math.Inf(-1)}

// MarshalJSON encodes v as a number, or as a string if v is not finite.
func (v seriesValue) MarshalJSON() ([]byte, error) {
	f := float64(v)
	switch {
	case math.IsNaN(f):
		return []byte(`"NaN"`), nil
	case math.IsInf(f, 1):
		return []byte(`"Infinity"`), nil
	case math.IsInf(f, -1):
		return []byte(`"-Infinity"`), nil
	}
	return json.Marshal(f)
}

// UnmarshalJSON decodes a number, or the string for a value that is not finite.
func (v *seriesValue) UnmarshalJSON(text []byte) error {
	if f, ok := nonFinite[string(text)]; ok {
		*v = seriesValue(f)
		return nil
	}
	return json.Unmarshal(text, (*float64)(v))
}

// Append queues a command that adds an entry at the given time, replacing any existing entry with
// that timestamp.
func (ts TimeSeries) Append(at time.Time, values ...float64) error {
	return ts.AppendEntries(Entry{At: at, Values: values})
}

// AppendEntries is like [TimeSeries.Append] but adds any number of entries, which may have tags.
func (ts TimeSeries) AppendEntries(entries ...Entry) error {
	c, err := ts.command(false)
	if err != nil {
		return err
	}
	for _, e := range entries {
		c.TimeSeries.Appends = append(c.TimeSeries.Appends, wireEntry(e))
	}
	return nil
}

// Increment queues a command that adds deltas to the values at the given time. It requires an
// incremental series (one whose name starts with "INC:"), which many clients can write to
// concurrently.
func (ts TimeSeries) Increment(at time.Time, deltas ...float64) error {
	c, err := ts.command(false)
	if err != nil {
		return err
	}
	c.TimeSeries.Increments = append(c.TimeSeries.Increments, wireEntry(Entry{At: at, Values: deltas}))
	return nil
}

// Delete queues the deletion of the entries between from and to, inclusive. A zero time leaves that
// end of the range unbounded.
func (ts TimeSeries) Delete(from, to time.Time) error {
	c, err := ts.command(true)
	if err != nil {
		return err
	}
	c.TimeSeries.Deletes = append(c.TimeSeries.Deletes, seriesRange{rangeBound(from), rangeBound(to)})
	return nil
}

// rangeBound returns the wire form of one end of a range, which is nil if that end is unbounded.
func rangeBound(t time.Time) *time.Time {
	if t.IsZero() {
		return nil
	}
	t = t.UTC()
	return &t
}

// command returns the deferred command to which an operation should be added, queuing a new one if
// necessary. The server applies the deletes of a command first, so a delete that follows an append
// or increment needs a new command.
func (ts TimeSeries) command(forDelete bool) (*seriesCommand, error) {
	last := lastDeferred[seriesCommand](ts.session, ts.id)
	if last != nil && last.TimeSeries.Name == ts.name && (!forDelete || len(last.TimeSeries.Appends)+len(last.TimeSeries.Increments) == 0) {
		return last, nil
	}
	c := &seriesCommand{Type: "TimeSeries", ID: ts.id}
	c.TimeSeries.Name = ts.name
	return c, ts.session.deferCommand(&deferredCommand{id: ts.id, body: c})
}

// Range returns an iterator over the entries between from and to, inclusive, in chronological
// order. A zero time leaves that end of the range unbounded. A series that does not exist has no
// entries.
//
// The entries come from one snapshot, and are streamed in one request and decoded as they arrive.
func (ts TimeSeries) Range(ctx context.Context, from, to time.Time) iter.Seq2[Entry, error] {
	return func(yield func(Entry, error) bool) {
		q := url.Values{"docId": {ts.id}, "name": {ts.name}}
		for name, at := range map[string]time.Time{"from": from, "to": to} {
			if !at.IsZero() {
				q.Set(name, at.UTC().Format(dateFormat))
			}
		}
		resp, err := ts.session.readExtension(ctx, &call{
			method: http.MethodGet, path: "/timeseries", query: q, effect: readOnly, stream: true,
		})
		if err == nil && !resp.found() {
			if err = closeNotFound(resp); err == nil {
				return
			}
		}
		if err != nil {
			yield(Entry{}, err)
			return
		}
		defer func() { _ = resp.stream.Close() }()
		for entry, err := range streamArray(resp, "Entries", parseEntry) {
			if !yield(entry, err) || err != nil {
				return
			}
		}
	}
}

// dateFormat is the format of timestamps in URLs.
const dateFormat = "2006-01-02T15:04:05.0000000Z"

func parseEntry(text json.RawMessage) (Entry, error) {
	var w seriesEntry
	if err := json.Unmarshal(text, &w); err != nil {
		return Entry{}, err
	}
	return w.entry(), nil
}

func (w seriesEntry) entry() Entry {
	e := Entry{At: w.Timestamp, Values: make([]float64, len(w.Values))}
	for i, v := range w.Values {
		e.Values[i] = float64(v)
	}
	if w.Tag != nil {
		e.Tag = *w.Tag
	}
	return e
}

// A Point is an [Entry] with named values. T must be a struct whose fields are all exported and of
// type float64. The fields correspond to the values of the entry, in order.
type Point[T any] struct {
	At    time.Time
	Value T
	Tag   string
}

// PointOf converts an entry to a [Point]. Fields for which the entry has no value are zero, and
// extra values are ignored.
func PointOf[T any](e Entry) (Point[T], error) {
	p := Point[T]{At: e.At, Tag: e.Tag}
	fields, err := floatFields(&p.Value)
	for i, f := range fields[:min(len(fields), len(e.Values))] {
		*f = e.Values[i]
	}
	return p, err
}

// Entry converts p to an [Entry].
func (p Point[T]) Entry() (Entry, error) {
	fields, err := floatFields(&p.Value)
	e := Entry{At: p.At, Tag: p.Tag, Values: make([]float64, len(fields))}
	for i, f := range fields {
		e.Values[i] = *f
	}
	return e, err
}

// AppendPoints is like [TimeSeries.AppendEntries] but takes points.
func AppendPoints[T any](ts TimeSeries, points ...Point[T]) error {
	entries := make([]Entry, len(points))
	for i, p := range points {
		var err error
		if entries[i], err = p.Entry(); err != nil {
			return err
		}
	}
	return ts.AppendEntries(entries...)
}

// Points is like [TimeSeries.Range] but yields points.
func Points[T any](ctx context.Context, ts TimeSeries, from, to time.Time) iter.Seq2[Point[T], error] {
	return func(yield func(Point[T], error) bool) {
		for e, err := range ts.Range(ctx, from, to) {
			var p Point[T]
			if err == nil {
				p, err = PointOf[T](e)
			}
			if !yield(p, err) || err != nil {
				return
			}
		}
	}
}

// floatFields returns pointers to the fields of the struct that value points to. All fields must be
// exported and of type float64.
func floatFields(value any) ([]*float64, error) {
	v := reflect.ValueOf(value).Elem()
	if v.Kind() != reflect.Struct {
		return nil, &UsageError{"values of type " + v.Type().String(), "use a struct of float64 fields"}
	}
	fields := make([]*float64, 0, v.NumField())
	for _, f := range v.Fields() {
		p, ok := fieldPointer(f).(*float64)
		if !ok {
			return nil, &UsageError{"values of type " + v.Type().String(), "all its fields must be exported and of type float64"}
		}
		fields = append(fields, p)
	}
	return fields, nil
}

// fieldPointer returns a pointer to the field f, or nil if f is not exported.
func fieldPointer(f reflect.Value) any {
	if !f.CanSet() {
		return nil
	}
	return f.Addr().Interface()
}
