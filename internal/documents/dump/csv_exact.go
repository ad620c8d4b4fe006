package dump

import (
	"bytes"
	"regexp"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/dump/cell"
)

// This file makes sure that a written CSV file is read back without loss.
//
// Normally a reader infers one type for each column. In two kinds of files it instead determines
// the type of each cell individually: in files whose first columns are @id and @collection ("exact"
// files), and in files in which all column names and strings are quoted. A writer with
// user-selected columns therefore quotes all names and strings if inferring one type per column
// would change a value. The quotes make no difference to other programs.

// Exact reports whether a file with these columns is read back without loss, whatever its values
// are.
func (c *Columns) Exact() bool {
	return len(c.names) >= 2 && c.names[0] == idName && c.names[1] == collectionName
}

// roundTripCheck tracks the values of columns that are not Exact, to find out whether type
// inference would change any of them.
type roundTripCheck struct {
	// types holds the type of the last value in each column, or AutoType if it has had none.
	types []ColumnType
	// for each column, whether its name suggests that its integers are codes, such as postal codes
	isCode     []bool
	misread    bool // some value would be read back differently
	classifier cell.Classifier
}

// plainName matches headers that cannot be mistaken for something else, such as a value or the
// start of another file format.
var plainName = regexp.MustCompile(`^[@\pL_][\pL\d_.@ ()-]*$`)

// ObserveValues inspects a document that will be written. Once it has seen all documents, a
// CSVWriter with these columns writes a file that is read back without loss.
func (c *Columns) ObserveValues(doc jsondoc.Doc) {
	if c.NeedsValues() {
		for name, value := range doc.Root().Fields() {
			c.observeProperty(name, value)
		}
	}
}

// ObserveProperties is like ObserveValues, for a document in parts.
func (c *Columns) ObserveProperties(row []jsondoc.Property) {
	for i := 0; i < len(row) && c.NeedsValues(); i++ {
		c.observeProperty(row[i].Name, row[i].Value)
	}
}

func (c *Columns) observeProperty(name string, v jsondoc.Value) {
	c.observeValue(v, append(c.path[:0], name))
	for i, selected := range c.arrayCells(name, v) {
		c.roundTrip.addType(i, c.roundTrip.inferredType(selected))
	}
}

// AddObservations has the effect of observing the documents that other, which has the same names, has seen.
func (c *Columns) AddObservations(other *Columns) {
	if !c.NeedsValues() || other.roundTrip == nil {
		return
	}
	c.roundTrip.misread = other.roundTrip.misread
	for i, typ := range other.roundTrip.types {
		if typ != AutoType {
			c.roundTrip.addType(i, typ)
		}
	}
}

// NeedsValues reports whether observing further documents can change the form of the file. If so, the
// documents so far are written as if none had been observed.
func (c *Columns) NeedsValues() bool {
	if c.roundTrip == nil {
		c.roundTrip = &roundTripCheck{types: make([]ColumnType, len(c.names))}
		for _, name := range c.names {
			c.roundTrip.isCode = append(c.roundTrip.isCode, minCodeLength(name) > 0)
			c.roundTrip.misread = c.roundTrip.misread || !plainName.MatchString(name) ||
				c.roundTrip.classifier.Classify([]byte(name)) != cell.Word
		}
	}
	return !c.roundTrip.misread && !c.Exact()
}

// observeValue inspects the value v, which is at path in the document. It sets
// c.roundTrip.misread if a value would not be read back unchanged (inferredType returns Mixed), if
// a number is in a column whose name suggests codes, or if a value differs in type from the
// previous one in its column.
func (c *Columns) observeValue(v jsondoc.Value, path []string) {
	if !isLeaf(v) {
		for name, value := range v.Fields() {
			c.observeValue(value, append(path, name))
		}
		if _, hasOwnColumn := c.objectColumn(path, v); !hasOwnColumn {
			return
		}
	}
	if i, ok := c.find(path, &c.next); ok && v.Kind() != jsondoc.Null {
		c.roundTrip.addType(i, c.roundTrip.inferredType(v))
	}
}

func (c *roundTripCheck) addType(column int, typ ColumnType) {
	changesType := c.types[column] != AutoType && c.types[column] != typ
	c.misread = c.misread || typ == Mixed || typ == Number && c.isCode[column] || changesType
	c.types[column] = typ
}

// inferredType returns the type of v if a reader would infer that type for any column of such
// values, and read v back unchanged. Otherwise it returns Mixed: for example, for a string that
// looks like a number, has surrounding spaces, or could be taken for a formula, a null or the label
// of a row of totals.
func (c *roundTripCheck) inferredType(v jsondoc.Value) ColumnType {
	switch v.Kind() {
	case jsondoc.String:
		text := v.Bytes(nil)
		if needsJSON(text, &c.classifier) || !c.classifier.Classify(text).Has(cell.Word|cell.ISODate) ||
			len(bytes.TrimSpace(text)) < len(text) ||
			bytes.ContainsAny(text[:1], "='") || bytes.Contains(text, []byte(copyNull)) || (&row{cells: [][]byte{text}}).hasTotalsLabel() {
			return Mixed
		}
		return Text
	case jsondoc.Number:
		if c.classifier.Classify(v.Raw()).Has(cell.LongDigits | cell.Exponent) {
			return Mixed
		}
		return Number
	case jsondoc.Array, jsondoc.Object:
		return JSON
	default:
		return Boolean
	}
}

// mustQuoteAllStrings reports whether all column names and strings must be quoted, because
// ObserveValues has found a name or value that would otherwise be misread.
func (c *Columns) mustQuoteAllStrings() bool {
	return c.roundTrip != nil && c.roundTrip.misread && !c.Exact()
}

// header returns the column names as they are written. In a file that is not exact, a reader treats
// some dots as punctuation and brackets as array indexes, so names that could be misread get single
// quotes.
func (c *Columns) header() []string {
	if c.Exact() {
		return c.names
	}
	header := slices.Clone(c.names)
	for i, name := range header {
		path, err := parseColumn(name)
		if err == nil && (prosePattern.MatchString(name) && len(path) > 1 || slices.ContainsFunc(path, indexPattern.MatchString)) {
			for j, part := range path {
				path[j] = "'" + strings.ReplaceAll(part, "'", "''") + "'"
			}
			header[i] = strings.Join(path, ".")
		}
	}
	return header
}
