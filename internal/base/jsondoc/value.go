package jsondoc

import (
	"bytes"
	"iter"
	"strconv"
	"unsafe"

	"github.com/rookerydb/rookery/internal/base/memory"
)

// A Doc is an encoded document. It is immutable. It may point into a storage page, so the function
// that returns a Doc must document how long it is valid. Values taken from a Doc, and the bytes
// that they return, are valid for the same time. A nil Doc has a null root and no text.
type Doc []byte

// A Kind is the JSON type of a value.
type Kind uint8

// The kinds of values. The zero Value is Null.
const (
	Null Kind = iota
	Bool
	Number
	String
	Array
	Object
)

// String returns the kind in lower case.
func (k Kind) String() string {
	return [...]string{"null", "bool", "number", "string", "array", "object"}[k]
}

// Root returns the outermost value.
func (d Doc) Root() Value {
	if len(d) == 0 {
		return Value{}
	}
	base := d.textOff()
	v := Value{data: borrowString(d), start: uint32(base), end: uint32(base + d.textBytes())}
	if int(v.end) < len(d) {
		v.table = uint32(len(d))
	}
	return v
}

// Text returns the canonical JSON text. The result aliases d.
func (d Doc) Text() []byte {
	if len(d) == 0 {
		return nil
	}
	base := d.textOff()
	end := base + d.textBytes()
	return d[base:end:end]
}

// AppendJSON appends the canonical JSON text to dst.
func (d Doc) AppendJSON(dst []byte) []byte { return append(dst, d.Text()...) }

// width returns the size of an offset in d, in bytes. textOff and textBytes return the offset and
// the length of the JSON text in d.
func (d Doc) width() int     { return int(d[1]&3) + widthMin }
func (d Doc) textOff() int   { return headerFixedBytes + d.width() }
func (d Doc) textBytes() int { return getUint(d, headerFixedBytes, d.width()) }

// A Value is a small handle to a value in a Doc, meant to be passed by value. The zero Value is
// null.
type Value struct {
	// data is the Doc. A slice would make the struct larger than four words, and the compiler would then
	// copy it through memory at every step instead of keeping it in registers.
	data       string
	start, end uint32 // offsets in data
	table      uint32 // offset of the end of its table in data; 0 for a scalar, [] or {}
}

func (v Value) doc() Doc { return unsafe.Slice(unsafe.StringData(v.data), len(v.data)) }

// kinds maps the first byte of a value to its kind.
var kinds = [256]Kind{
	'{': Object, '[': Array, '"': String, 't': Bool, 'f': Bool, 'n': Null, '-': Number,
	'0': Number, '1': Number, '2': Number, '3': Number, '4': Number, '5': Number, '6': Number, '7': Number, '8': Number, '9': Number,
}

// Kind returns the JSON type of v.
func (v Value) Kind() Kind {
	if v.end == 0 {
		return Null
	}
	return kinds[v.data[v.start]]
}

// IsNull reports whether v is null.
func (v Value) IsNull() bool { return v.Kind() == Null }

// EnclosingDoc returns the document that contains v, and reports whether v is its root.
func (v Value) EnclosingDoc() (d Doc, isRoot bool) {
	root := v.doc().Root()
	return v.doc(), v.start == root.start && v.end == root.end
}

// Len returns the number of elements or fields of v, or 0 for a scalar.
func (v Value) Len() int {
	if v.table == 0 {
		return 0
	}
	n, _ := v.doc().tableCount(int(v.table))
	return n
}

// Raw returns the canonical JSON text of v. The result aliases the document. For the zero Value, it
// is empty rather than "null".
func (v Value) Raw() []byte { return v.doc()[v.start:v.end:v.end] }

// AppendJSON appends v's canonical JSON text to dst. It appends nothing for the zero Value.
func (v Value) AppendJSON(dst []byte) []byte { return memory.Append(dst, v.Raw()) }

// Span returns the range of v in the text of its document, so that Text()[start:end] equals Raw().
func (v Value) Span() (start, end int) {
	if v.end == 0 {
		return 0, 0
	}
	base := v.doc().textOff()
	return int(v.start) - base, int(v.end) - base
}

// Bytes returns the content of a string, or nil if v is not a string. If the string has no escapes,
// the result aliases the document. Otherwise it is decoded into buf[:0]. The result is UTF-8,
// except for unpaired surrogates (see the package documentation).
func (v Value) Bytes(buf []byte) []byte {
	if v.Kind() != String {
		return nil
	}
	raw := v.doc()[v.start+1 : v.end-1 : v.end-1]
	if bytes.IndexByte(raw, '\\') < 0 {
		return raw
	}
	return appendUnescaped(buf[:0], raw)
}

// Str returns a copy of the content of a string, or "" if v is not a string.
func (v Value) Str() string { return string(v.Bytes(nil)) }

// Bool returns the value of a boolean. ok is false if v is not a boolean.
func (v Value) Bool() (value, ok bool) {
	if v.Kind() != Bool {
		return false, false
	}
	return v.data[v.start] == 't', true
}

// Int64 returns the value of a number that is written without a decimal point or an exponent. ok is
// false for any other value, and if the number overflows an int64.
func (v Value) Int64() (n int64, ok bool) {
	if v.Kind() != Number {
		return 0, false
	}
	raw := v.Raw()
	for _, c := range raw { // checking first is faster than letting strconv build an error
		if c == '.' || c|0x20 == 'e' {
			return 0, false
		}
	}
	n, err := strconv.ParseInt(borrowString(raw), 10, 64)
	return n, err == nil
}

// Float64 returns the value of a number, rounded to the nearest float64. ok is false if v is not a
// number.
func (v Value) Float64() (f float64, ok bool) {
	if v.Kind() != Number {
		return 0, false
	}
	if f, ok := parseShortDecimal(v.data[v.start:v.end]); ok {
		return f, true
	}
	f, err := strconv.ParseFloat(borrowString(v.Raw()), 64)
	return f, err == nil
}

// parseShortDecimal parses a number of up to 15 characters that has no sign and no exponent. Both operands
// of its division are exact, so the result is rounded correctly.
func parseShortDecimal(text string) (_ float64, ok bool) {
	if len(text) > 15 {
		return 0, false
	}
	var digits, scale int64
	for i := range len(text) {
		switch c := text[i]; {
		case c-'0' <= 9:
			digits, scale = 10*digits+int64(c-'0'), 10*scale
		case c == '.':
			scale = 1
		default:
			return 0, false
		}
	}
	return float64(digits) / float64(max(scale, 1)), true
}

// borrowString converts b to a string without copying, so the string must not be retained. Package
// strconv retains its argument in the errors that it returns, so callers discard those errors.
func borrowString(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }

// At returns the array element or field value with index i. It panics if i is out of range.
func (v Value) At(i int) Value {
	_, value := v.Entry(i)
	return value
}

// Items yields the elements of an array or the field values of an object, in order. It yields
// nothing for a scalar.
func (v Value) Items() iter.Seq[Value] {
	return func(yield func(Value) bool) {
		for i := range v.Len() {
			if !yield(v.At(i)) {
				return
			}
		}
	}
}

// Fields yields the names and values of an object's fields, in order. It yields nothing if v is not
// an object. Each name is allocated; use Entry to avoid that.
func (v Value) Fields() iter.Seq2[string, Value] {
	return func(yield func(string, Value) bool) {
		if v.Kind() != Object {
			return
		}
		for i := range v.Len() {
			name, value := v.Entry(i)
			if !yield(name.Str(), value) {
				return
			}
		}
	}
}

// A Property is a name with a value. A list of them is an object whose values need not be in one document.
type Property struct {
	Name  string
	Value Value
}

// AppendProperties appends the fields of an object.
func (v Value) AppendProperties(dst []Property) []Property {
	for name, value := range v.Fields() {
		dst = append(dst, Property{name, value})
	}
	return dst
}
