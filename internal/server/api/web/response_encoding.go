package web

import (
	"bytes"
	"cmp"
	"io"
	"net/http"
	"net/netip"
	"strconv"
	"strings"
	"sync"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// An encoder is the compressor of a content encoding.
type encoder interface {
	io.WriteCloser
	Flush() error
	Reset(io.Writer)
}

// encodingWriter compresses a response. It sends the result of each Write at once, so the parts of a
// stream arrive when they would without compression.
type encodingWriter struct {
	http.ResponseWriter
	encoding string
	encoder  encoder
	output   bytes.Buffer // collects the small writes of the encoder
}

// encodingWriters has a pool of *encodingWriter for each supported encoding.
var encodingWriters = map[string]*sync.Pool{
	"gzip": {New: func() any {
		e, _ := gzip.NewWriterLevel(nil, gzip.BestSpeed) // The level is valid.
		return &encodingWriter{encoding: "gzip", encoder: e}
	}},
	"zstd": {New: func() any {
		e, _ := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1),
			zstd.WithLowerEncoderMem(true), zstd.WithWindowSize(FlushBytes)) // The options are valid.
		return &encodingWriter{encoding: "zstd", encoder: e}
	}},
}

// Unwrap returns the underlying writer, for http.ResponseController.
func (w *encodingWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

func (w *encodingWriter) Write(p []byte) (int, error) {
	n, err := w.encoder.Write(p)
	if err := cmp.Or(err, w.encoder.Flush()); err != nil {
		return 0, err
	}
	if _, err := w.output.WriteTo(w.ResponseWriter); err != nil {
		return 0, err
	}
	_ = http.NewResponseController(w.ResponseWriter).Flush() // The next write reports a broken connection.
	return n, nil
}

// close writes the end of the compressed stream, and returns w to its pool.
func (w *encodingWriter) close() {
	if w.encoder.Close() == nil {
		_, _ = w.output.WriteTo(w.ResponseWriter) // As in Response.Send, the error cannot be reported.
	}
	w.output.Reset()
	w.ResponseWriter = nil
	encodingWriters[w.encoding].Put(w)
}

// AllowCompression lets the response be compressed if it is large and the client accepts that. The
// response must have no credentials, which its compressed size could reveal.
func (r *Request) AllowCompression() { r.compressible = r }

// startCompression replaces r.Writer with a compressing writer and sets the headers, if it is worth it
// for a body of the given length, and memory is free. It reports whether it has done so.
func (r *Request) startCompression(length int) bool {
	if length >= 0 && length < compressedBytesMin {
		return false
	}
	header := r.Writer.Header()
	header.Add("Vary", "Accept-Encoding")
	encoding := preferredEncoding(r.Header["Accept-Encoding"])
	if encoding == "" || r.isCrossSite() || r.isLocalGoClient() {
		return false
	}
	if r.openMemory().transferAccount().TryGrow(encoderBytes) != nil {
		return false
	}
	w, _ := encodingWriters[encoding].Get().(*encodingWriter)
	w.ResponseWriter = r.Writer
	w.encoder.Reset(&w.output)
	r.Writer = w
	header.Set("Content-Encoding", encoding)
	return true
}

// isCrossSite reports whether a browser has sent the request for a page of another origin. Such a page
// could guess the content of documents from the compressed sizes of many responses (BREACH).
func (r *Request) isCrossSite() bool {
	site := FirstValue(r.Header["Sec-Fetch-Site"])
	return site == "cross-site" || site == "same-site"
}

// isLocalGoClient reports whether Rookery's Go client has connected from the same machine. It accepts
// gzip only because net/http does so by default, and compression would just slow it down.
func (r *Request) isLocalGoClient() bool {
	peer, err := netip.ParseAddrPort(r.HTTP.RemoteAddr)
	return r.Client().library == rookeryGo && err == nil && peer.Addr().IsLoopback()
}

// preferredEncoding returns the supported encoding with the highest weight in an Accept-Encoding
// header (RFC 9110, section 12.5.3), or "". zstd wins a tie, because it is faster.
func preferredEncoding(header []string) string {
	best, bestWeight := "", 0.0
	for item := range strings.SplitSeq(unicode15.ToLower(strings.Join(header, ",")), ",") {
		name, parameter, _ := strings.Cut(item, ";")
		name = strings.TrimSpace(name)
		weight := 1.0
		if text, ok := strings.CutPrefix(strings.TrimSpace(parameter), "q="); ok {
			weight, _ = strconv.ParseFloat(text, 64) // An invalid weight counts as 0.
		}
		winsTie := weight == bestWeight && weight > 0 && name == "zstd"
		if encodingWriters[name] != nil && (weight > bestWeight || winsTie) {
			best, bestWeight = name, weight
		}
	}
	return best
}
