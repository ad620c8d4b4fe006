package jsonpatch

import (
	"slices"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// Apply returns the result of applying the operation to d, without modifying d. Any error is an
// *Error, or an error from package jsondoc if the result would be too large or too deep.
func (o *Operation) Apply(d jsondoc.Doc) (jsondoc.Doc, error) {
	switch o.op {
	case mergeOp:
		return o.merge(d)
	case "add":
		return o.add(d, o.value.Raw())
	case "remove":
		return o.remove(d, o.path)
	case "replace":
		if _, err := o.find(d, o.path); err != nil {
			return nil, err
		}
		return jsondoc.Set(d, o.path, o.value.Raw())
	case "test":
		v, err := o.find(d, o.path)
		if err == nil && !equal(v, o.value) {
			failed := o.newError("the document has a different value at this path")
			failed.TestFailed = true
			return nil, failed
		}
		return d, err
	}
	return o.moveOrCopy(d)
}

// ApplyBytes returns the approximate memory that Apply allocates for d, including the result.
func (o *Operation) ApplyBytes(d jsondoc.Doc) int64 {
	value, total := o.value, int64(len(d))+jsondoc.EditBytes(d, o.path)
	switch o.op {
	case mergeOp:
		return setBytes(d.Root()) + setBytes(value)
	case "test":
		return 0
	case "remove":
		return total
	case "copy", "move":
		value, _ = o.find(d, o.from)
	}
	total += setBytes(value)
	if o.op == "move" {
		total += int64(len(d) - 2*len(value.Raw())) // a copy without the value, which is in the result only once
		total += jsondoc.EditBytes(d, o.from)
	}
	if last := len(o.path) - 1; o.op != "replace" && last >= 0 && o.path[last] != "-" {
		if parent, err := o.find(d, o.path[:last]); err == nil && parent.Kind() == jsondoc.Array {
			total += setBytes(parent) - int64(len(parent.Raw())) // add replaces the whole array
		}
	}
	return total
}

// setBytes returns the memory that jsondoc.Set needs for v: it is parsed, spliced, and part of the result.
func setBytes(v jsondoc.Value) int64 {
	const measuredBytesMin = 16 << 10
	text := v.Raw()
	if len(text) < measuredBytesMin {
		return 3 * int64(len(text))
	}
	return int64(len(text)) + 2*jsondoc.ParseBytes(text)
}

func (o *Operation) moveOrCopy(d jsondoc.Doc) (jsondoc.Doc, error) {
	v, err := o.find(d, o.from)
	if err != nil {
		return nil, err
	}
	if o.op == "copy" {
		return o.add(d, v.Raw())
	}
	if len(o.path) > len(o.from) && slices.Equal(o.path[:len(o.from)], o.from) {
		return nil, o.newError("a value cannot be moved into itself")
	}
	if slices.Equal(o.path, o.from) {
		return d, nil
	}
	withoutSource, err := o.remove(d, o.from)
	if err != nil {
		return nil, err
	}
	return o.add(withoutSource, v.Raw())
}

func (o *Operation) remove(d jsondoc.Doc, path []string) (jsondoc.Doc, error) {
	if _, err := o.find(d, path); err != nil {
		return nil, err
	}
	if len(path) == 0 {
		return nil, o.newError("the whole document cannot be removed")
	}
	return jsondoc.Remove(d, path)
}

// add sets the value at o.path. In an array, it inserts the value before the element with the given
// index, or appends it if the index is "-" or the length of the array. jsondoc.Set cannot insert
// between elements, so for that, add splices the value into the array's text and replaces the whole
// array.
func (o *Operation) add(d jsondoc.Doc, value []byte) (jsondoc.Doc, error) {
	if len(o.path) == 0 {
		return jsondoc.Parse(value)
	}
	parentPath, last := o.path[:len(o.path)-1], o.path[len(o.path)-1]
	parent, err := o.find(d, parentPath)
	if err != nil {
		return nil, err
	}
	switch parent.Kind() {
	case jsondoc.Object:
		return jsondoc.Set(d, o.path, value)
	case jsondoc.Array:
	default:
		return nil, o.newError("the parent is a " + parent.Kind().String() + ", which has no fields")
	}
	i := parent.Len()
	if last != "-" {
		if i = parseIndex(last); i < 0 || i > parent.Len() {
			return nil, o.newError("the parent array has " + strconv.Itoa(parent.Len()) + " elements")
		}
	}
	if i == parent.Len() {
		return jsondoc.Set(d, append(slices.Clone(parentPath), strconv.Itoa(i)), value)
	}
	arrayStart, _ := parent.Span()
	elementStart, _ := parent.At(i).Span()
	raw := parent.Raw()
	return jsondoc.Set(d, parentPath, slices.Concat(raw[:elementStart-arrayStart], value, []byte{','}, raw[elementStart-arrayStart:]))
}

// find returns the value at path, or an error if there is none.
func (o *Operation) find(d jsondoc.Doc, path []string) (jsondoc.Value, error) {
	v := d.Root()
	for i, part := range path {
		var ok bool
		switch v.Kind() {
		case jsondoc.Object:
			v, ok = v.Field(part)
		case jsondoc.Array:
			if n := parseIndex(part); n >= 0 && n < v.Len() {
				v, ok = v.At(n), true
			}
		default:
		}
		if !ok {
			return v, o.newError("the document has no " + strconv.Quote(part) + " at level " + strconv.Itoa(i+1))
		}
	}
	return v, nil
}

// parseIndex parses an array index, and returns -1 if text is not one. RFC 6901 does not allow
// leading zeros.
func parseIndex(text string) int {
	n, err := strconv.Atoi(text)
	if err != nil || n < 0 || strconv.Itoa(n) != text {
		return -1
	}
	return n
}

// equal reports whether a and b are equal as defined by RFC 6902, section 4.6. The order of fields
// and the spelling of numbers do not matter.
func equal(a, b jsondoc.Value) bool {
	if a.Kind() != b.Kind() || a.Len() != b.Len() {
		return false
	}
	switch a.Kind() {
	case jsondoc.Number:
		x, aIsInt := a.Int64()
		y, bIsInt := b.Int64()
		if aIsInt && bIsInt {
			return x == y
		}
		f, _ := a.Float64()
		g, _ := b.Float64()
		return f == g
	case jsondoc.Array:
		for i := range a.Len() {
			if !equal(a.At(i), b.At(i)) {
				return false
			}
		}
		return true
	case jsondoc.Object:
		for name, v := range a.Fields() {
			if w, ok := b.Field(name); !ok || !equal(v, w) {
				return false
			}
		}
		return true
	default:
		return string(a.Raw()) == string(b.Raw())
	}
}
