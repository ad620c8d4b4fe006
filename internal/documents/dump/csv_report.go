package dump

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/documents/dump/cell"
)

// describe adds to report how the file is being read, and what the user should check.
//
// It reports a decimal comma only if the user has set it, or if the file is separated by semicolons
// and is not exact, because type inference uses a decimal comma in no other file (see numberKinds).
func (d *csvDecoder) describe(report *Report) {
	if d.columns == nil {
		return
	}
	report.Table = TableInfo{
		Delimiter: string(d.delimiter), Encoding: cmp.Or(d.text.encoding.name, utf8Name), HeaderLine: int(d.layout.headerLine),
	}
	for name, order := range dateOrders {
		if order == d.layout.dateOrder {
			report.Table.DateOrder = name
		}
	}
	if decimal := d.knownDecimal(0); decimal != 0 &&
		(decimal == '.' || decimal == d.opts.Decimal || d.delimiter == ';' && !d.layout.exact) {
		report.Table.Decimal = string(decimal)
	}
	if d.layout.postgres {
		report.Origin = PostgreSQL
	}
	var notes, warnings, omissions []string
	columns := d.columns
	for len(columns) > 0 && columns[len(columns)-1].isPadding() {
		columns = columns[:len(columns)-1]
	}
	for _, c := range columns {
		column := d.describeColumn(c)
		report.Columns = append(report.Columns, column)
		prefix := "column " + quote(c.header) + ": "
		if note := d.columnNote(c); note != "" {
			notes = append(notes, prefix+note)
		}
		if c.duplicateHeader != "" {
			warnings = append(warnings,
				fmt.Sprintf("column %s is in the header more than once: column #%d was imported as %s (rename or skip it to change that)",
					quote(c.duplicateHeader), c.index+1, truncateName(c.name)))
		}
		if c.givenType != Skip && len(column.Samples) > 0 && c.isNestedInIDOrCollection() {
			omissions = append(omissions, prefix+"its cells were not imported, because @id and @collection cannot have nested fields: rename the column")
		} else if warning := d.columnWarning(c, column.Suggested); warning != "" {
			warnings = append(warnings, prefix+warning)
		}
	}
	fileNotes, fileWarnings := d.describeFile()
	report.Notes = slices.Concat(report.Notes, fileNotes, truncateMessages(notes))
	skipped := append(d.describeSkippedLines(), truncateMessages(omissions)...)
	report.LeftOut = append(report.LeftOut, skipped...)
	report.Warnings = slices.Concat(report.Warnings, skipped, fileWarnings, truncateMessages(warnings))
}

// reportedNameBytesMax limits a name in a report or an error, which outlives the memory of the import.
const reportedNameBytesMax = 1 << 10

// truncateName shortens a name to reportedNameBytesMax.
func truncateName(name string) string {
	if len(name) <= reportedNameBytesMax {
		return name
	}
	return strings.ToValidUTF8(name[:reportedNameBytesMax], "") + "…"
}

// reportedHeader returns a text by which a ColumnOption can refer to c. A shortened header would not do.
func (c *column) reportedHeader() string {
	if len(c.header) > reportedNameBytesMax {
		return "#" + strconv.Itoa(c.index+1)
	}
	return c.header
}

// isNestedInIDOrCollection reports whether the field of c lies inside @id or @collection.
func (c *column) isNestedInIDOrCollection() bool {
	return strings.HasPrefix(c.name, metadataName+"."+idName+".") || strings.HasPrefix(c.name, metadataName+"."+collectionName+".")
}

// isPadding reports whether a column exists only because of a surplus delimiter.
func (c *column) isPadding() bool { return c.unnamed && c.stats.kinds == 0 && c.givenType == AutoType }

// truncateMessages replaces the messages after the first columnMessagesMax with their number,
// unless that would replace only one.
func truncateMessages(all []string) []string {
	if more := len(all) - columnMessagesMax; more > 1 {
		return append(all[:columnMessagesMax], fmt.Sprintf("%d more messages about columns are not shown", more))
	}
	return all
}

// describeSkippedLines returns the warnings about lines that were not taken for data.
func (d *csvDecoder) describeSkippedLines() (warnings []string) {
	layout := &d.layout
	warn := func(format string, args ...any) { warnings = append(warnings, fmt.Sprintf(format, args...)) }
	if layout.title != "" {
		warn("line %d was read as the header, and the lines above it were skipped, beginning with %s: if that is wrong, set the header line",
			layout.headerLine, quote(layout.title))
	}
	if layout.totalsLine != 0 {
		warn("line %d was skipped, because it holds the totals of the rows above it: to import it, change its label", layout.totalsLine)
	}
	return warnings
}

// describeFile returns the notes and warnings that concern the whole file, as opposed to one
// column.
func (d *csvDecoder) describeFile() (notes, warnings []string) {
	layout := &d.layout
	warn := func(format string, args ...any) { warnings = append(warnings, fmt.Sprintf(format, args...)) }
	if d.copyEscapes {
		notes = append(notes, `the file was read as the text format of COPY: \N is null, and escapes such as \n were decoded`)
	}
	switch {
	case layout.firstRowLooksLikeData && layout.headerLine < 0:
		warn("the first line looks like data, so the fields are named Column1, Column2 and so on: rename the " +
			"columns, export the table with a header, or set the header line if it is one")
	case layout.firstRowLooksLikeData:
		warn("line %d was read as the header, but looks like data: if the file has no header, set the header line to none", layout.headerLine)
	}
	if layout.ruleLine > max(layout.headerLine, 0) {
		warn("line %d looks like a horizontal rule, and was imported as a row: if it underlines a title, set the header line; "+
			"if psql wrote the file, add --csv", layout.ruleLine)
	}
	if layout.mayLackDelimiter && !d.isSheet {
		warn("the header was read as one column, because its first %d MiB have no delimiter: if it has more columns, set the delimiter",
			csvSampleBytes>>20)
	}
	if short := d.rowStats.shortRows; short.count > 0 && !d.isSheet {
		warn("rows with fewer cells than the header were imported without their last fields (%d, the first in "+
			"line %d): check that no cell is missing in the middle",
			short.count, short.line)
	}
	if layout.totalsLine == 0 && d.rowStats.reachedEOF && d.rowStats.totalsLine != 0 {
		warn("line %d looks like a row of totals, and was imported like the others: if it is one, remove it from the file or delete its document",
			d.rowStats.totalsLine)
	}
	return notes, warnings
}

// describeColumn returns the report for c. A column whose cells get their types individually is
// reported with their common type, if they have one.
func (d *csvDecoder) describeColumn(c *column) Column {
	stats := &c.stats
	described := Column{
		Header: c.reportedHeader(), Name: truncateName(c.name), Type: c.conversion.typ,
		Samples: slices.Clip(stats.distinctCells), Empty: stats.emptyCells, Misfits: stats.misfits.count,
		Suggested: d.chooseConversion(c, stats.kinds).typ,
	}
	switch {
	case c.givenType != AutoType:
	case d.isSheet && stats.kinds == cell.ISODate:
		described.Type, described.Suggested = Date, Date
	case described.Type == Mixed:
		described.Type = mixedType(stats)
		if described.Suggested = described.Type; described.Type == Mixed {
			described.Reason = "the file gives each cell its own type"
		}
	case described.Type == AutoType && stats.lateTypes == 1<<Text:
		// The sample had no values, and all later cells became strings. Report the type as Text,
		// like described.Suggested, so that the report suggests no change. Setting the type to text
		// would gain nothing: its only effect would be that a cell with the word null becomes a
		// string.
		described.Type = Text
	case described.Type == AutoType && stats.kinds&^noValueKinds != 0:
		described.Reason = "its first rows are empty"
	case described.Type == Text && !c.isIDOrCollection:
		described.Reason = textReason(c)
	}
	return described
}

// mixedType returns the common type of a column's individually typed cells, or Mixed if they
// differ.
func mixedType(stats *columnStats) ColumnType {
	common := AutoType
	for _, e := range stats.examples {
		typ := Text
		switch {
		case e.kind == cell.Null:
			continue
		case e.kind.IsSubsetOf(cell.JSONNumbers | cell.Code):
			typ = Number
		case e.kind == cell.Boolean:
			typ = Boolean
		case e.kind.IsSubsetOf(cell.JSONContainer | cell.EmptyBraces):
			typ = JSON
		}
		if common != AutoType && common != typ {
			return Mixed
		}
		common = typ
	}
	return common
}

// numberLike are the kinds of cells that a user may expect to become numbers.
const numberLike = cell.JSONNumbers | cell.FormattedNumbers | cell.LeadingZero | cell.Code | cell.NotANumber

// textReason explains why a column is text even though some of its cells look like numbers. It
// returns "" if none do.
func textReason(c *column) string {
	kinds := c.sampleKinds &^ noValueKinds
	reasons := []struct {
		kinds       cell.Kinds
		explanation string
	}{
		{cell.LeadingZero, "has a leading zero"},
		{cell.Quoted, "is in quotes"},
		{^(numberLike | noValueKinds), "is not a number"},
		{cell.Code, "is a code, judging by the column name"},
		{cell.LongDigits, "has more than 15 digits, which many clients would round"},
		{cell.Exponent, "may be a code"},
		{cell.FormattedNumbers, "is not a plain number"},
	}
	for _, r := range reasons {
		if e, ok := c.stats.example(r.kinds & kinds); ok && kinds.Has(numberLike) {
			return e.String() + " " + r.explanation
		}
	}
	return ""
}

// columnNote describes the conversions applied to a column, or returns "".
func (d *csvDecoder) columnNote(c *column) string {
	converted := func(kinds cell.Kinds, to string) string {
		if e, _ := c.stats.example(kinds); e.count > 0 {
			return fmt.Sprintf("values such as %s %s (%d)", quote(e.text), to, e.count)
		}
		return ""
	}
	var notes []string
	if c.unnamed && !c.isPadding() && d.layout.headerLine > 0 {
		notes = append(notes, "it has no name, and was imported as "+c.name)
	}
	if c.apostropheRemoved {
		notes = append(notes, "an apostrophe in front of =, +, - or @ was removed, as it only keeps a spreadsheet from running a formula")
	}
	switch conv := c.conversion; {
	case conv.typ == Number && conv.decimal == ',' && d.opts.Decimal == 0:
		notes = append(notes, converted(cell.FormattedNumbers|cell.PointOrGroup, "were read with a decimal comma"))
	case conv.typ == Date:
		notes = append(notes, converted(cell.Dates&^cell.ISODate, "were converted to ISO 8601"))
	case c.givenType != AutoType:
	case conv.typ == Boolean:
		notes = append(notes, converted(cell.SheetBoolean|cell.LetterT|cell.LetterF, "were converted to booleans"))
	case conv.typ == List:
		notes = append(notes, converted(cell.Arrays|cell.EmptyBraces, "were converted to arrays"))
	case conv.typ == Text && c.sampleKinds&^noValueKinds == cell.Bytea:
		notes = append(notes, converted(cell.Bytea, "were kept as strings in PostgreSQL's hex format"))
	case conv.typ == Text && !c.isIDOrCollection && c.sampleKinds.Has(cell.JSONNumbers|cell.Code) &&
		(c.sampleKinds &^ noValueKinds).IsSubsetOf(numberLike&^cell.FormattedNumbers):
		notes = append(notes, "imported as text, because "+textReason(c))
	}
	return strings.Join(slices.DeleteFunc(notes, func(s string) bool { return s == "" }), "; ")
}

// columnWarning describes what may be wrong with a column and how to change it, or returns "".
// suggested is the type that fits all cells so far.
func (d *csvDecoder) columnWarning(c *column, suggested ColumnType) string {
	stats := &c.stats
	switch typ := c.conversion.typ; {
	case stats.misfits.count > 0 && typ == suggested:
		return fmt.Sprintf("%s does not fit the first rows, and such cells were kept with strings (%d): set the "+
			"column's type to text for one type in all documents",
			stats.misfits, stats.misfits.count)
	case stats.misfits.count > 0:
		return fmt.Sprintf("the first rows gave it the type %s, but %s does not fit; such cells were kept as "+
			"they are (%d): for one type in all documents, import the file again and set the column's type to %s",
			typ, stats.misfits, stats.misfits.count, suggested)
	case stats.lateTypes&(stats.lateTypes-1) != 0: // the cells after the sample got more than one type
		return fmt.Sprintf("its first rows are empty, and later cells have different types: for one type in all "+
			"documents, import the file again and set the column's type to %s",
			suggested)
	case typ == Number && stats.pointAssumed && (d.delimiter == ';' || d.layout.decimalComma) && !d.layout.decimalPoint && !stats.kinds.Has(cell.Fraction):
		e, _ := stats.example(cell.PointOrGroup)
		return fmt.Sprintf("%s was read with a decimal point: if the point separates thousands, set the decimal separator to a comma", e)
	case typ == Number && stats.kinds.Has(cell.NotANumber):
		e, _ := stats.example(cell.NotANumber)
		return fmt.Sprintf("JSON has no number for %s, so such cells were kept as strings (%d): to import it as null, set the null marker",
			e, e.count)
	case (typ == Number || d.isSheet) && c.givenType == AutoType && isSerialDates(c):
		return fmt.Sprintf("values such as %s look like a spreadsheet's day numbers, and were imported as "+
			"numbers: if they are dates, format the cells as dates and save the file again",
			quote(stats.distinctCells[0]))
	case c.givenType == AutoType && !c.isIDOrCollection && d.isSheet:
		return cmp.Or(sheetColumnWarning(stats), d.textColumnWarning(c))
	case c.givenType == AutoType && !c.isIDOrCollection && (typ == Text || typ == Mixed):
		return d.textColumnWarning(c)
	}
	return ""
}

var (
	dateNamePattern   = regexp.MustCompile(`(?i:(^|[^a-z])(date|datum|created|updated|modified|ordered|shipped|birthday)($|[^a-z]))|[a-z](Date|At)$|_(at|on)$`)
	serialDatePattern = regexp.MustCompile(`^[2-5]\d{4}(\.\d+)?$`) // day numbers from 1954 to 2064
)

// isSerialDates reports whether a column is named like a date, and holds the day numbers that
// spreadsheets use for dates.
func isSerialDates(c *column) bool {
	return len(c.stats.distinctCells) > 0 &&
		!slices.ContainsFunc(c.stats.distinctCells, func(s string) bool { return !serialDatePattern.MatchString(s) }) &&
		dateNamePattern.MatchString(c.name)
}

// textColumnWarning returns a warning about a column that was imported as text but may be meant as
// another type, or "".
func (d *csvDecoder) textColumnWarning(c *column) string {
	stats := &c.stats
	kinds := stats.kinds &^ (noValueKinds | cell.Quoted)
	first, _ := stats.example(kinds)
	quoted := stats.kinds.Has(cell.Quoted)
	asText := func(e cellExample, remedy string) string {
		return fmt.Sprintf("values such as %s were imported as text (%d); %s", quote(e.text), e.count, remedy)
	}
	switch {
	case kinds.Has(cell.FormattedNumbers) && kinds.IsSubsetOf(numberLike&^(cell.LeadingZero|cell.Code)) && (c.conversion.typ == Text || d.opts.Decimal == 0):
		e, _ := stats.example(cell.FormattedNumbers)
		if c.conversion.typ == Text {
			e.count = first.count
		}
		if kinds.Has(cell.Amount) || quoted || d.opts.Decimal != 0 {
			return asText(e, "if they are numbers, set the column's type to number")
		}
		return asText(e, "if they are numbers, set the decimal separator")
	case c.conversion.typ == Mixed && kinds.Has(cell.LeadingZero) && mixedType(stats) == Mixed:
		e, _ := stats.example(cell.LeadingZero)
		return fmt.Sprintf("%s is a string, but other cells are numbers: if all are codes, set the column's type to text", e)
	case d.layout.exact:
	case d.layout.quotesAll && !d.isSheet && quoted && kinds.IsSubsetOf(cell.Integer|cell.Fraction|cell.PointOrGroup|cell.Booleans|cell.LetterT|cell.LetterF):
		return asText(first, "every cell of the file is in quotes, so set the column's type if it has numbers or booleans")
	case kinds.IsSubsetOf(cell.Dates) && kinds.Has(cell.DayFirst|cell.MonthFirst|cell.AmbiguousDate):
		return asText(first, "to convert them to ISO 8601, which sorts by date, set the date order to "+suggestDateOrder(kinds))
	case kinds.IsSubsetOf(cell.Dates) && kinds != cell.ISODate:
		return asText(first, "to convert them to ISO 8601, set the column's type to date")
	case c.conversion.typ == Mixed || quoted:
	case kinds.IsSubsetOf(cell.LetterT | cell.LetterF):
		return asText(first, "if they are booleans, set the column's type to boolean")
	default:
		return strayCellsWarning(stats)
	}
	return ""
}

func suggestDateOrder(k cell.Kinds) string {
	switch k & (cell.DayFirst | cell.MonthFirst) {
	case cell.DayFirst:
		return "dmy"
	case cell.MonthFirst:
		return "mdy"
	case 0:
		return "dmy or mdy"
	default:
		return "dmy or mdy, and correct the dates that have the other order"
	}
}

// strayCellsWarning returns a warning about a column of numbers or booleans that became text
// because of stray cells of another kind, such as "n/a". It returns "" if there are no such cells,
// or if they are more than half of the cells with a value.
func strayCellsWarning(stats *columnStats) string {
	for _, class := range []struct {
		kinds cell.Kinds
		name  ColumnType
	}{{cell.Integer | cell.Fraction | cell.PointOrGroup | cell.FormattedNumbers, Number}, {cell.Booleans, Boolean}} {
		majority, _ := stats.example(class.kinds)
		stray, _ := stats.example(^(class.kinds | noValueKinds))
		if stray.count > 0 && majority.count >= stray.count && !stats.kinds.Has(cell.LeadingZero|cell.Code) && !stray.kind.Has(numberLike) {
			return fmt.Sprintf("imported as text, because %s is not a %s (%d of %d cells): if it means that "+
				"there is no value, set the null marker to it; otherwise correct the cell, or set the column's "+
				"type",
				stray, class.name, stray.count, stray.count+majority.count)
		}
	}
	return ""
}
