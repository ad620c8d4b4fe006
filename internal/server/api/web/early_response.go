package web

import (
	"errors"
	"io"
	"net/http"
	"time"
)

// Most requests are read completely before the response is sent. A request with a body of any
// length, such as a bulk insert, can get its response earlier: while the client is still sending,
// or while the client keeps the body open until it has seen the response.

// RespondEarly sends the response while the client may still be sending. It enables full duplex,
// because net/http would otherwise consume the rest of the body first. The caller must then call
// DrainBody: some clients read the response only after they have sent everything.
func (r *Request) RespondEarly() {
	control := http.NewResponseController(r.Writer)
	_ = control.EnableFullDuplex() // a writer that does not support full duplex has read the body already
	r.Send(false)
	r.Status = r.SentStatus() // A status of 0 would be mistaken for a WebSocket.
	r.Hijacked = true
	_ = control.Flush() // fails if no network connection is behind the writer
}

// ExtendReadDeadline gives the client drainIdleTimeout to send more. It returns false if the
// deadline cannot be set, because no network connection is behind r.Writer.
func (r *Request) ExtendReadDeadline() bool {
	return http.NewResponseController(r.Writer).SetReadDeadline(time.Now().Add(drainIdleTimeout)) == nil
}

// DrainBody discards the rest of the body, so that the connection can be reused. It closes the
// connection if nothing arrives for drainIdleTimeout.
func (r *Request) DrainBody() {
	if r.Body == nil {
		return
	}
	buf := make([]byte, 32<<10)
	for r.ExtendReadDeadline() {
		_, err := r.Body.Read(buf)
		if errors.Is(err, io.EOF) {
			return
		}
		if err != nil {
			break
		}
	}
	if conn, _, err := http.NewResponseController(r.Writer).Hijack(); err == nil {
		_ = conn.Close()
	}
}
