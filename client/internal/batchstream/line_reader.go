package batchstream

import (
	"bytes"
	"fmt"
	"io"
	"sync/atomic"
)

const (
	// LineBytesMax limits one line of the stream, and so the size of a document that a worker can
	// receive.
	LineBytesMax = 512 << 20
	// A stream is read into buffers that are never reused, because the parsed items point into
	// them. Successive buffers grow from chunkBytesMin to chunkBytesMax, so an idle worker needs
	// little memory.
	chunkBytesMin = 4 << 10
	chunkBytesMax = 256 << 10
)

// ErrLineTooLong reports that a line exceeds LineBytesMax.
var ErrLineTooLong = fmt.Errorf("a line has more than %d bytes", LineBytesMax)

// A LineReader splits a stream into lines. It never overwrites a line that it has returned, so
// items can refer to their lines without copying them.
type LineReader struct {
	in    io.Reader
	reads *atomic.Int64

	rest     []byte // data read but not yet returned; new data is read into the spare capacity
	searched int    // length of the prefix of rest known to contain no newline
	// chunkBytes is the minimum size of the last buffer, and doubles with each new buffer up to
	// chunkBytesMax. A buffer is made larger than this if a long line requires it.
	chunkBytes int
	err        error
}

// NewLineReader returns a LineReader that reads from the given stream. It increments *reads
// whenever data arrives, so that another goroutine can detect a stream that has fallen silent.
func NewLineReader(in io.Reader, reads *atomic.Int64) *LineReader {
	return &LineReader{in: in, reads: reads}
}

// Next returns the next complete line, without its newline.
func (r *LineReader) Next() ([]byte, error) {
	for {
		if i := bytes.IndexByte(r.rest[r.searched:], '\n'); i >= 0 {
			end := r.searched + i
			line := r.rest[:end:end]
			r.rest, r.searched = r.rest[end+1:], 0
			return line, nil
		}
		r.searched = len(r.rest)
		switch {
		case r.err != nil:
			return nil, r.err
		case len(r.rest) >= LineBytesMax:
			return nil, ErrLineTooLong
		case len(r.rest) == cap(r.rest):
			r.chunkBytes = min(max(2*r.chunkBytes, chunkBytesMin), chunkBytesMax)
			r.rest = append(make([]byte, 0, max(r.chunkBytes, 2*len(r.rest))), r.rest...)
		}
		var n int
		if n, r.err = r.in.Read(r.rest[len(r.rest):cap(r.rest)]); n > 0 {
			r.rest = r.rest[:len(r.rest)+n]
			r.reads.Add(1)
		}
	}
}
