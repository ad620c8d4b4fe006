package dump

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/documents/dump/cell"
)

// example is a cell that a message shows.
type example struct {
	kind  cell.Kinds
	text  string
	line  int64
	count int64 // of the cells of that kind in the rows that were converted
}

func (e example) String() string { return fmt.Sprintf("%s in line %d", quote(e.text), e.line) }

// columnTally is what the cells of a column were so far. It serves the report; no conversion depends on what comes after the sample.
type columnTally struct {
	all      cell.Kinds
	examples []example // the first of each kind, in the order of the file
	samples  []string
	empty    int64

	misfits      example // the first, and the count of all
	types        uint    // a bit for each type that cells got, if the sample had none
	emptyString  bool    // the sample has ""
	pointAssumed bool    // 1.234 was read with a decimal point, which nothing proved
}

// note remembers a cell if it is the first of its kind.
func (t *columnTally) note(kind cell.Kinds, text []byte, line int64) *example {
	for i := range t.examples {
		if t.examples[i].kind == kind {
			return &t.examples[i]
		}
	}
	t.all |= kind
	t.examples = append(t.examples, example{kind: kind, text: shortened(text), line: line})
	t.sample(text)
	return &t.examples[len(t.examples)-1]
}

func (t *columnTally) count(kind cell.Kinds, text []byte, line int64) {
	t.note(kind, text, line).count++
}

func (t *columnTally) sample(text []byte) {
	if len(t.samples) < samplesMax {
		if s := shortened(text); !slices.Contains(t.samples, s) {
			t.samples = append(t.samples, s)
		}
	}
}

func (t *columnTally) misfit(text []byte, line int64) {
	if t.misfits.count++; t.misfits.count == 1 {
		t.misfits.text, t.misfits.line = shortened(text), line
	}
}

// example returns the first cell that has one of the kinds, with the count of all that have.
func (t *columnTally) example(kinds cell.Kinds) (first example, ok bool) {
	for _, e := range t.examples {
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

func shortened(text []byte) string {
	if len(text) > shownBytesMax {
		return strings.ToValidUTF8(string(text[:shownBytesMax]), "") + "…"
	}
	return strings.ToValidUTF8(string(text), "\ufffd")
}

// rowFindings is what the rows were so far.
type rowFindings struct {
	short      example // the first row with fewer cells than the header, and the count of all
	totalsLine int64   // of the last row, if it calls itself a sum
	ended      bool
}

// noteRow adds the row in hand.
func (d *csvDecoder) noteRow() {
	if n := len(d.row.cells); n < d.facts.width && !d.columns[n].unnamed {
		if d.met.short.count++; d.met.short.count == 1 {
			d.met.short.line = d.row.line
		}
	}
	if d.met.totalsLine = 0; !d.facts.exact && d.facts.width > 1 && d.row.hasTotalsLabel() {
		d.met.totalsLine = d.row.line
	}
}
