package jsmap

import (
	"errors"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/entry"
)

// annotations holds the extra information that a definition attaches to a value. The functions of
// library.js return it in a wrapper object whose property names start with $.
type annotations struct {
	name    string
	boost   float64
	spatial bool
	options *entry.Options
}

// unwrap returns the value inside v and its annotations. Most values have no wrapper.
func unwrap(v jsondoc.Value) (jsondoc.Value, annotations, error) {
	m := annotations{}
	for v.Kind() == jsondoc.Object && v.Len() > 0 {
		if location, ok := v.Field("$spatial"); ok {
			m.spatial = true
			return location, m, nil
		}
		inner, ok := v.Field("$value")
		if !ok {
			break
		}
		if err := m.read(v); err != nil {
			return v, m, err
		}
		v = inner
	}
	return v, m, nil
}

func (a *annotations) read(v jsondoc.Value) error {
	if name, ok := v.Field("$name"); ok {
		a.name = name.Str()
		a.options = &entry.Options{}
	}
	if boost, ok := v.Field("$boost"); ok {
		if a.boost, ok = boost.Float64(); !ok {
			return errors.New("the factor of boost is not a number")
		}
	}
	options, ok := v.Field("$options")
	if !ok || options.IsNull() {
		return nil
	}
	o := entry.Options{}
	for name, value := range options.Fields() {
		switch strings.ToLower(name) {
		case "indexing":
			named, ok := entry.ParseIndexing(value.Str())
			if !ok {
				return errors.New("indexing " + string(value.Raw()) + " is not known: there are Default, Exact, Search, Highlighting, No")
			}
			named.Stored, named.Positions = named.Stored || o.Stored, named.Positions || o.Positions
			o = named
		case "storage":
			stored, _ := value.Bool()
			o.Stored = o.Stored || stored || value.Str() == "Yes"
		case "termvector":
			o.Positions = o.Positions || strings.HasPrefix(value.Str(), "WithPositions")
		default:
			return errors.New("the option " + name + " is not known: there are indexing, storage, termVector")
		}
	}
	a.options = &o
	return nil
}

// addDynamicFields adds fields whose names are computed at run time. v is one such field or an
// array of them.
func (e *entryBuilder) addDynamicFields(start int, v jsondoc.Value) error {
	if v.IsNull() {
		return nil
	}
	if v.Kind() == jsondoc.Array {
		for i := range v.Len() {
			if err := e.addDynamicFields(start, v.At(i)); err != nil {
				return err
			}
		}
		return nil
	}
	value, m, err := unwrap(v)
	if err != nil {
		return err
	}
	if m.name == "" {
		return errors.New("the field _ takes what createField makes")
	}
	e.addField(start, entry.Field{Name: m.name, Value: value, Spatial: m.spatial, Boost: m.boost, Options: m.options})
	return nil
}

// addField adds f to the entry whose fields begin at start. Values with the same name are merged
// into one field.
func (e *entryBuilder) addField(start int, f entry.Field) {
	for i := start; f.Options != nil && i < len(e.fields); i++ {
		old := &e.fields[i]
		if old.Name != f.Name {
			continue
		}
		text := append(old.Value.AppendJSON([]byte{'['}), ',')
		if both, err := jsondoc.Parse(append(f.Value.AppendJSON(text), ']')); err == nil {
			old.Value, old.Options = both.Root(), f.Options
		}
		return
	}
	e.fields = append(e.fields, f)
}
