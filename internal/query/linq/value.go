package linq

import (
	"strings"
	"unsafe"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/entry"
)

// kind is the dynamic type of a value. The comments below say which fields of type value hold the
// data for each kind. A tick is 100 nanoseconds, as in .NET.
type kind uint8

const (
	missing      kind = iota // a member that does not exist, and anything derived from it
	null                     // an explicit null
	boolean                  // num is 1 or 0
	smallDecimal             // num / 10^scale, used for nearly all numbers; see number.go
	wideDecimal              // a number with more digits: high and num form a 96-bit coefficient
	double                   // num holds the bits of a float64
	text                     // a string
	date                     // num is in ticks since the year 1; see date.go
	dateOnly                 // like date, without a time
	timeOnly                 // num is in ticks since midnight
	timeSpan                 // num is in ticks
	list                     // the items are in value.json or in value.parts
	object                   // the fields are in value.json or in value.parts
)

func (k kind) String() string {
	return [...]string{
		"nothing", "null", "a boolean", "a number", "a number", "a number", "a string", "a date", "a date", "a time",
		"a time span", "a list", "an object",
	}[k]
}

// value is the value of any expression. It is passed by value, and the memory that it points to is
// never modified.
type value struct {
	kind kind
	typ  numberType // for numbers: the type in C#, which is independent of the representation
	// scale has a different use for each kind. For a number, it is the number of fractional digits.
	// For a date, it is the kind of time zone: zoneUnknown, zoneUTC or zoneOffset. For a string, it
	// is enumText for an enum constant and charText for a char, whose number is then in num.
	scale    int8
	negative bool // for wideDecimal
	// high is the top 32 bits of the coefficient of a wideDecimal. For a date with zoneOffset, it
	// is the offset from UTC in minutes.
	high uint32
	// json is the original JSON value, if the value was read from a document. Such a value is
	// written to the output by copying its JSON.
	json  jsondoc.Value
	num   int64
	text  string // may point into the document
	parts *parts // for computed lists and objects, and for documents
}

// parts holds the elements of a list or object, and the rarely used attributes of a value.
type parts struct {
	items []value
	names []string        // for an object: one name per item
	keys  []value         // for a computed dictionary: the keys, of which names holds the text
	rows  []jsondoc.Value // for a group in a reduce, instead of items: the encoded results to reduce
	key   *value          // for a group: the key that its items were grouped by

	id              string // the ID if the value is a document, otherwise ""
	isLookup        bool   // the value is a list of groups that is indexed by their keys
	isMetadata      bool   // the value is the metadata of a document
	attachmentDocID string // the value is an attachment of the document with this ID

	field *fieldOptions // indexing options: a location, a boost, or a dynamic field name
}

var nullValue = value{kind: null}

func boolValue(b bool) value {
	if b {
		return value{kind: boolean, num: 1}
	}
	return value{kind: boolean}
}

func textValue(s string) value      { return value{kind: text, text: s} }
func listValue(items []value) value { return value{kind: list, parts: &parts{items: items}} }

// pairValue returns the object {Key: key, Value: v}, the equivalent of a KeyValuePair in C#.
func pairValue(key, v value) value {
	return value{kind: object, parts: &parts{names: pairNames, items: []value{key, v}}}
}

// pairNames are the members of the key-value pairs that iterating over an object yields.
var pairNames = []string{"Key", "Value"}

// fromJSON wraps v, whose memory must outlive the result.
func fromJSON(v jsondoc.Value) value {
	switch v.Kind() {
	case jsondoc.Bool:
		b, _ := v.Bool()
		r := boolValue(b)
		r.json = v
		return r
	case jsondoc.Number:
		return numberFromJSON(v)
	case jsondoc.String:
		return value{kind: text, json: v, text: unsafeString(v.Bytes(nil))}
	case jsondoc.Array:
		return value{kind: list, json: v}
	case jsondoc.Object:
		return value{kind: object, json: v}
	default:
		return value{kind: null, json: v}
	}
}

func numberFromJSON(v jsondoc.Value) value {
	digits, isSpan := strings.CutSuffix(unsafeString(v.Raw()), entry.SpanMark)
	r := parseNumber(strings.TrimSuffix(digits, entry.FractionMark))
	isWhole := r.kind != double && r.scale == 0
	if isSpan && isWhole && r.kind == smallDecimal {
		return value{kind: timeSpan, num: r.num, scale: markedSpan}
	}
	if isWhole && !strings.ContainsAny(digits, ".eE") {
		r.typ = storedInteger
	}
	r.json = v
	return r
}

// unsafeString is like string(b) without the copy. b must not be modified while the string is in
// use.
func unsafeString(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }

// isNull reports whether v is null or missing.
func (v value) isNull() bool { return v.kind <= null }

func (v value) isNumber() bool {
	return v.kind == smallDecimal || v.kind == double || v.kind == wideDecimal
}

// isComputed reports whether v is a list or object that an expression has built, as opposed to one
// that was read from JSON. Its elements are then in v.parts.items.
func (v value) isComputed() bool { return v.parts != nil && v.parts.items != nil }

// isTrue reports whether v is the boolean true.
func (v value) isTrue() bool { return v.kind == boolean && v.num == 1 }

// len returns the number of items of a list, or of fields of an object.
func (v value) len() int {
	switch {
	case v.isComputed():
		return len(v.parts.items)
	case v.parts != nil && v.parts.rows != nil:
		return len(v.parts.rows)
	}
	return v.json.Len()
}

// item returns the i-th item of a list, or the i-th field of an object as a key-value pair.
func (v value) item(i int) value {
	if v.kind != object {
		return v.part(i)
	}
	return pairValue(v.key(i), v.part(i))
}

// key returns the key of the i-th entry of a dictionary.
func (v value) key(i int) value {
	if v.parts != nil && v.parts.keys != nil {
		return v.parts.keys[i]
	}
	return textValue(v.name(i))
}

// name returns the name of the i-th field of an object.
func (v value) name(i int) string {
	if v.isComputed() {
		return v.parts.names[i]
	}
	name, _ := v.json.Entry(i)
	return name.Str()
}

// part returns the i-th item of a list, or the value of the i-th field of an object.
func (v value) part(i int) value {
	switch {
	case v.isComputed():
		return v.parts.items[i]
	case v.parts != nil && v.parts.rows != nil:
		return fromJSON(v.parts.rows[i])
	}
	return fromJSON(v.json.At(i))
}

// field returns the named field of an object.
func (v value) field(name string) (value, bool) {
	if !v.isComputed() {
		f, ok := v.json.Field(name)
		if !ok {
			return value{}, false
		}
		return fromJSON(f), true
	}
	for i, n := range v.parts.names {
		if n == name {
			return v.parts.items[i], true
		}
	}
	return value{}, false
}

// compare compares a and b. ok is false if they have no order, as for null, lists, objects and most
// pairs of different kinds. Different kinds are comparable if both are numbers, if both convert to
// dates or both to time spans, or if one is an enum constant and the other a number.
func compare(a, b value) (order int, ok bool) {
	switch {
	case a.isNumber() && b.isNumber():
		return compareNumbers(a, b), true
	case a.kind == text && b.kind == text:
		return compareTexts(a, b), true
	case isTimeKind(a.kind) || isTimeKind(b.kind):
		return compareTimes(a, b)
	case a.kind == boolean && b.kind == boolean:
		return compareInts(a.num, b.num), true
	case a.hasCode() && b.isNumber(), b.hasCode() && a.isNumber():
		return compareNumbers(a.promoted(), b.promoted()), true
	case a.isNumber() && b.kind == text, a.kind == text && b.isNumber():
		return compareTimes(a, b)
	}
	return 0, false
}

// compareTexts compares two strings. Two strings that are both dates or both time spans are
// compared by their values, whatever their notation, and two enum constants by their numbers.
func compareTexts(a, b value) int {
	switch {
	case a.text == b.text:
		return 0
	case mayBeTime(a.text) && mayBeTime(b.text):
		if order, ok := compareTimes(a, b); ok {
			return order
		}
	case a.scale == enumText && b.scale == enumText:
		return compareInts(a.num, b.num)
	}
	return strings.Compare(a.text, b.text)
}

func compareInts(a, b int64) int {
	switch {
	case a < b:
		return -1
	case a > b:
		return 1
	}
	return 0
}

// equal reports whether a and b are equal. Numbers are compared by value, and lists and objects by
// their elements.
func equal(a, b value) bool {
	if a.isNull() || b.isNull() {
		return a.isNull() && b.isNull()
	}
	if a.kind == b.kind && (a.kind == list || a.kind == object) {
		return equalParts(a, b)
	}
	order, ok := compare(a, b)
	return ok && order == 0
}

// equalParts reports whether two lists, or two objects, have equal elements in the same order. The
// fields of objects must also have the same names.
func equalParts(a, b value) bool {
	if a.parts != nil && a.parts == b.parts {
		return true
	}
	if a.len() != b.len() {
		return false
	}
	for i := range a.len() {
		if a.kind == object && a.name(i) != b.name(i) || !equal(a.part(i), b.part(i)) {
			return false
		}
	}
	return true
}
