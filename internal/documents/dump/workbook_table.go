package dump

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/documents/dump/foreign"
	"github.com/rookerydb/rookery/internal/documents/dump/xlsx"
)

var (
	otherTablesFinding = foreign.Finding{
		What:   "other tables of the sheet skipped",
		Remedy: "import the file once for each, and set its name as the sheet",
	}
	aboveTableFinding   = foreign.Finding{What: "cells above the table skipped"}
	outsideTableFinding = foreign.Finding{
		What:   "cells outside of the table skipped",
		Remedy: "to read the whole sheet, set the header line",
	}
)

// findTable returns the named table and the index of its sheet, or -1.
func findTable(book *xlsx.Workbook, name string) (sheet int, _ *xlsx.Table) {
	for i := range book.Sheets {
		for _, table := range book.Tables(book.Sheets[i]) {
			if strings.EqualFold(table.Name, name) {
				return i, &table
			}
		}
	}
	return -1, nil
}

// selectMainTable selects the largest table of a sheet, unless the sheet has more cells outside of its
// tables. The table is then only an aid, such as a list of rates.
func (s *sheetReader) selectMainTable(book *xlsx.Workbook, sheet xlsx.Sheet) {
	tables := book.Tables(sheet)
	if len(tables) == 0 {
		return
	}
	counts := make([]int, 1+len(tables)) // of the cells outside, and in each table
	for rows, seen := book.Rows(sheet), 0; seen < tableSampleCells && rows.Next() == nil; seen += 1 + len(rows.Cells) {
		for i, c := range rows.Cells {
			if c.Type != xlsx.Empty {
				counts[1+slices.IndexFunc(tables, func(t xlsx.Table) bool { return t.Contains(rows.Number, i+1) })]++
			}
		}
	}
	largest := slices.Index(counts[1:], slices.Max(counts[1:]))
	if counts[1+largest] < counts[0] {
		return
	}
	s.table, s.reportsOtherCells = &tables[largest], true
	s.extendsTable = len(tables) == 1
	for i, other := range tables {
		if i != largest {
			s.log.Omit(otherTablesFinding, other.Name)
		}
	}
}

// extendTable adds adjoining columns and rows to the table. Excel does that as they are typed, but other
// programs leave the range as it is.
func (s *sheetReader) extendTable() {
	t, cells := s.table, s.rows.Cells
	isFilled := func(column int) bool { return column <= len(cells) && cells[column-1].Type != xlsx.Empty }
	for s.rows.Number == t.FirstRow && t.HasHeader && isFilled(t.LastColumn+1) {
		t.LastColumn++
	}
	if s.rows.Number != t.LastRow+1 || t.HasTotals || s.rows.HasSum {
		return
	}
	filled := 0
	for column := t.FirstColumn; column <= t.LastColumn; column++ {
		if isFilled(column) {
			filled++
		}
	}
	if 2*filled > t.LastColumn-t.FirstColumn+1 { // A note fills fewer.
		t.LastRow++
	}
}

// applyTable takes the header from the table, unless the user has set it.
func (s *sheetReader) applyTable(opts *ReadOptions) {
	switch t := s.table; {
	case t == nil || opts.HeaderLine != 0:
	case t.HasHeader:
		opts.HeaderLine = t.FirstRow
	default:
		opts.HeaderLine = -1
		s.columnNames = append(make([]string, t.FirstColumn-1), t.Columns...)
	}
}

// clipToTable empties the cells of the current row that are not in the header or the data of the table.
// The others keep their columns.
func (s *sheetReader) clipToTable() {
	if s.extendsTable {
		s.extendTable()
	}
	t, row, width := s.table, s.rows.Number, 0
	for i, c := range s.rows.Cells {
		isInside := t.Contains(row, i+1)
		switch {
		case c.Type == xlsx.Empty:
		case isInside && t.HasTotals && row == t.LastRow:
			s.logTotals(row)
		case isInside:
			width = i + 1
			continue
		case !s.reportsOtherCells:
		case row < t.FirstRow && c.Type != xlsx.Number && s.cellsAbove < titleCellsMax:
			s.cellsAbove++
			s.log.CountWithExample(aboveTableFinding, s.rows.Reference(i))
		default:
			s.log.Omit(outsideTableFinding, s.rows.Reference(i))
		}
		s.rows.Cells[i] = xlsx.Cell{}
	}
	s.rows.Cells = s.rows.Cells[:width]
}

func (s *sheetReader) logTotals(row int) {
	s.log.Add(foreign.Finding{
		What:   fmt.Sprintf("line %d was skipped, because it holds the totals of the rows above it", row),
		Remedy: "to import it, make it an ordinary row of values",
	})
}
