package inverted

import "github.com/rookerydb/rookery/internal/base/jsondoc"

// SortKeyEncoder encodes values that are in no index, so that their keys sort bytewise as an index
// would sort them. The key of a row is the concatenation of the keys for its Orders. A SortKeyEncoder
// is not safe for concurrent use.
type SortKeyEncoder struct {
	order preparedOrder
	term  []byte
	key   []byte // the ascending key of the first suitable value since the last Append
}

// NewSortKeyEncoder returns an encoder for o, whose type must not be ByRandom, ByDistance or ByKey.
func NewSortKeyEncoder(o Order) *SortKeyEncoder {
	return &SortKeyEncoder{order: preparedOrder{Order: o, field: &Field{hasSpans: true}}}
}

// MergeMidnights makes a date tie with its midnight, as it does in an Order that is not the last.
func (e *SortKeyEncoder) MergeMidnights() {
	e.order.mergesMidnights = e.order.By == ByText || e.order.By == ByValue
}

// Offer offers the next value of a row, which must not be an array. It reports whether the value has
// a place in the order; later values of that row must then not be offered.
func (e *SortKeyEncoder) Offer(v jsondoc.Value) (ok bool) {
	e.term = appendTerm(e.term[:0], v, false)
	e.key, ok, _ = e.order.appendTermKey(e.key[:0], e.term) // Only ByKey can fail.
	return ok
}

// Append appends the key of a row. For ByID and ByScore, that is its id or its score. For other types,
// it is the value that Offer has accepted, if any.
func (e *SortKeyEncoder) Append(dst []byte, id string, score float64) []byte {
	start := len(dst)
	dst = e.order.beginPart(dst)
	switch {
	case e.order.By == ByID:
		e.term = appendFolded(e.term[:0], []byte(id))
		dst = appendStringTerm(dst, e.term, true)
	case e.order.By == ByScore:
		dst = appendScore(dst, score)
	case len(e.key) == 0:
		dst = append(dst, keyMissing)
	default:
		dst = append(dst, e.key...)
	}
	e.key = e.key[:0]
	e.order.finishPart(dst[start:])
	return dst
}
