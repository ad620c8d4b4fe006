package bundle

import (
	"math"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
)

// AppendCounters appends counters of a document as clients read them, with commas between: those with these names, each once and called as it is here, null for a
// missing one; without names all there are. Clients look for the names they asked for.
func (s *Store) AppendCounters(dst []byte, tx storage.Tx, id string, names []string, full bool) ([]byte, error) {
	start := len(dst)
	comma := func() []byte {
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
			dst = AppendCounter(comma(), id, &c, full)
		}
		return dst, nil
	}
	seen := make(map[string]bool, len(names))
	for _, name := range names {
		key := strings.ToLower(name)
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
			dst = AppendCounter(comma(), id, &c, full)
		default:
			dst = append(comma(), "null"...)
		}
	}
	return dst, nil
}

// AppendCounter appends a counter of the document id as clients read it; with full, with the value of each copy of the database.
func AppendCounter(dst []byte, id string, c *counter.Counter, full bool) []byte {
	dst = jsondoc.AppendString(append(dst, `{"DocumentId":`...), id)
	dst = jsondoc.AppendString(append(dst, `,"CounterName":`...), c.Name)
	dst = strconv.AppendInt(append(dst, `,"TotalValue":`...), c.Total, 10)
	dst = strconv.AppendInt(append(dst, `,"Etag":`...), c.Etag, 10)
	dst = jsondoc.AppendString(append(dst, `,"ChangeVector":`...), c.ChangeVector)
	if !full {
		return append(dst, `,"CounterValues":null}`...) // clients read it without looking whether it is there
	}
	dst = append(dst, `,"CounterValues":{`...)
	start := len(dst)
	for copyID, value := range c.Parts.Of {
		if len(dst) > start {
			dst = append(dst, ',')
		}
		dst = strconv.AppendInt(append(jsondoc.AppendString(dst, copyID), ':'), value, 10)
	}
	return append(dst, "}}"...)
}

// AppendSeriesEntry appends the members of an entry of a time series as clients read them, without braces around.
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

// AppendSeriesValues appends a list of values. JSON has no number for some: those are strings that arithmetic of clients reads as what they are.
func AppendSeriesValues(dst []byte, values []float64) []byte {
	dst = append(dst, '[')
	for i, v := range values {
		if i > 0 {
			dst = append(dst, ',')
		}
		if math.IsNaN(v) || math.IsInf(v, 0) {
			dst = jsondoc.AppendString(dst, NonFinite(v))
		} else {
			dst = strconv.AppendFloat(dst, v, 'g', -1, 64)
		}
	}
	return append(dst, ']')
}

// NonFinite returns the string that stands for a value that JSON has no number for.
func NonFinite(v float64) string {
	switch {
	case math.IsInf(v, 1):
		return "Infinity"
	case math.IsInf(v, -1):
		return "-Infinity"
	}
	return "NaN"
}

// AppendSeriesRange appends what follows the entries of a range, as members with a comma in front: its ends, null where it is open, and how many entries it has.
func AppendSeriesRange(dst []byte, from, to timeseries.Instant, total int) []byte {
	dst = appendRangeEnd(append(dst, `,"From":`...), from, timeseries.InstantMin)
	dst = appendRangeEnd(append(dst, `,"To":`...), to, timeseries.InstantMax)
	return strconv.AppendInt(append(dst, `,"TotalResults":`...), int64(total), 10)
}

func appendRangeEnd(dst []byte, at, open timeseries.Instant) []byte {
	if at == open {
		return append(dst, "null"...)
	}
	return jsondoc.AppendString(dst, at.String())
}
