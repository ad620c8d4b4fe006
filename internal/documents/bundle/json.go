package bundle

import (
	"math"
	"strconv"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
)

// AppendCounters appends counters of a document in the client JSON format, separated by commas. If
// names is empty, it appends all counters. Otherwise it appends each named counter once, or null if
// it does not exist. The output uses the casing in names, because clients look up the names that
// they requested. If full is true, each counter includes the value of each replica.
func (s *Store) AppendCounters(dst []byte, tx storage.Tx, id string, names []string, full bool) ([]byte, error) {
	start := len(dst)
	withSeparator := func() []byte {
		if len(dst) > start {
			return append(dst, ',')
		}
		return dst
	}
	if len(names) == 0 {
		for c, err := range s.Counters(tx, id) {
			if err != nil {
				return dst, err
			}
			dst = AppendCounter(withSeparator(), id, &c, full)
		}
		return dst, nil
	}
	seen := make(map[string]bool, len(names))
	for _, name := range names {
		key := unicode15.ToLower(name)
		if seen[key] {
			continue
		}
		seen[key] = true
		c, ok, err := s.Counter(tx, id, name)
		switch {
		case err != nil:
			return dst, err
		case ok:
			c.Name = name
			dst = AppendCounter(withSeparator(), id, &c, full)
		default:
			dst = append(withSeparator(), "null"...)
		}
	}
	return dst, nil
}

// AppendCounter appends a counter of the given document in the client JSON format. If full is true,
// it includes the value of each replica.
func AppendCounter(dst []byte, id string, c *counter.Counter, full bool) []byte {
	dst = jsondoc.AppendString(append(dst, `{"DocumentId":`...), id)
	dst = jsondoc.AppendString(append(dst, `,"CounterName":`...), c.Name)
	dst = strconv.AppendInt(append(dst, `,"TotalValue":`...), c.Total, 10)
	dst = strconv.AppendInt(append(dst, `,"Etag":`...), c.Etag, 10)
	dst = jsondoc.AppendString(append(dst, `,"ChangeVector":`...), c.ChangeVector)
	if !full {
		// CounterValues must be present, because clients read it without checking that it exists.
		return append(dst, `,"CounterValues":null}`...)
	}
	dst = append(dst, `,"CounterValues":{`...)
	start := len(dst)
	for replicaID, value := range c.Parts.ByReplica {
		if len(dst) > start {
			dst = append(dst, ',')
		}
		dst = strconv.AppendInt(append(jsondoc.AppendString(dst, replicaID), ':'), value, 10)
	}
	return append(dst, "}}"...)
}

// AppendSeriesEntry appends the properties of a time series entry in the client JSON format,
// without the enclosing braces.
func AppendSeriesEntry(dst []byte, e timeseries.Entry, isRollup bool) []byte {
	dst = jsondoc.AppendString(append(dst, `"Timestamp":`...), e.At.String())
	if dst = append(dst, `,"Tag":`...); e.Tag == "" {
		dst = append(dst, "null"...)
	} else {
		dst = jsondoc.AppendString(dst, e.Tag)
	}
	dst = AppendSeriesValues(append(dst, `,"Values":`...), e.Values)
	return strconv.AppendBool(append(dst, `,"IsRollup":`...), isRollup)
}

// AppendSeriesValues appends values as a JSON array. NaN and infinities are not JSON numbers, so
// they become strings that clients convert back to numbers.
func AppendSeriesValues(dst []byte, values []float64) []byte {
	dst = append(dst, '[')
	for i, v := range values {
		if i > 0 {
			dst = append(dst, ',')
		}
		if math.IsNaN(v) || math.IsInf(v, 0) {
			dst = jsondoc.AppendString(dst, FormatNonFinite(v))
		} else {
			dst = strconv.AppendFloat(dst, v, 'g', -1, 64)
		}
	}
	return append(dst, ']')
}

// FormatNonFinite returns the string that represents NaN or an infinity in JSON.
func FormatNonFinite(v float64) string {
	switch {
	case math.IsInf(v, 1):
		return "Infinity"
	case math.IsInf(v, -1):
		return "-Infinity"
	}
	return "NaN"
}

// AppendSeriesBounds appends the properties From and To of a range, each preceded by a comma. An
// open end is null.
//
// The bounds are more precise than the timestamps of entries. Clients cache a range under these
// bounds, and would request it again each time if it ended before the time that they asked for.
func AppendSeriesBounds(dst []byte, from, to time.Time) []byte {
	dst = appendRangeEnd(append(dst, `,"From":`...), from, timeseries.InstantMin)
	return appendRangeEnd(append(dst, `,"To":`...), to, timeseries.InstantMax)
}

func appendRangeEnd(dst []byte, at time.Time, unbounded timeseries.Instant) []byte {
	if timeseries.InstantOf(at) == unbounded {
		return append(dst, "null"...)
	}
	return append(at.UTC().AppendFormat(append(dst, '"'), "2006-01-02T15:04:05.0000000Z"), '"')
}
