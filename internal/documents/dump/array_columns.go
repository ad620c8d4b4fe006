package dump

import (
	"iter"
	"slices"

	"github.com/rookerydb/rookery/internal/base/fieldpath"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// arrayColumn is a column whose path may pass through an array.
type arrayColumn struct {
	index       int
	path        fieldpath.Path
	hasBrackets bool
}

// ReachIntoArrays makes a column such as Lines[].Product, Lines.Product or Lines[0] hold what a query selects by
// that path.
func (c *Columns) ReachIntoArrays() {
	c.arrayColumns = map[string][]arrayColumn{}
	for i, column := range c.names {
		path := fieldpath.ParseLabel(column)
		hasBrackets := path.HasPosition() || slices.ContainsFunc(path, func(s fieldpath.Step) bool { return s.EachItem })
		if (len(path) > 1 || hasBrackets) && path[0].Name != metadataName {
			c.arrayColumns[path[0].Name] = append(c.arrayColumns[path[0].Name], arrayColumn{i, path, hasBrackets})
		}
	}
}

// arrayCells returns the position and the value of each column of ReachIntoArrays that selects something in a
// top-level property, except for the columns that reach it through objects alone. Each value is valid until the next.
func (c *Columns) arrayCells(name string, v jsondoc.Value) iter.Seq2[int, jsondoc.Value] {
	return func(yield func(int, jsondoc.Value) bool) {
		if len(c.arrayColumns) == 0 || v.Kind() != jsondoc.Array && v.Kind() != jsondoc.Object {
			return
		}
		for _, column := range c.arrayColumns[name] {
			if _, isSingle := column.path[1:].Lookup(v); isSingle && !column.hasBrackets {
				continue
			}
			var found bool
			if c.arrayText, found = column.path.AppendJSONFrom(c.arrayText[:0], fieldpath.Position{Value: v, Steps: 1}); !found {
				continue
			}
			// The text is valid, and nested less deeply than the document.
			if selected, _ := jsondoc.Parse(c.arrayText); !yield(column.index, selected.Root()) {
				return
			}
		}
	}
}
