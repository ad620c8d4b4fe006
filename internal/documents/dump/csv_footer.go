package dump

import (
	"bytes"
	"cmp"
	"math"
	"regexp"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/ticks"
	"github.com/rookerydb/rookery/internal/documents/dump/cell"
)

// footerPattern matches the trailing lines that programs add: the row count of psql and sqlcmd,
// such as "(3 rows)", the end markers of PostgreSQL's COPY (\.) and of DOS (Ctrl-Z), and a Markdown
// code fence. Its group is the white space that follows on the same line.
var footerPattern = regexp.MustCompile("^(?:\\(\\d+ rows?(?: affected)?\\)|\\\\\\.|\x1a|```)([^\\S\r\n]*)\\s*$")

const footerBytesMax = 64

// isFooter reports whether rest, the remainder of the file, is a footer. In a file with one column
// it could be a row, so such files have no footer. If a delimiter follows, such as a tab, the line is
// a row whose other cells are empty.
func (d *csvDecoder) isFooter(rest []byte) bool {
	if d.layout.width <= 1 || len(rest) > footerBytesMax {
		return false
	}
	match := footerPattern.FindSubmatch(rest)
	return match != nil && bytes.IndexByte(match[1], d.delimiter) < 0
}

// atFooter reports whether the window is at a footer.
func (d *csvDecoder) atFooter() bool {
	return d.isFooter(d.text.lookAhead(footerBytesMax + 1))
}

// totalsLabel matches the first cell of a row of totals.
var totalsLabel = regexp.MustCompile(`^(?i)\s*((grand )?totals?|sum|summe|gesamt(summe|ergebnis)?|totale|totaal|suma|somme|итого|合计|合計)\s*:?\s*$`)

// hasTotalsLabel reports whether the first non-empty cell of r is a label such as "Total".
func (r *row) hasTotalsLabel() bool {
	const labelBytesMax = 20
	for _, text := range r.cells {
		if len(text) > 0 { // checking the first letter avoids the regular expression for most rows
			return len(text) <= labelBytesMax && (text[0] >= 0x80 || bytes.IndexByte([]byte("gstGST"), text[0]) >= 0) &&
				totalsLabel.Match(text)
		}
	}
	return false
}

// isTotalsRow reports whether candidate, a row with a totals label, has only numbers after the
// label, and at least one of them is the sum of its column. The sums are computed from the given
// text of the preceding rows. The label alone is not enough: Total is also the name of a company.
//
// A sum counts only if it is not zero and has at least two terms. It may differ by 0.005, because
// totals are usually rounded to two decimal places.
func (d *csvDecoder) isTotalsRow(candidate *row, above []byte) bool {
	parseNumber := func(r *row, i int) (float64, bool) {
		if i >= len(r.cells) || i >= len(d.columns) {
			return 0, false
		}
		if length, ok := ticks.Parse(r.cells[i]); ok {
			return float64(length) / ticks.PerSecond, true
		}
		c := d.columns[i]
		decimal := cmp.Or(d.knownDecimal(c.sampleKinds), '.')
		if d.isSheet {
			decimal = '.'
		}
		text, ok := cell.AppendAmount(nil, r.cells[i], decimal)
		value, err := strconv.ParseFloat(string(text), 64)
		return value, ok && err == nil
	}
	_, labelIndex := candidate.countNonEmptyCells()
	sums, counts := make([]float64, len(candidate.cells)), make([]int, len(candidate.cells))
	for r := range d.rows(above, 0, true) {
		for i := range min(len(r.cells), len(sums)) {
			if value, ok := parseNumber(r, i); ok {
				sums[i], counts[i] = sums[i]+value, counts[i]+1
			}
		}
	}
	sumMatches := false
	for i := labelIndex + 1; i < len(sums); i++ {
		total, ok := parseNumber(candidate, i)
		if !ok && len(cell.Trim(candidate.cells[i])) > 0 {
			return false
		}
		sumMatches = sumMatches || ok && counts[i] > 1 && total != 0 && math.Abs(total-sums[i]) <= 0.005+1e-9*math.Abs(total)
	}
	return sumMatches
}
