package dump

import (
	"bytes"
	"io"
	"slices"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/documents/dump/cell"
)

// CSVWriter writes documents as CSV rows, as described in docs/internals/format/dump.md. If there
// is a column for every field, reading the file returns the same documents, apart from the order of
// their properties.
type CSVWriter struct {
	out       *sink
	columns   *Columns
	delimiter byte
	isSpecial [256]bool // see needsQuotes
	cells     [][]byte  // cells of the current row
	path      [8]string // a buffer
	next      int       // see Columns.find
	// isString records which cells of the current row are strings, and therefore get quotes. It is
	// nil unless the file needs quotes around every string, to keep a reader from inferring another
	// type for it.
	isString   []bool
	hasID      bool // the current row has one
	classifier cell.Classifier
	count      int64
	omitted    int64
}

// CSVOptions configures a CSVWriter.
type CSVOptions struct {
	Columns     *Columns    // at least one; must not be modified afterwards
	Delimiter   byte        // 0 means a comma
	Compression Compression // AnyCompression means Plain
	OmitHeader  bool        // the rows are a part of a file
}

// NewCSVWriter returns a writer that starts with the header row. The error is an *OptionError.
func NewCSVWriter(w io.Writer, opts CSVOptions) (*CSVWriter, error) {
	if opts.Delimiter == 0 {
		opts.Delimiter = delimiters[0]
	}
	if err := checkDelimiter(opts.Delimiter); err != nil {
		return nil, err
	}
	if opts.Columns == nil || len(opts.Columns.names) == 0 {
		return nil, &OptionError{Option: "Columns", Msg: "a CSV file needs at least one column"}
	}
	if opts.Compression == AnyCompression {
		opts.Compression = Plain
	}
	c := &CSVWriter{
		out: newSink(w, opts.Compression), columns: opts.Columns, delimiter: opts.Delimiter,
		cells: make([][]byte, len(opts.Columns.names)),
	}
	for _, b := range append([]byte(",;\t|\"\r\n"), opts.Delimiter) {
		c.isSpecial[b] = true
	}
	header := opts.Columns.header()
	for i, name := range header {
		c.cells[i] = append(c.cells[i], name...)
	}
	if opts.Columns.mustQuoteAllStrings() {
		c.isString = slices.Repeat([]bool{true}, len(header))
	}
	if !opts.OmitHeader {
		c.appendRow()
	}
	return c, nil
}

// Add writes a document, which must have its ID and collection in @metadata, as when a client loads
// it. If it has an ID but no collection, its @collection cell is @empty.
//
// Write errors are sticky. After Close, Add returns an error of kind fault.Unavailable.
func (c *CSVWriter) Add(doc jsondoc.Doc) error {
	c.startRow()
	for name, value := range doc.Root().Fields() {
		c.addProperty(name, value)
	}
	return c.endRow()
}

// AddProperties is like Add, for a document in parts. Its metadata may be in several properties.
func (c *CSVWriter) AddProperties(row []jsondoc.Property) error {
	c.startRow()
	for _, p := range row {
		c.addProperty(p.Name, p.Value)
	}
	return c.endRow()
}

func (c *CSVWriter) startRow() {
	for i := range c.cells {
		c.cells[i] = c.cells[i][:0]
	}
	clear(c.isString)
	c.hasID = false
}

func (c *CSVWriter) addProperty(name string, v jsondoc.Value) {
	if name == metadataName && !c.hasID {
		_, c.hasID = v.Field(idName)
	}
	c.fill(v, append(c.path[:0], name))
	for i, selected := range c.columns.arrayCells(name, v) {
		c.setCell(i, selected)
	}
}

func (c *CSVWriter) endRow() error {
	if c.out.err != nil {
		return c.out.err
	}
	if c.hasID {
		if i, ok := c.columns.indexByName[collectionName]; ok && len(c.cells[i]) == 0 {
			c.cells[i] = append(c.cells[i], emptyCollection...)
			c.markString(i)
		}
	}
	c.appendRow()
	c.count++
	return c.out.drainIfFull()
}

// fill puts the values of v, which is at path in the document, into their cells, and
// counts the values that have no column as omitted. If a nested object has a column of its own, and
// the columns of its fields do not cover all of its values, the whole object is written to that
// column as JSON, and none of its values counts as omitted.
func (c *CSVWriter) fill(v jsondoc.Value, path []string) {
	if !isLeaf(v) {
		omittedBefore := c.omitted
		for name, value := range v.Fields() {
			c.fill(value, append(path, name))
		}
		if i, ok := c.columns.objectColumn(path, v); ok && len(c.cells[i]) == 0 {
			c.cells[i], c.omitted = v.AppendJSON(c.cells[i]), omittedBefore
		}
		return
	}
	if i, ok := c.columns.find(path, &c.next); ok {
		c.setCell(i, v)
	} else {
		c.omitted++
	}
}

func (c *CSVWriter) setCell(i int, v jsondoc.Value) {
	if len(c.cells[i]) == 0 { // An alias of the column may have filled it.
		if c.cells[i] = c.appendCell(c.cells[i], v); v.Kind() == jsondoc.String {
			c.markString(i)
		}
	}
}

func (c *CSVWriter) markString(i int) {
	if c.isString != nil {
		c.isString[i] = true
	}
}

// appendCell appends the cell for v. A string is written as it is, unless it could be mistaken for
// something else. All other values are written as JSON.
func (c *CSVWriter) appendCell(dst []byte, v jsondoc.Value) []byte {
	if v.Kind() != jsondoc.String {
		return v.AppendJSON(dst)
	}
	content := v.Bytes(nil)
	if needsJSON(content, &c.classifier) {
		return v.AppendJSON(dst)
	}
	return memory.Append(dst, content)
}

// needsJSON reports whether a string must be written as a JSON string, because a reader would not
// get it back otherwise: the string is empty, fails isPlain, or is itself valid JSON, such as 12 or
// true.
func needsJSON(content []byte, c *cell.Classifier) bool {
	return len(content) == 0 || !isPlain(content) || c.IsJSON(content)
}

// isPlain reports whether b is valid UTF-8, which excludes lone surrogates, and has no control
// characters other than tabs and line breaks.
func isPlain(b []byte) bool {
	var bits byte
	for _, r := range b {
		if bits |= r; r < ' ' && r != '\t' && r != '\n' && r != '\r' {
			return false
		}
	}
	return bits < utf8.RuneSelf || utf8.Valid(b)
}

func (c *CSVWriter) appendRow() {
	blank := true // readers skip blank rows, so the first cell of a blank row is quoted
	for _, cell := range c.cells {
		blank = blank && len(bytes.Trim(cell, " ")) == 0
	}
	for i, cell := range c.cells {
		if i > 0 {
			c.out.buf = append(c.out.buf, c.delimiter)
		}
		if blank && i == 0 || c.isString != nil && c.isString[i] || c.needsQuotes(cell) {
			c.out.buf = append(c.out.buf, '"')
			c.out.appendInPieces(cell, appendWithDoubledQuotes)
			c.out.buf = append(c.out.buf, '"')
		} else {
			c.out.appendInPieces(cell, appendUnchanged)
		}
	}
	c.out.buf = append(c.out.buf, '\n')
}

// needsQuotes reports whether a cell must be quoted. It checks for all common delimiters, so that a
// reader that detects the delimiter from the header finds the right one.
func (c *CSVWriter) needsQuotes(cell []byte) bool {
	for _, b := range cell {
		if c.isSpecial[b] {
			return true
		}
	}
	return false
}

func appendQuotedCell(dst, cell []byte) []byte {
	dst = slices.Grow(dst, len(cell)+bytes.Count(cell, []byte{'"'})+len(`""`))
	return append(appendWithDoubledQuotes(append(dst, '"'), cell), '"')
}

func appendWithDoubledQuotes(dst, cell []byte) []byte {
	for {
		i := bytes.IndexByte(cell, '"')
		if i < 0 {
			break
		}
		dst = append(append(dst, cell[:i+1]...), '"')
		cell = cell[i+1:]
	}
	return append(dst, cell...)
}

// Count returns how many documents were added.
func (c *CSVWriter) Count() int64 { return c.count }

// Omitted returns how many values were not written because they had no column.
func (c *CSVWriter) Omitted() int64 { return c.omitted }

// Flush writes all buffered data to the underlying writer.
func (c *CSVWriter) Flush() error { return c.out.flush() }

// Close finishes the file. It does not close the underlying writer, and is idempotent.
func (c *CSVWriter) Close() error { return c.out.close() }
