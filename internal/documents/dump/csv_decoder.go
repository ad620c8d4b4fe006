package dump

import (
	"fmt"
	"io"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/backpressure"
	"github.com/rookerydb/rookery/internal/documents/dump/cell"
)

// csvDecoder reads CSV as specified by RFC 4180, and also the variants that people and programs
// produce in practice.
//
// Before it returns the first row, it inspects a sample of the file to detect the encoding and
// layout (encoding.go, csv_layout.go), the field of each column (csv_header.go) and the column
// types (csv_types.go). These decisions depend only on the options and the first csvSampleBytes, so
// a reader that resumes at a Mark makes the same ones. Each row is then converted independently
// (csv_value.go), and csv_report.go reports the decisions to the user.
type csvDecoder struct {
	text *window
	opts *ReadOptions
	dialect
	layout tableLayout

	// root is the tree of the fields that the columns fill.
	root      fieldNode
	keyBytes  int       // the length of all keys in root, which the JSON text of a row may repeat
	columns   []*column // nil until the header has been read
	footerOff int64     // offset of a last row of totals, from which all text is skipped; 0 if there is none

	row row // the current row
	// json is the JSON text of the current row.
	json       []byte
	classifier cell.Classifier
	rowStats   rowStats
}

func newCSVDecoder(t *window, opts *ReadOptions) *csvDecoder {
	// A CSV file with the origin PostgreSQLCopy is read like one with the origin PostgreSQL,
	// because findLayout detects from the rows whether the file is in the text format or the CSV
	// format of PostgreSQL's COPY.
	if opts.Origin == PostgreSQLCopy {
		opts.Origin = PostgreSQL
	}
	return &csvDecoder{text: t, opts: opts}
}

// begin makes all decisions that apply to the whole file. Its errors end the stream.
func (d *csvDecoder) begin() error {
	if err := d.findEncoding(); err != nil {
		return err
	}
	if err := d.findLayout(); err != nil {
		return err
	}
	columns, err := d.readHeader()
	if err != nil {
		return err
	}
	d.columns = columns
	d.keyBytes = d.root.keyBytes()
	return d.findTypes()
}

// sample returns the text on which begin bases its decisions, and reports whether that text is all
// that remains of the file.
func (d *csvDecoder) sample() (b []byte, complete bool) {
	b = d.text.lookAhead(csvSampleBytes + 1)
	return b[:min(len(b), csvSampleBytes)], len(b) <= csvSampleBytes && d.text.readError() == nil
}

// sampleIsTruncated reports whether a read error cut the sample short.
func (d *csvDecoder) sampleIsTruncated() bool {
	b, complete := d.sample()
	return !complete && len(b) == len(d.text.buffered())
}

func (d *csvDecoder) next() (Kind, Position, error) {
	if d.columns == nil {
		if err := d.begin(); err != nil {
			d.columns = nil
			return 0, Position{}, err
		}
	}
	for d.skipBlank() {
		at := d.text.position(0)
		if (d.footerOff == 0 || at.Off < d.footerOff) && !d.atFooter() {
			d.row.line = at.Line
			return Documents, at, nil
		}
		if _, _, err := d.measureRow(false); err != nil {
			return 0, Position{}, err
		}
	}
	if d.text.readError() != nil {
		return 0, Position{}, &truncation{"the rows"}
	}
	d.rowStats.reachedEOF = true
	return 0, Position{}, io.EOF
}

// skipBlank consumes lines that contain only white space and delimiters, which is how spreadsheets
// write empty rows. It reports whether more text follows. To bound the window, it stops looking for
// the end of such a line after sniffBytes, and leaves the line to be read as a row.
func (d *csvDecoder) skipBlank() bool {
	n := 0 // bytes scanned of the current line
	for {
		for b := d.text.buffered(); n < len(b) && (isBlank(b[n]) || b[n] == d.delimiter); {
			n++
			if b[n-1] == '\n' {
				d.text.advance(n)
				b, n = d.text.buffered(), 0
			}
		}
		if n < len(d.text.buffered()) || n > sniffBytes {
			return true
		}
		if !d.text.fill() {
			d.text.advance(n)
			return false
		}
	}
}

func (d *csvDecoder) consume(keep bool) ([]byte, error) {
	n, tooBig, err := d.measureRow(keep)
	switch {
	case err != nil:
		return nil, err
	case tooBig:
		return nil, tooLarge(d.opts.ItemBytesMax)
	case !keep:
		return nil, nil
	}
	isUnterminated := n == len(d.text.buffered())
	text, err := d.text.take(n)
	if err != nil {
		return nil, err
	}
	isLarge := len(text)+d.keyBytes >= backpressure.SpillBytes
	if isLarge {
		valueBytes := escapedBytes(text)
		if valueBytes > int64(d.opts.ItemBytesMax) {
			return nil, tooLarge(d.opts.ItemBytesMax)
		}
		if err := d.text.memory.ReserveItem(valueBytes + int64(d.keyBytes)); err != nil {
			return nil, asBadItemIfNeverFits(err)
		}
	}
	body, err := d.convert(text, isUnterminated)
	if isLarge {
		d.row, d.json = row{line: d.row.line}, nil
	}
	return body, err
}

// escapedBytes returns about the length of text as a JSON string.
func escapedBytes(text []byte) int64 {
	n := int64(len(text))
	for _, c := range text {
		if c < ' ' && !isBlank(c) {
			n += int64(len("u0000"))
		}
	}
	return n
}

// measureRow returns the length of the row at the start of the window, without its newline. If keep
// is false, or the row exceeds the item limit (tooBig), the row is consumed instead.
func (d *csvDecoder) measureRow(keep bool) (n int, tooBig bool, err error) {
	start := d.text.position(0)
	scanner := rowScanner{dialect: d.dialect, atCellStart: true}
	for {
		used, done := scanner.scan(d.text.buffered()[n:])
		n += used
		if keep && d.text.memory.SpilledBytes()+n > d.opts.ItemBytesMax {
			keep, tooBig = false, true
		}
		if !keep {
			d.text.discard(n)
			n = 0
		}
		if done {
			return n, tooBig, nil
		}
		if d.columns != nil { // The first row must stay in the window, because it may not be a header.
			n = d.text.spillIfLarge(n)
		}
		if !d.text.fill() {
			break
		}
	}
	switch {
	case d.text.readError() != nil:
		return n, tooBig, &truncation{"a row"}
	case scanner.inQuotes:
		return n, tooBig, &SyntaxError{
			At: d.text.position(n), Msg: fmt.Sprintf("the file ends in a quoted cell of the row that begins in line %d", start.Line),
			Hint: "the file is incomplete, or a quote inside a cell is not doubled",
		}
	}
	return n, tooBig, nil
}

// convert converts a row to JSON text. unterminated is true if the file ends in this row, without a
// newline.
func (d *csvDecoder) convert(text []byte, unterminated bool) ([]byte, error) {
	reason := d.row.split(text, d.dialect)
	if reason == "" {
		reason = d.checkCells(unterminated)
	}
	if reason == "" {
		punctuationBytes := len("{}") + len(d.columns)*len(`"",`)
		d.json = resetBuffer(d.json, len(text)+d.keyBytes+punctuationBytes)
		_, reason = d.appendChildren(&d.root)
	}
	if reason != "" {
		return nil, &badItemError{&RowError{Msg: reason}}
	}
	d.recordRow()
	if len(d.json) == 0 {
		d.json = append(d.json, "{}"...)
	}
	return d.json, nil
}

// checkCells compares the row with the header, and returns the reason to reject it, or "".
//
// A short row is accepted, because many programs omit trailing empty cells. The exceptions are an
// exact file (see csv_exact.go), which has all cells, and an unterminated last row, which may have
// been cut off. A row with values beyond the last column is rejected: usually an unquoted delimiter
// has shifted its values into the wrong columns. So is a row that is not UTF-8.
func (d *csvDecoder) checkCells(unterminated bool) string {
	cells := d.row.cells
	if len(cells) < d.layout.width && (d.layout.exact || unterminated) {
		reason := fmt.Sprintf("expected %d cells, as in the header, found %d", d.layout.width, len(cells))
		if unterminated {
			reason += " (the file ends in this row: is it incomplete?)"
		}
		return reason
	}
	for i, text := range cells {
		switch {
		case i >= len(d.columns) && len(cell.Trim(text)) > 0:
			return fmt.Sprintf("cell %d has a value, %s, but the header ends after column %d (if a cell contains "+
				"the delimiter, put it in quotes; if this is one more column, "+
				"give column #%d a name or a type; if the header is in another line, set the header line)", i+1,
				quote(string(text)), d.layout.width, i+1)
		case i < len(d.columns) && !utf8.Valid(text):
			return fmt.Sprintf("cell %d (%s) is not UTF-8 (set the encoding, such as windows-1252)", i+1, quote(d.columns[i].header))
		}
	}
	return ""
}
