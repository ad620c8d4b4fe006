package dump

import (
	"bytes"
	"fmt"
	"regexp"

	"github.com/rookerydb/rookery/internal/documents/dump/cell"
)

// reading is how the cells of a column are converted.
type reading struct {
	typ      ColumnType
	decimal  byte       // of Number: the decimal separator; 0 if the cells are numbers of JSON
	order    cell.Kinds // of Date: DayFirst, MonthFirst, or 0
	elements cell.Kinds // of List
}

// noValue are the kinds that say nothing about a column's type.
const noValue = cell.Null | cell.Blank

// findTypes reads the sample and decides the type of each column.
func (d *csvDecoder) findTypes() error {
	if d.sampleIsCut() && !d.facts.exact {
		return &cutIn{"the rows"} // types from fewer rows could differ from those of a second attempt
	}
	sample, whole := d.sample()
	f := &d.facts
	if f.exact && len(d.opts.Columns) == 0 && d.opts.DateOrder == "" { // nothing is to be decided, and the report needs only a few cells
		sample, whole = sample[:min(len(sample), sniffBytes)], false
	}
	f.quotesTexts, f.quotesAll, f.dateOrder = f.quotedHeader, true, dateOrders[d.opts.DateOrder]
	var totals *row // the last row so far, if it calls itself that
	for r := range d.rows(sample, d.text.line, whole) {
		if whole && d.isFooter(sample[r.off:]) {
			break
		}
		if totals != nil {
			d.vote(totals)
		}
		if totals = nil; whole && !f.exact && r.hasTotalsLabel() {
			totals = r.clone()
		} else {
			d.vote(r)
		}
	}
	d.findConventions()
	if totals != nil && !f.quotesTexts && d.sumsUp(totals, sample[:totals.off]) {
		d.end, f.totalsLine = d.text.off+int64(totals.off), totals.line
	} else if totals != nil {
		d.vote(totals)
		d.findConventions()
	}
	for _, c := range d.columns {
		if c.reading = d.readingOf(c, c.first); c.given != Date || c.reading.order != 0 {
			continue
		}
		if e, ok := c.tally.example(cell.EitherFirst); ok {
			return &OptionError{Option: "DateOrder", Msg: fmt.Sprintf("column %s: %s may begin with the day or with the month (set the date order to dmy or mdy)", quote(c.header), e)}
		}
	}
	return nil
}

// vote adds a row of the sample to what is known about the columns.
func (d *csvDecoder) vote(r *row) {
	if len(r.cells) > len(d.columns) {
		if n, _ := (&row{cells: r.cells[len(d.columns):]}).filled(); n > 0 {
			return // a bad row, whose cells may be in the wrong columns
		}
	}
	for i, text := range r.cells[:min(len(r.cells), len(d.columns))] {
		c, quoted := d.columns[i], r.quoted[i]
		if len(text) == 0 {
			c.tally.emptyString = c.tally.emptyString || quoted
			continue
		}
		d.facts.quotesAll = d.facts.quotesAll && quoted
		if d.isNull(text, quoted) {
			d.facts.quotesTexts = d.facts.quotesTexts && string(text) != copyNull
			continue
		}
		kind, _ := d.classify(c, text, quoted)
		c.first |= kind
		c.tally.note(kind, text, r.line)
		c.tally.sample(text)
		if !quoted && !kind.Within(cell.JSONNumbers|cell.Code|cell.Boolean|cell.Null|cell.Structure|cell.EmptyBraces) {
			d.facts.quotesTexts = false
		}
	}
}

// findConventions finds what one column shows and the others follow.
func (d *csvDecoder) findConventions() {
	f := &d.facts
	comma, point := f.comma, false
	f.postgres = d.opts.Origin == PostgreSQL || d.escaped
	var orders cell.Kinds
	for _, c := range d.columns {
		k := c.first &^ noValue
		if (k &^ cell.Quoted).Within(cell.JSONNumbers | cell.Formatted | cell.NotANumber) {
			comma, point = comma || k.Has(cell.CommaFraction), point || k.Has(cell.Fraction|cell.CommaGroups)
		}
		if c.given == Date {
			orders |= k & (cell.DayFirst | cell.MonthFirst)
		}
		f.postgres = f.postgres || d.opts.Origin == AnyOrigin && !f.exact && !f.quotesTexts && showsPostgres(k)
	}
	f.comma, f.point = comma && !point, point && !comma
	if f.dateOrder == 0 && orders != cell.DayFirst|cell.MonthFirst {
		f.dateOrder = orders
	}
}

// showsPostgres reports whether a column is written as hardly another program writes one.
func showsPostgres(k cell.Kinds) bool {
	return k == cell.LetterT|cell.LetterF || k == cell.Bytea ||
		k.Has(cell.PostgresTime) && k.Within(postgresTimes) || k.Has(cell.Several) && k.Within(cell.Arrays|cell.EmptyBraces)
}

const postgresTimes = cell.ISODate | cell.SQLTime | cell.PostgresTime | cell.EndlessTime

// readingOf returns how a column is read whose cells have these kinds.
func (d *csvDecoder) readingOf(c *column, k cell.Kinds) reading {
	k &^= noValue
	r := reading{typ: c.given, order: d.facts.dateOrder, elements: cell.Elements(k)}
	switch {
	case c.given == Number:
		r.decimal = d.knownDecimal(k)
	case c.given != AutoType:
	case d.opts.DateOrder != "" && !c.isKey && d.areDates(k&^cell.Quoted):
		r.typ = Date
	case d.facts.exact || d.facts.quotesTexts:
		r.typ = Mixed
	case c.isKey || k == 0 && c.tally.emptyString && d.keepsEmptyStrings():
		r.typ = Text
	default:
		r.typ, r.decimal = d.typeOf(k)
	}
	return r
}

// areDates reports whether cells are dates in the order that the user gave, and not all in ISO 8601.
func (d *csvDecoder) areDates(k cell.Kinds) bool {
	return k != cell.ISODate && k.Within(cell.Dates&^(cell.DayFirst|cell.MonthFirst)|d.facts.dateOrder)
}

// typeOf returns the type that all cells of these kinds have, and for numbers their decimal separator.
func (d *csvDecoder) typeOf(k cell.Kinds) (_ ColumnType, decimal byte) {
	decimal, numbers := d.numbersOf(k)
	postgres := d.facts.postgres
	arrays := postgres && (k.Has(cell.Several|cell.EmptyBraces|cell.NumberArray) || d.opts.Origin == PostgreSQL || d.escaped) // Windows writes GUIDs in braces
	switch {
	case k == 0:
		return AutoType, 0
	case k.Within(numbers) && (k != cell.NotANumber || postgres):
		return Number, decimal
	case k.Within(cell.Booleans), postgres && k.Within(cell.LetterT|cell.LetterF):
		return Boolean, 0
	case k == cell.ISODate, postgres && k.Within(postgresTimes) && k != cell.EndlessTime:
		return Date, 0
	case arrays && k.Within(cell.Arrays|cell.EmptyBraces) && k != cell.EmptyBraces:
		return List, 0
	case k.Has(jsonMarks) && k != cell.JSONString && k.Within(jsonMarks|cell.JSONNumbers|cell.Boolean):
		return JSON, 0
	}
	return Text, 0
}

// jsonMarks are the cells that are JSON and nothing else.
const jsonMarks = cell.Structure | cell.EmptyBraces | cell.JSONString

// numbersOf returns the decimal separator of a column whose type is not given, and the kinds that are numbers with it.
// Decimal commas are detected only in files with semicolons, which exist because of them: elsewhere 1,5 may as well be a list.
func (d *csvDecoder) numbersOf(k cell.Kinds) (decimal byte, numbers cell.Kinds) {
	decimal = d.opts.Decimal
	if decimal == 0 && d.delimiter == ';' && (k.Has(cell.CommaFraction) || d.facts.comma && !k.Has(cell.Fraction)) {
		decimal = ','
	}
	numbers = cell.Integer | cell.PointOrGroup | cell.NotANumber
	switch decimal {
	case ',':
		if numbers |= cell.CommaOrGroup | cell.CommaFraction | cell.PointGroups; d.opts.Decimal != 0 || k.Has(cell.CommaFraction|cell.Integer) { // alone, they may be phone numbers
			numbers |= cell.SpaceGroups
		}
	case '.':
		numbers |= cell.Fraction | cell.CommaOrGroup | cell.CommaGroups | cell.SpaceGroups
	default:
		numbers |= cell.Fraction
	}
	if k.Has(numbers & (cell.Fraction | cell.CommaFraction | cell.CommaGroups)) { // codes have no fractions
		numbers |= cell.LongDigits | cell.Exponent
	}
	return decimal, numbers
}

// knownDecimal returns the decimal separator that the user, the column or else the file shows; 0 if none does.
func (d *csvDecoder) knownDecimal(k cell.Kinds) byte {
	comma, point := k.Has(cell.CommaFraction|cell.PointGroups), k.Has(cell.Fraction|cell.CommaGroups)
	if !comma && !point {
		comma, point = d.facts.comma, d.facts.point
	}
	switch {
	case d.opts.Decimal != 0 || comma == point:
		return d.opts.Decimal
	case comma:
		return ','
	}
	return '.'
}

// Names of columns whose digits are no quantity.
var (
	postalName = regexp.MustCompile(`(^|[^a-z])(zip|plz|post(al)?[ _-]?code|zip[ _-]?code|postleitzahl)[ _-]?\d?$`)
	serialName = regexp.MustCompile(`(^|[^a-z])((tele)?phone|telefon|tel|fax|ean|gtin|upc|isbn|imei|(mobile|account|card)[ _-]?(no|number))[ _-]?(no|number|\d+)?$`)
	wordStart  = regexp.MustCompile(`([a-z])([A-Z])`)
)

// codeBytesOf returns from which length integers in a column of that name are codes; 0 if they are not.
func codeBytesOf(name string) int {
	words := bytes.ToLower(bytes.TrimRight(wordStart.ReplaceAll([]byte(name), []byte("$1 $2")), ".'"))
	switch {
	case postalName.Match(words):
		return len("1010")
	case serialName.Match(words):
		return len("5550123")
	}
	return 0
}
