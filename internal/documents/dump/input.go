package dump

import (
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
)

// Compression is the compression format of a file.
type Compression uint8

// The compression formats. When reading, AnyCompression detects the format from the first bytes.
const (
	AnyCompression Compression = iota
	Plain
	Gzip
	Zstd
)

var compressionNames = [...]string{"any", "plain", "gzip", "zstd"}

// String returns the name in lower case.
func (c Compression) String() string {
	if int(c) < len(compressionNames) {
		return compressionNames[c]
	}
	return "unknown"
}

// These are the magic numbers of compressed files (RFC 1952, section 2.3.1, and RFC 8878, section
// 3.1.1).
var (
	gzipMagic = []byte{0x1F, 0x8B}
	zstdMagic = []byte{0x28, 0xB5, 0x2F, 0xFD}
)

// source wraps the caller's reader. It counts the bytes read, and remembers a read error.
type source struct {
	reader    io.Reader
	head      []byte // peeked bytes, which Read returns first
	bytesRead int64  // bytes returned by Read
	err       error  // a read error other than io.EOF
}

// peek returns up to the first n bytes, without consuming them.
func (s *source) peek(n int) ([]byte, error) {
	s.head = make([]byte, n)
	got, err := io.ReadFull(s.reader, s.head)
	s.head = s.head[:got]
	if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) {
		s.err = fmt.Errorf("read the file: %w", err)
		return nil, s.err
	}
	return s.head, nil
}

func (s *source) Read(p []byte) (n int, err error) {
	if len(s.head) > 0 {
		n = copy(p, s.head)
		s.head = s.head[n:]
	} else {
		n, err = s.reader.Read(p)
	}
	s.bytesRead += int64(n)
	if err != nil && !errors.Is(err, io.EOF) {
		s.err = fmt.Errorf("read the file: %w", err)
	}
	return n, err
}

// decompressor reads the uncompressed text of a file. It returns io.EOF, errTruncated, a
// *CompressionError, or an error of the underlying reader.
type decompressor struct {
	source      *source
	compression Compression
	text        io.Reader
	close       func()
}

// newDecompressor returns a decompressor for s. With AnyCompression, it detects the format from the
// first bytes.
func newDecompressor(s *source, c Compression) (*decompressor, error) {
	head, err := s.peek(len(zstdMagic))
	if err != nil {
		return nil, err
	}
	if c == AnyCompression {
		c = detectCompression(head)
	}
	d := &decompressor{source: s, compression: c, text: s, close: func() {}}
	switch c {
	case Gzip:
		var z *gzip.Reader
		if z, err = gzip.NewReader(s); err == nil {
			d.text = z
		}
	case Zstd:
		var z *zstd.Decoder
		z, err = zstd.NewReader(s, zstd.WithDecoderConcurrency(1), zstd.WithDecoderLowmem(true), zstd.WithDecoderMaxWindow(zstdWindowMax))
		if err == nil {
			d.text, d.close = z, z.Close
		}
	default:
	}
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF // the file ends before its header
	}
	if err != nil {
		return nil, d.classifyError(err)
	}
	return d, nil
}

func detectCompression(head []byte) Compression {
	const deflateMethod = 8
	switch {
	case len(head) == bsonLengthBytes && head[2] != deflateMethod && head[3] == 0:
		return Plain // The length of a BSON document can start with gzipMagic.
	case hasPrefix(head, gzipMagic):
		return Gzip
	case hasPrefix(head, zstdMagic):
		return Zstd
	}
	return Plain
}

func (d *decompressor) Read(b []byte) (int, error) {
	n, err := d.text.Read(b)
	return n, d.classifyError(err)
}

// classifyError distinguishes a failure of the underlying reader from truncated or corrupt data.
func (d *decompressor) classifyError(err error) error {
	switch {
	case err == nil || d.source.err == nil && errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF):
		return err
	case d.source.err != nil:
		return d.source.err
	case errors.Is(err, io.ErrUnexpectedEOF):
		return errTruncated
	}
	return &CompressionError{Off: d.source.bytesRead, Compression: d.compression, Err: err}
}

// errTruncated reports that the text ends prematurely. A Reader turns it into a *TruncatedError.
var errTruncated = errors.New("the input is truncated")
