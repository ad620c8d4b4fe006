package dump

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/documents/dump/cell"
	"github.com/rookerydb/rookery/internal/documents/dump/foreign"
	"github.com/rookerydb/rookery/internal/documents/dump/xlsx"
)

var zipMagic = []byte("PK\x03\x04")

// sheetNewline replaces a newline inside a cell, so that line numbers equal the sheet's row
// numbers. It cannot occur in UTF-8.
const sheetNewline = "\xFF"

// sheetReader renders one sheet of a workbook as CSV, so that a csvDecoder finds its header and
// applies the column options. Exactly the text cells are quoted, which preserves each cell's type.
type sheetReader struct {
	name              string
	allNames          []string // the sheets that the user can choose from
	rows              *xlsx.Rows
	log               *foreign.Log
	pending           bytes.Buffer
	table             *xlsx.Table // the part of the sheet to read; nil means all
	reportsOtherCells bool        // the user has not named the table
	extendsTable      bool        // see extendTable
	cellsAbove        int         // counts the cells above the table
	columnNames       []string    // of a table without a header row
	// sumRow is the number of the row at the start of pending, while that adds up the cells above it and
	// may be the last one. Otherwise it is 0.
	sumRow    int
	hadSumRow bool

	nullMarker string // an error cell with this text is not an omission
}

// initWorkbook loads the workbook, and replaces r.text with the rendering of one sheet.
func (r *Reader) initWorkbook() error {
	if r.opts.Delimiter != 0 {
		return &OptionError{Option: "Delimiter", Msg: "it applies only to CSV, but the file is a workbook"}
	}
	otherFormatErr := rejectOtherFormats(r.text)
	if otherFormatErr != nil && !hasPrefix(r.text.buffered(), zipMagic) {
		return otherFormatErr
	}
	if err := r.spillWorkbook(); err != nil {
		return err
	}
	if r.opts.BeforeWorkbook != nil {
		if err := r.opts.BeforeWorkbook(); err != nil {
			return err
		}
	}
	book, err := r.openWorkbook()
	switch {
	case memory.IsRefusal(err):
		return err
	case r.text.readError() != nil:
		return asTruncated(r.text.readError())
	case errors.Is(err, xlsx.ErrNotWorkbook) && otherFormatErr != nil:
		return otherFormatErr
	case err != nil:
		return &FormatError{Msg: "the ZIP archive cannot be read as an Excel workbook: " + err.Error(), Hint: hintSaveAsCSV}
	}
	r.sheet = &sheetReader{log: &r.log, nullMarker: r.opts.Null}
	if err := r.sheet.selectSheet(book, r.opts.Sheet, r.opts.HeaderLine); err != nil {
		return err
	}
	r.sheet.applyTable(&r.opts)
	r.text = newWindow(r.sheet, r.opts.Memory)
	r.text.encoding.name = utf8Name
	r.opts.Delimiter = ','
	r.report.Origin = r.opts.Origin
	r.csv = newCSVDecoder(r.text, &r.opts)
	r.csv.isSheet = true
	r.csv.layout.declaresTotals = r.sheet.table != nil && r.sheet.table.HasTotals
	r.csv.layout.declaredNames = r.sheet.columnNames
	r.decoder, r.converter = r.csv, r.csvConverter()
	return r.checkOptionsForFormat()
}

// spillWorkbook receives the archive into a temporary file, if there can be one, so that a slow
// upload holds no memory.
func (r *Reader) spillWorkbook() (err error) {
	account := r.opts.Memory.Account()
	if !account.CanSpill() || len(r.text.lookAhead(windowBytes)) < windowBytes {
		return nil
	}
	if r.workbookFile, err = account.CreateSpillFile(); err != nil {
		return err
	}
	_, err = io.Copy(r.workbookFile, io.LimitReader(r.text, xlsx.MemoryBytesMax+1))
	return asTruncated(err)
}

func (r *Reader) openWorkbook() (*xlsx.Workbook, error) {
	if r.workbookFile == nil {
		return xlsx.Open(r.text, r.opts.Memory.AdjustBuffers)
	}
	return xlsx.OpenAt(r.workbookFile, r.workbookFile.Size(), r.opts.Memory.AdjustBuffers)
}

// selectSheet opens the named sheet or table. Without a name, it opens the first visible sheet that has
// data, and warns about the others. A headerLine other than 0 overrides the tables of a sheet.
func (s *sheetReader) selectSheet(book *xlsx.Workbook, name string, headerLine int) error {
	if len(book.Sheets) == 0 {
		return &FormatError{Msg: "the workbook is empty"}
	}
	selected := max(0, slices.IndexFunc(book.Sheets, func(sheet xlsx.Sheet) bool { return !sheet.Hidden }))
	for i, sheet := range book.Sheets {
		s.allNames = append(s.allNames, sheet.Name)
		if name == "" && i != selected {
			s.log.Omit(otherSheetsFinding, sheet.Name)
		}
	}
	if name != "" {
		selected = slices.IndexFunc(s.allNames, func(other string) bool { return strings.EqualFold(other, name) })
	}
	if selected < 0 {
		selected, s.table = findTable(book, name)
	} else if headerLine == 0 {
		s.selectMainTable(book, book.Sheets[selected])
	}
	if selected < 0 {
		return &OptionError{Option: "Sheet", Msg: fmt.Sprintf("%s is not among the sheets with data: %s", quote(name), quoteNames(s.allNames))}
	}
	s.name = s.allNames[selected]
	s.rows = book.Rows(book.Sheets[selected])
	return nil
}

// quoteNames lists the first skippedNamesMax names for an error message.
func quoteNames(names []string) string {
	var quoted []string
	for _, name := range names[:min(len(names), skippedNamesMax)] {
		quoted = append(quoted, quote(name))
	}
	return strings.Join(quoted, ", ")
}

var (
	otherSheetsFinding = foreign.Finding{
		What:   "other sheets skipped",
		Remedy: "import the file once for each, and set the sheet",
	}
	uncalculatedFinding = foreign.Finding{
		What:   "formulas skipped because the file lacks their results",
		Remedy: "open the workbook in a spreadsheet program and save it",
	}
	errorCellsFinding = foreign.Finding{
		What:   "cells with an error such as #N/A, read as text",
		Remedy: "correct their formulas, or set the null marker",
	}
	mergedCellsFinding = foreign.Finding{What: "the sheet has merged cells, whose value belongs to their first row and column only"}
)

func (s *sheetReader) Read(p []byte) (int, error) {
	for s.pending.Len() == 0 || s.sumRow != 0 {
		if err := s.readRow(); err != nil {
			return 0, err
		}
	}
	return s.pending.Read(p)
}

// readRow appends the next row to s.pending.
func (s *sheetReader) readRow() error {
	previous := s.rows.Number
	err := s.rows.Next()
	if s.rows.Merged {
		s.log.Add(mergedCellsFinding)
	}
	if errors.Is(err, io.EOF) {
		if s.sumRow != 0 {
			s.logTotals(s.sumRow)
		}
		return io.EOF
	}
	if err != nil {
		return &FormatError{Msg: fmt.Sprintf("sheet %s cannot be read at row %d: %v", quote(s.name), s.rows.Number, err), Hint: hintSaveAsCSV}
	}
	switch {
	case s.table != nil:
		s.clipToTable()
	case s.rows.HasSum && !s.hadSumRow: // Further ones are subtotals or a series, and are left to the user.
		s.sumRow = s.rows.Number
		s.hadSumRow = true
	case len(s.rows.Cells) > 0:
		s.sumRow = 0
	}
	s.pending.WriteString(strings.Repeat("\n", s.rows.Number-previous-1))
	s.renderRow()
	return nil
}

var sheetEscaper = strings.NewReplacer(`"`, `""`, "\n", sheetNewline)

func (s *sheetReader) renderRow() {
	for i, c := range s.rows.Cells {
		if i > 0 {
			s.pending.WriteByte(',')
		}
		switch c.Type {
		case xlsx.Uncalculated:
			s.log.Omit(uncalculatedFinding, s.rows.Reference(i))
		case xlsx.Error:
			if c.Value != s.nullMarker {
				s.log.Omit(errorCellsFinding, s.rows.Reference(i))
			}
			fallthrough
		case xlsx.Text:
			s.pending.WriteString(`"` + sheetEscaper.Replace(c.Value) + `"`)
		default:
			s.pending.WriteString(c.Value)
		}
	}
	s.pending.WriteByte('\n')
}

// describe replaces the properties of the rendering in table with those of the workbook.
func (s *sheetReader) describe(table *TableInfo) {
	*table = TableInfo{HeaderLine: table.HeaderLine, DateOrder: table.DateOrder, Sheet: s.name, Sheets: s.allNames}
}

// sheetColumnWarning returns a warning if a column has text among other values, or numbers that are
// stored as text. Both look right in a spreadsheet, but are missed by queries for numbers.
func sheetColumnWarning(stats *columnStats) string {
	text, ok := stats.example(cell.Quoted)
	switch {
	case ok && mixedType(stats) == Mixed:
		return fmt.Sprintf("%s is text, but other cells are not: correct such cells (%d), set the null marker, or set the column's type",
			text, text.count)
	case ok && stats.kinds.IsSubsetOf(cell.Quoted|cell.Integer|cell.Fraction|cell.PointOrGroup):
		return fmt.Sprintf("values such as %s are stored as text (%d); if they are numbers, set the column's type to number",
			quote(text.text), text.count)
	}
	return ""
}

// sheetWidth returns the number of cells in the widest row of the sample. The rows of a sheet end
// at their last value, so the header may be shorter than others.
func (d *csvDecoder) sheetWidth() (width int) {
	sample, reachesEOF := d.sample()
	for r := range d.rows(sample, d.text.line, reachesEOF) {
		width = max(width, len(r.cells))
	}
	return width
}
