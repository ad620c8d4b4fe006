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

// TimeSeries are entries of one name that belong to a document, one for each instant, kept to the millisecond.
type TimeSeries struct {
	session  *Session
	id, name string
}

// TimeSeries speaks of a time series of a document. It sends nothing. A name that begins with INC: is that of an incremental series, see
// TimeSeries.Increment.
func (s *Session) TimeSeries(id, name string) TimeSeries { return TimeSeries{s, id, name} }

// Entry is what a time series has for one instant.
type Entry struct {
	At     time.Time
	Values []float64 // 1 to 32
	Tag    string    // what it is about or comes from, often the id of a document; may be empty
}

// seriesCommand changes one series; deletes happen first.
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

// seriesEntry is an Entry on the wire.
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

// seriesValue is a number that may be one that JSON cannot write.
type seriesValue float64

var nonFinite = map[string]float64{`"NaN"`: math.NaN(), `"Infinity"`: math.Inf(1), `"-Infinity"`: math.Inf(-1)}

// MarshalJSON implements json.Marshaler.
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

// UnmarshalJSON implements json.Unmarshaler.
func (v *seriesValue) UnmarshalJSON(text []byte) error {
	if f, ok := nonFinite[string(text)]; ok {
		*v = seriesValue(f)
		return nil
	}
	return json.Unmarshal(text, (*float64)(v))
}

// Append notes that values shall be added for an instant, in place of what is there for it.
func (ts TimeSeries) Append(at time.Time, values ...float64) error {
	return ts.AppendEntries(Entry{At: at, Values: values})
}

// AppendEntries is Append for any number of entries, which may have tags.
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

// Increment notes that values shall be added to those of an instant. It is for incremental series, to which many may write at a time.
func (ts TimeSeries) Increment(at time.Time, by ...float64) error {
	c, err := ts.command(false)
	if err != nil {
		return err
	}
	c.TimeSeries.Increments = append(c.TimeSeries.Increments, wireEntry(Entry{At: at, Values: by}))
	return nil
}

// Delete notes that the entries from one instant to another shall go, both included; a zero time is an open end.
func (ts TimeSeries) Delete(from, to time.Time) error {
	c, err := ts.command(true)
	if err != nil {
		return err
	}
	c.TimeSeries.Deletes = append(c.TimeSeries.Deletes, seriesRange{bound(from), bound(to)})
	return nil
}

// bound is the end of a range; nil for an open one.
func bound(t time.Time) *time.Time {
	if t.IsZero() {
		return nil
	}
	t = t.UTC()
	return &t
}

// command is the one to add to. Within a command deletes come first, so one behind appends needs a command of its own.
func (ts TimeSeries) command(forDelete bool) (*seriesCommand, error) {
	last := lastAct[seriesCommand](ts.session, ts.id)
	if last != nil && last.TimeSeries.Name == ts.name && (!forDelete || len(last.TimeSeries.Appends)+len(last.TimeSeries.Increments) == 0) {
		return last, nil
	}
	c := &seriesCommand{Type: "TimeSeries", ID: ts.id}
	c.TimeSeries.Name = ts.name
	return c, ts.session.actLater(&act{id: ts.id, body: c})
}

// Range yields the entries from one instant to another, both included, in their order; a zero time is an open end. They are decoded while they come with
// one request, of one state. A series that is not there has none.
func (ts TimeSeries) Range(ctx context.Context, from, to time.Time) iter.Seq2[Entry, error] {
	return func(yield func(Entry, error) bool) {
		q := url.Values{"docId": {ts.id}, "name": {ts.name}}
		for name, at := range map[string]time.Time{"from": from, "to": to} {
			if !at.IsZero() {
				q.Set(name, at.UTC().Format(dateFormat))
			}
		}
		a, err := ts.session.ask(ctx, &call{method: http.MethodGet, path: "/timeseries", query: q, effect: reads, stream: true})
		if err == nil && !a.found() {
			if err = whyMissing(a); err == nil {
				return
			}
		}
		if err != nil {
			yield(Entry{}, err)
			return
		}
		defer func() { _ = a.stream.Close() }()
		for w, err := range streamed(a, "Entries", parseEntry) {
			if !yield(w, err) || err != nil {
				return
			}
		}
	}
}

// dateFormat is how dates stand in URLs.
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

// Point is an Entry whose values have names: the fields of T, a struct of float64 fields, in their order.
type Point[T any] struct {
	At    time.Time
	Value T
	Tag   string
}

// PointOf gives the values of an entry their names. Fields without a value stay 0, values without a field are left out.
func PointOf[T any](e Entry) (Point[T], error) {
	p := Point[T]{At: e.At, Tag: e.Tag}
	fields, err := floatsOf(&p.Value)
	for i, f := range fields[:min(len(fields), len(e.Values))] {
		*f = e.Values[i]
	}
	return p, err
}

// Entry is p without names, as a series takes it.
func (p Point[T]) Entry() (Entry, error) {
	fields, err := floatsOf(&p.Value)
	e := Entry{At: p.At, Tag: p.Tag, Values: make([]float64, len(fields))}
	for i, f := range fields {
		e.Values[i] = *f
	}
	return e, err
}

// AppendPoints is TimeSeries.AppendEntries for values with names.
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

// Points is TimeSeries.Range for values with names.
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

// floatsOf are the fields of a struct that has nothing but float64.
func floatsOf(value any) ([]*float64, error) {
	v := reflect.ValueOf(value).Elem()
	if v.Kind() != reflect.Struct {
		return nil, &UsageError{"values of type " + v.Type().String(), "a struct of float64 fields"}
	}
	fields := make([]*float64, 0, v.NumField())
	for _, f := range v.Fields() {
		p, ok := addrOf(f).(*float64)
		if !ok {
			return nil, &UsageError{"values of type " + v.Type().String(), "all its fields are exported and float64"}
		}
		fields = append(fields, p)
	}
	return fields, nil
}

// addrOf is a pointer to a field; nil when it is not exported.
func addrOf(f reflect.Value) any {
	if !f.CanSet() {
		return nil
	}
	return f.Addr().Interface()
}
