package subscription

import (
	"strconv"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// AppendJSON appends the item in the form that HTTP workers and webhooks receive.
func (item *Item) AppendJSON(dst []byte) []byte {
	dst = append(append(dst, `{"Item":`...), item.Data...)
	dst = strconv.AppendInt(append(dst, `,"Try":`...), int64(item.Try), 10)
	if item.Exception != "" {
		dst = jsondoc.AppendString(append(dst, `,"Exception":`...), item.Exception)
	}
	return append(dst, '}')
}

// AppendIncludes appends a JSON property, preceded by a comma, for each kind of include in the
// batch.
func (b *Batch) AppendIncludes(dst []byte) []byte {
	add := func(name string, value []byte) {
		if value != nil {
			dst = append(append(dst, name...), value...)
		}
	}
	add(`,"Includes":`, b.Includes)
	add(`,"CounterIncludes":`, b.CounterIncludes)
	add(`,"IncludedCounterNames":`, b.IncludedCounterNames)
	add(`,"TimeSeriesIncludes":`, b.TimeSeriesIncludes)
	return dst
}
