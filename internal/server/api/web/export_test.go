package web

import (
	"io"
	"net/http"
	"strings"
	"time"
)

// ParsePairs returns the result of ParseParams as pairs of name and value.
func ParsePairs(raw string) [][2]string {
	var pairs [][2]string
	for _, p := range ParseParams(raw) {
		pairs = append(pairs, [2]string{p.Name, p.Value})
	}
	return pairs
}

// ParseBodyWithBuffer reads body into buf. It returns buf, grown if necessary, which a response
// would later reuse, and the text that was read.
func ParseBodyWithBuffer(buf []byte, body string) (responseBuf []byte, text string, err error) {
	r := Request{Body: strings.NewReader(body), ContentLength: int64(len(body))}
	err = r.parseBodyWithBuffer(DocumentBody, &buf, func(b []byte) error { text = string(b); return nil })
	return buf, text, err
}

// ServeWithIdleTimeout returns a handler that calls serve with the idle timeout that all routes
// have.
func ServeWithIdleTimeout(timeout time.Duration, serve func(w io.Writer, body io.Reader)) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		in := IdleTimeoutReader{in: r.Body, w: w, timeout: timeout}
		defer in.Done()
		serve(&IdleTimeoutWriter{ResponseWriter: w, Request: r, Timeout: timeout}, &in)
	})
}
