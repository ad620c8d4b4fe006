package dump

import (
	"bytes"
	"errors"
	"io"
	"regexp"
)

const (
	hintSaveAsCSV = `open it in your spreadsheet program, save each sheet as "CSV UTF-8", and import those files`
	hintTextTable = "export the data as CSV; with psql, add --csv; with sqlite3, use -header -csv; " +
		"if the first lines are a title, set the header line"
	hintCopyCSV = `export each table with psql: \copy NAME to 'NAME.csv' csv header`
)

var openDocumentPattern = regexp.MustCompile(`(?s)^PK\x03\x04.*opendocument\.spreadsheet`)

// otherFormats identifies, by their first bytes, unsupported formats that users often try to import
// as tables.
var otherFormats = []struct {
	pattern    *regexp.Regexp
	what, hint string
}{
	{regexp.MustCompile(`(?s)^PK\x03\x04.*xl/workbook\.bin`), "a binary Excel workbook (.xlsb)", hintSaveAsCSV},
	{openDocumentPattern, "an OpenDocument spreadsheet (.ods)", hintSaveAsCSV},
	{regexp.MustCompile(`^PK\x03\x04`), "a ZIP archive", "unpack it and import the files in it; if it is a spreadsheet, " + hintSaveAsCSV},
	{regexp.MustCompile(`(?i)^\s*<(\?xml|!doctype|html|table)\b`), "XML or HTML", "if it is a spreadsheet, " + hintSaveAsCSV},
	{regexp.MustCompile(`^%PDF-`), "a PDF document", "export the data as CSV from the program that created it"},
	{
		regexp.MustCompile(`^SQLite format 3\x00`), "a SQLite database",
		"export each table with: sqlite3 -header -csv FILE 'select * from NAME'",
	},
	{regexp.MustCompile(`^PAR1\x15`), "a Parquet file", "convert it to CSV or JSON Lines"},
	{regexp.MustCompile(`^PGCOPY\n`), "in the binary format of PostgreSQL's COPY", hintCopyCSV},
	{regexp.MustCompile(`^(PGDMP|--\r?\n-- PostgreSQL database)`), "the output of pg_dump", hintCopyCSV},
	{
		regexp.MustCompile(`^((//|\x60{3})[^\n]*\n\s*)+[{\[]\s*["{]`), "JSON preceded by a comment or a code fence",
		"remove the lines around the JSON",
	},
	{
		regexp.MustCompile(`^\s*"[^"\n]+": [^\n]*[,{\[]\r?\n\s*("[^"\n]+": |\{\r?\n)`), "JSON without its opening brace",
		"check that the start of the file was copied",
	},
	{regexp.MustCompile(`^HTTP/[\d.]+ \d{3}\b`), "an HTTP response with its headers", "save only the body: run curl without -i"},
	{regexp.MustCompile(`^-- (MySQL|MariaDB) dump`), "the output of mysqldump", "export each table as CSV"},
	{
		regexp.MustCompile(`^([^\n"]* \| [^\n"]*\n[ :|+]*---[-: |+]*|\+(-+\+)+)\r?\n`), "a table drawn as text", hintTextTable,
	},
	{
		// psql's table with one column. Without a row count, a delimiter suggests CSV below a title.
		regexp.MustCompile(`^ [^\n"]* \r?\n-{3,}\r?\n( [^\n,;\t]*\n|\s*$|( [^\n]*\n)*\(\d+ )`), "a table drawn as text", hintTextTable,
	},
	{
		// psql's table with several columns, in any line style, below a title or an echoed query
		regexp.MustCompile(`^([^\n]*\n){0,4} [^\n"]* [|│] [^\n"]*\n((-+\+)+-+|(─+┼)+─+)\r?\n`), "a table drawn as text", hintTextTable,
	},
	{
		// SQLite's modes box and column
		regexp.MustCompile(`^(┌(─+┬)*─+┐\r?\n|[^\n,;\t"]*  [^\n,;\t"]*\n-+(  -+)+\r?\n[^\n]*  )`), "a table drawn as text", hintTextTable,
	},
	{
		regexp.MustCompile(`^Timing is on\.\r?\n( *\w+ *\r?\n(-+\r?\n)?)?\s*[{\[]`), `JSON with the lines of psql's \timing`,
		"run psql with -X -At",
	},
	{
		regexp.MustCompile(`^(-\[ RECORD 1 \][-+]*\r?\n[^\n|]* \| |(` + jsonFunctions + `) ?\| ?[{\[])`), "psql's expanded output",
		"run psql without -x, and with -At for JSON or --csv for a table",
	},
}

// rejectOtherFormats returns a *FormatError if the file has one of the unsupported formats in
// otherFormats, or is an Excel workbook in the older binary format. The error names the format and
// explains how to get a file that can be imported.
func rejectOtherFormats(w *window) error {
	b := w.lookAhead(sniffBytes)
	b = b[:min(len(b), sniffBytes)]
	// the signature of an OLE2 file; it is not valid UTF-8, so a regular expression cannot match it
	if hasPrefix(b, []byte("\xD0\xCF\x11\xE0")) {
		return &FormatError{
			Msg: "the file is an Excel workbook (.xls, or .xlsx with a password), which cannot be imported", Hint: hintSaveAsCSV,
		}
	}
	for _, f := range otherFormats {
		if f.pattern.Match(b) {
			return &FormatError{Msg: "the file is " + f.what + ", which cannot be imported", Hint: f.hint}
		}
	}
	return nil
}

// rejectBinary returns a *FormatError if the file is not text, that is, if it has a control
// character in its first line or many of them later. Up to about 3% of control characters after the
// first line are tolerated as cell content, and any number of them in an export with all columns.
func rejectBinary(w *window) error {
	b := w.lookAhead(sniffBytes)
	b = b[:min(len(b), sniffBytes)]
	if w.endErr != nil && !errors.Is(w.endErr, io.EOF) && len(b) == 0 {
		return asTruncated(w.endErr)
	}
	if len(b) > len(idName) && hasExactHeader(b, b[len(idName)]) {
		return nil
	}
	controls, firstLineEnd := 0, bytes.IndexAny(b, "\r\n")
	for i, c := range b {
		if c >= ' ' || c == '\t' || c == '\n' || c == '\r' || c == '\f' {
			continue
		}
		if controls++; firstLineEnd < 0 || i < firstLineEnd || controls > 4+len(b)/32 {
			if err := rejectOtherFormats(w); err != nil {
				return err
			}
			return &FormatError{Msg: "the file is not a text file", Hint: hintFormat + "; for CSV with control characters, set the format"}
		}
	}
	return nil
}
