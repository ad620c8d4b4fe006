package dump

import (
	"bytes"
	"fmt"
	"iter"
	"slices"
)

// dialect describes how the cells of a file are separated and quoted.
type dialect struct {
	isSheet     bool // the text comes from a sheetReader, which quotes exactly the text cells
	delimiter   byte
	skipsSpaces bool // spaces after a delimiter are not part of the cell
	copyEscapes bool // the text format of PostgreSQL's COPY, with backslash escapes instead of quotes
}

// rowScanner finds the end of a row in text that arrives in pieces.
type rowScanner struct {
	dialect
	atCellStart bool // at the start of a cell, where a quote opens a quoted cell
	inQuotes    bool // inside a quoted cell; a doubled quote closes and reopens it
	afterQuote  bool // directly after a closing quote
}

// scan continues with the next piece b. It returns how many bytes of b belong to the row, and
// whether the row ends there.
func (s *rowScanner) scan(b []byte) (n int, done bool) {
	for i, c := range b {
		switch {
		case s.inQuotes:
			s.inQuotes, s.afterQuote = c != '"', c == '"'
			continue
		case c == '"' && (s.atCellStart || s.afterQuote) && !s.copyEscapes:
			s.inQuotes = true
		case c == '\n':
			return i, true
		}
		s.afterQuote = false
		s.atCellStart = c == s.delimiter || s.skipsSpaces && s.atCellStart && c == ' '
	}
	return len(b), false
}

// row is a CSV row, split into cells.
type row struct {
	line  int64
	off   int      // offset of the row in the sample, if it comes from one
	cells [][]byte // each cell points into decoded or into the row's text
	// whether each cell was quoted; COPY's text format has no quotes, and row.unescape decides
	// there
	quoted  []bool
	decoded []byte // buffer for unquoted and unescaped cells
}

// rows yields the rows of a sample that starts at the given line, skipping blank and malformed
// ones. The yielded *row is reused. An unterminated last row is yielded only if reachesEOF is true,
// which means that the sample extends to the end of the file.
func (d dialect) rows(sample []byte, line int64, reachesEOF bool) iter.Seq[*row] {
	return func(yield func(*row) bool) {
		for r := (row{line: line}); r.off < len(sample); {
			scanner := rowScanner{dialect: d, atCellStart: true}
			n, done := scanner.scan(sample[r.off:])
			if !done && !reachesEOF {
				return
			}
			text := sample[r.off : r.off+n]
			if !d.isBlank(text) && r.split(text, d) == "" && !yield(&r) {
				return
			}
			r.off, r.line = r.off+n+1, r.line+1+int64(bytes.Count(text, newline))
		}
	}
}

func (d dialect) isBlank(text []byte) bool {
	for _, c := range text {
		if !isBlank(c) && c != d.delimiter {
			return false
		}
	}
	return true
}

// split splits a row's text into r.cells. It returns a description of the syntax error, or "".
func (r *row) split(text []byte, dial dialect) string {
	if dial.isSheet && bytes.Contains(text, []byte(sheetNewline)) {
		text = bytes.ReplaceAll(text, []byte(sheetNewline), newline)
	}
	text = bytes.TrimSuffix(text, []byte{'\r'})
	r.cells, r.quoted, r.decoded = r.cells[:0], r.quoted[:0], resetBuffer(r.decoded, len(text))
	for {
		var cell []byte
		quoted := len(text) > 0 && text[0] == '"' && !dial.copyEscapes
		if quoted {
			var reason string
			if cell, text, reason = r.unquote(text[1:], dial.delimiter); reason != "" {
				return fmt.Sprintf("cell %d: %s", len(r.cells)+1, reason)
			}
		} else {
			end := bytes.IndexByte(text, dial.delimiter)
			if end < 0 {
				end = len(text)
			}
			if cell, text = text[:end], text[end:]; dial.copyEscapes {
				cell, quoted = r.unescape(cell)
			}
		}
		if last := len(r.cells) - 1; last < ColumnsMax {
			r.cells, r.quoted = append(r.cells, cell), append(r.quoted, quoted)
		} else if len(cell) > 0 { // surplus cells share one slot, so that a row of delimiters uses bounded memory
			r.cells[last] = cell
		}
		if len(text) == 0 {
			return ""
		}
		if text = text[1:]; dial.skipsSpaces {
			text = bytes.TrimLeft(text, " ")
		}
	}
}

// dropSurplusPadding removes the cells beyond ColumnsMax if all of them are empty. A spreadsheet
// writes thousands of such cells if a whole row has a format.
func (r *row) dropSurplusPadding() {
	if len(r.cells) > ColumnsMax && len(r.cells[ColumnsMax]) == 0 {
		r.cells, r.quoted = r.cells[:ColumnsMax], r.quoted[:ColumnsMax]
	}
}

// resetBuffer returns an empty slice with capacity for n bytes, so that appending them does not
// reallocate. It reuses b, unless b is too small or is oversized after a huge row.
func resetBuffer(b []byte, n int) []byte {
	if cap(b) < n || cap(b) > reusedBufferBytesMax && n < reusedBufferBytesMax/2 {
		return make([]byte, 0, n)
	}
	return b[:0]
}

// unquote reads a quoted cell from text, which starts after the opening quote. rest is either empty
// or starts with the delimiter.
func (r *row) unquote(text []byte, delimiter byte) (cell, rest []byte, reason string) {
	start := len(r.decoded)
	for {
		end := bytes.IndexByte(text, '"')
		if end < 0 {
			return nil, nil, "the quote is not closed"
		}
		r.decoded = append(r.decoded, text[:end]...)
		text = text[end+1:]
		switch {
		case len(text) == 0 || text[0] == delimiter:
			return r.decoded[start:], text, ""
		case text[0] != '"':
			return nil, nil, "something follows the closing quote (a quote in a quoted cell is written twice)"
		}
		r.decoded = append(r.decoded, '"')
		text = text[1:]
	}
}

// copyNull represents NULL in the text format of COPY and in MySQL exports.
const copyNull = `\N`

// unescape decodes a cell in COPY's text format. literal is true if the decoded cell is a string
// that would otherwise be taken for NULL: an empty string, or the text \N that was written as \\N.
// The caller treats such a cell as quoted.
func (r *row) unescape(text []byte) (cell []byte, literal bool) {
	if bytes.IndexByte(text, '\\') < 0 || string(text) == copyNull {
		return text, len(text) == 0
	}
	start := len(r.decoded)
	for i := 0; i < len(text); i++ {
		c := text[i]
		if c == '\\' && i+1 < len(text) {
			if escapeIndex := bytes.IndexByte([]byte(`\bfnrtv`), text[i+1]); escapeIndex >= 0 {
				c = "\\\b\f\n\r\t\v"[escapeIndex]
				i++
			}
		}
		r.decoded = append(r.decoded, c)
	}
	return r.decoded[start:], string(r.decoded[start:]) == copyNull
}

// countNonEmptyCells returns the number of non-blank cells, and the index of the first.
func (r *row) countNonEmptyCells() (n, first int) {
	for i, cell := range r.cells {
		if len(bytes.TrimSpace(cell)) == 0 {
			continue
		}
		if n++; n == 1 {
			first = i
		}
	}
	return n, first
}

// clone returns a deep copy of r, which stays valid when the next row is read.
func (r *row) clone() *row {
	c := &row{line: r.line, off: r.off, quoted: slices.Clone(r.quoted)}
	for _, cell := range r.cells {
		c.cells = append(c.cells, bytes.Clone(cell))
	}
	return c
}

// quotesMeanText reports whether quotes around a cell mark it as a string, whatever it looks like.
// They do not if the cell would need quotes for another reason: JSON may contain quotes, and a
// formatted number may contain the delimiter. cell is the unquoted text, and must not be empty.
func (d dialect) quotesMeanText(cell []byte) bool {
	return d.isSheet || cell[0] != '"' && cell[0] != '[' && cell[0] != '{' && bytes.IndexByte(cell, d.delimiter) < 0
}
