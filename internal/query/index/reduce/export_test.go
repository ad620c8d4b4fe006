package reduce

import (
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/numeric"
)

// CanonicalDecimal round-trips a JSON number through its stored form, and returns its canonical
// text, which is the form that sums have in results.
func CanonicalDecimal(number []byte) string {
	d := decoder{src: appendEncodedDecimal(nil, numeric.Parse(number))}
	a := d.decimal()
	if d.truncated || d.hasMore() {
		panic("a stored decimal does not round-trip")
	}
	return string(a.Append(nil))
}

// AddWithCanceledTerm returns a + b, computed as a + c + b - c, to show that subtracting c undoes
// adding it.
func AddWithCanceledTerm(a, b, c []byte) string {
	x := numeric.Parse(c)
	return string(numeric.Parse(a).Add(x).Add(numeric.Parse(b)).Add(x.Neg()).Append(nil))
}

// EncodeKey returns the group key for v.
func EncodeKey(v jsondoc.Value) []byte { return AppendKey(nil, v) }

// KeyText returns the first component of an encoded group key as JSON, and the rest of the key.
func KeyText(key []byte) (text, rest []byte, err error) { return AppendKeyText(nil, key) }

// DecodeAll runs every decoder on b.
func DecodeAll(b []byte) {
	_, _ = decodeRecord(b)
	_, _ = decodeItems(0, b)
	_, _ = decodeItems(1, b)
	_, _ = decodeIDCounters(b)
	new(contributions).add(1, b)
}
