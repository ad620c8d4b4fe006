package jsmap

import (
	"errors"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/query/index/entry"
)

// annotations holds the extra information that a definition attaches to a value: a field name and
// options with createField, a boost with boost, and the spatial flag with createSpatialField. These
// functions of library.js return the value in a wrapper object whose property names start with $.
type annotations struct {
	name    string
	boost   float64
	spatial bool
	vector  bool
	options *entry.Options
}

// unwrap returns the value inside v and its annotations. Most values have no wrapper.
func unwrap(v jsondoc.Value) (jsondoc.Value, annotations, error) {
	annots := annotations{}
	for v.Kind() == jsondoc.Object && v.Len() > 0 {
		if location, ok := v.Field("$spatial"); ok {
			annots.spatial = true
			return location, annots, nil
		}
		if vectors, ok := v.Field("$vector"); ok {
			annots.vector = true
			return vectors, annots, nil
		}
		inner, ok := v.Field("$value")
		if !ok {
			break
		}
		if err := annots.parseWrapper(v); err != nil {
			return v, annots, err
		}
		v = inner
	}
	if v.Kind() == jsondoc.Array {
		return unwrapVectorList(v, annots)
	}
	return v, annots, nil
}

// unwrapVectorList unwraps the items of an array if they are results of createVector or loadVector.
func unwrapVectorList(array jsondoc.Value, annots annotations) (jsondoc.Value, annotations, error) {
	var text []byte
	for item := range array.Items() {
		if vectors, ok := item.Field("$vector"); ok {
			text = vectors.AppendJSON(append(text, ','))
		} else if !item.IsNull() {
			return array, annots, nil
		}
	}
	if text == nil {
		return array, annots, nil
	}
	text[0] = '['
	annots.vector = true
	list, err := jsondoc.Parse(append(text, ']'))
	return list.Root(), annots, err
}

// field returns an entry's field with these annotations.
func (a *annotations) field(name string, v jsondoc.Value) entry.Field {
	return entry.Field{Name: name, Value: v, Spatial: a.spatial, Vector: a.vector, Boost: a.boost, Options: a.options}
}

// parseWrapper adds the annotations of one wrapper object to a. A field that createField names
// always gets options, even if they are empty, because a non-nil entry.Field.Options marks a
// dynamic field: one whose name is computed while the map runs.
func (a *annotations) parseWrapper(v jsondoc.Value) error {
	if name, ok := v.Field("$name"); ok {
		a.name = name.Str()
		a.options = &entry.Options{}
	}
	if boost, ok := v.Field("$boost"); ok {
		if a.boost, ok = boost.Float64(); !ok {
			return errors.New("the boost factor must be a number")
		}
	}
	options, ok := v.Field("$options")
	if !ok || options.IsNull() {
		return nil
	}
	o := entry.Options{}
	for name, value := range options.Fields() {
		switch unicode15.ToLower(name) {
		case "indexing":
			parsed, ok := entry.ParseIndexing(value.Str())
			if !ok {
				return errors.New("indexing " + string(value.Raw()) + " is unknown: use Default, Exact, Search, Highlighting or No")
			}
			parsed.Stored, parsed.Positions = parsed.Stored || o.Stored, parsed.Positions || o.Positions
			o = parsed
		case "storage":
			stored, _ := value.Bool()
			o.Stored = o.Stored || stored || value.Str() == "Yes"
		case "termvector":
			o.Positions = o.Positions || strings.HasPrefix(value.Str(), "WithPositions")
		default:
			return errors.New("the option " + name + " is unknown: use indexing, storage or termVector")
		}
	}
	a.options = &o
	return nil
}

// addDynamicFields adds fields whose names are computed at run time to the entry whose fields begin
// at b.fields[start]. v is the value of the special property "_" of a map's result: one result of
// createField, or an array of them.
func (b *entryBuilder) addDynamicFields(start int, v jsondoc.Value) error {
	if v.IsNull() {
		return nil
	}
	if v.Kind() == jsondoc.Array {
		for i := range v.Len() {
			if err := b.addDynamicFields(start, v.At(i)); err != nil {
				return err
			}
		}
		return nil
	}
	value, annots, err := unwrap(v)
	if err != nil {
		return err
	}
	if annots.name == "" {
		return errors.New("the field _ must be a result of createField")
	}
	b.addField(start, annots.field(annots.name, value))
	return nil
}

// addField adds f to the entry whose fields begin at b.fields[start]. If f has options, as a
// dynamic field does, and the entry already has a field with its name, the two values are merged
// into an array.
func (b *entryBuilder) addField(start int, f entry.Field) {
	for i := start; f.Options != nil && i < len(b.fields); i++ {
		old := &b.fields[i]
		if old.Name != f.Name {
			continue
		}
		text := append(old.Value.AppendJSON([]byte{'['}), ',')
		if merged, err := jsondoc.Parse(append(f.Value.AppendJSON(text), ']')); err == nil {
			old.Value, old.Options = merged.Root(), f.Options.Merge(old.Options)
		}
		return
	}
	b.fields = append(b.fields, f)
}
