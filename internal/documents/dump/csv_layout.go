package dump

import (
	"bytes"
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/rookerydb/rookery/internal/documents/dump/cell"
)

// tableLayout holds the properties that were detected for a CSV file, as opposed to its individual
// columns.
type tableLayout struct {
	headerLine            int64  // from 1; -1 if there is no header; otherwise 0 until readHeader sets it
	title                 string // the first line that was skipped above the header
	firstRowLooksLikeData bool   // the row that would be the header looks like data
	ruleLine              int64  // the line of a horizontal rule near the start of the file, or 0
	width                 int    // number of cells in the header
	mayLackDelimiter      bool   // the header has one cell, which is longer than the sample

	// the header starts with @id and @collection, as in a Rookery export with all columns; see
	// csv_exact.go
	exact           bool
	quotedHeader    bool // every header cell is quoted
	quotesStrings   bool // every string is quoted too, so the quoting shows each cell's type
	quotesAll       bool // every cell is quoted, so the quoting shows nothing
	formulasEscaped bool // written for a spreadsheet: a leading apostrophe keeps text from being a formula
	// postgres is true if PostgreSQL wrote the file, as given by the user or detected.
	postgres     bool
	decimalComma bool // some column shows that the decimal separator is a comma, and none shows a point
	decimalPoint bool // some column shows a decimal point, and none shows a comma
	// dateOrder is cell.DayFirst or cell.MonthFirst, or 0 if the order is unknown.
	dateOrder  cell.Kinds
	totalsLine int64 // line of a skipped row of totals, or 0

	declaresTotals bool     // the rows are those of a table in a workbook, whose row of totals has been removed
	declaredNames  []string // the columns of a table without a header row
}

// rowShape summarizes one of the first rows of a file, for layout detection.
type rowShape struct {
	// off is the offset of the row in the sample.
	off              int
	line             int64
	nonEmptyCells    int
	kinds            []cell.Kinds // kind of each cell; 0 for an empty one
	looksLikeTitle   bool         // the first cell has a space, ":", "#" or "`", like a sentence or a comment
	isQuoted         bool         // every cell is in quotes
	isAfterRule      bool         // the line above is a horizontal rule
	integersAreYears bool         // all integers in the row could be years
	hasCommaInNumber bool         // a number has a comma, as in 3,50
	hasCommaInText   bool         // another cell has a comma
}

// findLayout detects the dialect, whether the file is exact (see csv_exact.go), and where its
// header is, if it has one. It consumes all lines above the header.
func (d *csvDecoder) findLayout() error {
	d.consumeSeparatorLine()
	d.delimiter = d.opts.Delimiter
	for headerLine := int64(d.opts.HeaderLine); d.text.line < headerLine; {
		b := d.text.lookAhead(1)
		if len(b) == 0 && d.text.readError() != nil {
			return &truncation{"the header"}
		}
		if len(b) == 0 {
			return &OptionError{Option: "HeaderLine", Msg: fmt.Sprintf("the file ends before line %d", headerLine)}
		}
		if end := bytes.IndexByte(b, '\n'); end >= 0 {
			b = b[:end+1]
		}
		d.text.advance(len(b))
	}
	sample, reachesEOF := d.layoutSample()
	if d.delimiter == 0 {
		d.delimiter = d.findDelimiter(sample, reachesEOF)
	}
	d.layout.exact = !d.text.encoding.hasBOM && d.opts.HeaderLine >= 0 && hasExactHeader(sample, d.delimiter)
	if d.layout.exact {
		return nil
	}
	d.copyEscapes = d.isCopyText(sample)
	shapes := d.rowShapes(d.dialect, sample, reachesEOF)
	if found := ruleNearStart().Find(sample[:min(len(sample), sniffBytes)]); found != nil && !d.isSheet {
		d.layout.ruleLine = d.text.line + int64(bytes.Count(found, newline)) - 1
	}
	if header := d.findHeader(shapes); header > 0 {
		title, _, _ := bytes.Cut(sample[shapes[0].off:], newline)
		d.layout.title = string(bytes.TrimRight(title, "\r "+string(d.delimiter)))
		if d.isSheet {
			d.layout.title = strings.Trim(strings.ReplaceAll(d.layout.title, sheetNewline, " "), `,"`)
		}
		d.text.advance(shapes[header].off)
		return nil
	}
	likely, certain := firstRowLooksLikeData(shapes)
	d.layout.firstRowLooksLikeData = likely && d.opts.HeaderLine == 0
	if d.opts.HeaderLine < 0 || d.layout.firstRowLooksLikeData && (certain || d.copyEscapes) {
		d.layout.headerLine = -1
	}
	return nil
}

// layoutSample returns the text from which the layout is detected. That is the start of the sample,
// or all of it if the start has few lines, which may all be a title.
func (d *csvDecoder) layoutSample() (sample []byte, reachesEOF bool) {
	sample, reachesEOF = d.sample()
	if len(sample) <= windowBytes {
		return sample, reachesEOF
	}
	start := sample[:windowBytes]
	if bytes.Count(start, newline) >= titleRowsMax+2 {
		return start, false
	}
	shapes := d.rowShapes(dialect{delimiter: cmp.Or(d.delimiter, d.findDelimiter(start, false))}, start, false)
	for i := 1; i < len(shapes); i++ {
		if n := shapes[i].nonEmptyCells; n > 1 && n == shapes[i-1].nonEmptyCells { // a header and a row
			return start, false
		}
	}
	return sample, reachesEOF
}

// rule matches a horizontal rule, which underlines a title or the header of a table drawn as text.
const rule = `[-=─┼+ ]*[-=─]{3}[-=─┼+ ]*`

var (
	ruleCell = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^` + rule + `$`) })
	// ruleNearStart matches up to three lines without quotes, and a rule below them.
	ruleNearStart = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^(?:[^\n"]*\n){1,3}?` + rule + `\r?\n`) })
)

// hasExactHeader reports whether a file starts with the columns @id and @collection, as an export
// with all columns does.
func hasExactHeader(b []byte, delimiter byte) bool {
	rest, ok := bytes.CutPrefix(b, []byte(idName+string(delimiter)+collectionName))
	return ok && (len(rest) == 0 || rest[0] == delimiter || rest[0] == '\n' || rest[0] == '\r')
}

// isCopyText reports whether a file is in the text format of PostgreSQL's COPY. Such a file is
// tab-separated, contains \N or is declared to come from PostgreSQL, and has no cell with CSV
// quoting. Unless it is declared, it must also have no backslash that COPY would have doubled. The
// origin PlainJSON, which means that nothing is converted, turns the detection off.
func (d *csvDecoder) isCopyText(sample []byte) bool {
	if d.delimiter != '\t' || d.opts.Origin == PlainJSON || hasPrefix(sample, []byte{'"'}) {
		return false
	}
	found := d.opts.Origin == PostgreSQL
	for line := range bytes.Lines(sample) {
		for text := range bytes.SplitSeq(bytes.TrimRight(line, "\r\n"), []byte{'\t'}) {
			if hasPrefix(text, []byte{'"'}) && bytes.Contains(text, []byte(`""`)) {
				return false
			}
			if string(text) == copyNull {
				found = true
			} else if d.opts.Origin != PostgreSQL && hasBareBackslash(text) && string(text) != `\.` {
				return false
			}
		}
	}
	return found
}

// hasBareBackslash reports whether a cell has a backslash that COPY would have doubled, as in
// C:\Users.
func hasBareBackslash(text []byte) bool {
	for i := 0; i+1 < len(text); i++ {
		if text[i] != '\\' {
			continue
		}
		if i++; bytes.IndexByte([]byte(`\bfnrtv`), text[i]) < 0 {
			return true
		}
	}
	return false
}

// rowShapes returns the shapes of the first layoutRows rows of the sample. reachesEOF is true if
// the sample extends to the end of the file. It omits horizontal rules below the first row.
func (d *csvDecoder) rowShapes(dial dialect, sample []byte, reachesEOF bool) []rowShape {
	var result []rowShape
	var ruleLine int64
	for r := range dial.rows(sample, d.text.line, reachesEOF) {
		s := rowShape{off: r.off, line: r.line, kinds: make([]cell.Kinds, len(r.cells)), integersAreYears: true}
		s.nonEmptyCells, _ = r.countNonEmptyCells()
		if len(result) > 0 && s.nonEmptyCells == 1 && !r.quoted[0] && ruleCell().Match(r.cells[0]) {
			ruleLine = r.line
			continue
		}
		s.isQuoted, s.isAfterRule = !slices.Contains(r.quoted, false), ruleLine > 0 && r.line == ruleLine+1
		s.looksLikeTitle = bytes.ContainsAny(bytes.TrimSpace(r.cells[0]), " :#`")
		for i, text := range r.cells {
			switch text = cell.Trim(text); {
			case len(text) == 0:
			case string(text) == copyNull:
				s.kinds[i] = cell.Null
			case r.quoted[i] && dial.quotesMeanText(text):
				s.kinds[i] = cell.Word
			default:
				s.kinds[i] = d.classifier.Classify(text)
				s.integersAreYears = s.integersAreYears && (s.kinds[i] != cell.Integer || len(text) == 4 && string(text) >= "1800" && string(text) < "2200")
			}
			if bytes.IndexByte(text, ',') >= 0 {
				isNumber := s.kinds[i].Has(cell.FormattedNumbers)
				s.hasCommaInNumber, s.hasCommaInText = s.hasCommaInNumber || isNumber, s.hasCommaInText || !isNumber
			}
		}
		if result = append(result, s); len(result) == layoutRows {
			break
		}
	}
	return result
}

// findDelimiter detects the delimiter. A candidate qualifies if it splits the header into several
// cells, and at least half of the rows below into the same number. The most frequent candidate of
// the first line wins if it qualifies with that line as the header, unless the next row is set apart
// and lacks it. Otherwise the qualifying candidate with the widest header wins, or the most frequent
// one if none qualifies. A comma yields to a semicolon or tab that qualifies if it is only a decimal
// separator in that candidate's rows.
func (d *csvDecoder) findDelimiter(sample []byte, reachesEOF bool) byte {
	mostFrequent := mostFrequentDelimiter(sample)
	best, bestWidth := mostFrequent, 1
	for _, c := range append([]byte{mostFrequent}, delimiters...) {
		shapes, header, ok := d.tryDelimiter(c, sample, reachesEOF)
		if !ok || len(shapes[header].kinds) <= bestWidth {
			continue
		}
		mayBeTitle := len(shapes) > 1 && shapes[1].line > shapes[0].line+1 && len(shapes[1].kinds) == 1
		if best, bestWidth = c, len(shapes[header].kinds); c == mostFrequent && header == 0 && !mayBeTitle {
			break
		}
	}
	if best != ',' {
		return best
	}
	for _, c := range []byte{';', '\t'} {
		if shapes, header, ok := d.tryDelimiter(c, sample, reachesEOF); ok && hasOnlyDecimalCommas(shapes[header+1:]) {
			return c
		}
	}
	return best
}

// tryDelimiter splits the sample at c, and returns its rows and the index of the header. ok is true if
// c qualifies; see findDelimiter. A row may end with one more delimiter than the header.
func (d *csvDecoder) tryDelimiter(c byte, sample []byte, reachesEOF bool) (shapes []rowShape, header int, ok bool) {
	shapes = d.rowShapes(dialect{delimiter: c}, sample, reachesEOF)
	if len(shapes) == 0 {
		return nil, 0, false
	}
	header = d.findHeader(shapes)
	width, sameWidth := len(shapes[header].kinds), 0
	for _, s := range shapes[header+1:] {
		if len(s.kinds) == width || len(s.kinds) == width+1 && s.kinds[width] == 0 {
			sameWidth++
		}
	}
	return shapes, header, width > 1 && 2*sameWidth >= len(shapes)-header-1
}

// hasOnlyDecimalCommas reports whether the rows have commas, and all of those are in numbers.
func hasOnlyDecimalCommas(rows []rowShape) bool {
	return slices.ContainsFunc(rows, func(s rowShape) bool { return s.hasCommaInNumber }) &&
		!slices.ContainsFunc(rows, func(s rowShape) bool { return s.hasCommaInText })
}

// mostFrequentDelimiter returns the delimiter that occurs most often in the first line, outside of
// quotes.
func mostFrequentDelimiter(b []byte) byte {
	var counts [256]int
	quoted := false
	for _, c := range b {
		if c == '"' {
			quoted = !quoted
		}
		if c == '\n' && !quoted {
			break
		}
		if !quoted {
			counts[c]++
		}
	}
	best := delimiters[0]
	for _, c := range delimiters {
		if counts[c] > counts[best] {
			best = c
		}
	}
	return best
}

// valueKinds are the kinds of cells that rarely occur in a header.
const valueKinds = cell.JSONNumbers | cell.FormattedNumbers | cell.LeadingZero | cell.Booleans | cell.Dates | cell.JSONContainer | cell.Null

// findHeader returns the index of the header row. That is the first row, unless the file starts
// with a few sparse rows, such as a title, followed by a full row of words. A later row is taken as
// the header if all of these hold:
//   - It has more filled cells than any row above, and at least twice as many unless a blank line
//     or an underlined title precedes it.
//   - It has no values, such as numbers or dates. Years are allowed after a blank line or a title.
//   - It has more than half as many filled cells as the fullest row below.
//   - A blank line precedes it, or the rows above have one cell each and include a title, or the
//     rows below have values, or it is in quotes below an underlined title.
func (d *csvDecoder) findHeader(shapes []rowShape) int {
	if d.opts.HeaderLine != 0 {
		return 0
	}
	filledAboveMax, hasTitle := 0, false // summary of the rows above row i
	for i := 1; i < min(len(shapes)-1, titleRowsMax+1); i++ {
		above, s := shapes[i-1], shapes[i]
		filledAboveMax, hasTitle = max(filledAboveMax, above.nonEmptyCells), hasTitle || above.looksLikeTitle
		afterBlankLine := s.line > above.line+1 && !s.isAfterRule
		afterUnderlinedTitle := s.isAfterRule && len(above.kinds) < len(s.kinds)
		if s.nonEmptyCells < 2 || s.nonEmptyCells <= filledAboveMax || 2*filledAboveMax > s.nonEmptyCells && !afterBlankLine && !afterUnderlinedTitle {
			continue
		}
		var candidate, below kindSummary
		candidate.add(s)
		filledBelowMax := 0
		for _, r := range shapes[i+1:] {
			below.add(r)
			filledBelowMax = max(filledBelowMax, r.nonEmptyCells)
		}
		if s.integersAreYears && (afterBlankLine || hasTitle) {
			candidate.all &^= cell.Integer
		}
		isSetApart := afterBlankLine || hasTitle && filledAboveMax == 1 || afterUnderlinedTitle && s.isQuoted
		if !candidate.all.Has(valueKinds) && 2*s.nonEmptyCells > filledBelowMax && (isSetApart || below.all.Has(valueKinds)) {
			return i
		}
	}
	return 0
}

// kindSummary accumulates the cell kinds of rows, in total and per column.
type kindSummary struct {
	all     cell.Kinds
	columns []cell.Kinds
}

func (k *kindSummary) add(s rowShape) {
	for i, kind := range s.kinds {
		if i == len(k.columns) {
			k.columns = append(k.columns, 0)
		}
		k.columns[i] |= kind
		k.all |= kind
	}
}

// firstRowLooksLikeData reports whether the first row looks like data rather than a header. It
// examines the columns whose later cells are all of one class: numbers, booleans or dates. The
// first row must have a cell of the same class in at least one such column, and in none a cell of
// another kind, other than an empty one or null. Integers that could all be years are no evidence,
// because years often head columns. If the only evidence is numbers, the result is likely but not
// certain.
func firstRowLooksLikeData(shapes []rowShape) (likely, certain bool) {
	if len(shapes) < 2 {
		return false, false
	}
	var below kindSummary
	for _, s := range shapes[1:] {
		below.add(s)
	}
	const numbers = cell.JSONNumbers | cell.FormattedNumbers | cell.LeadingZero
	classes := []cell.Kinds{numbers, cell.Booleans | cell.LetterT | cell.LetterF, cell.Dates}
	for i, kind := range shapes[0].kinds[:min(len(shapes[0].kinds), len(below.columns))] {
		class := slices.IndexFunc(classes, (below.columns[i] &^ cell.Null).IsSubsetOf)
		switch {
		case kind == 0 || kind == cell.Null || class < 0:
		case !kind.Has(classes[class]):
			return false, false
		case kind != cell.Integer || !shapes[0].integersAreYears:
			likely, certain = true, certain || classes[class] != numbers
		}
	}
	return likely, certain
}

// consumeSeparatorLine consumes a first line such as "sep=;", with which spreadsheets declare the
// delimiter.
func (d *csvDecoder) consumeSeparatorLine() {
	const name = "sep="
	b := d.text.lookAhead(len(name) + len("x\r\n"))
	if !bytes.HasPrefix(b, []byte(name)) || len(b) < len(name)+2 {
		return
	}
	end := bytes.TrimPrefix(b[len(name)+1:], []byte{'\r'})
	if len(end) == 0 || end[0] != '\n' || checkDelimiter(b[len(name)]) != nil {
		return
	}
	if d.opts.Delimiter == 0 {
		d.opts.Delimiter = b[len(name)]
	}
	d.text.advance(len(b) - len(end))
}

// hasSpaceAfterDelimiters reports whether every delimiter of a header is followed by a space. The
// rows are then assumed to be written the same way.
func hasSpaceAfterDelimiters(header []byte, delimiter byte) bool {
	quoted, found := false, false
	for i, c := range header {
		if c == '"' {
			quoted = !quoted
		}
		if c != delimiter || quoted {
			continue
		}
		if i+1 == len(header) || header[i+1] != ' ' {
			return false
		}
		found = true
	}
	return found
}
