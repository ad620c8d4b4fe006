package dump

import (
	"bytes"
	"fmt"
	"regexp"

	"github.com/rookerydb/rookery/internal/documents/dump/cell"
)

// conversion describes how the cells of a column are converted to JSON.
type conversion struct {
	typ      ColumnType
	decimal  byte       // for Number: the decimal separator, or 0 if the cells are JSON numbers
	order    cell.Kinds // for Date: DayFirst, MonthFirst or 0
	elements cell.Kinds // for List: the kind of the elements
}

// noValueKinds are the kinds of cells that reveal nothing about a column's type.
const noValueKinds = cell.Null | cell.Blank

// findTypes infers the type of each column from the sample. If the sample reaches the end of the
// file, it also detects a last row of totals, which is then skipped. It returns an *OptionError if
// the user has made a column a Date, and a cell of it could begin with either the day or the month
// while the order is unknown.
func (d *csvDecoder) findTypes() error {
	if d.sampleIsTruncated() && !d.layout.exact {
		// types inferred from fewer rows could differ from the types that a retry infers
		return &truncation{"the rows"}
	}
	sample, reachesEOF := d.sample()
	layout := &d.layout
	// In an exact file, which starts with the columns @id and @collection as Rookery's exports do,
	// each cell has its own type, so there is no column type to infer. Unless the user has set
	// column options or a date order, sample only enough rows for the example cells in the import
	// report (Column.Samples).
	if layout.exact && len(d.opts.Columns) == 0 && d.opts.DateOrder == "" {
		sample, reachesEOF = sample[:min(len(sample), sniffBytes)], false
	}
	layout.quotesStrings, layout.quotesAll, layout.dateOrder = layout.quotedHeader, true, dateOrders[d.opts.DateOrder]
	// The latest row, if it has a totals label. It is held back from the evidence until another row
	// follows, because only the last row of the file can be a row of totals.
	var heldRow *row
	for r := range d.rows(sample, d.text.line, reachesEOF) {
		if reachesEOF && d.isFooter(sample[r.off:]) {
			break
		}
		if heldRow != nil {
			d.sampleRow(heldRow)
		}
		if heldRow = nil; reachesEOF && !layout.exact && !layout.declaresTotals && r.hasTotalsLabel() {
			heldRow = r.clone()
		} else {
			d.sampleRow(r)
		}
	}
	d.findConventions()
	if heldRow != nil && !layout.quotesStrings && d.isTotalsRow(heldRow, sample[:heldRow.off]) {
		d.footerOff, layout.totalsLine = d.text.off+int64(heldRow.off), heldRow.line
	} else if heldRow != nil {
		d.sampleRow(heldRow)
		d.findConventions()
	}
	for _, c := range d.columns {
		if c.conversion = d.chooseConversion(c, c.sampleKinds); c.givenType != Date || c.conversion.order != 0 {
			continue
		}
		if e, ok := c.stats.example(cell.AmbiguousDate); ok {
			return &OptionError{
				Option: "DateOrder", Msg: fmt.Sprintf("column %s: %s may begin with the day or with the month (set the date order to dmy or mdy)",
					quote(c.header), e),
			}
		}
	}
	return nil
}

// sampleRow adds a row of the sample to the evidence for the column types, and for the file's
// quoting style: layout.quotesAll and layout.quotesStrings stay true until a cell contradicts them.
func (d *csvDecoder) sampleRow(r *row) {
	if len(r.cells) > len(d.columns) {
		if n, _ := (&row{cells: r.cells[len(d.columns):]}).countNonEmptyCells(); n > 0 {
			return // a bad row, whose cells may be in the wrong columns
		}
	}
	for i, text := range r.cells[:min(len(r.cells), len(d.columns))] {
		c, quoted := d.columns[i], r.quoted[i]
		if len(text) == 0 {
			c.stats.hasEmptyString = c.stats.hasEmptyString || quoted
			continue
		}
		d.layout.quotesAll = d.layout.quotesAll && quoted
		if d.isNull(text, quoted) {
			d.layout.quotesStrings = d.layout.quotesStrings && string(text) != copyNull
			continue
		}
		kind, _ := d.classify(c, text, quoted)
		c.sampleKinds |= kind
		c.stats.recordKind(kind, text, r.line)
		c.stats.addDistinctCell(text)
		if !quoted && !kind.IsSubsetOf(cell.JSONNumbers|cell.Code|cell.Boolean|cell.Null|cell.JSONContainer|cell.EmptyBraces) {
			d.layout.quotesStrings = false
		}
	}
}

// findConventions detects the conventions that one column may reveal for the whole file: the
// decimal separator, the date order, and whether PostgreSQL wrote the file.
func (d *csvDecoder) findConventions() {
	layout := &d.layout
	comma, point := layout.decimalComma, false
	layout.postgres = d.opts.Origin == PostgreSQL || d.copyEscapes
	var orders cell.Kinds
	for _, c := range d.columns {
		k := c.sampleKinds &^ noValueKinds
		if (k &^ cell.Quoted).IsSubsetOf(cell.JSONNumbers | cell.FormattedNumbers | cell.NotANumber) {
			comma, point = comma || k.Has(cell.CommaFraction), point || k.Has(cell.Fraction|cell.CommaGroups)
		}
		if c.givenType == Date {
			orders |= k & (cell.DayFirst | cell.MonthFirst)
		}
		layout.postgres = layout.postgres || d.opts.Origin == AnyOrigin && !layout.exact && !layout.quotesStrings && looksLikePostgres(k)
	}
	layout.decimalComma, layout.decimalPoint = comma && !point, point && !comma
	if layout.dateOrder == 0 && orders != cell.DayFirst|cell.MonthFirst {
		layout.dateOrder = orders
	}
}

// looksLikePostgres reports whether a column whose cells have the kinds k is characteristic of
// PostgreSQL's output. That is the case for a column of both t and f, of bytea values, of times
// (some with PostgreSQL's zone offset), or of arrays in braces (some with several elements).
func looksLikePostgres(k cell.Kinds) bool {
	return k == cell.LetterT|cell.LetterF || k == cell.Bytea ||
		k.Has(cell.PostgresTime) && k.IsSubsetOf(postgresTimes) || k.Has(cell.MultiElement) && k.IsSubsetOf(cell.Arrays|cell.EmptyBraces)
}

// postgresTimes are the kinds of cells that PostgreSQL writes for dates and times.
const postgresTimes = cell.ISODate | cell.SQLTime | cell.PostgresTime | cell.InfiniteTime

// chooseConversion returns the conversion for column c, given that its cells have the kinds k.
func (d *csvDecoder) chooseConversion(c *column, k cell.Kinds) conversion {
	k &^= noValueKinds
	conv := conversion{typ: c.givenType, order: d.layout.dateOrder, elements: cell.ElementKind(k)}
	switch {
	case c.givenType == Number:
		conv.decimal = d.knownDecimal(k)
	case c.givenType != AutoType:
	case d.opts.DateOrder != "" && !c.isIDOrCollection && d.areDates(k&^cell.Quoted):
		conv.typ = Date
	case d.layout.exact || d.layout.quotesStrings || d.isSheet:
		conv.typ = Mixed
	case c.isIDOrCollection || k == 0 && c.stats.hasEmptyString && d.keepsEmptyStrings():
		conv.typ = Text
	default:
		conv.typ, conv.decimal = d.inferType(k)
	}
	return conv
}

// areDates reports whether cells of these kinds are dates in the order that the user has set, and
// are not all in ISO 8601 already.
func (d *csvDecoder) areDates(k cell.Kinds) bool {
	return k != cell.ISODate && k.IsSubsetOf(cell.Dates&^(cell.DayFirst|cell.MonthFirst)|d.layout.dateOrder)
}

// inferType returns the type that fits all cells of the kinds k and, for numbers, their decimal
// separator. It returns AutoType if there are no such cells.
//
// Some kinds fit a type but are too weak to imply it alone. A column is Text if it has only NaN and
// Infinity (unless PostgreSQL wrote it), only the times infinity and -infinity, or only JSON
// strings. A column with only {} is JSON, not List.
func (d *csvDecoder) inferType(k cell.Kinds) (_ ColumnType, decimal byte) {
	decimal, numbers := d.numberKinds(k)
	postgres := d.layout.postgres
	// Braces alone do not indicate a PostgreSQL array, because Windows writes GUIDs in braces.
	bracesMeanArray := postgres && (k.Has(cell.MultiElement|cell.EmptyBraces|cell.NumberArray) || d.opts.Origin == PostgreSQL || d.copyEscapes)
	switch {
	case k == 0:
		return AutoType, 0
	case k.IsSubsetOf(numbers) && (k != cell.NotANumber || postgres):
		return Number, decimal
	case k.IsSubsetOf(cell.Booleans), postgres && k.IsSubsetOf(cell.LetterT|cell.LetterF):
		return Boolean, 0
	case k == cell.ISODate, postgres && k.IsSubsetOf(postgresTimes) && k != cell.InfiniteTime:
		return Date, 0
	case bracesMeanArray && k.IsSubsetOf(cell.Arrays|cell.EmptyBraces) && k != cell.EmptyBraces:
		return List, 0
	case k.Has(jsonOnlyKinds) && k != cell.JSONString && k.IsSubsetOf(jsonOnlyKinds|cell.JSONNumbers|cell.Boolean):
		return JSON, 0
	}
	return Text, 0
}

// jsonOnlyKinds are the kinds of cells that can only be JSON.
const jsonOnlyKinds = cell.JSONContainer | cell.EmptyBraces | cell.JSONString

// numberKinds returns the decimal separator for a column without a given type, and the kinds that
// are numbers under that separator. Decimal commas are detected only in semicolon-separated files,
// because spreadsheets use semicolons where the comma is the decimal separator. In other files, 1,5
// could also be a list.
func (d *csvDecoder) numberKinds(k cell.Kinds) (decimal byte, numbers cell.Kinds) {
	decimal = d.opts.Decimal
	if decimal == 0 && d.delimiter == ';' && (k.Has(cell.CommaFraction) || d.layout.decimalComma && !k.Has(cell.Fraction)) {
		decimal = ','
	}
	numbers = cell.Integer | cell.PointOrGroup | cell.NotANumber
	switch decimal {
	case ',':
		// Without other numbers in the column, digits grouped by spaces could be phone numbers.
		if numbers |= cell.CommaOrGroup | cell.CommaFraction | cell.PointGroups; d.opts.Decimal != 0 || k.Has(cell.CommaFraction|cell.Integer) {
			numbers |= cell.SpaceGroups
		}
	case '.':
		numbers |= cell.Fraction | cell.CommaOrGroup | cell.CommaGroups | cell.SpaceGroups
	default:
		numbers |= cell.Fraction
	}
	// Long runs of digits and values such as 1E5 could be codes. But a column with fractions holds
	// no codes, so they are numbers there.
	if k.Has(numbers & (cell.Fraction | cell.CommaFraction | cell.CommaGroups)) {
		numbers |= cell.LongDigits | cell.Exponent
	}
	return decimal, numbers
}

// knownDecimal returns the decimal separator that the user has set, or else the one that the column
// or the file reveals. It returns 0 if the separator is unknown.
func (d *csvDecoder) knownDecimal(k cell.Kinds) byte {
	comma, point := k.Has(cell.CommaFraction|cell.PointGroups), k.Has(cell.Fraction|cell.CommaGroups)
	if !comma && !point {
		comma, point = d.layout.decimalComma, d.layout.decimalPoint
	}
	switch {
	case d.opts.Decimal != 0 || comma == point:
		return d.opts.Decimal
	case comma:
		return ','
	}
	return '.'
}

// These patterns match the names of columns whose digits are codes, not quantities. wordStart finds
// the word boundaries in a camel-case name.
var (
	postalName        = regexp.MustCompile(`(^|[^a-z])(zip|plz|post(al)?[ _-]?code|zip[ _-]?code|postleitzahl)[ _-]?\d?$`)
	phoneOrSerialName = regexp.MustCompile(`(^|[^a-z])((tele)?phone|telefon|tel|fax|ean|gtin|upc|isbn|imei|(mobile|account|card)[ _-]?(no|number))[ _-]?(no|number|\d+)?$`)
	wordStart         = regexp.MustCompile(`([a-z])([A-Z])`)
)

// codeNameBytesMax is how much of the end of a name minCodeLength examines.
const codeNameBytesMax = 128

// minCodeLength returns the length from which integers in a column of this name are treated as
// codes, or 0 if they never are. The two strings are examples of the shortest postal code and the
// shortest phone number that count.
func minCodeLength(name string) int {
	name = name[max(len(name)-codeNameBytesMax, 0):]
	words := bytes.ToLower(bytes.TrimRight(wordStart.ReplaceAll([]byte(name), []byte("$1 $2")), ".'"))
	switch {
	case postalName.Match(words):
		return len("1010")
	case phoneOrSerialName.Match(words):
		return len("5550123")
	}
	return 0
}
