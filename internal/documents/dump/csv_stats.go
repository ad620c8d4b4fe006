package dump

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/documents/dump/cell"
)

// cellExample is a cell that a message shows to the user as an example.
type cellExample struct {
	kind  cell.Kinds
	text  string
	line  int64
	count int64 // number of cells of this kind in the converted rows
}

func (e cellExample) String() string { return fmt.Sprintf("%s in line %d", quote(e.text), e.line) }

// columnStats summarizes the cells of a column that were read so far. It exists for the report: no
// conversion depends on cells after the sample.
type columnStats struct {
	// kinds is the union of the kinds of all cells so far, in the sample and after it.
	kinds    cell.Kinds
	examples []cellExample // the first cell of each kind, in file order
	// distinctCells holds the first distinct cells, at most exampleCellsMax, for Column.Samples.
	distinctCells []string
	emptyCells    int64

	misfits cellExample // the first cell that did not fit the column's type, and the count of all such cells
	// if the sample (see csvDecoder) had no values, one bit for each ColumnType that later cells
	// were given
	lateTypes      uint
	hasEmptyString bool // the sample has a quoted empty cell ("")
	pointAssumed   bool // a cell like 1.234 was read with a decimal point, without evidence for that
}

// recordKind returns the example for kind, and stores the cell as that example if it is the first
// of its kind.
func (c *columnStats) recordKind(kind cell.Kinds, text []byte, line int64) *cellExample {
	for i := range c.examples {
		if c.examples[i].kind == kind {
			return &c.examples[i]
		}
	}
	c.kinds |= kind
	c.examples = append(c.examples, cellExample{kind: kind, text: shorten(text), line: line})
	c.addDistinctCell(text)
	return &c.examples[len(c.examples)-1]
}

// countCell records a cell of a row that is being converted. The sampling of rows calls only
// recordKind, so that their cells are not counted twice.
func (c *columnStats) countCell(kind cell.Kinds, text []byte, line int64) {
	c.recordKind(kind, text, line).count++
}

func (c *columnStats) addDistinctCell(text []byte) {
	if len(c.distinctCells) < exampleCellsMax {
		if s := shorten(text); !slices.Contains(c.distinctCells, s) {
			c.distinctCells = append(c.distinctCells, s)
		}
	}
}

func (c *columnStats) addMisfit(text []byte, line int64) {
	if c.misfits.count++; c.misfits.count == 1 {
		c.misfits.text, c.misfits.line = shorten(text), line
	}
}

// example returns the first cell that has one of the kinds, with the total count of such cells.
func (c *columnStats) example(kinds cell.Kinds) (first cellExample, ok bool) {
	for _, e := range c.examples {
		switch {
		case !e.kind.Has(kinds):
		case ok:
			first.count += e.count
		default:
			first, ok = e, true
		}
	}
	return first, ok
}

// shorten returns a cell as valid UTF-8 for a message, cut off after shownBytesMax bytes.
func shorten(text []byte) string {
	if len(text) > shownBytesMax {
		return strings.ToValidUTF8(string(text[:shownBytesMax]), "") + "…"
	}
	return strings.ToValidUTF8(string(text), "\ufffd")
}

// rowStats summarizes the rows that were read so far.
type rowStats struct {
	shortRows  cellExample // the first row with fewer cells than the header, and the count of all such rows
	totalsLine int64       // line of the latest row if it has a totals label, otherwise 0
	reachedEOF bool
}

// recordRow adds the current row to d.rowStats. A row does not count as short if the first column
// that it lacks has no name, because such a column usually comes from a surplus delimiter in the
// header.
func (d *csvDecoder) recordRow() {
	if n := len(d.row.cells); n < d.layout.width && !d.columns[n].unnamed {
		if d.rowStats.shortRows.count++; d.rowStats.shortRows.count == 1 {
			d.rowStats.shortRows.line = d.row.line
		}
	}
	if d.rowStats.totalsLine = 0; !d.layout.exact && d.layout.width > 1 && d.row.hasTotalsLabel() {
		d.rowStats.totalsLine = d.row.line
	}
}
