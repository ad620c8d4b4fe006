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

// SpreadsheetWriter writes documents as CSV that a spreadsheet displays correctly when the file is
// simply opened: no cell is evaluated as a formula, and codes keep their digits. Unlike CSVWriter,
// it loses some distinctions, such as between null, an empty string and a missing property.
type SpreadsheetWriter struct {
	out     *sink
	columns *Columns
	style   spreadsheetStyle
	cells   [][]byte // cells of the current row, already escaped
}

// SpreadsheetOptions configures a SpreadsheetWriter.
type SpreadsheetOptions struct {
	Columns   *Columns // at least one; must not be modified afterwards
	Delimiter byte     // 0 means a semicolon if Decimal is a comma, and otherwise a comma
	// a comma or a point; 0 means a comma if Delimiter is a semicolon, and otherwise a point
	Decimal     byte
	Compression Compression // AnyCompression means Plain
}

// NewSpreadsheetWriter returns a writer that starts with the header row. The error is an
// *OptionError.
func NewSpreadsheetWriter(w io.Writer, opts SpreadsheetOptions) (*SpreadsheetWriter, error) {
	style, err := newSpreadsheetStyle(opts.Delimiter, opts.Decimal)
	if err != nil {
		return nil, err
	}
	if opts.Columns == nil || len(opts.Columns.Names()) == 0 {
		return nil, &OptionError{Option: "Columns", Msg: "a CSV file needs at least one column"}
	}
	if opts.Compression == AnyCompression {
		opts.Compression = Plain
	}
	s := &SpreadsheetWriter{out: newSink(w, opts.Compression), columns: opts.Columns, style: style}
	for _, name := range opts.Columns.Names() {
		s.cells = append(s.cells, style.appendText(nil, []byte(withoutQuotes(name))))
	}
	// without a byte order mark, Excel assumes the system's code page
	s.out.buf = append(s.out.buf, "\ufeff"...)
	s.appendRow()
	return s, nil
}

// withoutQuotes removes the single quotes from a column name if a reader maps the result to the
// same field. For example, 'No.' is written as No. instead.
func withoutQuotes(column string) string {
	path, err := parseColumn(column)
	if err != nil || len(path) != 1 || path[0] != strings.TrimSpace(path[0]) || strings.HasPrefix(path[0], "'") {
		return column
	}
	if read, err := fieldPaths(path, false); err != nil || !slices.Equal(read[0], []pathStep{{name: path[0]}}) {
		return column
	}
	return path[0]
}

// Add writes a document, which must have its ID and collection in @metadata, as when a client loads
// it. Write errors are sticky. After Close, Add returns an error of kind fault.Unavailable.
func (s *SpreadsheetWriter) Add(doc jsondoc.Doc) error {
	if s.out.err != nil {
		return s.out.err
	}
	for i := range s.cells {
		s.cells[i] = s.cells[i][:0]
	}
	s.fill(doc.Root(), nil)
	for name, value := range doc.Root().Fields() {
		for i, selected := range s.columns.arrayCells(name, value) {
			if len(s.cells[i]) == 0 {
				s.cells[i] = s.appendCell(s.cells[i], selected)
			}
		}
	}
	s.appendRow()
	return s.out.drainIfFull()
}

// fill puts the values of v into their cells. An object that has its own column is written there as
// JSON.
func (s *SpreadsheetWriter) fill(v jsondoc.Value, path []string) {
	for name, value := range v.Fields() {
		childPath := append(path, name)
		if i, ok := s.columns.indexByName[formatColumn(childPath)]; ok && len(s.cells[i]) == 0 {
			s.cells[i] = s.appendCell(s.cells[i], value)
		}
		if !isLeaf(value) {
			s.fill(value, childPath)
		}
	}
}

func (s *SpreadsheetWriter) appendCell(dst []byte, v jsondoc.Value) []byte {
	if v.Kind() == jsondoc.String {
		return s.style.appendText(dst, v.Bytes(nil))
	}
	text := v.Raw()
	switch text[0] {
	case 'n':
		return dst
	case 't':
		return append(dst, "TRUE"...)
	case 'f':
		return append(dst, "FALSE"...)
	case '[', '{':
		return s.style.appendQuotedIfNeeded(dst, text)
	}
	return s.style.appendNumber(dst, text)
}

func (s *SpreadsheetWriter) appendRow() {
	for i, cell := range s.cells {
		if i > 0 {
			s.out.buf = append(s.out.buf, s.style.delimiter)
		}
		s.out.appendInPieces(cell, appendUnchanged)
	}
	s.out.buf = append(s.out.buf, '\r', '\n')
}

// Close finishes the file. It does not close the underlying writer, and is idempotent.
func (s *SpreadsheetWriter) Close() error { return s.out.close() }

// WithoutMetadata returns columns without the metadata columns, except for @id and @collection.
func WithoutMetadata(columns []string) []string {
	return slices.DeleteFunc(slices.Clone(columns), func(name string) bool { return strings.HasPrefix(name, metadataName) })
}
