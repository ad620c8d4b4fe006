package recording

import (
	"errors"
	"io"
)

// Reader reads a recording one entry at a time.
type Reader struct {
	src    io.Reader
	header Header
	buf    []byte // the current entry
}

// NewReader reads the header of a recording. It returns a *DecodeError, a *NewerFormatError, or an
// error of src.
func NewReader(src io.Reader) (*Reader, error) {
	r := &Reader{src: src}
	if err := r.fill(HeaderBytes); err != nil {
		if truncated := (*TruncatedError)(nil); errors.As(err, &truncated) || errors.Is(err, io.EOF) {
			err = &DecodeError{Reason: "it is shorter than the header of a recording"}
		}
		return nil, err
	}
	var err error
	r.header, _, err = DecodeHeader(r.buf)
	return r, err
}

// Header returns the file header.
func (r *Reader) Header() Header { return r.header }

// Next returns the next entry, whose fields are valid until the next call. At the end of the
// recording it returns io.EOF, or a *TruncatedError if the recording ends in the middle of an
// entry. It can also return a *DecodeError or an error of the underlying reader.
func (r *Reader) Next() (Entry, error) {
	r.buf = r.buf[:0]
	if err := r.fill(entryHeaderBytes); err != nil {
		return Entry{}, err
	}
	size, err := entryBytes(r.buf)
	if err != nil {
		return Entry{}, err
	}
	if err := r.fill(size); err != nil {
		return Entry{}, err
	}
	e, _, err := DecodeEntry(r.buf)
	return e, err
}

// fill reads until buf is size bytes long. It allocates as the data arrives, so that a forged
// length cannot force a large allocation. If the input ends first, fill returns io.EOF if buf was
// empty and nothing was read, and a *TruncatedError otherwise.
func (r *Reader) fill(size int) error {
	for len(r.buf) < size {
		filled := len(r.buf)
		r.buf = append(r.buf, make([]byte, min(size-filled, max(filled, initialReadBytes)))...)
		n, err := io.ReadFull(r.src, r.buf[filled:])
		if errors.Is(err, io.EOF) && filled+n > 0 || errors.Is(err, io.ErrUnexpectedEOF) {
			return &TruncatedError{Bytes: filled + n}
		}
		if err != nil {
			return err
		}
	}
	return nil
}
