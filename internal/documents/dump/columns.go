package dump

import (
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// A CSV column names a path into a document: field names joined by dots. A name is put in single
// quotes, with its own single quotes doubled, if it is empty, contains a dot or a single quote, has
// white space at either end, or is a top-level name other than @metadata that starts with @. An
// example is 'first.name'.x. The columns @id and @collection are shorthands for those properties of
// the metadata.
const (
	metadataName   = "@metadata"
	idName         = "@id"
	collectionName = "@collection"

	emptyCollection = "@empty" // the collection of documents that have none
)

// parseColumn splits a column into the names of its path. It returns a *HeaderError if the column
// is malformed.
func parseColumn(column string) ([]string, error) {
	if column == idName || column == collectionName {
		return []string{metadataName, column}, nil
	}
	var path []string
	rest := column
	for {
		name, quoted, after, ok := cutName(rest)
		if !ok {
			return nil, newHeaderError(column, "a quote is not closed, or text follows the closing quote")
		}
		if name == "" && !quoted {
			return nil, newHeaderError(column, "a name is empty (an empty name is written '')")
		}
		if len(path) == 0 && !quoted && name[0] == '@' && name != metadataName {
			return nil, newHeaderError(column,
				"only @id, @collection and @metadata can begin with @ (put other such property names in single quotes)")
		}
		path = append(path, name)
		if len(path) > jsondoc.DepthMax {
			return nil, newHeaderError(column, fmt.Sprintf("the path is too deep, with more than %d names", jsondoc.DepthMax))
		}
		if after == "" {
			return path, nil
		}
		rest = after[1:] // skip the dot
	}
}

// cutName cuts the first name off a path, and removes its single quotes. The remainder is either
// empty or starts with the dot. ok is false if the closing quote is missing, or is followed by
// anything but a dot.
func cutName(path string) (name string, quoted bool, after string, ok bool) {
	if !strings.HasPrefix(path, "'") {
		i := strings.IndexByte(path, '.')
		if i < 0 {
			i = len(path)
		}
		return path[:i], false, path[i:], true
	}
	for i := 1; i < len(path); i++ {
		if path[i] != '\'' {
			continue
		}
		if i+1 < len(path) && path[i+1] == '\'' {
			i++
			continue
		}
		after = path[i+1:]
		return strings.ReplaceAll(path[1:i], "''", "'"), true, after, after == "" || after[0] == '.'
	}
	return "", true, "", false
}

// formatColumn formats a path as a column name. It is the inverse of parseColumn.
func formatColumn(path []string) string {
	if len(path) == 2 && path[0] == metadataName && (path[1] == idName || path[1] == collectionName) {
		return path[1]
	}
	if len(path) == 1 && !needsSingleQuotes(path[0], true) {
		return path[0]
	}
	var b strings.Builder
	for i, name := range path {
		if i > 0 {
			b.WriteByte('.')
		}
		if needsSingleQuotes(name, i == 0) {
			b.WriteString("'" + strings.ReplaceAll(name, "'", "''") + "'")
		} else {
			b.WriteString(name)
		}
	}
	return b.String()
}

func needsSingleQuotes(name string, outermost bool) bool {
	return name == "" || strings.Contains(name, ".") || strings.Contains(name, "'") ||
		strings.TrimSpace(name) != name || outermost && name[0] == '@' && name != metadataName
}

// isLeaf reports whether v is written as a single cell, which holds for all values except non-empty
// objects.
func isLeaf(v jsondoc.Value) bool { return v.Kind() != jsondoc.Object || v.Len() == 0 }

// Columns is the ordered list of columns of a CSV file that will be written. The zero value is an
// empty list.
type Columns struct {
	names       []string
	indexByName map[string]int // position of each column in names; also has aliases
	isPlain     []bool         // for each column, whether its name is that of a top-level field, unchanged
	path        [8]string      // a buffer
	next        int            // see find

	arrayColumns map[string][]arrayColumn // by their first name; see ReachIntoArrays
	arrayText    []byte                   // a buffer

	roundTrip *roundTripCheck // nil unless ObserveValues was called
}

// AddFields adds a column for each field of doc that has none yet, in document order. @id and
// @collection come first. It returns a *TooLargeError if there would be more than ColumnsMax
// columns.
func (c *Columns) AddFields(doc jsondoc.Doc) error {
	c.addIDColumns()
	return c.addFields(doc.Root(), c.path[:0])
}

// AddProperties is like AddFields, for a document in parts.
func (c *Columns) AddProperties(row []jsondoc.Property) (err error) {
	c.addIDColumns()
	for i := 0; i < len(row) && err == nil; i++ {
		err = c.addField(row[i].Value, append(c.path[:0], row[i].Name))
	}
	return err
}

func (c *Columns) addIDColumns() {
	if len(c.names) == 0 {
		c.add(idName)
		c.add(collectionName)
	}
}

func (c *Columns) addFields(v jsondoc.Value, path []string) error {
	for name, value := range v.Fields() {
		if err := c.addField(value, append(path, name)); err != nil {
			return err
		}
	}
	return nil
}

func (c *Columns) addField(v jsondoc.Value, path []string) error {
	if !isLeaf(v) {
		return c.addFields(v, path)
	}
	if _, ok := c.find(path, &c.next); !ok {
		if len(c.names) == ColumnsMax {
			return tooManyColumns()
		}
		c.add(strings.Clone(formatColumn(path)))
	}
	return nil
}

// find returns the position of the column for path. Most rows have their fields in the order of the
// columns, so it first tries the position *next, and then advances that past the result.
func (c *Columns) find(path []string, next *int) (index int, ok bool) {
	if index = *next; index == len(c.names) {
		index = 0
	}
	ok = len(path) == 1 && index < len(c.names) && c.isPlain[index] && c.names[index] == path[0]
	if !ok {
		index, ok = c.indexByName[formatColumn(path)]
	}
	if ok {
		*next = index + 1
	}
	return index, ok
}

// HasIDColumns reports whether @id or @collection is a column.
func (c *Columns) HasIDColumns() bool { return c.has(idName) || c.has(collectionName) }

// objectColumn returns the column into which an object is written as JSON. ok is false if the
// object has no column of its own, or if the columns of its fields cover all of its values.
func (c *Columns) objectColumn(path []string, object jsondoc.Value) (index int, ok bool) {
	index, ok = c.indexByName[formatColumn(path)]
	return index, ok && !c.coversAll(object, path)
}

// coversAll reports whether every value in the object v, which is at path, would be written to some
// column.
func (c *Columns) coversAll(v jsondoc.Value, path []string) bool {
	for name, value := range v.Fields() {
		childPath := append(path, name)
		if !c.has(formatColumn(childPath)) && (isLeaf(value) || !c.coversAll(value, childPath)) {
			return false
		}
	}
	return true
}

func (c *Columns) has(column string) bool {
	_, ok := c.indexByName[column]
	return ok
}

func (c *Columns) add(column string) {
	if c.indexByName == nil {
		c.indexByName = map[string]int{}
	}
	c.indexByName[column] = len(c.names)
	c.names = append(c.names, column)
	c.isPlain = append(c.isPlain, !needsSingleQuotes(column, true))
}

// AliasIDFunction makes a column named id() hold the ID of the document, as it does in a select clause.
func (c *Columns) AliasIDFunction() {
	if i, ok := c.indexByName["id()"]; ok && !c.has(idName) {
		c.indexByName[idName] = i
	}
}

// AliasJoinedNames makes a column such as A.B.C also hold the field C of a property named "A.B", or a property
// named "A.B.C". A select clause gives such names to the paths that it selects.
func (c *Columns) AliasJoinedNames() {
	for i, column := range c.names {
		path, _ := parseColumn(column) // It is the result of formatColumn.
		for n := 2; n <= len(path) && path[0] != metadataName; n++ {
			if alias := formatColumn(append([]string{strings.Join(path[:n], ".")}, path[n:]...)); !c.has(alias) {
				c.indexByName[alias] = i
			}
		}
	}
}

// Clone returns the same columns without their observations, for use on another goroutine. No columns may be
// added to either list afterwards.
func (c *Columns) Clone() *Columns {
	return &Columns{names: c.names, indexByName: c.indexByName, isPlain: c.isPlain, arrayColumns: c.arrayColumns}
}

// Names returns the column names in header order. The caller must not modify the slice.
func (c *Columns) Names() []string { return c.names }

// NewColumns returns the columns with the given names. It returns a *HeaderError for a malformed or
// duplicate name, and a *TooLargeError if there are more than ColumnsMax.
func NewColumns(names ...string) (*Columns, error) {
	if len(names) > ColumnsMax {
		return nil, tooManyColumns()
	}
	c := &Columns{}
	for _, name := range names {
		path, err := parseColumn(name)
		// A dot before a space or at the end, as in "No.", is punctuation, not a path separator.
		// Unless the name has quotes, it is then taken as a single field name.
		if !strings.Contains(name, "'") && strings.Contains(name+" ", ". ") {
			path, err = []string{name}, nil
		}
		if err != nil {
			return nil, err
		}
		column := formatColumn(path)
		if c.has(column) {
			return nil, newHeaderError(name, "is listed twice")
		}
		c.add(column)
	}
	return c, nil
}

func tooManyColumns() error { return &TooLargeError{What: "columns in a CSV file", Max: ColumnsMax} }
