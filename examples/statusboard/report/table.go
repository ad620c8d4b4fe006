package report

import (
	"encoding/csv"
	"fmt"
	"io"
	"slices"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// A tableReader reads named columns of a table, with the separators, line ends and Unicode
// encodings that spreadsheets write.
type tableReader struct {
	csv     *csv.Reader
	header  []string
	columns []string // names of the required columns
}

// newTableReader reads the header, which must contain the given columns in any order.
func newTableReader(src io.Reader, columns ...string) (*tableReader, error) {
	src = transform.NewReader(src, unicode.BOMOverride(transform.Nop))
	data, err := io.ReadAll(io.LimitReader(src, BytesMax+1))
	if err != nil {
		return nil, err
	}
	if len(data) > BytesMax {
		return nil, fmt.Errorf("the table is larger than %d bytes", BytesMax)
	}
	text := strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string(data))
	for _, separator := range "\t,;" {
		t := &tableReader{csv: csv.NewReader(strings.NewReader(text)), columns: columns}
		t.csv.Comma = separator
		t.csv.Comment = '#'
		t.csv.FieldsPerRecord = -1
		t.header, err = t.readCells()
		if err == nil && !slices.ContainsFunc(columns, func(name string) bool { return t.index(name) < 0 }) {
			return t, t.checkHeader()
		}
	}
	return nil, fmt.Errorf("the first line must name the columns %s", strings.Join(columns, ", "))
}

// checkHeader rejects a header that repeats a required column.
func (t *tableReader) checkHeader() error {
	for i, name := range t.header {
		if t.index(name) != i && slices.Contains(t.columns, strings.ToLower(name)) {
			return fmt.Errorf("the column %q appears twice", name)
		}
	}
	return nil
}

// readRow returns the required cells of the next row by column name, or io.EOF.
func (t *tableReader) readRow() (map[string]string, error) {
	cells, err := t.readCells()
	if err != nil {
		return nil, err
	}
	if len(cells) > len(t.header) {
		return nil, fmt.Errorf("line %d: more cells than the header has", t.line())
	}
	row := map[string]string{}
	for _, name := range t.columns {
		i := t.index(name)
		if i >= len(cells) || cells[i] == "" {
			return nil, fmt.Errorf("line %d: the %s is missing", t.line(), name)
		}
		row[name] = cells[i]
	}
	return row, nil
}

// readCells returns the next row that is not empty, without padding and trailing empty cells.
func (t *tableReader) readCells() ([]string, error) {
	for {
		cells, err := t.csv.Read()
		width := 0
		for i := range cells {
			cells[i] = strings.Join(strings.Fields(cells[i]), " ")
			if cells[i] != "" {
				width = i + 1
			}
		}
		if err != nil || width > 0 {
			return cells[:width], err
		}
	}
}

// index returns the position of the named column, or -1.
func (t *tableReader) index(name string) int {
	return slices.IndexFunc(t.header, func(cell string) bool { return strings.EqualFold(cell, name) })
}

// line returns the line number of the last row that was read.
func (t *tableReader) line() int {
	line, _ := t.csv.FieldPos(0)
	return line
}
