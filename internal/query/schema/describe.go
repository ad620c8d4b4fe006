package schema

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// Description describes the fields found in a sample of a collection.
type Description struct {
	Collection string // the collection's name, in the letter case that its documents use
	// number of documents in the collection
	Documents int64
	// number of documents that were examined
	Sampled   int
	Truncated bool     // a limit was reached, so Fields is incomplete for the sample
	Fields    []*Field // in order of first appearance, each followed by its nested fields

	// root represents the whole document. It is the root of the tree of fields, and is not in
	// Fields.
	root Field
}

// Field describes one path in the sampled documents.
type Field struct {
	// Path is the field's name in queries: names joined by dots. A name followed by "[]" means the
	// items of that array, as in Lines[].Price.
	Path  string
	Count int // number of sampled documents that have the field
	// Types counts the documents by the JSON type (jsondoc.Kind) of the value, in order of first
	// appearance. A document is counted once for each type that it has at Path, and the items of an
	// array may have several.
	Types []TypeCount
	// Samples holds up to examplesMax example values: distinct strings, numbers and booleans. Long
	// strings are truncated and end in "…".
	Samples []json.RawMessage

	fields map[string]*Field // the fields of objects at this path, by name
	items  *Field            // the items of arrays at this path
	// all children, both named fields and the one for array items, in order of first appearance
	children     []*Field
	lastDocument int   // ordinal of the last document that was counted
	kinds        uint8 // bit set of the JSON types already counted for that document
}

// TypeCount is the number of sampled documents in which a field has a value of one JSON type.
type TypeCount struct {
	Kind  jsondoc.Kind
	Count int
}

// Options configures Describe.
type Options struct {
	Sample   int  // number of documents; 0 means SampleDefault, and the limit is SampleMax
	Metadata bool // also describe @metadata
}

// Describe samples the documents of c, evenly from oldest to newest, and describes their fields. It
// returns the errors of ctx and of the store.
func Describe(ctx context.Context, c Collection, o Options) (d *Description, err error) {
	err = c.withOwnTx(func(c Collection) error {
		d, err = describe(ctx, c, o)
		return err
	})
	return d, err
}

func describe(ctx context.Context, c Collection, o Options) (*Description, error) {
	total, _, err := c.stats()
	if err != nil {
		return nil, err
	}
	if o.Sample <= 0 {
		o.Sample = SampleDefault
	}
	d := describer{Collection: c.Name, Documents: total, Fields: []*Field{}, includeMetadata: o.Metadata}
	size, sampledBytes := int64(min(o.Sample, SampleMax)), 0
	for doc, err := range c.sample(total, size) {
		if err == nil {
			err = ctx.Err()
		}
		if err != nil {
			return nil, err
		}
		if d.Sampled == 0 && c.Name != "" {
			d.Collection = strings.Clone(doc.Collection)
		}
		d.Sampled++
		d.valuesLeft = valuesMax
		d.walk(&d.root, doc.Data.Root(), 0)
		if sampledBytes += len(doc.Data); sampledBytes > sampleBytesMax {
			d.Truncated = d.Truncated || int64(d.Sampled) < min(size, total)
			break
		}
	}
	d.flatten(&d.root)
	return &d.Description, nil
}

// describer collects fields in a tree, so that a known field is found without allocating.
type describer struct {
	Description
	includeMetadata bool
	fieldCount      int // number of fields so far
	valuesLeft      int // number of values of the current document that may still be visited
	buf             []byte
}

// walk records the fields or items of v, the value at f, recursively.
func (d *describer) walk(f *Field, v jsondoc.Value, depth int) {
	n := v.Len()
	if v.Kind() == jsondoc.Array && n > itemsMax {
		n, d.Truncated = itemsMax, true
	}
	for i := range n {
		if d.valuesLeft--; d.valuesLeft < 0 || depth == DepthMax {
			d.Truncated = true
			return
		}
		name, value := v.Entry(i)
		var child *Field
		if v.Kind() == jsondoc.Array {
			child = d.itemsField(f)
		} else {
			child = d.childField(f, name.Bytes(d.buf))
		}
		if child != nil {
			child.record(value, d.Sampled)
			d.walk(child, value, depth+1)
		}
	}
}

// itemsField returns the field for the items of arrays at f, adding it if necessary. It returns nil
// if a limit is reached.
func (d *describer) itemsField(f *Field) *Field {
	if f.items == nil {
		f.items = d.add(f, f.Path+"[]")
	}
	return f.items
}

// childField returns the named child of f, adding it if necessary. It returns nil if a limit is
// reached, and for @metadata unless Options.Metadata is set.
func (d *describer) childField(f *Field, name []byte) *Field {
	if child := f.fields[string(name)]; child != nil {
		return child
	}
	if f == &d.root && !d.includeMetadata && string(name) == "@metadata" {
		return nil
	}
	if d.fieldCount == FieldsMax || len(name) > pathBytesMax || f != &d.root && len(f.fields) == objectFieldsMax {
		d.Truncated = true
		return nil
	}
	child := d.add(f, joinPath(f.Path, string(name)))
	if child == nil {
		return nil
	}
	if f.fields == nil {
		f.fields = map[string]*Field{}
	}
	f.fields[string(name)] = child
	return child
}

// add adds a child to f. It returns nil if a limit is reached.
func (d *describer) add(f *Field, path string) *Field {
	if d.fieldCount == FieldsMax || len(path) > pathBytesMax {
		d.Truncated = true
		return nil
	}
	d.fieldCount++
	child := &Field{Path: path, Samples: []json.RawMessage{}}
	f.children = append(f.children, child)
	return child
}

// flatten appends the descendants of f to d.Fields, depth first.
func (d *describer) flatten(f *Field) {
	for _, child := range f.children {
		d.Fields = append(d.Fields, child)
		d.flatten(child)
	}
}

// record counts a value of f in the document with the given ordinal, and keeps it as an example if
// there is room.
func (f *Field) record(v jsondoc.Value, document int) {
	if f.lastDocument != document {
		f.lastDocument, f.kinds = document, 0
		f.Count++
	}
	kind := v.Kind()
	if f.kinds&(1<<kind) == 0 {
		f.kinds |= 1 << kind
		i := slices.IndexFunc(f.Types, func(t TypeCount) bool { return t.Kind == kind })
		if i < 0 {
			i, f.Types = len(f.Types), append(f.Types, TypeCount{Kind: kind})
		}
		f.Types[i].Count++
	}
	if len(f.Samples) == examplesMax || kind == jsondoc.Null || kind == jsondoc.Array || kind == jsondoc.Object {
		return
	}
	text := exampleJSON(v)
	if text != nil && !slices.ContainsFunc(f.Samples, func(existing json.RawMessage) bool { return string(existing) == string(text) }) {
		f.Samples = append(f.Samples, slices.Clone(text))
	}
}

// exampleJSON returns v as JSON, truncated if it is a long string. It returns nil for a number that
// is too long, because truncating it would give a different number.
func exampleJSON(v jsondoc.Value) []byte {
	if len(v.Raw()) <= exampleRunesMax {
		return v.Raw()
	}
	if v.Kind() != jsondoc.String {
		return nil
	}
	text, end := v.Bytes(nil), 0
	for n := 0; n < exampleRunesMax && end < len(text); n++ {
		_, size := utf8.DecodeRune(text[end:])
		end += size
	}
	if end == len(text) {
		return v.Raw()
	}
	return jsondoc.AppendString(nil, string(text[:end])+"…")
}

// joinPath returns the path of the field name in the object at path.
func joinPath(path, name string) string {
	if path == "" {
		return QuoteName(name)
	}
	return path + "." + QuoteName(name)
}

// QuoteName returns a field name as a path segment, quoted if jsondoc.Value.Path and queries
// require it.
func QuoteName(name string) string {
	if name != "" && !strings.ContainsAny(name, ".'[] ") {
		return name
	}
	return "'" + strings.ReplaceAll(name, "'", "''") + "'"
}
