package dump

import (
	"fmt"
	"io"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/documents/dump/cell"
)

// csvDecoder reads CSV as RFC 4180 describes it, and tables as people and programs really save them.
//
// Before the first row it looks ahead, and decides how the file is written (encoding.go, csv_layout.go), which fields the columns are (csv_header.go) and which types
// they have (csv_types.go). That depends on nothing but the options and the first lookAheadBytes, so a reader that resumes at a mark decides the same.
// Then each row is converted by itself (csv_value.go), and csv_report.go tells what was decided.
type csvDecoder struct {
	text *text
	opts *ReadOptions
	dialect
	facts tableFacts

	root    node
	columns []*column // nil before the header was read
	end     int64     // where the rows end and a footer begins; 0 if at the end of the text

	row        row // in hand
	json       []byte
	classifier cell.Classifier
	met        rowFindings
}

func newCSVDecoder(t *text, opts *ReadOptions) *csvDecoder {
	if opts.Origin == PostgreSQLCopy { // the rows tell which format of COPY it is
		opts.Origin = PostgreSQL
	}
	return &csvDecoder{text: t, opts: opts}
}

// begin decides all that holds for the whole file. Its errors are final.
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
	return d.findTypes()
}

// sample returns the text that decisions are based on, and whether it is all that is left.
func (d *csvDecoder) sample() (b []byte, whole bool) {
	b = d.text.see(lookAheadBytes + 1)
	return b[:min(len(b), lookAheadBytes)], len(b) <= lookAheadBytes && d.text.ended() == nil
}

// sampleIsCut reports whether reading failed within the sample.
func (d *csvDecoder) sampleIsCut() bool {
	b, whole := d.sample()
	return !whole && len(b) == len(d.text.seen())
}

func (d *csvDecoder) next() (Kind, Position, error) {
	if d.columns == nil {
		if err := d.begin(); err != nil {
			d.columns = nil
			return 0, Position{}, err
		}
	}
	for d.skipBlank() {
		at := d.text.at(0)
		if (d.end == 0 || at.Off < d.end) && !d.atFooter() {
			d.row.line = at.Line
			return Documents, at, nil
		}
		if _, _, err := d.measure(false); err != nil {
			return 0, Position{}, err
		}
	}
	if d.text.ended() != nil {
		return 0, Position{}, &cutIn{"the rows"}
	}
	d.met.ended = true
	return 0, Position{}, io.EOF
}

// skipBlank consumes lines with nothing in them but white space and delimiters, as spreadsheets write empty rows. It reports
// whether something follows.
func (d *csvDecoder) skipBlank() bool {
	n := 0 // bytes of the line in hand
	for {
		for b := d.text.seen(); n < len(b) && (isBlank(b[n]) || b[n] == d.delimiter); {
			n++
			if b[n-1] == '\n' {
				d.text.advance(n)
				b, n = d.text.seen(), 0
			}
		}
		if n < len(d.text.seen()) || n > sniffBytes {
			return true
		}
		if !d.text.more() {
			d.text.advance(n)
			return false
		}
	}
}

func (d *csvDecoder) take(keep bool) ([]byte, error) {
	n, big, err := d.measure(keep)
	switch {
	case err != nil:
		return nil, err
	case big:
		return nil, tooLarge(d.opts.ItemBytesMax)
	case !keep:
		return nil, nil
	}
	body, err := d.convert(d.text.seen()[:n], n == len(d.text.seen()))
	d.text.advance(n)
	return body, err
}

// measure returns the length of the row at the window's start, without what ends its line. One that is too large is consumed, as with keep false.
func (d *csvDecoder) measure(keep bool) (n int, big bool, err error) {
	start := d.text.at(0)
	x := rowExtent{dialect: d.dialect, atCell: true}
	for {
		used, done := x.scan(d.text.seen()[n:])
		n += used
		if keep && n > d.opts.ItemBytesMax {
			keep, big = false, true
		}
		if !keep {
			d.text.advance(n)
			n = 0
		}
		if done {
			return n, big, nil
		}
		if !d.text.more() {
			break
		}
	}
	switch {
	case d.text.ended() != nil:
		return n, big, &cutIn{"a row"}
	case x.quoted:
		return n, big, &SyntaxError{
			At: d.text.at(n), Msg: fmt.Sprintf("the file ends in a quoted cell of the row that begins in line %d", start.Line),
			Hint: "the file is incomplete, or a quote inside a cell is not doubled",
		}
	}
	return n, big, nil
}

// convert makes the JSON text of a row. unended says that the file ends in its line.
func (d *csvDecoder) convert(text []byte, unended bool) ([]byte, error) {
	why := d.row.split(text, d.dialect)
	if why == "" {
		why = d.checkCells(unended)
	}
	if why == "" {
		d.json = emptied(d.json, len(text))
		_, why = d.appendChildren(&d.root)
	}
	if why != "" {
		return nil, &faultyItem{&RowError{Msg: why}}
	}
	d.noteRow()
	if len(d.json) == 0 {
		d.json = append(d.json, "{}"...)
	}
	return d.json, nil
}

// checkCells compares the row with the header. Many programs omit empty cells at the end of a row, so a short row is taken. A long one is not: more often than not,
// a delimiter in a cell has moved its values into the wrong columns.
func (d *csvDecoder) checkCells(unended bool) string {
	cells := d.row.cells
	if len(cells) < d.facts.width && (d.facts.exact || unended) {
		why := fmt.Sprintf("expected %d cells, as in the header, found %d", d.facts.width, len(cells))
		if unended {
			why += " (the file ends in this row: is it incomplete?)"
		}
		return why
	}
	for i, text := range cells {
		switch {
		case i >= len(d.columns) && len(cell.Trim(text)) > 0:
			return fmt.Sprintf("cell %d has a value, %s, but the header ends after column %d (if a cell contains the delimiter, put it in quotes; if this is one more column, "+
				"give column #%d a name or a type; if the header is in another line, set the header line)", i+1, quote(string(text)), d.facts.width, i+1)
		case i < len(d.columns) && !utf8.Valid(text):
			return fmt.Sprintf("cell %d (%s) is not UTF-8 (set the encoding, such as windows-1252)", i+1, quote(d.columns[i].header))
		}
	}
	return ""
}
