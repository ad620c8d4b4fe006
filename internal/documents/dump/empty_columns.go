package dump

import (
	"slices"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// EmptyColumns finds the columns for which no document has a value: their names are probably misspelled.
type EmptyColumns struct{ left []emptyColumn }

type emptyColumn struct {
	name string
	path []string
}

// NewEmptyColumns begins with all columns but ID and collection.
func NewEmptyColumns(columns *Columns) *EmptyColumns {
	e := &EmptyColumns{}
	for _, name := range columns.Names() {
		if path, err := parseColumn(name); err == nil && name != idName && name != collectionName {
			e.left = append(e.left, emptyColumn{name, path})
		}
	}
	return e
}

// Note looks at a document that is written.
func (e *EmptyColumns) Note(doc jsondoc.Doc) {
	e.left = slices.DeleteFunc(e.left, func(c emptyColumn) bool {
		v, found := doc.Root(), true
		for _, name := range c.path {
			if found = found && v.Kind() == jsondoc.Object; found {
				v, found = v.Field(name)
			}
		}
		return found
	})
}

// Names returns the columns that are empty so far.
func (e *EmptyColumns) Names() (names []string) {
	for _, c := range e.left {
		names = append(names, c.name)
	}
	return names
}
