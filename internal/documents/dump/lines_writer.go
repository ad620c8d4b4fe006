package dump

import (
	"bytes"
	"io"

	"github.com/rookerydb/rookery/internal/base/invariant"
)

// LinesWriter writes JSON Lines: one document per line.
type LinesWriter struct {
	out   *sink
	count int64
}

// NewLinesWriter returns a writer to w. AnyCompression means Plain here, because JSON Lines is
// typically piped.
func NewLinesWriter(w io.Writer, c Compression) *LinesWriter {
	if c == AnyCompression {
		c = Plain
	}
	return &LinesWriter{out: newSink(w, c)}
}

// Add writes a document. appendJSON must append a JSON object on a single line, as jsondoc prints
// it. Write errors are sticky. After Close, Add returns an error of kind fault.Unavailable.
func (l *LinesWriter) Add(appendJSON func(dst []byte) []byte) error {
	if l.out.err != nil {
		return l.out.err
	}
	before := len(l.out.buf)
	l.out.buf = appendJSON(l.out.buf)
	invariant.Assert(bytes.IndexByte(l.out.buf[before:], '\n') < 0, "a JSON Lines document must not contain a newline")
	l.out.buf = append(l.out.buf, '\n')
	l.count++
	return l.out.drainIfFull()
}

// Count returns how many documents were added.
func (l *LinesWriter) Count() int64 { return l.count }

// Flush writes all buffered data to the underlying writer.
func (l *LinesWriter) Flush() error { return l.out.flush() }

// Close finishes the file. It does not close the underlying writer, and is idempotent.
func (l *LinesWriter) Close() error { return l.out.close() }
