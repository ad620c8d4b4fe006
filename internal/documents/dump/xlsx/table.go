package xlsx

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// A Table is a range of a sheet that the workbook declares as a table. Rows and columns count from 1.
type Table struct {
	Name                    string
	FirstColumn, LastColumn int
	FirstRow, LastRow       int // include the header and the totals
	HasHeader, HasTotals    bool
	Columns                 []string // the names, which a table has even without a header
}

// Tables returns the tables of a sheet, from the top left. It omits those that it cannot read, because the
// cells are complete without them.
func (w *Workbook) Tables(sheet Sheet) (tables []Table) {
	related, _ := w.loadRelationships(sheet.part)
	for _, name := range related.tables[:min(len(related.tables), tablesMax)] {
		if file := w.files[unicode15.ToLower(name)]; file == nil || file.UncompressedSize64 > tablePartBytesMax {
			continue
		}
		if table, ok := readTable(w.openPart(name)); ok {
			tables = append(tables, table)
		}
	}
	slices.SortFunc(tables, func(a, b Table) int { return cmp.Or(a.FirstRow-b.FirstRow, a.FirstColumn-b.FirstColumn) })
	return tables
}

func readTable(p *part) (t Table, ok bool) {
	p.next(0)
	first, last, _ := strings.Cut(p.attr("ref"), ":")
	t = Table{
		Name:        cmp.Or(p.attr("displayName"), p.attr("name")),
		FirstColumn: columnNumber(first), LastColumn: columnNumber(last),
		FirstRow: rowNumber(first), LastRow: rowNumber(last),
		HasHeader: p.attr("headerRowCount") != "0",
		HasTotals: cmp.Or(p.attr("totalsRowCount"), "0") != "0",
	}
	for !t.HasHeader && p.next(0) {
		if p.name() == "tableColumn" {
			t.Columns = append(t.Columns, unescape(p.attr("name")))
		}
	}
	hasRange := 0 < t.FirstColumn && t.FirstColumn <= t.LastColumn && 0 < t.FirstRow && t.FirstRow <= t.LastRow
	return t, p.err == nil && hasRange && t.LastColumn <= columnsMax && t.LastRow <= rowsMax
}

// rowNumber returns the row of a reference such as AB12, or 0 if it names none.
func rowNumber(reference string) int {
	n, _ := strconv.Atoi(reference[max(0, strings.IndexAny(reference, "0123456789")):])
	return n
}

// Contains reports whether a cell is in the range of t. Rows and columns are numbered from 1.
func (t *Table) Contains(row, column int) bool {
	return t.FirstRow <= row && row <= t.LastRow && t.FirstColumn <= column && column <= t.LastColumn
}

// sumFormula captures the two ends of the range that a formula adds up.
var sumFormula = regexp.MustCompile(`^(?i)(?:SUM\(|SUBTOTAL\((?:10)?9, ?)([$\w]+):([$\w]+)\)$`)

// sumsCellsAbove reports whether a formula adds up the numbers above it in its own column. It may omit
// the first one, which can be a header.
func (r *Rows) sumsCellsAbove(formula []byte, column int) bool {
	m := sumFormula.FindSubmatch(formula)
	if m == nil {
		return false
	}
	first, last := string(m[1]), string(m[2])
	isOwnColumn := columnNumber(first) == column && columnNumber(last) == column
	isWhole := r.firstNumberRow == 0 || rowNumber(first) <= r.firstNumberRow+1
	return isOwnColumn && isWhole && rowNumber(first) < rowNumber(last) && rowNumber(last) < r.Number
}
