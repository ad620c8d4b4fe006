package item

import (
	"math"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
)

// These limits keep an item far below the maximum item size, yet large enough that the document ID
// and collection, which each item repeats, are negligible.
const (
	CountersMax = 1024
	EntriesMax  = 4096
)

// Owner identifies the document that an item belongs to.
type Owner struct{ ID, Collection string }

func (o *Owner) append(dst []byte) []byte {
	dst = jsondoc.AppendString(append(dst, `{"Id":`...), o.ID)
	return jsondoc.AppendString(append(dst, `,"Collection":`...), o.Collection)
}

// Counters builds an item with some of a document's counters.
type Counters struct {
	Owner Owner
	text  []byte
	n     int
}

// Add adds a counter, and reports whether the item is full.
func (c *Counters) Add(name string, total int64) (full bool) {
	if c.n == 0 {
		c.text = append(c.Owner.append(c.text[:0]), `,"Counters":{`...)
	} else {
		c.text = append(c.text, ',')
	}
	c.text = append(jsondoc.AppendString(c.text, name), ':')
	c.text = strconv.AppendInt(c.text, total, 10)
	c.n++
	return c.n >= CountersMax
}

// Len returns the number of counters in the item.
func (c *Counters) Len() int { return c.n }

// Append appends the text of the item, which must not be empty, and resets c for the next item.
func (c *Counters) Append(dst []byte) []byte {
	c.n = 0
	return append(append(dst, c.text...), "}}"...)
}

// Series builds an item with consecutive entries of a time series.
type Series struct {
	Owner  Owner
	Name   string
	text   []byte
	n      int
	lastAt timeseries.Instant
}

// Full reports whether the item should end before an entry at the given time. Entries with the same
// time stay in one item.
func (s *Series) Full(at timeseries.Instant) bool { return s.n >= EntriesMax && at != s.lastAt }

// Add adds an entry, encoded as its time in milliseconds since 1970, its tag and its values.
func (s *Series) Add(entry *timeseries.Entry) {
	if s.n == 0 {
		s.begin()
	} else {
		s.text = append(s.text, ',')
	}
	s.text = strconv.AppendInt(append(s.text, '['), int64(entry.At), 10)
	s.text = jsondoc.AppendString(append(s.text, ','), entry.Tag)
	for _, v := range entry.Values {
		s.text = appendFloat(append(s.text, ','), v)
	}
	s.text = append(s.text, ']')
	s.lastAt = entry.At
	s.n++
}

// begin starts the text of a new item.
func (s *Series) begin() {
	s.text = jsondoc.AppendString(append(s.Owner.append(s.text[:0]), `,"Name":`...), s.Name)
	s.text = append(s.text, `,"Entries":[`...)
}

// Len returns the number of entries in the item.
func (s *Series) Len() int { return s.n }

// Append appends the text of the item, and resets s for the next item.
func (s *Series) Append(dst []byte) []byte {
	if s.n == 0 {
		s.begin()
	}
	s.n = 0
	return append(append(dst, s.text...), "]}"...)
}

// appendFloat appends v as a number, or as a string if it is NaN or infinite.
func appendFloat(dst []byte, v float64) []byte {
	if math.IsNaN(v) || math.IsInf(v, 0) {
		return strconv.AppendQuote(dst, strconv.FormatFloat(v, 'g', -1, 64))
	}
	return strconv.AppendFloat(dst, v, 'g', -1, 64)
}

// DeletedRange is a time range of a series in which all entries were deleted. Both ends are
// inclusive.
type DeletedRange struct {
	Owner    Owner
	Name     string
	From, To timeseries.Instant
}

// Append appends the text of the item.
func (r *DeletedRange) Append(dst []byte) []byte {
	dst = jsondoc.AppendString(append(r.Owner.append(dst), `,"Name":`...), r.Name)
	dst = strconv.AppendInt(append(dst, `,"From":`...), int64(r.From), 10)
	dst = strconv.AppendInt(append(dst, `,"To":`...), int64(r.To), 10)
	return append(dst, '}')
}
