package web

import (
	"context"
	"net/http"
	"strconv"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/query/running"
)

// FlushBytes is the size up to which a response is buffered. As long as nothing has been flushed,
// an error response can still replace the buffered response. A response that is never flushed early
// is sent with a Content-Length.
const FlushBytes = 256 << 10

// nonBlockingWriteBytes is the amount of a response that the kernel buffers for any client, so that
// writing it never blocks.
const nonBlockingWriteBytes = 16 << 10

// corkBytes is the size from which Send corks the connection (see cork). From this size on,
// net/http passes a response to the kernel in at least two writes, which corking merges. At this
// size net/http also buffers no remainder that it would write only after uncorking.
const corkBytes = 8 << 10

// PooledBytesMax is the capacity of the largest buffer that is kept for reuse.
const PooledBytesMax = 1 << 20

// Response is the response to one request. A handler appends to Buf, and calls FlushIfFull between
// the elements of a long response.
type Response struct {
	// AwaitsMajority is set if the writes of the handler are confirmed only after it has returned.
	AwaitsMajority bool

	Status       int    // 0 means 200
	ETag         string // without quotes; "" sends none
	ExtraHeaders [][2]string
	Buf          []byte // the part of the body that has not been sent
	ContentType  string // "" means JSON

	Writer        http.ResponseWriter // points to TimeoutWriter; nil for the requests inside a multi_get
	TimeoutWriter IdleTimeoutWriter
	HeadersSent   bool
	SentBytes     int64 // bytes of the body that have been sent
	// Hijacked is set if the handler has taken over the connection, as for a WebSocket, or has
	// already sent the response with RespondEarly. Send then does nothing.
	Hijacked       bool
	StartedAt      time.Time     // when the request arrived
	clientWaitTime time.Duration // total time spent waiting for the client to read
	clientLag      time.Duration // how far the client is behind one that reads slowReaderBytesPerSecond

	pooled       *[]byte               // the pool's entry that Buf came from, or nil
	compressible *Request              // the request, if it allows compression
	memory       *requestMemory        // nil until it is needed
	spool        *spool                // takes the place of Writer for an inner request; may be nil
	Source       *database.DB          // the database that the response is read from, or nil
	SnapshotHold database.SnapshotHold // tracks the snapshot that the response is read from
	Reread       RereadFunc            // rereads large documents among the rows of a query
	RunningQuery *running.Query        // the query that produces the response while it runs, or nil
}

var bufferPool = sync.Pool{New: func() any {
	b := make([]byte, 0, 4096)
	return &b
}}

// GetBuffer returns an empty response buffer from a pool.
func GetBuffer() *[]byte {
	buf, ok := bufferPool.Get().(*[]byte)
	if !ok {
		buf = new([]byte)
	}
	*buf = (*buf)[:0]
	return buf
}

// PutBuffer returns buf to the pool. body is the slice that *buf has grown into.
//
// PutBuffer is safe even after a write of body has failed. An HTTP/2 write can return while one of
// its frames is still being sent, but net/http sends a copy (https://go.dev/issue/58446).
func PutBuffer(buf *[]byte, body []byte) {
	if cap(body) > PooledBytesMax {
		return
	}
	*buf = body
	bufferPool.Put(buf)
}

// AcquireBuffer moves Buf to a buffer from the pool, unless it has done so before. Such a buffer is as
// large as an earlier response, so a request must not take one while thousands may wait beside it.
func (r *Response) AcquireBuffer() {
	if r.pooled == nil {
		r.pooled = GetBuffer()
		r.Buf = append(*r.pooled, r.Buf...)
	}
}

// ReleaseBuffer returns the buffer of AcquireBuffer to the pool, and discards its contents.
func (r *Response) ReleaseBuffer() {
	if r.pooled != nil {
		PutBuffer(r.pooled, r.Buf)
		r.pooled, r.Buf = nil, nil
	}
}

// Str appends s verbatim.
func (r *Response) Str(s string) { r.Buf = append(r.Buf, s...) }

// Raw appends b verbatim.
func (r *Response) Raw(b []byte) { r.Buf = append(r.Buf, b...) }

// Int appends n as a JSON number.
func (r *Response) Int(n int64) { r.Buf = strconv.AppendInt(r.Buf, n, 10) }

// Quote appends s as a JSON string.
func (r *Response) Quote(s string) { r.Buf = appendQuoted(r.Buf, s) }

// Bool appends b as a JSON boolean.
func (r *Response) Bool(b bool) { r.Buf = strconv.AppendBool(r.Buf, b) }

// SetHeader sets a response header.
func (r *Response) SetHeader(name, value string) {
	r.ExtraHeaders = append(r.ExtraHeaders, [2]string{name, value})
}

// NoContent sets status 204.
func (r *Response) NoContent() { r.Status = http.StatusNoContent }

// Reset discards what the handler has written.
func (r *Response) Reset() {
	r.Status, r.ETag, r.ContentType = 0, "", ""
	r.ExtraHeaders = r.ExtraHeaders[:0]
	r.Buf = r.Buf[:0]
	r.discardSpool()
}

// FlushIfFull sends the buffer if it has reached FlushBytes. After the first flush, an error can
// only abort the connection.
func (r *Response) FlushIfFull() error {
	if len(r.Buf) < FlushBytes || !r.canFlush() {
		return nil
	}
	r.BeginStream(-1)
	return r.flushBuffer()
}

// FlushResultsIfFull is FlushIfFull for the results of a write. It sends nothing while the write concern
// can still fail the request.
func (r *Response) FlushResultsIfFull() error {
	if r.AwaitsMajority {
		return nil
	}
	return r.FlushIfFull()
}

func (r *Response) canFlush() bool { return r.Writer != nil || r.spool != nil }

// RawLarge is like Raw, but flushes instead of copying if b is large.
func (r *Response) RawLarge(b []byte) error {
	if len(b) < FlushBytes || !r.canFlush() {
		r.Raw(b)
		return nil
	}
	r.BeginStream(-1)
	if err := r.flushBuffer(); err != nil {
		return err
	}
	return r.writeChunks(b)
}

// flushBuffer writes Buf to the client and empties it.
//
// The response is read from a snapshot, which retains memory and disk space while the write blocks.
// Therefore a client is disconnected if it reads nothing, or if it is slow and other requests need
// the memory; see isClientTooSlow.
func (r *Response) flushBuffer() error {
	defer r.trackBuffer(int64(len(r.Buf)))()
	r.registerSnapshotHolder()
	err := r.writeChunks(r.Buf)
	r.Buf = r.Buf[:0]
	if cap(r.Buf) > retainedBytesMax {
		r.Buf = nil
	}
	return err
}

// registerSnapshotHolder adds the request to the database's list of snapshot holders, because from
// now on it keeps its snapshot open while it waits for the client.
func (r *Response) registerSnapshotHolder() {
	if req := r.TimeoutWriter.Request; req != nil && !r.SnapshotHold.IsRegistered() {
		r.SnapshotHold.Register(req.Method+" "+req.URL.Path+" from "+req.RemoteAddr, r.StartedAt, r.Interrupt)
	}
}

// writeChunks writes data to the client in chunks, and checks after each chunk whether the response
// must be aborted. The headers must have been written.
func (r *Response) writeChunks(data []byte) error {
	for len(data) > 0 {
		start := time.Now()
		if r.RunningQuery != nil && r.RunningQuery.Killed() {
			return context.Canceled
		}
		chunk := data[:min(len(data), FlushBytes)]
		if r.spool != nil {
			if err := r.spool.write(chunk); err != nil {
				return err
			}
			data = data[len(chunk):]
			continue
		}
		n, err := r.Writer.Write(chunk)
		data = data[n:]
		r.SentBytes += int64(n)
		elapsed := time.Since(start)
		r.clientWaitTime += elapsed
		r.clientLag = max(r.clientLag+elapsed-time.Duration(n)*time.Second/slowReaderBytesPerSecond, 0)
		if abortErr := r.SnapshotHold.Err(); abortErr != nil {
			return abortErr
		}
		if err != nil {
			return err
		}
		if r.isClientTooSlow() {
			return fault.Errorf(fault.Unavailable,
				"the client took %v to read part of the response, and other requests needed its memory",
				r.clientWaitTime.Round(time.Second))
		}
	}
	return nil
}

// Interrupt aborts a write that is waiting for the client, by setting a write deadline in the past.
// Later writes fail too, until Resume is called. Interrupt may be called from any goroutine.
func (r *Response) Interrupt() {
	if r.TimeoutWriter.ResponseWriter != nil {
		// fails only for writers without deadlines, which never block
		_ = r.TimeoutWriter.SetDeadline(time.Unix(1, 0))
	}
}

// Resume allows writes again after Interrupt.
func (r *Response) Resume() {
	if r.Writer != nil {
		r.TimeoutWriter.resume()
	}
}

// Send writes the rest of the response. omitBody is set for a HEAD request.
func (r *Response) Send(omitBody bool) {
	if r.Hijacked {
		return
	}
	if !r.HeadersSent {
		r.SendHeaders(len(r.Buf))
	}
	if w, ok := r.Writer.(*encodingWriter); ok {
		if r.flushBuffer() == nil { // Otherwise the stream must stay incomplete.
			w.close()
		}
		return
	}
	if omitBody || len(r.Buf) == 0 {
		return
	}
	// Write errors are ignored below: the client has disconnected or was disconnected, so they
	// cannot be reported.
	//
	// Only HTTP/1 connections are corked, because HTTP/2 shares the connection with other requests.
	if len(r.Buf) >= corkBytes && r.TimeoutWriter.Request.ProtoMajor == 1 {
		conn := r.TimeoutWriter.conn()
		cork(conn, true)
		defer cork(conn, false)
	}
	if r.HeadersSent || len(r.Buf) >= nonBlockingWriteBytes {
		_ = r.flushBuffer()
		return
	}
	n, _ := r.TimeoutWriter.ResponseWriter.Write(r.Buf) // does not block, so it needs no deadline
	r.SentBytes += int64(n)
}

var (
	jsonType      = []string{"application/json; charset=utf-8"}
	serverVersion = []string{CompatibleVersion}
)

// CopyHeaders copies ETag, ExtraHeaders and the server's version into the headers of Writer. Unlike
// SendHeaders, it does not set Content-Type or Content-Length, and sends nothing.
func (r *Response) CopyHeaders() {
	h := r.Writer.Header()
	h["Raven-Server-Version"] = serverVersion
	if r.ETag != "" {
		h["Etag"] = []string{`"` + r.ETag + `"`}
	}
	for _, kv := range r.ExtraHeaders {
		h.Set(kv[0], kv[1])
	}
}

// SendHeaders writes the status and the headers. A length of -1 means unknown.
func (r *Response) SendHeaders(length int) {
	r.CopyHeaders()
	h := r.Writer.Header()
	if r.Status == 0 {
		r.Status = http.StatusOK
	}
	if r.Status != http.StatusNoContent && r.Status != http.StatusNotModified {
		if r.ContentType != "" {
			h["Content-Type"] = []string{r.ContentType}
		} else {
			h["Content-Type"] = jsonType
		}
		isCompressed := r.compressible != nil && r.Status == http.StatusOK && r.compressible.startCompression(length)
		if length >= 0 && !isCompressed {
			h["Content-Length"] = []string{strconv.Itoa(length)}
		}
	}
	h["Date"] = dateHeader(time.Now())
	r.Writer.WriteHeader(r.Status)
	if r.memory != nil {
		r.memory.work.DisableTimeout() // It is too late to respond with 429.
	}
}

// FlushSliceIfFull is like FlushIfFull, for code that appends to its own slice of Buf. It returns
// the slice to continue with.
func (r *Response) FlushSliceIfFull(body []byte) ([]byte, error) {
	r.Buf = body
	err := r.FlushIfFull()
	return r.Buf, err
}

// BodyWriter is an io.Writer that appends to a response and flushes it when it is full.
type BodyWriter struct{ *Response }

func (w BodyWriter) Write(p []byte) (int, error) {
	if err := w.RawLarge(p); err != nil {
		return 0, err
	}
	return len(p), w.FlushIfFull()
}

// SentStatus returns the status that the client received. It assumes that a WebSocket handshake
// has succeeded.
func (r *Response) SentStatus() int {
	switch {
	case r.Hijacked && r.Status == 0:
		return http.StatusSwitchingProtocols
	case r.Status == 0:
		return http.StatusOK
	}
	return r.Status
}
