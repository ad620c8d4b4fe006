package index

import (
	"context"
	"slices"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/entry"
)

// Settings in Definition.Configuration that control how documents with missing fields are indexed.
const (
	missingAsNullSetting = "Indexing.IndexMissingFieldsAsNull" // index a field without a value as null
	// keep an entry that has no fields, instead of dropping it
	emptyEntriesSetting = "Indexing.IndexEmptyEntries"
)

// boolSetting returns the value of a boolean setting, which is false by default.
func (d *Definition) boolSetting(name string) (bool, error) {
	text, ok := d.Configuration[name]
	if !ok {
		return false, nil
	}
	value, err := strconv.ParseBool(text)
	if err != nil {
		return false, &DefinitionError{Name: d.Name, Reason: name + " is " + strconv.Quote(text) + ", not true or false"}
	}
	return value, nil
}

func isEmptyEntry(e entry.Entry) bool { return len(e.Fields) == 0 }

// nullFillingMap wraps a map and gives each entry all fields of the map, with null for the fields
// that have no value.
type nullFillingMap struct {
	inner

	null    jsondoc.Value
	entries []entry.Entry
}

// inner lets nullFillingMap embed an entry.Map under a name that does not clash with its Map
// method.
type inner interface{ entry.Map }

func newNullFillingMap(m entry.Map) *nullFillingMap {
	null, err := jsondoc.Parse([]byte("null"))
	if err != nil {
		panic("BUG: cannot parse null: " + err.Error())
	}
	return &nullFillingMap{inner: m, null: null.Root()}
}

// Map runs the wrapped map and adds the missing fields.
func (m *nullFillingMap) Map(ctx context.Context, item entry.Item, mapCtx entry.MapContext) ([]entry.Entry, error) {
	entries, err := m.inner.Map(ctx, item, mapCtx)
	m.entries = append(m.entries[:0], entries...)
	for i := range m.entries {
		e := &m.entries[i]
		for _, name := range m.Fields() {
			if !slices.ContainsFunc(e.Fields, func(f entry.Field) bool { return f.Name == name }) {
				// Clip, because the spare capacity of the slice belongs to the next entry.
				e.Fields = append(slices.Clip(e.Fields), entry.Field{Name: name, Value: m.null})
			}
		}
	}
	return m.entries, err
}
