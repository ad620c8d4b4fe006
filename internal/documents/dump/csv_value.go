package dump

import (
	"bytes"
	"fmt"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/dump/cell"
)

// isNull reports whether a cell is a null marker: the one that the user has set, or COPY's \N. A
// quoted marker is an ordinary string, except that the user's marker also counts in a file that
// quotes every cell. \N is also an ordinary string in an exact file, and with the origin PlainJSON,
// which means that nothing is converted.
func (d *csvDecoder) isNull(text []byte, quoted bool) bool {
	if d.opts.Null != "" && string(cell.Trim(text)) == d.opts.Null {
		return !quoted || d.isSheet || d.layout.quotedHeader && d.layout.quotesAll
	}
	return string(text) == copyNull && !quoted && !d.layout.exact && d.opts.Origin != PlainJSON
}

// keepsEmptyStrings reports whether a quoted empty cell ("") is an empty string in this file, as
// opposed to no value. It means no value in three cases: if the writing program quotes all strings,
// as a quoted header suggests; in a file with one column, where the quotes only keep the row from
// being blank; and in an exact file, which writes the empty string as JSON.
func (d *csvDecoder) keepsEmptyStrings() bool {
	return !d.layout.exact && !d.layout.quotedHeader && d.layout.width > 1
}

// classify returns the kind of a non-empty cell, and its text without any escaping for
// spreadsheets.
func (d *csvDecoder) classify(c *column, text []byte, quoted bool) (cell.Kinds, []byte) {
	if !d.layout.exact && !d.isSheet && (text[0] == '=' || text[0] == '\'') {
		if inner, ok := cell.UnwrapFormula(text); ok {
			return cell.Word | cell.Quoted, inner
		}
		if d.layout.formulasEscaped && isEscapedFormula(text) {
			c.apostropheRemoved = true
			return cell.Word | cell.Quoted, text[1:]
		}
	}
	kind := d.classifier.Classify(text)
	if kind == cell.Integer && c.codeBytesMin > 0 && len(text) >= c.codeBytesMin {
		kind = cell.Code
	}
	if quoted && d.quotesMeanText(text) {
		kind |= cell.Quoted
	}
	return kind, text
}

// appendCell appends the value of column c in the current row, and reports whether there is one. A
// non-empty reason rejects the row.
func (d *csvDecoder) appendCell(c *column) (hasValue bool, reason string) {
	if c.index >= len(d.row.cells) {
		c.stats.emptyCells++
		return false, ""
	}
	raw, quoted := d.row.cells[c.index], d.row.quoted[c.index]
	if len(raw) == 0 {
		return d.appendEmpty(c, quoted), ""
	}
	if d.isNull(raw, quoted) {
		c.stats.emptyCells++
		d.json = append(d.json, "null"...)
		return true, ""
	}
	if c.conversion.typ == Mixed {
		d.appendMixed(c, raw, quoted)
		return true, ""
	}
	kind, text := d.classify(c, raw, quoted)
	c.stats.countCell(kind, raw, d.row.line)
	conv := c.conversion
	if d.isSheet && !quoted {
		conv.decimal = '.' // The user's decimal separator applies only to text cells.
	}
	if c.givenType == AutoType && kind&^(c.sampleKinds|noValueKinds) != 0 && conv.typ != Text {
		conv = d.lateConversion(c, kind, raw)
	}
	switch {
	case conv.typ == Text:
		d.appendText(c, kind, text)
		return true, ""
	case kind&^cell.Quoted == cell.Blank:
		c.stats.emptyCells++
		return false, ""
	case kind&^cell.Quoted == cell.Null:
		d.json = append(d.json, "null"...)
		return true, ""
	case d.appendTyped(c, conv, kind&^cell.Quoted, cell.Trim(text)):
		return true, ""
	case c.givenType != AutoType:
		return false, fmt.Sprintf("column %s: %s %s", quote(c.header), quote(string(raw)), mismatchReason(conv, kind))
	}
	c.stats.addMisfit(raw, d.row.line)
	d.appendText(c, kind, text)
	return true, ""
}

// appendEmpty appends the value of an empty cell, and reports whether there is one. There is none
// unless the file distinguishes the empty string from NULL, as PostgreSQL does.
func (d *csvDecoder) appendEmpty(c *column, quoted bool) bool {
	c.stats.emptyCells++
	switch typ := c.conversion.typ; {
	case c.isIDOrCollection || c.unnamed && c.sampleKinds == 0:
		return false
	case quoted && (typ == Text || typ == AutoType) && d.keepsEmptyStrings():
		if n, _ := d.row.countNonEmptyCells(); n == 0 { // the quotes only keep the row from being skipped as blank
			return false
		}
		d.json = append(d.json, `""`...)
		return true
	case !quoted && d.opts.Origin == PostgreSQL:
		d.json = append(d.json, "null"...)
		return true
	}
	return false
}

// lateConversion returns the conversion for a cell of a kind that did not occur in the sample. If
// the sample had no values for the column, the cell gets the type that it would have given the
// column. Otherwise, if the cell would have changed the column's type, it counts as a misfit and
// becomes a string, unless the new type is JSON or List.
//
// The result must not depend on other cells after the sample, because a resumed import has not seen
// them.
func (d *csvDecoder) lateConversion(c *column, kind cell.Kinds, text []byte) conversion {
	conv := d.chooseConversion(c, c.sampleKinds|kind)
	switch {
	case c.conversion.typ == AutoType:
		c.stats.lateTypes |= 1 << conv.typ
	case conv.typ != c.conversion.typ:
		c.stats.addMisfit(text, d.row.line)
		if conv.typ != JSON && conv.typ != List {
			conv.typ = Text
		}
	}
	return conv
}

// appendText appends a cell of a text column, normally as a string. Two kinds of cells keep the
// meaning that they have in Rookery's exports: null, and a JSON string that a CSVWriter would have
// written. That always holds in an exact file. In other files it holds unless the user has set the
// column's type, or PostgreSQL wrote the file.
func (d *csvDecoder) appendText(c *column, kind cell.Kinds, text []byte) {
	asExported := c.givenType == AutoType && !d.layout.postgres || d.layout.exact
	if asExported && (kind == cell.Null && string(text) == "null" || kind == cell.JSONString && d.isExportedString(text)) {
		d.json = append(d.json, text...)
		return
	}
	d.json = jsondoc.AppendString(d.json, string(text))
}

// isExportedString reports whether a CSVWriter would have written this cell as a JSON string. If
// not, the quotes are part of the text.
func (d *csvDecoder) isExportedString(text []byte) bool {
	doc, err := jsondoc.Parse(text)
	return err == nil && text[0] == '"' && text[len(text)-1] == '"' && needsJSON(doc.Root().Bytes(nil), &d.classifier)
}

// appendTyped appends a cell as a value of type conv.typ, and reports whether the cell is valid for
// that type. An array whose elements differ in type from the sampled arrays' elements is appended,
// but counts as a misfit.
func (d *csvDecoder) appendTyped(c *column, conv conversion, kind cell.Kinds, text []byte) (ok bool) {
	switch conv.typ {
	case Number:
		return d.appendNumber(c, conv.decimal, kind, text)
	case Boolean:
		var value bool
		if value, ok = cell.ParseBoolean(text); ok {
			d.json = strconv.AppendBool(d.json, value)
		}
	case Date:
		if ok = kind == cell.ISODate || kind == cell.InfiniteTime; ok {
			d.json = append(append(append(d.json, '"'), text...), '"')
		} else {
			d.json, ok = cell.AppendDate(d.json, text, conv.order)
		}
	case JSON:
		if ok = kind.Has(jsonOnlyKinds) || d.classifier.IsJSON(text); ok {
			d.json = append(d.json, text...)
		}
	case List:
		elements := cell.ElementKind(c.sampleKinds | kind)
		if c.sampleKinds.Has(cell.Arrays&^(cell.MultiElement|cell.NullArray)) && elements != c.conversion.elements {
			c.stats.addMisfit(text, d.row.line)
		}
		d.json, ok = cell.AppendArray(d.json, text, elements)
	default:
	}
	return ok
}

// appendNumber appends a number, and reports whether the cell is one. NaN and the infinities have
// no JSON number, so they remain strings, as in the JSON of PostgreSQL and .NET. If decimal is 0, a
// formatted number is tried with both separators, and is rejected if they give different values.
func (d *csvDecoder) appendNumber(c *column, decimal byte, kind cell.Kinds, text []byte) (ok bool) {
	switch {
	case kind == cell.NotANumber:
		d.json = jsondoc.AppendString(d.json, string(text))
		return true
	case kind == cell.Integer, decimal != ',' && kind.Has(cell.JSONNumbers):
		c.stats.pointAssumed = c.stats.pointAssumed || decimal == 0 && kind == cell.PointOrGroup
		d.json = append(d.json, text...)
		return true
	case decimal != 0:
		d.json, ok = cell.AppendAmount(d.json, text, decimal)
		return ok
	}
	withPoint, validWithPoint := cell.AppendAmount(nil, text, '.')
	withComma, validWithComma := cell.AppendAmount(nil, text, ',')
	if validWithPoint && validWithComma && !bytes.Equal(withPoint, withComma) {
		return false
	}
	if !validWithPoint {
		withPoint = withComma
	}
	d.json = append(d.json, withPoint...)
	return validWithPoint || validWithComma
}

// appendMixed appends a cell whose type depends on its own text: as JSON if it is valid JSON, and
// otherwise as a string. Valid JSON also becomes a string if the cell has needless quotes or
// surrounding spaces, or is a number in the column @id or @collection.
func (d *csvDecoder) appendMixed(c *column, text []byte, quoted bool) {
	if !d.layout.exact && !d.layout.quotesStrings {
		if kind, inner := d.classify(c, text, quoted); kind == cell.Word|cell.Quoted {
			c.stats.countCell(kind, text, d.row.line)
			d.json = jsondoc.AppendString(d.json, string(inner))
			return
		}
	}
	kind := d.classifier.Classify(text)
	isText := quoted && d.quotesMeanText(text) || c.isIDOrCollection && kind.Has(cell.JSONNumbers)
	if isText {
		kind |= cell.Quoted
	}
	c.stats.countCell(kind, text, d.row.line)
	var ok bool
	if decimal := d.opts.Decimal; decimal != 0 && !isText && !d.isSheet {
		d.json, ok = cell.AppendNumber(d.json, text, decimal)
		// With a decimal comma, a cell such as 1.5 must stay text: JSON would treat its point as
		// the decimal separator.
		isText = decimal == ',' && kind.Has(cell.JSONNumbers)
	}
	switch {
	case ok:
	case !isText && kind.Has(literalKinds) && len(bytes.TrimSpace(text)) == len(text):
		d.json = append(d.json, text...)
	default:
		d.json = jsondoc.AppendString(d.json, string(text))
	}
}

// literalKinds are the kinds of cells that are valid JSON.
const literalKinds = cell.JSONNumbers | cell.Boolean | cell.Null | jsonOnlyKinds

// mismatchReason explains why a cell is not a value of the type that the user has set, and how to
// fix that.
func mismatchReason(conv conversion, kind cell.Kinds) string {
	const remedy = " (correct the cell, change the column's type, or set the null marker if it means that there is no value)"
	switch {
	case conv.typ == Number && conv.decimal == 0 && kind.Has(cell.FormattedNumbers):
		return "can be read as two different numbers (set the decimal separator)"
	case conv.typ == Number && kind.Has(cell.FormattedNumbers|cell.JSONNumbers):
		return fmt.Sprintf("is not a number with the decimal separator %q (correct the cell, or set the decimal separator)",
			string(conv.decimal))
	case conv.typ == Number:
		return "is not a number" + remedy
	case conv.typ == Boolean:
		return "is not a boolean, such as true, false, yes, no, 1 or 0" + remedy
	case conv.typ == Date && kind.Has(cell.LocaleDates):
		return "is ambiguous, or orders day and month differently from the other dates (set the date order, or correct the cell)"
	case conv.typ == Date:
		return "is not a date with a four-digit year, such as 2024-01-31, 31/01/2024 or 31 Jan 2024" + remedy
	case conv.typ == List:
		return "is not a PostgreSQL array, such as {1,2}" + remedy
	}
	return "is not JSON" + remedy
}
