package schema

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// Description is what a sample shows of a collection.
type Description struct {
	Collection string // as its documents spell it
	Documents  int64
	Sampled    int
	Truncated  bool     // a limit was reached: the sampled documents have more than Fields tells
	Fields     []*Field // in the order of first appearance, each followed by those inside it

	root Field
}

// Field is a place in documents.
type Field struct {
	// Path is how queries name it: names joined by dots, with "[]" behind an array for its items.
	Path  string
	Count int // of the sampled documents that have it
	// Types are in the order of first appearance. A document counts for each type that it has at Path: items of an array may have several.
	Types   []TypeCount
	Samples []json.RawMessage // different strings, numbers and booleans; long strings are cut and end in "…"

	fields map[string]*Field // of objects here, by name
	items  *Field            // of arrays here
	inside []*Field          // both, in order
	last   int               // the number of the document that was counted last
	kinds  uint8             // a bit for each kind that this document was counted for
}

// TypeCount is how many sampled documents have a value of a kind.
type TypeCount struct {
	Kind  jsondoc.Kind
	Count int
}

// Options says what Describe looks at.
type Options struct {
	Sample   int  // documents; SampleDefault if 0, SampleMax at most
	Metadata bool // describe @metadata too
}

// Describe looks at documents of every age. Errors are those of ctx and of the store.
func Describe(ctx context.Context, c Collection, o Options) (d *Description, err error) {
	err = c.apart(func(c Collection) error {
		d, err = describe(ctx, c, o)
		return err
	})
	return d, err
}

func describe(ctx context.Context, c Collection, o Options) (*Description, error) {
	total, _, err := c.state()
	if err != nil {
		return nil, err
	}
	if o.Sample <= 0 {
		o.Sample = SampleDefault
	}
	d := describer{Description: Description{Collection: c.Name, Documents: total, Fields: []*Field{}}, metadata: o.Metadata}
	size, bytes := int64(min(o.Sample, SampleMax)), 0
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
		d.left = valuesMax
		d.below(&d.root, doc.Data.Root(), 0)
		if bytes += len(doc.Data); bytes > sampleBytesMax {
			d.Truncated = d.Truncated || int64(d.Sampled) < min(size, total)
			break
		}
	}
	d.list(&d.root)
	return &d.Description, nil
}

// describer gathers fields in a tree, so that a field that is known costs no allocation.
type describer struct {
	Description
	metadata bool
	count    int // of fields
	left     int // values of this document that may still be looked at
	buf      []byte
}

// below notes what is inside of v, which stands at f.
func (d *describer) below(f *Field, v jsondoc.Value, depth int) {
	n := v.Len()
	if v.Kind() == jsondoc.Array && n > itemsMax {
		n, d.Truncated = itemsMax, true
	}
	for i := range n {
		if d.left--; d.left < 0 || depth == DepthMax {
			d.Truncated = true
			return
		}
		name, value := v.Entry(i)
		var inner *Field
		if v.Kind() == jsondoc.Array {
			inner = d.itemsOf(f)
		} else {
			inner = d.fieldOf(f, name.Bytes(d.buf))
		}
		if inner != nil {
			inner.note(value, d.Sampled)
			d.below(inner, value, depth+1)
		}
	}
}

func (d *describer) itemsOf(f *Field) *Field {
	if f.items == nil {
		f.items = d.add(f, f.Path+"[]")
	}
	return f.items
}

// fieldOf returns the field of that name in f; nil if it is not described.
func (d *describer) fieldOf(f *Field, name []byte) *Field {
	if inner := f.fields[string(name)]; inner != nil {
		return inner
	}
	if f == &d.root && !d.metadata && string(name) == "@metadata" {
		return nil
	}
	if d.count == FieldsMax || len(name) > pathBytesMax || f != &d.root && len(f.fields) == namesMax {
		d.Truncated = true
		return nil
	}
	inner := d.add(f, join(f.Path, string(name)))
	if inner == nil {
		return nil
	}
	if f.fields == nil {
		f.fields = map[string]*Field{}
	}
	f.fields[string(name)] = inner
	return inner
}

// add returns a new field inside of f; nil if there is no room.
func (d *describer) add(f *Field, path string) *Field {
	if d.count == FieldsMax || len(path) > pathBytesMax {
		d.Truncated = true
		return nil
	}
	d.count++
	inner := &Field{Path: path, Samples: []json.RawMessage{}}
	f.inside = append(f.inside, inner)
	return inner
}

func (d *describer) list(f *Field) {
	for _, inner := range f.inside {
		d.Fields = append(d.Fields, inner)
		d.list(inner)
	}
}

// note counts a value of the document with that number.
func (f *Field) note(v jsondoc.Value, document int) {
	if f.last != document {
		f.last, f.kinds = document, 0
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
	text := example(v)
	if text != nil && !slices.ContainsFunc(f.Samples, func(have json.RawMessage) bool { return string(have) == string(text) }) {
		f.Samples = append(f.Samples, slices.Clone(text))
	}
}

// example returns v as JSON, cut if it is a long string; nil for a number that is too long, as a part of it would be another number.
func example(v jsondoc.Value) []byte {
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

// join returns the path of the field called name in the object at path.
func join(path, name string) string {
	if path == "" {
		return QuoteName(name)
	}
	return path + "." + QuoteName(name)
}

// QuoteName returns the path of the field of that name, as jsondoc.Value.Path and queries read it.
func QuoteName(name string) string {
	if name != "" && !strings.ContainsAny(name, ".'[] ") {
		return name
	}
	return "'" + strings.ReplaceAll(name, "'", "''") + "'"
}
