package salvage

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/documents/dump/item"
	"github.com/rookerydb/rookery/internal/documents/seriesstore/seriesrow"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage/table/row"
)

// seriesWriter writes the entries of one time series. It receives the segments in the order of
// their start times.
//
// The segments of an intact series never overlap. If they do, the newest version of some page is
// lost, and the segment that was written later wins for the overlapping time.
type seriesWriter struct {
	refKind uint64 // rowRef.kind of the series' segments
	kind    timeseries.Kind
	listed  bool // the document lists the series
	item    item.Series
	out     *output
	// segments with the same start time; an incremental series can have several, whose keys differ
	// in the tag
	pending []segment
	current *segment // held back until the start of the next segment is known
	// written is true once an item of the series has been written to out.
	written bool
}

// segment is a decoded segment row that owns its memory.
type segment struct {
	name string // lowercase name of the series
	key  timeseries.Key
	etag int64
	timeseries.Segment
}

func decodeSegment(r *row.Row, etag int64) (s segment, err error) {
	_, s.name, _ = seriesrow.SplitSeriesKey(r.Field(seriesrow.FieldSeriesKey))
	s.etag = etag
	if s.key, err = timeseries.DecodeKey(r.Field(seriesrow.FieldKey)); err == nil {
		s.Segment, err = timeseries.Open(slices.Clone(r.Field(seriesrow.FieldData)))
	}
	if err == nil {
		err = s.Check()
	}
	if err != nil {
		return s, fmt.Errorf("a segment of its time series %q: %w", s.name, err)
	}
	return s, nil
}

func (o *owner) openSeries(refKind uint64, name string) *seriesWriter {
	w := &seriesWriter{refKind: refKind, kind: timeseries.KindOf(name), out: o.out, item: item.Series{Owner: o.Owner, Name: name}}
	if n, ok := o.series[foldName(name)]; ok {
		w.listed, w.item.Name = n.listed, n.name
	}
	return w
}

// add adds a segment that starts at the same time as the pending ones. Of two segments with the
// same key, the newer one is kept.
func (w *seriesWriter) add(s segment) {
	i := slices.IndexFunc(w.pending, func(o segment) bool { return o.key == s.key })
	switch {
	case i < 0:
		w.pending = append(w.pending, s)
	case w.pending[i].etag < s.etag:
		w.pending[i] = s
	}
}

// resolvePending processes the pending segments in key order. For each, it writes the current
// segment up to that segment's start, and makes that segment the current one. A pending segment is
// dropped instead if it overlaps the current one and is older.
//
// A segment that starts at the very time at which the current one ends overlaps it only in a plain
// series. An incremental series can have several entries with one time, which differ in the tag.
func (w *seriesWriter) resolvePending() error {
	slices.SortFunc(w.pending, func(a, b segment) int { return strings.Compare(a.key.Tag, b.key.Tag) })
	for i := range w.pending {
		next := w.pending[i]
		if current := w.current; current != nil {
			overlaps := next.key.At < current.End() || w.kind == timeseries.Plain && next.key.At == current.End()
			if overlaps && next.etag < current.etag {
				continue
			}
			if err := w.write(current, &next.key); err != nil {
				return err
			}
		}
		w.current = &next
	}
	w.pending = w.pending[:0]
	return nil
}

// finish writes all remaining entries.
func (w *seriesWriter) finish() error {
	if err := w.resolvePending(); err != nil {
		return err
	}
	if w.current != nil {
		if err := w.write(w.current, nil); err != nil {
			return err
		}
	}
	if w.item.Len() == 0 {
		return nil
	}
	return w.flush()
}

// write writes the entries of segment s whose keys are less than endKey, or all its entries if
// endKey is nil. It skips dead entries, which mark deletions.
func (w *seriesWriter) write(s *segment, endKey *timeseries.Key) error {
	c := s.Cursor()
	for c.Next() {
		e := c.Entry()
		key := timeseries.Key{At: e.At}
		if w.kind == timeseries.Incremental {
			key.Tag = e.Tag
		}
		if endKey != nil && key.Compare(*endKey) >= 0 {
			break
		}
		if e.Dead {
			continue
		}
		if w.item.Full(e.At) {
			if err := w.flush(); err != nil {
				return err
			}
		}
		w.item.Add(&e)
	}
	return c.Err()
}

func (w *seriesWriter) flush() error {
	w.written = true
	return w.out.add(dump.TimeSeries, w.item.Append)
}
