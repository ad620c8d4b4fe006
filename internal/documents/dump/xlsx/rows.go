package xlsx

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// CellType is the type of a cell's value.
type CellType uint8

// The cell types.
const (
	Empty        CellType = iota
	Text                  // any valid UTF-8
	Number                // a JSON number
	Boolean               // true or false
	Date                  // a date in ISO 8601, a time of day or a duration
	Error                 // the result of a failed formula, such as #DIV/0!
	Uncalculated          // a formula whose result was not saved; the value is empty
)

// Cell is the content of a cell. For a formula, it is the saved result.
type Cell struct {
	Type  CellType
	Value string
}

// Rows iterates over the rows of a sheet.
type Rows struct {
	Number int    // the current row's number, from 1
	Cells  []Cell // the current row from column A to its last cell with content; Next reuses it
	// HasSum reports whether a formula of the current row adds up the cells above it, and all its
	// numbers come from formulas.
	HasSum bool
	Merged bool // the sheet has merged cells; known once Next has returned io.EOF

	workbook *Workbook
	part     *part

	firstNumberRow, lastNumberRow int // the rows so far that have a number without a formula
}

// Rows returns an iterator that is positioned before the first row of sheet.
func (w *Workbook) Rows(sheet Sheet) *Rows { return &Rows{workbook: w, part: w.openPart(sheet.part)} }

// Next advances to the next row that the file stores. It returns io.EOF after the last one.
func (r *Rows) Next() error {
	for r.part.next(0) {
		r.Merged = r.Merged || r.part.name() == "mergeCell"
		// Rows are in worksheet/sheetData. The anchors of controls have deeper elements named row.
		if r.part.name() == "row" && r.part.depth == 3 {
			return r.readRow()
		}
	}
	return cmp.Or(r.part.err, io.EOF)
}

// CheckIntegrity skips the remaining rows, and returns an error if the sheet fails its checksum or
// cannot be decompressed.
func (r *Rows) CheckIntegrity() error {
	if r.part.input.R == nil {
		return r.part.err
	}
	if _, err := io.Copy(io.Discard, r.part.input.R); err != nil {
		return fmt.Errorf("the workbook is damaged: %w", err)
	}
	return nil
}

func (r *Rows) readRow() error {
	p := r.part
	number, err := strconv.Atoi(cmp.Or(p.attr("r"), strconv.Itoa(r.Number+1)))
	if err != nil || number <= r.Number || number > rowsMax {
		return errors.New("the next row has an invalid number")
	}
	r.Number = number
	hasNumber := p.attr("r") != ""
	r.Cells, r.HasSum = r.Cells[:0], false
	column, size := 0, 0
	for depth := p.depth; p.next(depth); {
		if p.name() != "c" {
			continue
		}
		column = cmp.Or(columnNumber(p.attr("r")), column+1)
		if column > columnsMax {
			return fmt.Errorf("the row has more than %d columns", columnsMax)
		}
		if declared := rowNumber(p.attr("r")); !hasNumber && declared > r.Number && declared <= rowsMax {
			r.Number = declared
		}
		cell, err := r.readCell(column)
		if err != nil {
			return err
		}
		size += len(cell.Value)
		if size > rowBytesMax {
			return fmt.Errorf("the row exceeds %d MiB", rowBytesMax>>20)
		}
		if cell.Value != "" || cell.Type == Uncalculated {
			r.Cells = append(r.Cells, make([]Cell, max(0, column-len(r.Cells)))...)
			r.Cells[column-1] = cell
		}
	}
	r.HasSum = r.HasSum && r.lastNumberRow < r.Number
	return p.err
}

func (r *Rows) readCell(column int) (Cell, error) {
	p := r.part
	typ := p.attr("t")
	style, _ := strconv.Atoi(p.attr("s")) // The default is 0.
	value, hasFormula := "", false
	for depth := p.depth; p.next(depth); {
		switch p.name() {
		case "v":
			value = unescape(string(p.appendText(nil)))
		case "is":
			value = p.richText()
		case "f":
			hasFormula = true
			r.HasSum = r.HasSum || r.sumsCellsAbove(p.appendText(nil), column)
		}
	}
	switch {
	case typ == "str" || typ == "inlineStr":
		return Cell{Text, value}, nil
	case value == "" && hasFormula:
		return Cell{Type: Uncalculated}, nil
	case value == "":
		return Cell{}, nil
	case typ == "s":
		text, err := r.workbook.sharedString(value)
		return Cell{Text, text}, err
	case typ == "b":
		return Cell{Boolean, strconv.FormatBool(value == "1" || strings.EqualFold(value, "true"))}, nil
	case typ == "e":
		return Cell{Error, value}, nil
	case typ == "d" && strings.Trim(value, "0123456789-+:.TZ") == "":
		return Cell{Date, value}, nil
	case typ == "d":
		return durationCell(value), nil
	}
	cell := r.workbook.numericCell(value, style)
	if cell.Type == Number && !hasFormula {
		r.firstNumberRow, r.lastNumberRow = cmp.Or(r.firstNumberRow, r.Number), r.Number
	}
	return cell, nil
}

// columnNumber returns the column of a reference such as AB12, from 1, or 0 if it names none.
func columnNumber(reference string) (n int) {
	for _, c := range unicode15.ToUpper(strings.TrimPrefix(reference, "$")) {
		if c < 'A' || c > 'Z' || n > columnsMax {
			break
		}
		n = n*26 + int(c-'A') + 1
	}
	return n
}

// Reference returns the name of r.Cells[i], such as AB12.
func (r *Rows) Reference(i int) string {
	const letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
	name := []byte(strconv.Itoa(r.Number))
	for ; i >= 0; i = i/len(letters) - 1 {
		name = append([]byte{letters[i%len(letters)]}, name...)
	}
	return string(name)
}
