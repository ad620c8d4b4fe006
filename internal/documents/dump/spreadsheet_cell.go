package dump

import (
	"bytes"
	"regexp"
	"unicode"
	"unicode/utf8"
)

// spreadsheetDigits is the precision of numbers in a spreadsheet, which replaces further digits
// with zeros.
const spreadsheetDigits = 15

// spreadsheetStyle formats cells for the spreadsheets of one locale.
type spreadsheetStyle struct{ delimiter, decimal byte }

// newSpreadsheetStyle derives a missing delimiter or decimal separator from the other one: in
// locales with a decimal comma, spreadsheets expect semicolons.
func newSpreadsheetStyle(delimiter, decimal byte) (spreadsheetStyle, error) {
	s := spreadsheetStyle{',', '.'}
	if delimiter == ';' || decimal == ',' {
		s = spreadsheetStyle{';', ','}
	}
	if delimiter != 0 {
		s.delimiter = delimiter
	}
	if decimal != 0 {
		s.decimal = decimal
	}
	if s.decimal != '.' && s.decimal != ',' {
		return s, &OptionError{Option: "Decimal", Msg: "the decimal separator must be a comma or a point"}
	}
	return s, checkDelimiter(s.delimiter)
}

// autoConverted matches the texts that a spreadsheet converts to a number, date, time or boolean:
// 01234, 1E5, 3/4, 10:30, (5), 2-Mar, SEPT2, true.
var autoConverted = regexp.MustCompile(`^(?i:[$€£(.]? ?\d[\d .,:/-]*(?:e[+-]?\d+|[%)€]| ?[ap]m)?|(?:\d+[ ./-]*)?` +
	monthPattern + `[ ./-]*\d+|\d+[ ./-]*` + monthPattern + `|true|false)$`)

const monthPattern = `(?:jan|feb|mar|march|apr|april|may|jun|june|jul|july|aug|sep|sept|oct|nov|dec)`

// isoDate matches the dates that every spreadsheet reads correctly.
var isoDate = regexp.MustCompile(`^\d{4}-(?:0[1-9]|1[0-2])-[0-3]\d(?: \d\d:\d\d(?::\d\d)?)?$`)

// appendText appends a cell that a spreadsheet treats as text. Text that could be evaluated as a
// formula gets a leading apostrophe, and text that would be converted to another type is written as
// ="text". Invalid UTF-8 is replaced.
func (s spreadsheetStyle) appendText(dst, text []byte) []byte {
	if !utf8.Valid(text) {
		text = bytes.ToValidUTF8(text, []byte("\ufffd"))
	}
	switch {
	case startsFormula(text):
		return s.appendQuotedIfNeeded(dst, append([]byte{'\''}, text...))
	case isAutoConverted(text):
		return s.appendConstant(dst, text)
	}
	return s.appendQuotedIfNeeded(dst, text)
}

// startsFormula reports whether a spreadsheet might evaluate text as a formula. Some spreadsheets
// trim a cell first, and some accept the full-width signs. Leading apostrophes are ignored, so that
// a text that looks escaped already is escaped again, and removing one apostrophe always restores
// the original.
func startsFormula(text []byte) bool {
	text = bytes.TrimLeft(text, "'")
	if len(text) > 0 && (text[0] == '\t' || text[0] == '\r') {
		return true
	}
	first, _ := utf8.DecodeRune(bytes.TrimLeftFunc(text, func(r rune) bool { return unicode.IsSpace(r) || unicode.In(r, unicode.Cc, unicode.Cf) }))
	switch first {
	case '=', '+', '-', '@', '＝', '＋', '－', '＠':
		return true
	}
	return false
}

// isAutoConverted reports whether a spreadsheet would convert text to another type, and
// appendConstant can prevent that. It returns false for ISO dates, which spreadsheets convert
// correctly. Only "true" and "false" are converted without containing a digit, so longer texts
// without digits skip the regular expression.
func isAutoConverted(text []byte) bool {
	const longest = 255 // maximum length of a string in a formula
	if len(text) > longest || len(text) > len("false") && !bytes.ContainsAny(text, "0123456789") {
		return false
	}
	return autoConverted.Match(bytes.Trim(text, " ")) && !isoDate.Match(text)
}

// appendConstant appends ="text", which is the only way to keep a spreadsheet from converting text
// without showing an apostrophe. text contains no quotes, so the formula is only a constant.
func (s spreadsheetStyle) appendConstant(dst, text []byte) []byte {
	if bytes.IndexByte(text, s.delimiter) >= 0 {
		return s.appendQuotedIfNeeded(dst, append(append([]byte(`="`), text...), '"'))
	}
	return append(append(append(dst, `="`...), text...), '"')
}

// appendNumber appends a JSON number. An integer that a spreadsheet would round is more likely an
// identifier than an amount, so it is written as text to keep it exact.
func (s spreadsheetStyle) appendNumber(dst, number []byte) []byte {
	if digits := bytes.TrimPrefix(number, []byte{'-'}); len(digits) > spreadsheetDigits && !bytes.ContainsAny(digits, ".eE") {
		return s.appendConstant(dst, number)
	}
	if s.decimal != '.' {
		number = bytes.ReplaceAll(number, []byte{'.'}, []byte{s.decimal})
	}
	if bytes.IndexByte(number, s.delimiter) >= 0 {
		return s.appendQuotedIfNeeded(dst, number)
	}
	return append(dst, number...)
}

// appendQuotedIfNeeded appends a cell, and quotes it if it contains a quote, a line break or any
// common delimiter. It does not check only s.delimiter, because a spreadsheet may split at several
// delimiters.
func (s spreadsheetStyle) appendQuotedIfNeeded(dst, cell []byte) []byte {
	if bytes.IndexByte(cell, s.delimiter) < 0 && !bytes.ContainsAny(cell, ",;\t|\"\r\n") {
		return append(dst, cell...)
	}
	return appendQuotedCell(dst, cell)
}
