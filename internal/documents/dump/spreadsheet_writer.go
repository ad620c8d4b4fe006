package dump

import (
	"io"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// RowWriter is a *CSVWriter or a *SpreadsheetWriter.
type RowWriter interface {
	Add(doc jsondoc.Doc) error
	Close() error
}

// SpreadsheetWriter writes documents as CSV that a spreadsheet shows right when it is opened with a double click: no cell runs as a formula, and codes keep their digits.
// Unlike a CSVWriter it gives up some differences, such as that between null, an empty string and a missing property.
type SpreadsheetWriter struct {
	out     *sink
	columns *Columns
	style   spreadsheetStyle
	cells   [][]byte // of the row in hand, as they stand in the file
	text    []byte
}

// SpreadsheetOptions say how CSV for a spreadsheet is written.
type SpreadsheetOptions struct {
	Columns     *Columns    // one at least; not to be changed any more
	Delimiter   byte        // 0 is a semicolon with a decimal comma, else a comma
	Decimal     byte        // a comma or a point; 0 is a comma with semicolons as delimiters, else a point
	Compression Compression // AnyCompression is Plain
}

// NewSpreadsheetWriter begins a file with its header. The error is an *OptionError.
func NewSpreadsheetWriter(w io.Writer, opts SpreadsheetOptions) (*SpreadsheetWriter, error) {
	style, err := newSpreadsheetStyle(opts.Delimiter, opts.Decimal)
	if err != nil {
		return nil, err
	}
	if opts.Columns == nil || len(opts.Columns.Names()) == 0 {
		return nil, &OptionError{Option: "Columns", Msg: "a CSV file needs one at least"}
	}
	if opts.Compression == AnyCompression {
		opts.Compression = Plain
	}
	s := &SpreadsheetWriter{out: newSink(w, opts.Compression), columns: opts.Columns, style: style}
	for _, name := range opts.Columns.Names() {
		s.cells = append(s.cells, style.appendText(nil, []byte(withoutQuotes(name))))
	}
	s.out.block = append(s.out.block, "\ufeff"...) // without it, Excel reads the code page of the system
	s.appendRow()
	return s, nil
}

// withoutQuotes returns a column as people write it, if a reader takes that for the same field: No. for 'No.'.
func withoutQuotes(column string) string {
	path, err := parseColumn(column)
	if err != nil || len(path) != 1 || path[0] != strings.TrimSpace(path[0]) || strings.HasPrefix(path[0], "'") {
		return column
	}
	if read, err := fieldPaths(path, false); err != nil || !slices.Equal(read[0], []step{{name: path[0]}}) {
		return column
	}
	return path[0]
}

// Add adds a document, as clients load it. The error is that of the file, and stays; *ClosedError behind Close.
func (s *SpreadsheetWriter) Add(doc jsondoc.Doc) error {
	if s.out.err != nil {
		return s.out.err
	}
	for i := range s.cells {
		s.cells[i] = s.cells[i][:0]
	}
	s.fill(doc.Root(), nil)
	s.appendRow()
	return s.out.wrote()
}

// fill puts the values of v into their cells. An object that has a column of its own goes there as JSON.
func (s *SpreadsheetWriter) fill(v jsondoc.Value, path []string) {
	for name, value := range v.Fields() {
		below := append(path, name)
		if i, ok := s.columns.cells[columnOf(below)]; ok {
			s.cells[i] = s.appendCell(s.cells[i], value)
		}
		if !leaf(value) {
			s.fill(value, below)
		}
	}
}

func (s *SpreadsheetWriter) appendCell(dst []byte, v jsondoc.Value) []byte {
	if v.Kind() == jsondoc.String {
		return s.style.appendText(dst, v.Bytes(nil))
	}
	s.text = v.AppendJSON(s.text[:0])
	switch s.text[0] {
	case 'n':
		return dst
	case 't':
		return append(dst, "TRUE"...)
	case 'f':
		return append(dst, "FALSE"...)
	case '[', '{':
		return s.style.appendField(dst, s.text)
	}
	return s.style.appendNumber(dst, s.text)
}

func (s *SpreadsheetWriter) appendRow() {
	for i, cell := range s.cells {
		if i > 0 {
			s.out.block = append(s.out.block, s.style.delimiter)
		}
		s.out.block = append(s.out.block, cell...)
	}
	s.out.block = append(s.out.block, '\r', '\n')
}

// Close ends the file; the given io.Writer stays open. It may be called again.
func (s *SpreadsheetWriter) Close() error { return s.out.close() }

// WithoutMetadata returns the columns that people want in a table: of the metadata, only the ID and the collection.
func WithoutMetadata(columns []string) []string {
	return slices.DeleteFunc(slices.Clone(columns), func(name string) bool { return strings.HasPrefix(name, metadataName) })
}
