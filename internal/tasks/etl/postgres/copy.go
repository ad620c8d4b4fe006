package postgres

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"io"
	"regexp"
	"strconv"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/tasks/etl/sql"
)

// chunkBytes is roughly the amount of data that pgconn sends in one message.
const chunkBytes = 60 << 10

// copyLine matches the CONTEXT field (pgconn.PgError.Where) of an error in a COPY. It extracts the
// line of the COPY data, which is the 1-based row number, and the name of the column, if there is
// one. If the server's messages are not in English, the task finds the row by bisecting the batch
// instead.
var copyLine = regexp.MustCompile(`(?m)^COPY [^\n]*?, line (\d+)(?:, column ([^\n]*?): )?`)

// Insert streams the rows of st to the server with COPY, encoding them while the server reads.
func (s session) Insert(ctx context.Context, st *sql.Statement, columns []sql.Column) error {
	pr, pw := io.Pipe()
	encodeDone := make(chan error, 1)
	go func() {
		err := (&copyEncoder{w: pw}).encodeRows(st, columns)
		pw.CloseWithError(err)
		encodeDone <- err
	}()
	_, err := s.conn.CopyFrom(ctx, errorHidingReader{pr}, st.Text)
	_ = pr.Close() // never fails
	if encodeErr := <-encodeDone; encodeErr != nil && !errors.Is(encodeErr, io.ErrClosedPipe) {
		return encodeErr
	}
	if e, ok := errors.AsType[*pgconn.PgError](err); ok && classifyError(err) == sql.BadRow {
		if match := copyLine.FindStringSubmatch(e.Where); match != nil {
			if line, _ := strconv.Atoi(match[1]); line >= 1 && line <= len(st.Rows) {
				return &sql.RowError{Row: line - 1, Err: addErrorDetail(err)}
			}
		}
	}
	return addErrorDetail(err)
}

// errorHidingReader replaces read errors with a fixed error, because pgconn sends the text of a
// read error to the server. Only io.EOF itself passes through: an error that wraps io.EOF comes
// from an attachment that ended early, and is not the regular end of the data.
type errorHidingReader struct{ io.Reader }

func (r errorHidingReader) Read(b []byte) (int, error) {
	n, err := r.Reader.Read(b)
	if err != nil && err != io.EOF { //nolint:errorlint // an attachment that ends early wraps it
		err = errors.New("the sender aborted the copy")
	}
	return n, err
}

// copyEncoder writes rows in the text format of COPY. buf holds the output that has not been
// written to w yet, and scratch holds one value before it is escaped.
type copyEncoder struct {
	w            io.Writer
	buf, scratch []byte
}

// encodeRows writes the rows of s. The first column is the document ID.
func (e *copyEncoder) encodeRows(s *sql.Statement, columns []sql.Column) error {
	for row := range s.Rows {
		e.buf = appendEscaped(e.buf, s.Rows[row].ID)
		for i := 1; i < len(columns); i++ {
			e.buf = append(e.buf, '\t')
			if err := e.appendValue(row, columns[i], s.Value(row, i)); err != nil {
				return err
			}
		}
		e.buf = append(e.buf, '\n')
		if err := e.flush(chunkBytes); err != nil {
			return err
		}
	}
	return e.flush(1)
}

// flush writes e.buf to e.w if it has at least minBytes.
func (e *copyEncoder) flush(minBytes int) error {
	if len(e.buf) < minBytes {
		return nil
	}
	_, err := e.w.Write(e.buf)
	e.buf = e.buf[:0]
	return err
}

// Write appends b in hexadecimal, as part of a bytea value.
func (e *copyEncoder) Write(b []byte) (int, error) {
	e.buf = hex.AppendEncode(e.buf, b)
	return len(b), e.flush(chunkBytes)
}

// appendValue appends the value of one column. COPY writes NULL as \N, and a bytea as \x and hex
// digits, with the backslash escaped. row is the index of the row, for errors.
func (e *copyEncoder) appendValue(row int, c sql.Column, v sql.Value) (err error) {
	if c.IsArray && (v.Kind() != jsondoc.Array || c.Kind == sql.Binary) {
		c.Kind = sql.Other // The server parses the text of the array, or of each bytea in it.
	}
	switch {
	case v.Blob != nil:
		e.buf = append(e.buf, `\\x`...)
		return c.WriteBlob(e, row, v.Blob)
	case v.IsNull():
		e.buf = append(e.buf, `\N`...)
		return nil
	case c.IsArray && v.Kind() == jsondoc.Array:
		if e.scratch, err = appendArray(e.scratch[:0], c, v.Value); err != nil {
			return &sql.RowError{Row: row, Err: err}
		}
	case c.Kind != sql.Binary && bytes.IndexByte(v.Raw(), '\\') < 0:
		// The value needs no escaping: it has no backslash, and JSON escapes every character that
		// COPY escapes.
		if e.buf, err = c.Append(e.buf, v.Value); err != nil {
			return &sql.RowError{Row: row, Err: err}
		}
		return nil
	default:
		if e.scratch, err = c.Append(e.scratch[:0], v.Value); err != nil {
			return &sql.RowError{Row: row, Err: err}
		}
	}
	if c.Kind == sql.Binary {
		e.buf = hex.AppendEncode(append(e.buf, `\\x`...), e.scratch)
	} else {
		e.buf = appendEscaped(e.buf, e.scratch)
	}
	return nil
}

// escapes maps each byte that is special to COPY to the character that follows the backslash. NUL
// is escaped so that the server rejects it instead of ending the string there.
var escapes = [256]byte{'\\': '\\', '\t': 't', '\n': 'n', '\r': 'r', 0: '0'}

func appendEscaped[T string | []byte](dst []byte, text T) []byte {
	start := 0
	for i := range len(text) {
		if letter := escapes[text[i]]; letter != 0 {
			dst, start = append(append(dst, text[start:i]...), '\\', letter), i+1
			if letter == '0' {
				// Pad to three octal digits, or following digits would become part of the escape.
				dst = append(dst, "00"...)
			}
		}
	}
	return append(dst, text[start:]...)
}

// appendArray appends array as a PostgreSQL array literal. It formats the elements for c.
func appendArray(dst []byte, c sql.Column, array jsondoc.Value) (_ []byte, err error) {
	var element []byte
	dst = append(dst, '{')
	for i := range array.Len() {
		if i > 0 {
			dst = append(dst, ',')
		}
		switch v := array.At(i); v.Kind() {
		case jsondoc.Null:
			dst = append(dst, "NULL"...)
		case jsondoc.Array:
			dst, err = appendArray(dst, c, v)
		default:
			element, err = c.Append(element[:0], v)
			dst = appendElement(dst, element)
		}
		if err != nil {
			return nil, err
		}
	}
	return append(dst, '}'), nil
}

func appendStringArray(dst []byte, texts []string) []byte {
	dst = append(dst, '{')
	for i, text := range texts {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = appendElement(dst, text)
	}
	return append(dst, '}')
}

// appendElement appends text as a quoted element of an array literal.
func appendElement[T string | []byte](dst []byte, text T) []byte {
	dst = append(dst, '"')
	for i := range len(text) {
		if text[i] == '"' || text[i] == '\\' {
			dst = append(dst, '\\')
		}
		dst = append(dst, text[i])
	}
	return append(dst, '"')
}
