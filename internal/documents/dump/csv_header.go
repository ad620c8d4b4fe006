package dump

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/dump/cell"
)

// column is a column of a CSV file that is being read.
type column struct {
	// the header as in the file, or a position such as "#3" if the header is empty or repeats an
	// earlier one
	header          string
	index           int
	name            string     // path of the field
	unnamed         bool       // neither the header nor the user has named the column
	duplicateHeader string     // the header, if an earlier column maps to the same field
	givenType       ColumnType // the type that the user has set
	// renamed is true if the user has set the name.
	renamed          bool
	isIDOrCollection bool // the column is @id or @collection
	// integers of at least this length are codes, such as postal codes, not numbers; 0 unless the
	// name suggests codes
	codeBytesMin int

	sampleKinds cell.Kinds // kinds of the cells in the sample
	conversion  conversion // chosen from sampleKinds
	stats       columnStats

	apostropheRemoved bool // an apostrophe was removed from the start of some cell; see isEscapedFormula
}

// readHeader consumes the header and returns the columns. If findLayout has decided that there is
// no header, it only counts the cells of the first row, and leaves the row unconsumed.
//
// A file with a byte order mark is assumed to be written for a spreadsheet, so a text in it that
// looks like a formula may have an apostrophe in front (see isEscapedFormula).
func (d *csvDecoder) readHeader() ([]*column, error) {
	if !d.skipBlank() {
		return nil, &truncation{"the header"}
	}
	if d.isSheet {
		d.layout.width = d.sheetWidth()
	}
	if d.isHeaderTooWide() {
		return nil, tooManyColumns()
	}
	at := d.text.position(0)
	n, tooBig, err := d.measureRow(true)
	if err != nil {
		return nil, err
	}
	if tooBig {
		return nil, &SyntaxError{At: at, Msg: "the header exceeds the maximum item size"}
	}
	text := d.text.buffered()[:n]
	if err := d.text.memory.ReserveItem(transientHeaderBytes(text)); err != nil {
		return nil, err
	}
	d.skipsSpaces = !d.copyEscapes && hasSpaceAfterDelimiters(text, d.delimiter)
	if reason := d.row.split(text, d.dialect); reason != "" {
		return nil, &SyntaxError{At: at, Msg: "the header: " + reason}
	}
	d.row.dropSurplusPadding()
	if d.layout.width = max(d.layout.width, len(d.row.cells)); d.layout.width > ColumnsMax {
		return nil, tooManyColumns()
	}
	d.layout.mayLackDelimiter = n > csvSampleBytes && d.layout.width == 1 && d.opts.Delimiter == 0
	headers := make([]string, d.layout.width)
	copy(headers, d.layout.declaredNames)
	d.layout.formulasEscaped = d.text.encoding.hasBOM
	if d.layout.headerLine == 0 {
		if err := d.text.memory.AdjustBuffers(columnBytes(d.row.cells)); err != nil {
			return nil, err
		}
		d.layout.headerLine, d.layout.quotedHeader = at.Line, !d.isSheet && !slices.Contains(d.row.quoted, false)
		for i, text := range d.row.cells {
			if headers[i] = d.decodeHeaderCell(text); !utf8.ValidString(headers[i]) {
				return nil, newHeaderError(headers[i], "is not UTF-8 (set the encoding, such as windows-1252)")
			}
		}
		d.text.advance(n)
	}
	d.row = row{} // The cells would keep a long header in memory.
	return d.nameColumns(headers)
}

// transientHeaderBytes returns the size of the temporary copies of a header: its decoded cells, and
// the text of any paths that have several names.
func transientHeaderBytes(text []byte) int64 {
	if bytes.Contains(text, []byte(".")) {
		return 2 * int64(len(text))
	}
	return int64(len(text))
}

// columnBytes estimates the memory of the columns and fields that the cells of a header define. Each
// has its header and its JSON key. addColumn reserves a name that differs from the header.
func columnBytes(cells [][]byte) (n int64) {
	const stepBytes = 640 // a fieldNode with its map, and the steps of its paths
	for _, text := range cells {
		// findArrays copies the path once for each index.
		indexes := min(bytes.Count(text, []byte("[")), jsondoc.DepthMax)
		steps := 1 + min(bytes.Count(text, []byte("."))+indexes, jsondoc.DepthMax)
		n += int64(len(text))*int64(1+indexes) + int64(keyBytesMax(text)) + int64(steps)*stepBytes
		if bytes.HasPrefix(text, []byte("'")) || bytes.Contains(text, []byte(".'")) {
			n += int64(len(text)) // decodeHeaderCell or cutName may copy a name in single quotes.
		}
	}
	return n
}

// isHeaderTooWide reports whether the header extends beyond the sample, and already has too many
// cells within it. The rest of such a header need not be read into memory.
func (d *csvDecoder) isHeaderTooWide() bool {
	sample, complete := d.sample()
	scanner := rowScanner{dialect: d.dialect, atCellStart: true}
	if _, done := scanner.scan(sample); done || complete {
		return false
	}
	dial := d.dialect
	dial.skipsSpaces = true // Delimiters in a quoted name after a space must not count.
	d.row.split(sample, dial)
	d.row.dropSurplusPadding()
	return len(d.row.cells) > ColumnsMax
}

// decodeHeaderCell returns the name in a header cell, without any escaping for spreadsheets. A
// leading apostrophe is such an escape only if it does not open a name in single quotes. An escape
// also reveals that the file was written for a spreadsheet, which decodeHeaderCell records in
// d.layout.
func (d *csvDecoder) decodeHeaderCell(text []byte) string {
	text = bytes.TrimSpace(text)
	if d.layout.exact || d.layout.quotedHeader && hasPrefix(text, []byte{'='}) {
		return string(text)
	}
	if isEscapedFormula(text) && hasUnclosedQuote(string(text)) {
		if string(text[1:]) == idName && d.delimiter == ';' {
			d.layout.decimalComma = true // Rookery's export for spreadsheets pairs semicolons with decimal commas
		}
		d.layout.formulasEscaped, text = true, text[1:]
	}
	text, _ = cell.UnwrapFormula(text)
	return string(text)
}

// hasUnclosedQuote reports whether a path starts with a single quote that encloses no name.
func hasUnclosedQuote(path string) bool {
	_, _, _, closed := cutName(path)
	return !closed
}

// isEscapedFormula reports whether a cell starts with an apostrophe that keeps a spreadsheet from
// evaluating it as a formula.
func isEscapedFormula(text []byte) bool {
	return len(text) > 1 && text[0] == '\'' && startsFormula(text[1:])
}

// nameColumns assigns a field to each column, and builds the tree of fields.
func (d *csvDecoder) nameColumns(headers []string) ([]*column, error) {
	columns := make([]*column, len(headers))
	for i, header := range headers {
		columns[i] = &column{header: header, index: i, name: header}
	}
	for _, option := range d.opts.Columns {
		var err error
		if columns, err = applyOption(columns, option); err != nil {
			return nil, err
		}
	}
	names := make([]string, len(columns))
	for i, c := range columns {
		names[i] = c.name
	}
	paths, err := fieldPaths(names, d.layout.exact)
	if err != nil {
		return nil, err
	}
	fields := fieldNames{inHeaders: map[string]bool{}, assigned: map[string]bool{}, lastSuffix: map[string]int{}}
	for i, path := range paths {
		names[i] = pathText(path)
		fields.inHeaders[names[i]] = true
	}
	seen := map[string]bool{"": true}
	for i, c := range columns {
		if err := d.addColumn(c, paths[i], names[i], &fields); err != nil {
			return nil, err
		}
		if seen[c.header] {
			c.header = "#" + strconv.Itoa(i+1)
		}
		seen[c.header] = true
	}
	return columns, nil
}

// fieldNames generates unique field names for columns whose name is missing or already taken.
type fieldNames struct {
	// the fields named by any header, and the fields assigned to a column so far
	inHeaders, assigned map[string]bool
	lastSuffix          map[string]int // the last suffix used for each field
}

// addUniqueSuffix appends to the last name of path the next numeric suffix that no column uses. base
// is the text of the path before the change, and the result is its text afterward.
func (f *fieldNames) addUniqueSuffix(path []pathStep, base string) string {
	last := len(path) - 1
	for path[last].isIndex {
		last--
	}
	for name := path[last].name; ; {
		f.lastSuffix[base] = max(f.lastSuffix[base], 1) + 1
		path[last].name = name + "_" + strconv.Itoa(f.lastSuffix[base])
		if text := pathText(path); !f.inHeaders[text] && !f.assigned[text] {
			return text
		}
	}
}

// addColumn assigns c its final field name, and inserts it into the tree of fields. name is the text
// of path.
func (d *csvDecoder) addColumn(c *column, path []pathStep, name string, fields *fieldNames) error {
	if c.givenType == Skip {
		return nil
	}
	if c.unnamed = path == nil; c.unnamed {
		name = "Column" + strconv.Itoa(c.index+1)
		path = []pathStep{{name: name}}
		if fields.inHeaders[name] {
			name = fields.addUniqueSuffix(path, name)
		}
	}
	if fields.assigned[name] {
		if c.renamed || path[0].name == metadataName {
			return newHeaderError(c.name, fmt.Sprintf("is listed twice (rename or skip column #%d)", c.index+1))
		}
		c.duplicateHeader = c.header
		name = fields.addUniqueSuffix(path, name)
	}
	if name != c.name { // Otherwise the name shares the memory of the header.
		copies := int64(1)
		if c.duplicateHeader != "" {
			copies = 3 // The name without the suffix, and the last step with it, are copies too.
		}
		if err := d.text.memory.AdjustBuffers(copies * int64(len(name))); err != nil {
			return err
		}
		c.name = name
	}
	fields.assigned[c.name] = true
	c.isIDOrCollection, c.codeBytesMin = c.name == idName || c.name == collectionName, minCodeLength(c.name)
	return d.root.add(path, c)
}

// applyOption applies a user's column option. An option such as "#9" may refer to a column beyond
// the header, which is then added.
func applyOption(columns []*column, option ColumnOption) ([]*column, error) {
	header := strings.TrimSpace(option.Header)
	i := slices.IndexFunc(columns, func(c *column) bool { return c.header == header && header != "" })
	if i < 0 {
		i = slices.IndexFunc(columns, func(c *column) bool { return strings.EqualFold(c.header, header) && header != "" })
	}
	if number, ok := strings.CutPrefix(header, "#"); ok && i < 0 {
		if n, err := strconv.Atoi(number); err == nil && n <= ColumnsMax {
			i = n - 1
		}
	}
	if i < 0 {
		return nil, &OptionError{
			Option: "Columns", Msg: fmt.Sprintf("the file has no column %s (its columns: %s)", quote(option.Header), listHeaders(columns)),
		}
	}
	for len(columns) <= i {
		columns = append(columns, &column{index: len(columns)})
	}
	c := columns[i]
	if option.Type != AutoType {
		c.givenType = option.Type
	}
	if name := strings.TrimSpace(option.Name); name != "" {
		c.name, c.renamed = name, true
	}
	return columns, nil
}

func listHeaders(columns []*column) string {
	var list []string
	for i, c := range columns[:min(len(columns), columnMessagesMax)] {
		if c.header == "" {
			list = append(list, "#"+strconv.Itoa(i+1))
		} else {
			list = append(list, quote(c.header))
		}
	}
	if more := len(columns) - len(list); more > 0 {
		list = append(list, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(list, ", ")
}
