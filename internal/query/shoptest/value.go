package shoptest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// object is a decoded JSON object. Its numbers are json.Number values, which keep their text.
type object = map[string]any

// decode parses JSON. It panics on invalid input, which is a bug in this package.
func decode(text string) any {
	d := json.NewDecoder(strings.NewReader(text))
	d.UseNumber()
	var v any
	if err := d.Decode(&v); err != nil {
		panic(fmt.Sprintf("BUG: shoptest reads %s: %v", text, err))
	}
	return v
}

// valuesAt returns the values at path. It flattens arrays along the path and at its end.
func valuesAt(v any, path string) (values []any) {
	if list, ok := v.([]any); ok {
		for _, item := range list {
			values = append(values, valuesAt(item, path)...)
		}
		return values
	}
	if path == "" {
		return []any{v}
	}
	name, rest, _ := strings.Cut(path, ".")
	if member, ok := lookupField(v, name); ok {
		return valuesAt(member, rest)
	}
	return nil
}

// lookupField returns a field of an object, or the Year or Month of a date string.
func lookupField(v any, name string) (any, bool) {
	text, isString := v.(string)
	if !isString {
		members, _ := v.(object)
		member, ok := members[strings.TrimSuffix(name, "[]")]
		return member, ok
	}
	for _, layout := range []string{time.DateOnly, "2006-01-02T15:04:05", time.RFC3339} {
		date, err := time.Parse(layout, text)
		switch date = date.UTC(); {
		case err != nil:
		case name == "Year":
			return json.Number(strconv.Itoa(date.Year())), true
		case name == "Month":
			return json.Number(strconv.Itoa(int(date.Month()))), true
		}
	}
	return nil, false
}

// existsAt reports whether there is a value at path. An empty array counts as a value, but has no
// fields.
func existsAt(v any, path string) bool {
	if path == "" {
		return true
	}
	if list, ok := v.([]any); ok {
		return slices.ContainsFunc(list, func(item any) bool { return existsAt(item, path) })
	}
	name, rest, _ := strings.Cut(path, ".")
	member, ok := lookupField(v, name)
	return ok && existsAt(member, rest)
}

// toRat returns the value of a JSON number, or nil if v is not a number.
func toRat(v any) *big.Rat {
	n, ok := v.(json.Number)
	if !ok {
		return nil
	}
	r, _ := new(big.Rat).SetString(n.String())
	return r
}

// comparableText returns the string form in which v is compared. ok is false for null, arrays and
// objects.
func comparableText(v any) (text string, ok bool) {
	switch v := v.(type) {
	case string:
		return unicode15.ToLower(v), true
	case bool:
		return strconv.FormatBool(v), true
	case json.Number:
		f, _ := toRat(v).Float64()
		return strconv.FormatFloat(f, 'f', -1, 64), true
	}
	return "", false
}

// canonicalText formats v so that equal values give the same text: fields are sorted by name, and
// numbers are written as fractions.
func canonicalText(v any) string {
	switch v := v.(type) {
	case object:
		var b strings.Builder
		for _, name := range slices.Sorted(maps.Keys(v)) {
			b.WriteString("," + strconv.Quote(name) + ":" + canonicalText(v[name]))
		}
		return "{" + strings.TrimPrefix(b.String(), ",") + "}"
	case []any:
		items := make([]string, len(v))
		for i := range v {
			items[i] = canonicalText(v[i])
		}
		return "[" + strings.Join(items, ",") + "]"
	case json.Number:
		return toRat(v).RatString()
	case string:
		return strconv.Quote(v)
	}
	return fmt.Sprint(v)
}

// toJSONNumber converts r, which must have a finite decimal expansion, to a JSON number.
func toJSONNumber(r *big.Rat) json.Number {
	digits, _ := r.FloatPrec()
	return json.Number(r.FloatString(digits))
}

// sortKey is the value that a row is sorted by. In ascending order, no value (present is false)
// sorts first, then numbers, and then strings. desc reverses the order.
type sortKey struct {
	present bool
	number  *big.Rat
	text    string
	desc    bool
}

func (k sortKey) compare(b sortKey) int {
	c := 0
	switch {
	case k.present != b.present:
		c = 1
		if b.present {
			c = -1
		}
	case k.number != nil && b.number != nil:
		c = k.number.Cmp(b.number)
	case (k.number != nil) != (b.number != nil) && k.present:
		c = 1
		if k.number != nil {
			c = -1
		}
	default:
		c = cmp.Compare(k.text, b.text)
	}
	if k.desc {
		return -c
	}
	return c
}

// defaultSortKey returns the key for an ordering without a type, from the first value that is not
// null. Numbers sort before strings.
func defaultSortKey(values []any) sortKey {
	key := typedSortKey(values, false, false)
	for _, v := range values {
		if _, ok := comparableText(v); ok {
			key.number = toRat(v)
			break
		}
	}
	return key
}

// typedSortKey returns the key for an ordering with a sort type. If byNumber is true, the key is
// the first number in values, without its fraction if truncate is true. Otherwise it is the
// comparableText of the first value that has one.
func typedSortKey(values []any, byNumber, truncate bool) sortKey {
	for _, v := range values {
		if !byNumber {
			if text, ok := comparableText(v); ok {
				return sortKey{present: true, text: text}
			}
		} else if n := toRat(v); n != nil {
			if truncate {
				n = new(big.Rat).SetInt(new(big.Int).Quo(n.Num(), n.Denom()))
			}
			return sortKey{present: true, number: n}
		}
	}
	return sortKey{}
}
