package query

import (
	"math"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
)

// FlushFunc is called repeatedly with the output appended so far, and returns the buffer to
// continue appending to. It lets the caller send long output in pieces, or abort with an error.
type FlushFunc func(text []byte) ([]byte, error)

// AppendCounters appends the included counters as an object that maps each document ID to its
// counters. A missing counter is null.
func (r *Result) AppendCounters(dst []byte, flush FlushFunc) (_ []byte, err error) {
	dst = append(dst, '{')
	for i, in := range r.included.counters {
		dst = append(appendPropertyName(dst, i, in.ID), '[')
		if dst, err = r.db.Store.AppendCounters(dst, r.tx, in.ID, in.Names, false); err != nil {
			return dst, err
		}
		if dst, err = flush(append(dst, ']')); err != nil {
			return dst, err
		}
	}
	return append(dst, '}'), nil
}

// AppendCounterNames appends an object that maps each document ID to the names of the requested
// counters. An empty list means all counters.
func (r *Result) AppendCounterNames(dst []byte) []byte {
	dst = append(dst, '{')
	for i, in := range r.included.counters {
		dst = append(appendPropertyName(dst, i, in.ID), '[')
		for j, name := range in.Names {
			dst = jsondoc.AppendString(appendComma(dst, j), name)
		}
		dst = append(dst, ']')
	}
	return append(dst, '}')
}

// AppendSeries appends the included time series as an object that maps each document ID to series
// names, and each name to its ranges.
func (r *Result) AppendSeries(dst []byte, flush FlushFunc) (_ []byte, err error) {
	dst = append(dst, '{')
	for i, documentRanges := range groupSeries(r.included.series, func(s IncludedSeries) string { return s.ID }) {
		dst = append(appendPropertyName(dst, i, documentRanges[0].ID), '{')
		for j, ranges := range groupSeries(documentRanges, func(s IncludedSeries) string { return timeseries.FoldName(s.Name) }) {
			dst = append(appendPropertyName(dst, j, ranges[0].Name), '[')
			for k, part := range ranges {
				if dst, err = r.appendIncludedRange(appendComma(dst, k), part, flush); err != nil {
					return dst, err
				}
			}
			dst = append(dst, ']')
		}
		dst = append(dst, '}')
	}
	return append(dst, '}'), nil
}

func (r *Result) appendIncludedRange(dst []byte, part IncludedSeries, flush FlushFunc) ([]byte, error) {
	view, _, ok, err := r.db.Store.Series(r.tx, part.ID, part.Name)
	if err != nil {
		return dst, err
	}
	dst = append(dst, `{"Entries":[`...)
	count, isRollup := 0, timeseries.IsRollup(part.Name)
	if ok {
		for e, err := range view.Page(part.From, part.To, 0, math.MaxInt) {
			if err != nil {
				return dst, err
			}
			dst = bundle.AppendSeriesEntry(append(appendComma(dst, count), '{'), e, isRollup)
			if dst, err = flush(append(dst, '}')); err != nil {
				return dst, err
			}
			count++
		}
	}
	from, to := part.From.Time().Add(part.FromFraction), part.To.Time().Add(part.ToFraction)
	dst = bundle.AppendSeriesBounds(append(dst, ']'), from, to)
	dst = strconv.AppendInt(append(dst, `,"TotalResults":`...), int64(count), 10)
	return append(dst, '}'), nil
}

// groupSeries groups the ranges by key. The groups are in order of first appearance.
func groupSeries(list []IncludedSeries, keyFunc func(IncludedSeries) string) (groups [][]IncludedSeries) {
	positions := map[string]int{}
	for _, part := range list {
		key := keyFunc(part)
		i, ok := positions[key]
		if !ok {
			i = len(groups)
			positions[key], groups = i, append(groups, nil)
		}
		groups[i] = append(groups[i], part)
	}
	return groups
}

// appendComma appends the separator that precedes item i of a list.
func appendComma(dst []byte, i int) []byte {
	if i > 0 {
		return append(dst, ',')
	}
	return dst
}

// appendPropertyName appends the separator, the name and the colon for property i of an object.
func appendPropertyName(dst []byte, i int, name string) []byte {
	return append(jsondoc.AppendString(appendComma(dst, i), name), ':')
}
