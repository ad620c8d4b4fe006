package jsondoc

import "github.com/rookerydb/rookery/internal/base/timestamp"

// Member evaluates one element of a path as queries and index definitions write it, such as Year in
// OrderedAt.Year. It is like Field, except that if v is a string that holds a date, it returns the
// named component of that date (see timestamp.AppendPart). ok is false if v has no such field or
// component.
func (v Value) Member(name string) (value Value, ok bool) {
	if v.Kind() == String {
		return v.datePart(name)
	}
	return v.Field(name)
}

// datePart returns a component of the date in v. It allocates, because the component is not part of
// the document's text.
func (v Value) datePart(name string) (Value, bool) {
	var buf, part [64]byte
	text, ok := timestamp.AppendPart(part[:0], v.Bytes(buf[:0]), name)
	if !ok {
		return Value{}, false
	}
	doc, err := Parse(text)
	if err != nil {
		panic("BUG: " + string(text) + " is not valid JSON: " + err.Error())
	}
	return doc.Root(), true
}
