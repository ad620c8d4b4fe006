package dump

import (
	"errors"
	"fmt"
	"io"
	"runtime"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/invariant"
)

// compressor compresses text on its way to a file.
type compressor interface {
	io.Writer
	Flush() error
	Close() error
}

// sink buffers text, compresses it and writes it out. Its first error is sticky.
type sink struct {
	buf        []byte
	compressor compressor
	bytes      int64 // bytes of text passed to the compressor
	err        error
}

// SerialOutput marks a file whose writer compresses one block at a time, which takes less memory.
type SerialOutput struct{ io.Writer }

// newSink returns a sink with compression c. AnyCompression means gzip.
func newSink(w io.Writer, c Compression) *sink {
	s := &sink{}
	switch c {
	case AnyCompression, Gzip, Zstd:
		pendingMax := min(runtime.GOMAXPROCS(0), blocksMax)
		if _, isSerial := w.(SerialOutput); isSerial {
			pendingMax = 0
		}
		s.compressor = &blockCompressor{out: w, gzip: c != Zstd, pendingMax: pendingMax}
	case Plain:
		s.compressor = plainCompressor{w}
	}
	invariant.Assert(s.compressor != nil, "unknown compression %d", c)
	return s
}

// plainCompressor passes text through unchanged.
type plainCompressor struct{ io.Writer }

func (plainCompressor) Flush() error { return nil }
func (plainCompressor) Close() error { return nil }

// drainIfFull is called after each item. It drains the buffer once the buffer holds
// writeBufferBytes, and returns the sticky error.
func (s *sink) drainIfFull() error {
	if len(s.buf) >= writeBufferBytes {
		s.drain()
	}
	return s.err
}

func (s *sink) drain() {
	s.bytes += int64(len(s.buf))
	if s.err == nil {
		_, s.err = s.compressor.Write(s.buf)
		s.err = wrapWriteError(s.err)
	}
	if s.buf = s.buf[:0]; cap(s.buf) > reusedBufferBytesMax {
		s.buf = nil // release the memory of a huge item
	}
}

// flush writes all buffered data, so that a reader of the file sees every item that was added.
func (s *sink) flush() error {
	s.drain()
	if s.err == nil {
		s.err = wrapWriteError(s.compressor.Flush())
	}
	return s.err
}

// close finishes the compressed stream. Afterwards, the sticky error has kind fault.Unavailable.
func (s *sink) close() error {
	if errors.Is(s.err, errClosed) {
		return nil
	}
	s.drain()
	err := s.err
	if err == nil {
		err = wrapWriteError(s.compressor.Close())
	}
	s.err = errClosed
	return err
}

var errClosed = fault.Errorf(fault.Unavailable, "the file is closed")

func wrapWriteError(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("write the file: %w", err)
}

// appendInPieces adds the result of encode for text, and drains the buffer between the pieces of a long text.
func (s *sink) appendInPieces(text []byte, encode func(dst, piece []byte) []byte) {
	for ; len(text) > writeBufferBytes; text = text[writeBufferBytes:] {
		s.buf = encode(s.buf, text[:writeBufferBytes])
		s.drain()
	}
	s.buf = encode(s.buf, text)
	_ = s.drainIfFull() // The error is sticky.
}

func appendUnchanged(dst, piece []byte) []byte { return append(dst, piece...) }
