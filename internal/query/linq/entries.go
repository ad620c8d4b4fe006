package linq

import (
	"slices"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/entry"
)

// fieldOptions holds the indexing options that a definition has attached to a value.
type fieldOptions struct {
	name    string // name of the field, if it is created by CreateField
	options *entry.Options
	boost   float64
	spatial bool
	vector  bool
}

// entryBuilder collects the entries that a map produces for one document.
//
// Values from the document are referenced in place. Computed values are written into one JSON
// array, which is parsed once at the end, because a jsondoc.Value can only exist within a document.
type entryBuilder struct {
	entries []entry.Entry
	fields  []entry.Field // backing array for the fields of all entries
	options Options

	computedJSON []byte // the JSON array of computed values, without its closing bracket until finish
	pending      []pendingField
	parser       jsondoc.Parser
	computedDoc  []byte // computedJSON, parsed
}

// pendingField identifies a field that awaits its value from entryBuilder.computedJSON, by the
// index of its entry and its index in that entry. The pending fields are in the same order as those
// values.
type pendingField struct{ entry, field int }

func (b *entryBuilder) reset() {
	b.entries, b.fields, b.computedJSON, b.pending = b.entries[:0], b.fields[:0], b.computedJSON[:0], b.pending[:0]
}

// allocFields returns an empty slice with capacity for n fields. Slices returned earlier remain
// valid.
func (b *entryBuilder) allocFields(n int) []entry.Field {
	used := len(b.fields)
	if cap(b.fields)-used < n {
		b.fields = make([]entry.Field, 0, max(64, 2*cap(b.fields), n))
		used = 0
	}
	b.fields = b.fields[:used+n]
	return b.fields[used : used : used+n]
}

// add appends field f with value v to entryFields, the fields of the entry that is being built, and
// returns the extended slice. A missing value adds no field. A computed value is only queued, and
// finish assigns it.
func (b *entryBuilder) add(entryFields []entry.Field, f entry.Field, v value) []entry.Field {
	if v.parts != nil && v.parts.field != nil {
		o := v.parts.field
		f.Spatial, f.Vector, f.Boost = o.spatial, o.vector, o.boost
		if o.options != nil {
			f.Options = o.options
		}
	}
	f.Vector = f.Vector || v.isVectorList()
	switch {
	case v.kind == missing:
		return entryFields
	case len(v.json.Raw()) > 0 && !b.options.needsFractionMark(v): // A computed null has no JSON yet, unlike a null from a document.
		f.Value = v.json
		return append(entryFields, f)
	}
	b.pending = append(b.pending, pendingField{len(b.entries), len(entryFields)})
	separator := byte(',')
	if len(b.computedJSON) == 0 {
		separator = '['
	}
	b.computedJSON = appendMarkedJSON(append(b.computedJSON, separator), v, b.options)
	return append(entryFields, f)
}

// finish parses the computed values, and assigns them to their fields.
func (b *entryBuilder) finish() error {
	if len(b.pending) == 0 {
		return nil
	}
	b.computedJSON = append(b.computedJSON, ']')
	var err error
	if b.computedDoc, err = b.parser.Append(b.computedDoc[:0], b.computedJSON); err != nil {
		return err
	}
	computed := jsondoc.Doc(b.computedDoc).Root()
	for i, pending := range b.pending {
		b.entries[pending.entry].Fields[pending.field].Value = computed.At(i)
	}
	return nil
}

// appendJSON appends v as JSON. A missing value is written as null, and a computed time span as its
// number of ticks.
func appendJSON(dst []byte, v value) []byte { return appendMarkedJSON(dst, v, Options{}) }

// appendMarkedJSON is like appendJSON, but adds type marks if o.MarksTypes is set.
func appendMarkedJSON(dst []byte, v value, o Options) []byte {
	if o.needsFractionMark(v) {
		return append(strconv.AppendInt(dst, v.int(), 10), entry.FractionMark...)
	}
	if v.json.Kind() != jsondoc.Null {
		return v.json.AppendJSON(dst)
	}
	switch v.kind {
	case boolean:
		if v.num == 1 {
			return append(dst, "true"...)
		}
		return append(dst, "false"...)
	case smallDecimal, wideDecimal, double:
		return appendNumber(dst, v)
	case text:
		return jsondoc.AppendString(dst, v.text)
	case date, dateOnly:
		return append(appendDate(append(dst, '"'), v), '"')
	case timeOnly:
		return append(appendTimeOnly(append(dst, '"'), v), '"')
	case timeSpan:
		if dst = strconv.AppendInt(dst, v.num, 10); o.MarksTypes {
			dst = append(dst, entry.SpanMark...)
		}
		return dst
	case list:
		return appendParts(dst, v, "[]", o)
	case object:
		if v.scale == printsAsText {
			return jsondoc.AppendString(dst, v.text)
		}
		return appendParts(dst, v, "{}", o)
	default:
		return append(dst, "null"...)
	}
}

// appendParts appends a list or object that the map has built. One value can occur in many places,
// so a short definition could produce a huge result. Beyond ResultBytesMax nothing more is
// appended, and the run ends with an error.
func appendParts(dst []byte, v value, brackets string, o Options) []byte {
	dst = append(dst, brackets[0])
	first := true
	for i := range v.len() {
		item := v.part(i)
		if item.kind == missing || len(dst) > ResultBytesMax {
			continue
		}
		if !first {
			dst = append(dst, ',')
		}
		first = false
		if v.kind == object {
			dst = append(jsondoc.AppendString(dst, v.parts.names[i]), ':')
		}
		dst = appendMarkedJSON(dst, item, o)
	}
	return append(dst, brackets[1])
}

// isDynamicField reports whether v is a field from CreateField, or a list whose first item is such
// a field.
func (v value) isDynamicField() bool {
	if v.kind == list && v.isComputed() && len(v.parts.items) > 0 {
		v = v.parts.items[0]
	}
	return v.parts != nil && v.parts.field != nil && v.parts.field.name != ""
}

// addDynamicFields appends the fields from CreateField to entryFields, the fields of the entry that
// is being built. v is one such field, or a list of them. Values with the same name are merged into
// one field. The declared fields are the ones listed in the map's final "select new { … }".
func (r *run) addDynamicFields(entryFields []entry.Field, declared []outputField, v value) []entry.Field {
	if v.isNull() && !v.isDynamicField() {
		return entryFields
	}
	fields := []value{v}
	if v.kind == list && (v.parts == nil || v.parts.field == nil) {
		fields = call{run: r}.collectItems(v)
	}
	byName := map[string][]value{}
	for _, f := range fields {
		if f.isNull() && !f.isDynamicField() {
			continue
		}
		if f.parts == nil || f.parts.field == nil || f.parts.field.name == "" {
			r.fail(0, "the field _ must be a result of CreateField, found %s", f.kind)
			return entryFields
		}
		byName[f.parts.field.name] = append(byName[f.parts.field.name], f)
	}
	for _, f := range fields {
		if f.isNull() && !f.isDynamicField() {
			continue
		}
		name := f.parts.field.name
		if values := byName[name]; values != nil {
			delete(byName, name)
			entryFields = r.addNamedField(entryFields, declared, name, values)
		}
	}
	return entryFields
}

// addNamedField adds values to the named field in entryFields. If the field is already there, it is
// overwritten in place. If it is also one of the declared fields, its expression is evaluated
// again, so that its old value is kept together with the new values.
func (r *run) addNamedField(entryFields []entry.Field, declared []outputField, name string, values []value) []entry.Field {
	options := values[0].parts.field
	existing := slices.IndexFunc(entryFields, func(f entry.Field) bool { return f.Name == name })
	if existing >= 0 {
		if i := slices.IndexFunc(declared, func(o outputField) bool { return o.name == name }); i >= 0 {
			values = append(values, declared[i].eval(r))
		}
	}
	v := values[0]
	if len(values) > 1 {
		v = listValue(values)
		v.parts.field = new(*options)
		for _, other := range values[1:] {
			if other.parts != nil && other.parts.field != nil {
				v.parts.field.options = v.parts.field.options.Merge(other.parts.field.options)
			}
		}
	}
	if existing < 0 {
		return r.builder.add(entryFields, entry.Field{Name: name}, v)
	}
	r.builder.add(entryFields[:existing], entry.Field{Name: name}, v)
	return entryFields
}
