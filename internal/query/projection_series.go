package query

import (
	"bytes"
	"iter"
	"math"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// seriesReader reads one time series for one row.
type seriesReader struct {
	r          *Result
	plan       *seriesPlan
	tagResults map[tagResultKey]bool // cached results of conditions on tags
	groupKeys  map[string]string     // cached group keys, by tag
}

func seriesTooLongError(document, name string, limit int) error {
	return fault.Errorf(fault.TooLarge,
		"time series %q of %s has more than %d entries for one row: use a shorter range, or group by a time interval",
		name, document, limit)
}

// appendSeries appends the result of a time series query for the current row. args holds the
// arguments of a call to a "declare timeseries" function; a document is passed as its ID.
func (p *projector) appendSeries(dst []byte, s *seriesPlan, args []jsondoc.Doc) ([]byte, error) {
	id := ""
	if i := s.from.argument; i >= 0 && i < len(args) {
		id = args[i].Root().Str()
	} else if doc := p.slots.Document(s.from.slot); i < 0 && doc != nil {
		id = doc.ID
	}
	var view timeseries.View
	var from, to timeseries.Instant
	found := false
	if id != "" {
		var err error
		if view, from, to, found, err = p.openSeriesRange(id, s, args); err != nil {
			return dst, err
		}
	}
	if !found {
		return append(dst, `{"Count":0,"Results":[]}`...), nil
	}
	reader := &seriesReader{r: p.r, plan: s}
	if !s.raw && s.where == nil && s.groupBy == nil && s.utcOffset == 0 && !timeseries.IsRollup(s.name) {
		return reader.appendBuckets(dst, id, view.Aggregate(from, to, s.query))
	}
	entries := shiftTimes(reader.filterEntries(view.Range(from, to)), s.utcOffset)
	if s.raw {
		return reader.appendRaw(dst, id, entries)
	}
	return reader.appendBuckets(dst, id, timeseries.Aggregate(timeseries.Samples(entries, timeseries.IsRollup(s.name)), s.query))
}

// shiftTimes adds a UTC offset to the time of each entry, so that days and other frames follow
// local time.
func shiftTimes(entries iter.Seq2[timeseries.Entry, error], offset timeseries.Instant) iter.Seq2[timeseries.Entry, error] {
	if offset == 0 {
		return entries
	}
	return func(yield func(timeseries.Entry, error) bool) {
		for e, err := range entries {
			if e.At += offset; !yield(e, err) {
				return
			}
		}
	}
}

// openSeriesRange opens the series and resolves the range to read. rql.RangeLast is measured back
// from the end of the series, and rql.RangeFirst forward from its start.
func (p *projector) openSeriesRange(id string, s *seriesPlan, args []jsondoc.Doc) (view timeseries.View, from, to timeseries.Instant, ok bool, err error) {
	view, record, ok, err := p.r.db.Store.Series(p.r.tx, id, s.name)
	if err != nil || !ok {
		return view, 0, 0, false, err
	}
	from, to = timeseries.InstantMin, timeseries.InstantMax
	switch s.timeRange.kind {
	case rql.RangeBetween:
		if from, err = p.resolveSeriesBound(&s.timeRange.from, args, from); err == nil {
			to, err = p.resolveSeriesBound(&s.timeRange.to, args, to)
		}
	case rql.RangeLast:
		from = addSpan(record.End, s.timeRange.length, false)
	case rql.RangeFirst:
		to = addSpan(record.Start, s.timeRange.length, true)
	case rql.RangeAll:
	}
	return view, from, to, true, err
}

// resolveSeriesBound returns the instant of a bound for the current row, or fallback if there is
// none.
func (p *projector) resolveSeriesBound(b *seriesBound, args []jsondoc.Doc, fallback timeseries.Instant) (timeseries.Instant, error) {
	var v jsondoc.Value
	switch {
	case b.argument >= len(args):
		return fallback, nil
	case b.argument < 0 && b.field == nil:
		return b.at, nil
	case b.argument < 0:
		v, _ = p.firstValue(b.field)
	case b.field == nil:
		v = args[b.argument].Root()
	default:
		doc, ok, err := p.r.store.Get(p.r.tx, args[b.argument].Root().Str())
		if err != nil || !ok {
			return fallback, err
		}
		b.field.Any(&binding.Row{Source: &doc}, func(found jsondoc.Value) bool { v = found; return true })
	}
	return parseInstant("timeseries", v, fallback)
}

// filterEntries yields the entries that satisfy the where clause. If the query groups by a field of
// the tag's document, it replaces each entry's tag with the value of that field.
func (sr *seriesReader) filterEntries(entries iter.Seq2[timeseries.Entry, error]) iter.Seq2[timeseries.Entry, error] {
	if sr.plan.where == nil && sr.plan.groupBy == nil {
		return entries
	}
	return func(yield func(timeseries.Entry, error) bool) {
		for e, err := range entries {
			ok := true
			if err == nil && sr.plan.where != nil {
				ok, err = sr.plan.where(sr, &e)
			}
			if err == nil && ok && sr.plan.groupBy != nil {
				e.Tag, err = sr.groupKey(e.Tag)
			}
			if (ok || err != nil) && !yield(e, err) || err != nil {
				return
			}
		}
	}
}

// groupKey returns the group key for a tag: the value of the group by field in the document that
// the tag names.
func (sr *seriesReader) groupKey(tag string) (string, error) {
	if key, ok := sr.groupKeys[tag]; ok || tag == "" {
		return key, nil
	}
	doc, err := sr.r.loadRelated(tag)
	if err != nil {
		return "", err
	}
	key := ""
	if doc != nil {
		sr.plan.groupBy.Walk(doc.Data.Root(), func(v jsondoc.Value) bool {
			if key = v.Str(); v.Kind() != jsondoc.String {
				key = string(v.Raw())
			}
			return false
		})
	}
	if sr.groupKeys == nil || len(sr.groupKeys) >= relatedCacheMax {
		sr.groupKeys = map[string]string{}
	}
	sr.groupKeys[tag] = key
	return key, nil
}

func (sr *seriesReader) appendRaw(dst []byte, id string, entries iter.Seq2[timeseries.Entry, error]) ([]byte, error) {
	dst = append(dst, `{"Results":[`...)
	n, rollup := 0, timeseries.IsRollup(sr.plan.name)
	for e, err := range entries {
		if err == nil && n == seriesItemsMax {
			err = seriesTooLongError(id, sr.plan.name, seriesItemsMax)
		}
		if err == nil {
			err = sr.r.reserveOutput(len(dst))
		}
		if err != nil {
			return dst, err
		}
		dst = appendComma(dst, n)
		n++
		dst = sr.appendInstant(append(dst, `{"Timestamp":`...), e.At)
		dst = appendTag(append(dst, `,"Tag":`...), e.Tag)
		dst = appendValues(append(dst, `,"Values":`...), e.Values, sr.plan.query.Scale)
		dst = strconv.AppendBool(append(dst, `,"IsRollup":`...), rollup)
		dst = append(dst, '}')
	}
	return append(strconv.AppendInt(append(dst, `],"Count":`...), int64(n), 10), '}'), nil
}

func (sr *seriesReader) appendBuckets(dst []byte, id string, buckets iter.Seq2[timeseries.Bucket, error]) ([]byte, error) {
	dst = append(dst, `{"Results":[`...)
	n, entries := 0, 0
	for b, err := range buckets {
		if err == nil && n == seriesItemsMax {
			err = seriesTooLongError(id, sr.plan.name, seriesItemsMax)
		}
		if err == nil {
			err = sr.r.reserveOutput(len(dst))
		}
		if err != nil {
			return dst, err
		}
		dst = appendComma(dst, n)
		n++
		entries += b.Entries
		dst = sr.appendBucket(dst, &b)
	}
	return append(strconv.AppendInt(append(dst, `],"Count":`...), int64(entries), 10), '}'), nil
}

func (sr *seriesReader) appendBucket(dst []byte, b *timeseries.Bucket) []byte {
	dst = sr.appendInstant(append(dst, `{"From":`...), b.From)
	dst = sr.appendInstant(append(dst, `,"To":`...), b.To)
	dst = appendTag(append(dst, `,"Key":`...), b.Key)
	dst = append(dst, `,"Count":[`...)
	for i, n := range b.Counts {
		dst = strconv.AppendInt(appendComma(dst, i), int64(n), 10)
	}
	dst = append(dst, ']')
	for i, m := range sr.plan.query.Measures {
		dst = appendValues(append(append(append(dst, `,"`...), measureNames[m.Kind]...), `":`...), b.Results[i], 1)
	}
	return append(dst, '}')
}

var measureNames = [...]string{
	timeseries.Min: "Min", timeseries.Max: "Max", timeseries.Total: "Sum", timeseries.Average: "Average", timeseries.First: "First",
	timeseries.Last: "Last", timeseries.Count: "Count", timeseries.Percentile: "Percentile", timeseries.Slope: "Slope",
	timeseries.StandardDeviation: "StandardDeviation",
}

func (sr *seriesReader) appendInstant(dst []byte, at timeseries.Instant) []byte {
	dst = at.Append(append(dst, '"'))
	if sr.plan.zoneSuffix != "" {
		dst = append(dst[:len(dst)-len("Z")], sr.plan.zoneSuffix...)
	}
	return append(dst, '"')
}

func appendTag(dst []byte, tag string) []byte {
	if tag == "" {
		return append(dst, "null"...)
	}
	return jsondoc.AppendString(dst, tag)
}

// appendValues appends an array of scaled numbers. JSON cannot represent NaN and the infinities, so
// they are written as strings, which clients parse as numbers.
func appendValues(dst []byte, values []float64, scale float64) []byte {
	dst = append(dst, '[')
	for i, v := range values {
		dst = appendComma(dst, i)
		switch v *= scale; {
		case math.IsNaN(v):
			dst = append(dst, `"NaN"`...)
		case math.IsInf(v, 1):
			dst = append(dst, `"Infinity"`...)
		case math.IsInf(v, -1):
			dst = append(dst, `"-Infinity"`...)
		default:
			dst = appendNumber(dst, v)
		}
	}
	return append(dst, ']')
}

// seriesColumnName starts the name that the official clients give to a column with a time series.
const seriesColumnName = "__timeSeriesQueryFunction"

// isOneSeries reports whether the only column is a time series that the application has not named.
func (sel *selection) isOneSeries() bool {
	if len(sel.columns) != 1 {
		return false
	}
	_, isSeries := sel.columns[0].value.(*seriesCall)
	return isSeries && (sel.columnIsRow || strings.HasPrefix(sel.columns[0].name, seriesColumnName))
}

// appendSeriesRow appends the current row in the form of Page.SeriesAsArray.
func (p *projector) appendSeriesRow(dst []byte, c *column) ([]byte, error) {
	text, _, err := c.value.append(p.wholeRowBuf[:0], p)
	p.wholeRowBuf = text
	if err != nil {
		return dst, err
	}
	entries := text[bytes.IndexByte(text, '[') : bytes.LastIndexByte(text, ']')+1] // The only other property is a count.
	dst = append(p.appendMetadata(append(dst, '{')), `,"`+seriesColumnName+`":`...)
	return append(append(dst, entries...), '}'), nil
}
