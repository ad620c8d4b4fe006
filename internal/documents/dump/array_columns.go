package dump

import (
	"iter"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// arrayColumn is a column whose path may pass through an array.
type arrayColumn struct {
	index    int
	itemPath []string // the rest of the path, within each item
}

// ReachIntoArrays makes a column such as Lines[].Product or Lines.Product hold the values in all items of an array,
// as a JSON array.
func (c *Columns) ReachIntoArrays() {
	c.arrayColumns = map[string][]arrayColumn{}
	for i, column := range c.names {
		path, _ := parseColumn(column) // It is the result of formatColumn.
		if path[0] == metadataName {
			continue
		}
		for k := range path {
			path[k] = strings.TrimSuffix(path[k], "[]")
		}
		for n := 1; n <= len(path); n++ {
			if array := formatColumn(path[:n]); array != column {
				c.arrayColumns[array] = append(c.arrayColumns[array], arrayColumn{i, path[n:]})
			}
		}
	}
}

// arrayCells returns the position and the JSON text of each cell that has values from the items of v, which is at
// path. The text is valid until the next one.
func (c *Columns) arrayCells(path []string, v jsondoc.Value) iter.Seq2[int, []byte] {
	return func(yield func(int, []byte) bool) {
		if len(c.arrayColumns) == 0 || v.Kind() != jsondoc.Array {
			return
		}
		for _, column := range c.arrayColumns[formatColumn(path)] {
			if c.arrayText = appendItemValues(c.arrayText[:0], v, column.itemPath); len(c.arrayText) == 0 {
				continue
			}
			c.arrayText[0] = '['
			if c.arrayText = append(c.arrayText, ']'); !yield(column.index, c.arrayText) {
				return
			}
		}
	}
}

// appendItemValues appends each value that path leads to from v, through any arrays, with a comma before it.
func appendItemValues(dst []byte, v jsondoc.Value, path []string) []byte {
	switch {
	case v.Kind() == jsondoc.Array:
		for item := range v.Items() {
			dst = appendItemValues(dst, item, path)
		}
	case len(path) == 0:
		dst = v.AppendJSON(append(dst, ','))
	default:
		if field, ok := v.Field(path[0]); ok {
			dst = appendItemValues(dst, field, path[1:])
		}
	}
	return dst
}
