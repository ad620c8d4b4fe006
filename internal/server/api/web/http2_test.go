package web_test

import (
	"bytes"
	"encoding/binary"
	"io"
	"net"
	"net/http"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/server/api/web"
)

// The test writes its own HTTP/2 frames (RFC 9113), because a client discards the frames of a
// stream that it has reset.
const (
	frameHeaderBytes = 9
	frameData        = 0

	http2Preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + "\x00\x00\x00\x04\x00\x00\x00\x00\x00" // with empty SETTINGS
	http2Get     = "\x00\x00\x06\x01\x05\x00\x00\x00\x01" + "\x82\x86\x84\x01\x01a"            // GET http://a/ on stream 1
	http2Reset   = "\x00\x00\x04\x03\x00\x00\x00\x00\x01" + "\x00\x00\x00\x08"                 // RST_STREAM with CANCEL
)

// skipToData reads frames up to and including the header of the first DATA frame, and returns the
// length of its payload.
func skipToData(t *testing.T, conn net.Conn) int64 {
	t.Helper()
	for {
		var header [frameHeaderBytes]byte
		if _, err := io.ReadFull(conn, header[:]); err != nil {
			t.Fatal(err)
		}
		length := int64(binary.BigEndian.Uint32(header[:]) >> 8)
		if header[3] == frameData {
			return length
		}
		if _, err := io.CopyN(io.Discard, conn, length); err != nil {
			t.Fatal(err)
		}
	}
}

// An HTTP/2 write fails as soon as its stream is reset, even if one of its frames is half sent.
// Handlers then reuse their buffers and release their snapshots, so net/http must have copied the
// frame.
func TestWrite_DoesNotRetainBufferAfterHTTP2Reset(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		conn, serverConn := net.Pipe()
		l := &singleConnListener{conn: make(chan net.Conn, 1), closed: make(chan struct{})}
		l.close = sync.OnceFunc(func() { close(l.closed) })
		l.conn <- serverConn
		written := make(chan error, 1)
		handler := web.ServeWithIdleTimeout(time.Minute, func(w io.Writer, _ io.Reader) {
			buf := bytes.Repeat([]byte("a"), web.FlushBytes)
			_, err := w.Write(buf)
			clear(buf)
			written <- err
		})
		server := &http.Server{Handler: handler, Protocols: new(http.Protocols), ReadHeaderTimeout: time.Minute}
		server.Protocols.SetUnencryptedHTTP2(true)
		go func() { _ = server.Serve(l) }()
		defer func() {
			_ = conn.Close()
			_ = server.Close()
		}()

		if _, err := io.WriteString(conn, http2Preface+http2Get); err != nil {
			t.Fatal(err)
		}
		payload := make([]byte, skipToData(t, conn))
		synctest.Wait()
		if _, err := io.WriteString(conn, http2Reset); err != nil {
			t.Fatal(err)
		}
		if err := <-written; err == nil {
			t.Fatal("the write to a reset stream succeeded")
		}
		if _, err := io.ReadFull(conn, payload); err != nil {
			t.Fatal(err)
		}
		if got := bytes.Count(payload, []byte("a")); got != len(payload) {
			t.Errorf("%d of the frame's %d bytes belong to the response", got, len(payload))
		}
	})
}
