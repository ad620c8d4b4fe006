package native

import (
	"bytes"
	"math"
	"slices"
	"strings"
	"unicode/utf8"
	"unsafe"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// Kind is the type of a Value.
type Kind uint8

// The kinds of values.
const (
	Undefined Kind = iota
	Null
	Bool
	Number
	String
	Array
	Object

	uninitialized // a variable before its declaration
	skipped       // the rest of an optional chain
)

// A Value is a JavaScript value in a Machine. The zero value is undefined.
type Value struct {
	Kind Kind
	// source is the position in Machine.sources, plus one, of a value that is part of a document.
	source uint32
	// ref is a position in Machine.strings or Machine.lists. For the root of a document, it is the position of its
	// ID, plus one.
	ref    uint32
	number float64 // also of a Bool and of Null
}

// A list is an array or an object that the program has created.
type list struct {
	names  []string // nil for an array; shared, so it must be copied before a change
	values []Value
}

// The memory of the elements of the slices in a Machine.
const (
	valueBytes  = int(unsafe.Sizeof(Value{}))
	sourceBytes = int(unsafe.Sizeof(jsondoc.Value{}))
	stringBytes = int(unsafe.Sizeof(""))
	listBytes   = int(unsafe.Sizeof(list{}))
)

func newNumber(f float64) Value { return Value{Kind: Number, number: f} }

func newBool(b bool) Value {
	if b {
		return Value{Kind: Bool, number: 1}
	}
	return Value{Kind: Bool}
}

func (v Value) isNullish() bool { return v.Kind <= Null }

func (m *Machine) newString(s string) Value {
	m.use(stringBytes)
	m.strings = append(m.strings, s)
	return Value{Kind: String, ref: uint32(len(m.strings) - 1)}
}

// NewArray returns an empty array.
func (m *Machine) NewArray() Value { return m.newList(Array, nil) }

// NewObject returns an object. The caller must Push a value for each name.
func (m *Machine) NewObject(names []string) Value { return m.newList(Object, names) }

func (m *Machine) newList(kind Kind, names []string) Value {
	m.use(listBytes)
	n := len(m.lists)
	m.lists = slices.Grow(m.lists, 1)[:n+1]
	m.lists[n].names, m.lists[n].values = names, m.lists[n].values[:0]
	return Value{Kind: kind, ref: uint32(n)}
}

// Push adds a value to a result of NewArray or NewObject.
func (m *Machine) Push(to, v Value) {
	m.use(valueBytes)
	l := &m.lists[to.ref]
	if before := cap(l.values); len(l.values) == before {
		l.values = slices.Grow(l.values, max(len(l.names)-before, 1))
		m.retainedBytes += (cap(l.values) - before) * valueBytes
	}
	l.values = append(l.values, v)
}

// Document converts a part of a document. id is empty unless v is the root of a stored document.
func (m *Machine) Document(v jsondoc.Value, id string) Value {
	result := m.read(v)
	if id != "" && result.Kind == Object {
		result.ref = m.newString(id).ref + 1
	}
	return result
}

func (m *Machine) read(source jsondoc.Value) (v Value) {
	switch source.Kind() {
	case jsondoc.Null:
		return Value{Kind: Null}
	case jsondoc.Bool:
		b, _ := source.Bool()
		return newBool(b)
	case jsondoc.Number:
		v.Kind = Number
		if v.number, _ = source.Float64(); !m.options.IsLinear {
			// The engine keeps the digits that a float64 lacks.
			var buf [32]byte
			raw := source.Raw()
			require(len(raw) <= exactDigitsMax || bytes.Equal(raw, AppendNumber(buf[:0], v.number)))
			return v
		}
	case jsondoc.String:
		v.Kind = String
	case jsondoc.Array:
		v.Kind = Array
	default:
		v.Kind = Object
	}
	m.use(sourceBytes)
	m.sources = append(m.sources, source)
	v.source = uint32(len(m.sources))
	return v
}

// Source returns the part of a document that v is a copy of, if that is known.
func (m *Machine) Source(v Value) (_ jsondoc.Value, ok bool) {
	if v.source == 0 {
		return jsondoc.Value{}, false
	}
	return m.sources[v.source-1], true
}

// Properties returns the contents of an object that the program has created. The caller may change the values.
func (m *Machine) Properties(object Value) (names []string, values []Value) {
	require(object.Kind == Object && object.source == 0)
	return m.lists[object.ref].names, m.lists[object.ref].values
}

// Len returns the length of an array.
func (m *Machine) Len(array Value) int {
	require(array.Kind == Array)
	if array.source != 0 {
		require(len(m.edits) == 0 || m.countEdits(m.sources[array.source-1]) == 0)
		return m.sources[array.source-1].Len()
	}
	return len(m.lists[array.ref].values)
}

// At returns an existing item of an array.
func (m *Machine) At(array Value, i int) Value {
	if array.source != 0 {
		return m.read(m.sources[array.source-1].At(i))
	}
	return m.lists[array.ref].values[i]
}

// text returns the content of a string, which is valid UTF-8.
func (m *Machine) text(v Value) (s string) {
	require(v.Kind == String && !m.options.IsLinear)
	if v.source == 0 {
		s = m.strings[v.ref]
		m.step(len(s) / textBytesPerStep)
		return s
	}
	source := m.sources[v.source-1]
	content := source.Raw()
	m.step(len(content) / textBytesPerStep)
	if content = content[1 : len(content)-1]; bytes.IndexByte(content, '\\') >= 0 {
		m.use(len(content))
		content = source.Bytes(nil)
		require(utf8.Valid(content))
	}
	return unsafe.String(unsafe.SliceData(content), len(content))
}

// ascii is like text, for operations that count or order UTF-16 code units.
func (m *Machine) ascii(v Value) string {
	s := m.text(v)
	for i := range len(s) {
		require(s[i] < utf8.RuneSelf)
	}
	return s
}

// property returns v[name]. name must not be inherited.
func (m *Machine) property(v Value, name string) Value {
	switch {
	case v.Kind == Object && v.source != 0:
		if len(m.edits) > 0 {
			if e := m.findEdit(m.sources[v.source-1], name); e != nil {
				return e.value
			}
		}
		if field, ok := m.sources[v.source-1].Field(name); ok {
			return m.read(field)
		}
	case v.Kind == Object:
		if i := slices.Index(m.lists[v.ref].names, name); i >= 0 {
			return m.lists[v.ref].values[i]
		}
	case v.Kind == String && name == "length":
		return newNumber(float64(len(m.ascii(v))))
	default:
		require(name == "length")
		return newNumber(float64(m.Len(v)))
	}
	return Value{}
}

// element returns v[key].
func (m *Machine) element(v, key Value) Value {
	if v.Kind != Array || key.Kind != Number {
		name := m.toString(key)
		require(!IsInherited(name))
		return m.property(v, name)
	}
	if i := key.number; i >= 0 && i < float64(m.Len(v)) && i == math.Trunc(i) {
		return m.At(v, int(i))
	}
	return Value{}
}

func (m *Machine) setProperty(object Value, name string, v Value) {
	if object.source != 0 {
		m.editProperty(object, edit{name: name, value: v})
		return
	}
	names, values := m.Properties(object)
	if i := slices.Index(names, name); i >= 0 {
		values[i] = v
		return
	}
	require(isPlainKey(name))
	m.use(len(names)*stringBytes + len(name))
	m.lists[object.ref].names = append(slices.Clip(names), strings.Clone(name))
	m.Push(object, v)
}

// IsInherited reports whether every object inherits a property of that name.
func IsInherited(name string) bool {
	switch name {
	case "constructor", "toString", "toLocaleString", "valueOf", "hasOwnProperty", "isPrototypeOf",
		"propertyIsEnumerable", "__proto__":
		return true
	}
	return false
}

// isPlainKey reports whether a property has no special meaning, and keeps its place. Integers move to the front.
func isPlainKey(name string) bool {
	return strings.Trim(name, "0123456789") != "" && !IsInherited(name)
}
