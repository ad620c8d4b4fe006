package unique

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/scalar"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/documents/docstore"
)

// A tuple holds one value for each field of a definition.
type tuple []jsondoc.Value

// tuples returns all combinations of the values that d has in the index's fields. As in queries, a
// field has a value for each item of an array. As in SQL, null is not a value, so a document that
// lacks one of the fields has no tuples.
func (x *Index) tuples(d *docstore.Document) (tuples []tuple, isOversized bool) {
	if d.Flags&docstore.FromIndex != 0 {
		return nil, false // The leftovers of a deleted map-reduce index differ between replicas.
	}
	values := make([][]jsondoc.Value, len(x.Fields))
	count := 1
	for i, path := range x.paths {
		path.Walk(d.Data.Root(), func(v jsondoc.Value) bool {
			if !v.IsNull() {
				values[i] = append(values[i], v)
			}
			return len(values[i]) <= KeysMax
		})
		count = min(count*len(values[i]), KeysMax+1)
	}
	if count > KeysMax {
		return nil, true
	}
	for n := range count {
		t := make(tuple, len(values))
		for i, choices := range values {
			t[i] = choices[n%len(choices)]
			n /= len(choices)
		}
		tuples = append(tuples, t)
	}
	return tuples, false
}

// keys returns the distinct keys of d, sorted.
func (x *Index) keys(d *docstore.Document) (keys [][]byte, isOversized bool) {
	if x.selects != nil && !x.selects(d) {
		return nil, false
	}
	tuples, isOversized := x.tuples(d)
	for _, t := range tuples {
		keys = append(keys, x.key(t))
	}
	slices.SortFunc(keys, bytes.Compare)
	return slices.CompactFunc(keys, bytes.Equal), isOversized
}

// key returns keyBytes bytes that are equal for equal tuples. A hash collision could reject a write,
// but never admit a duplicate.
func (x *Index) key(t tuple) []byte {
	var encoded []byte
	for _, v := range t {
		encoded = x.appendValue(encoded, v)
	}
	hash := sha256.Sum256(encoded)
	key := make([]byte, keyBytes)
	copy(key[:keyPrefixBytes], encoded)
	copy(key[keyPrefixBytes:], hash[:])
	return key
}

// appendValue appends the canonical encoding of v. No encoding is a prefix of another. Any change
// to the keys of a document needs a new keyVersion.
func (x *Index) appendValue(dst []byte, v jsondoc.Value) []byte {
	switch v.Kind() {
	case jsondoc.String:
		text := v.Bytes(nil)
		if canonical, isTemporal := scalar.AppendCanonical(nil, text); isTemporal {
			text = canonical
		} else if instant, ok := scalar.Respell(text); ok { // When in doubt, a constraint refuses.
			text, _ = scalar.AppendInstant(nil, instant)
		}
		if !x.CaseSensitive {
			text = []byte(scalar.FoldCase(string(text)))
		}
		return appendString(dst, text)
	case jsondoc.Number:
		return appendNumber(dst, string(v.Raw()))
	case jsondoc.Array:
		dst = append(dst, '[')
		for item := range v.Items() {
			dst = x.appendValue(dst, item)
		}
		return append(dst, ']')
	case jsondoc.Object:
		dst = append(dst, '{')
		fields := maps.Collect(v.Fields())
		for _, name := range slices.Sorted(maps.Keys(fields)) {
			dst = x.appendValue(appendString(dst, []byte(name)), fields[name])
		}
		return append(dst, '}')
	case jsondoc.Bool:
		return append(dst, v.Raw()[0])
	default:
		return append(dst, 'n')
	}
}

func appendString(dst, s []byte) []byte {
	return append(binary.AppendUvarint(append(dst, 's'), uint64(len(s))), s...)
}

// appendNumber encodes a JSON number by its exact decimal value. A float64 would make neighboring
// 64-bit integers equal.
func appendNumber(dst []byte, text string) []byte {
	unsigned, isNegative := strings.CutPrefix(unicode15.ToLower(text), "-")
	mantissa, exponentText, hasExponent := strings.Cut(unsigned, "e")
	integer, fraction, _ := strings.Cut(mantissa, ".")
	digits := strings.TrimLeft(integer+fraction, "0")
	if digits == "" {
		return append(dst, '0')
	}
	exponent := int64(len(digits) - len(fraction))
	if hasExponent {
		n, err := strconv.ParseInt(exponentText, 10, 32)
		if err != nil {
			return append(dst, "e"+text+";"...)
		}
		exponent += n
	}
	sign := byte('+')
	if isNegative {
		sign = '-'
	}
	dst = binary.AppendVarint(append(dst, sign), exponent)
	return append(dst, strings.TrimRight(digits, "0")+";"...)
}
