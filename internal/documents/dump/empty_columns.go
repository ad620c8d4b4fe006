package dump

import (
	"slices"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// EmptyColumns finds the requested export columns that match no field in any document. Their names
// are probably misspelled.
type EmptyColumns struct{ remaining []emptyColumn }

type emptyColumn struct {
	name string
	path []string
}

// NewEmptyColumns returns an EmptyColumns that starts with all columns except @id and @collection.
func NewEmptyColumns(columns *Columns) *EmptyColumns {
	e := &EmptyColumns{}
	for _, name := range columns.Names() {
		if path, err := parseColumn(name); err == nil && name != idName && name != collectionName {
			e.remaining = append(e.remaining, emptyColumn{name, path})
		}
	}
	return e
}

// Observe must be called for each document that is written. A column no longer counts as empty once
// a document has its field, even with the value null.
func (e *EmptyColumns) Observe(doc jsondoc.Doc) {
	e.remaining = slices.DeleteFunc(e.remaining, func(c emptyColumn) bool {
		v, found := doc.Root(), true
		for _, name := range c.path {
			if found = found && v.Kind() == jsondoc.Object; found {
				v, found = v.Field(name)
			}
		}
		return found
	})
}

// Names returns the columns that have matched no field so far.
func (e *EmptyColumns) Names() (names []string) {
	for _, c := range e.remaining {
		names = append(names, c.name)
	}
	return names
}
