package validation

import (
	"bytes"
	"cmp"
	"fmt"
	"hash/maphash"
	"math"
	"math/big"
	"slices"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// A number is an int64, or the shortest decimal that rounds to a float64. Equal numbers are ==.
type number struct {
	float   float64
	integer int64
	isInt64 bool
}

func numberOf(v jsondoc.Value) number {
	if i, ok := v.Int64(); ok {
		return number{float64(i), i, true}
	}
	f, _ := v.Float64()
	if f != math.Trunc(f) || math.Abs(f) >= 1<<63 {
		return number{float: f}
	}
	i := int64(f)
	if math.Abs(f) > 1<<53 {
		i, _ = strconv.ParseInt(strconv.FormatFloat(f, 'f', -1, 64), 10, 64)
	}
	return number{float64(i), i, true}
}

func (n number) isWhole() bool { return n.float == math.Trunc(n.float) }

func (n number) compare(other number) int {
	if n.float == other.float && n.isInt64 != other.isInt64 { // at the ends of the range of int64
		return n.rational().Cmp(other.rational())
	}
	return cmp.Or(cmp.Compare(n.float, other.float), cmp.Compare(n.integer, other.integer))
}

func (n number) rational() *big.Rat {
	if n.isInt64 {
		return new(big.Rat).SetInt64(n.integer)
	}
	r, _ := new(big.Rat).SetString(strconv.FormatFloat(n.float, 'g', -1, 64))
	return r
}

func (c *checker) isMultiple(n number, divisor *big.Rat) bool {
	if n.isInt64 && divisor.Num().IsInt64() { // The divisor is in lowest terms.
		return n.integer%divisor.Num().Int64() == 0
	}
	r := n.rational()
	return c.Spend(rationalSteps) && r.Quo(r, divisor).IsInt()
}

// A valueSet holds the values of const or enum.
type valueSet struct {
	literals   []string // the canonical texts of strings, booleans and null, sorted
	numbers    []number // sorted
	containers []jsondoc.Value
}

func newValueSet(values ...any) *valueSet {
	s := &valueSet{}
	for v := range mustParse(appendJSON(nil, values)).Items() {
		switch v.Kind() {
		case jsondoc.Array, jsondoc.Object:
			s.containers = append(s.containers, v)
		case jsondoc.Number:
			s.numbers = append(s.numbers, numberOf(v))
		default:
			s.literals = append(s.literals, string(v.Raw()))
		}
	}
	slices.Sort(s.literals)
	slices.SortFunc(s.numbers, number.compare)
	return s
}

// isIn reports whether s contains v. A nil set contains everything.
func (c *checker) isIn(v jsondoc.Value, s *valueSet) (found bool) {
	if s == nil {
		return true
	}
	switch v.Kind() {
	case jsondoc.Array, jsondoc.Object:
		return slices.ContainsFunc(s.containers, func(other jsondoc.Value) bool { return c.equal(v, other) })
	case jsondoc.Number:
		_, found = slices.BinarySearchFunc(s.numbers, numberOf(v), number.compare)
	default:
		_, found = slices.BinarySearchFunc(s.literals, v.Raw(), func(literal string, raw []byte) int {
			return bytes.Compare([]byte(literal), raw)
		})
	}
	return found
}

// equal compares v, which is a part of the document, with other, which is not its root.
func (c *checker) equal(v, other jsondoc.Value) bool {
	if !c.visit(v) || v.Kind() != other.Kind() || c.length(v) != other.Len() {
		return false
	}
	switch v.Kind() {
	case jsondoc.Number:
		return numberOf(v) == numberOf(other)
	case jsondoc.Array:
		for i := range other.Len() {
			if !c.equal(v.At(i), other.At(i)) {
				return false
			}
		}
	case jsondoc.Object:
		for name, want := range other.Fields() {
			if got, ok := c.field(v, name); !ok || !c.equal(got, want) {
				return false
			}
		}
	default:
		return bytes.Equal(v.Raw(), other.Raw())
	}
	return true
}

// hash returns the same result for equal values.
func (c *checker) hash(seed maphash.Seed, v jsondoc.Value) (sum uint64) {
	switch {
	case !c.visit(v):
		return 0
	case v.Kind() == jsondoc.Number:
		return maphash.Comparable(seed, numberOf(v))
	case v.Len() == 0:
		c.Spend(len(v.Raw()) / (8 * scannedBytesPerStep))
		return maphash.Bytes(seed, v.Raw())
	}
	for i := range v.Len() {
		name, value := v.Entry(i)
		key := uint64(i)
		if v.Kind() == jsondoc.Object {
			key = c.hash(seed, name)
		}
		sum += maphash.Comparable(seed, [2]uint64{key, c.hash(seed, value)})
	}
	return sum
}

// findDuplicate returns the indexes of two equal items. It uses open addressing, which takes a third of
// the memory of a map.
func (c *checker) findDuplicate(array jsondoc.Value) (indexes [2]int, found bool) {
	type slot struct{ hash, position uint32 } // The position counts from 1.
	size := array.Len()*3/2 + 1
	if array.Len() < 2 || !c.Reserve(8*int64(size)) {
		return indexes, false
	}
	defer c.Release(8 * int64(size))
	slots := make([]slot, size)
	seed := maphash.MakeSeed()
	for i := 0; i < array.Len() && c.err == nil; i++ {
		hash := uint32(c.hash(seed, array.At(i)))
		at := int(hash % uint32(size))
		for ; slots[at].position != 0; at = (at + 1) % size {
			earlier := int(slots[at].position) - 1
			if slots[at].hash == hash && c.equal(array.At(i), array.At(earlier)) {
				return [2]int{earlier, i}, true
			}
		}
		slots[at] = slot{hash, uint32(i + 1)}
	}
	return indexes, false
}

// appendJSON is the inverse of convert. Unlike encoding/json, it preserves unpaired surrogates.
func appendJSON(dst []byte, value any) []byte {
	switch value := value.(type) {
	case nil:
		return append(dst, "null"...)
	case string:
		return jsondoc.AppendString(dst, value)
	case []any:
		dst = append(dst, '[')
		for _, item := range value {
			dst = append(appendJSON(dst, item), ',')
		}
		return append(bytes.TrimSuffix(dst, []byte(",")), ']')
	case map[string]any:
		dst = append(dst, '{')
		for name, item := range value {
			dst = append(jsondoc.AppendString(dst, name), ':')
			dst = append(appendJSON(dst, item), ',')
		}
		return append(bytes.TrimSuffix(dst, []byte(",")), '}')
	}
	return fmt.Append(dst, value)
}

func mustParse(text []byte) jsondoc.Value {
	doc, err := jsondoc.Parse(text)
	invariant.Assert(err == nil, "a part of a schema is not JSON")
	return doc.Root()
}
