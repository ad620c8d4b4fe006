package web

import (
	"bufio"
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"sync"

	"github.com/klauspost/compress/flate"
	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zlib"
	"github.com/klauspost/compress/zstd"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// A request body may be compressed, as declared by its Content-Encoding header (RFC 9110, section
// 8.4). Decompression is transparent to handlers.

// zstdWindowMax limits the window that a zstd frame may require. HTTP allows at most 8 MB (RFC
// 9659).
const zstdWindowMax = 8 << 20

// decompressors maps the name of each supported encoding to its decoder.
var decompressors = map[string]func(io.Reader) (io.Reader, error){
	"gzip":   gunzip,
	"x-gzip": gunzip,
	"zstd": func(in io.Reader) (io.Reader, error) {
		return zstd.NewReader(in, zstd.WithDecoderConcurrency(1), zstd.WithDecoderLowmem(true), zstd.WithDecoderMaxWindow(zstdWindowMax))
	},
	"deflate": inflate,
}

// gzipReaders holds decoders for reuse, because the .NET client compresses even the smallest body.
var gzipReaders = sync.Pool{New: func() any { return new(gzip.Reader) }}

func gunzip(in io.Reader) (io.Reader, error) {
	r, _ := gzipReaders.Get().(*gzip.Reader)
	return r, r.Reset(bufio.NewReader(in))
}

// inflate decodes the encoding "deflate". It accepts the zlib format, which HTTP specifies for this
// name, and also raw DEFLATE data, which many programs send instead. The first two bytes identify a
// zlib header (RFC 1950, section 2.2): the low four bits of the first byte are 8, and both bytes,
// read as a big-endian number, are a multiple of 31.
func inflate(in io.Reader) (io.Reader, error) {
	buffered := bufio.NewReader(in)
	head, err := buffered.Peek(2)
	if err != nil {
		return nil, err
	}
	if head[0]&0x0f == 8 && (int(head[0])<<8|int(head[1]))%31 == 0 {
		return zlib.NewReader(buffered)
	}
	return flate.NewReader(buffered), nil
}

// parseEncodings returns the encodings in a Content-Encoding header, in the order in which they were applied.
func parseEncodings(headers []string) (list []string, err error) {
	for _, header := range headers {
		for name := range strings.SplitSeq(header, ",") {
			switch name = unicode15.ToLower(strings.TrimSpace(name)); {
			case name == "" || name == "identity":
			case decompressors[name] == nil:
				return nil, &UnsupportedError{
					What: "a request body in encoding " + name, Hint: "use gzip, deflate or zstd, or send it without Content-Encoding",
				}
			default:
				list = append(list, name)
			}
		}
	}
	if len(list) > encodingsMax {
		return nil, &InvalidError{What: "header Content-Encoding", Value: strings.Join(list, ", "), Want: "one encoding"}
	}
	return list, nil
}

// decompressBody returns a reader that decompresses src. If compressed is true, the decompressed
// length is not the Content-Length.
func (r *Request) decompressBody(src io.Reader) (body io.Reader, compressed bool, err error) {
	return r.decompress(src, r.Header["Content-Encoding"])
}

// decompress is like decompressBody for the given Content-Encoding header.
func (r *Request) decompress(src io.Reader, header []string) (body io.Reader, compressed bool, err error) {
	body = src
	list, err := parseEncodings(header)
	for _, encoding := range slices.Backward(list) {
		reservation := r.Memory().NewReservation()
		body = &decompressingReader{compressed: body, encoding: encoding, ctx: r.HTTP.Context(), window: reservation}
	}
	return body, len(list) > 0, err
}

// decompressingReader decompresses the data of another reader. It does not read from that reader
// before the first call to Read.
type decompressingReader struct {
	compressed io.Reader
	encoding   string
	decoder    io.Reader
	err        error

	ctx    context.Context //nolint:containedctx // Read takes no context.
	window memory.Reservation
}

// reserveWindow reserves the history of a zstd frame. The other encodings have small windows.
func (r *decompressingReader) reserveWindow(bytes int64) error {
	return r.window.Resize(r.ctx, max(r.window.Bytes(), bytes+min(bytes, 1<<20)))
}

func (r *decompressingReader) Read(p []byte) (n int, err error) {
	if r.decoder == nil && r.err == nil {
		if r.encoding == "zstd" {
			r.compressed = &zstdFrameReader{source: bufio.NewReader(r.compressed), reserve: r.reserveWindow}
		}
		if r.decoder, r.err = decompressors[r.encoding](r.compressed); errors.Is(r.err, io.EOF) {
			r.err = io.ErrUnexpectedEOF // empty input is not valid compressed data
		}
	}
	if r.err != nil {
		return 0, r.err
	}
	n, r.err = r.decoder.Read(p)
	if r.err == nil {
		return n, nil
	}
	switch decoder := r.decoder.(type) {
	case *zstd.Decoder:
		decoder.Close()
		r.window.Release()
	case *gzip.Reader:
		gzipReaders.Put(decoder)
	}
	r.decoder = nil
	return n, r.err
}
