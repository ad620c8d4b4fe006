// Package socket is a WebSocket connection whose opening handshake is sent by the caller, so that
// it gets the same node selection, transport and credentials as any other request. The client uses
// it for client.Store.Changes: it sends watches, each of which selects the changes to report, and
// the server sends notifications of these changes.
//
// Start at [Dial]. A connection has a timer that closes it if the server falls silent.
package socket

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/coder/websocket"
)

const (
	// idleTimeout is how long a connection may be silent before it counts as dead. The server sends
	// a ping every five seconds.
	idleTimeout = 20 * time.Second
	// messageBytesMax limits one message. Real messages stay far below it, because servers batch
	// changes only briefly, and disconnect a client that has 8 MiB pending.
	messageBytesMax = 64 << 20
)

// Conn is a WebSocket connection. One goroutine reads and writes; any goroutine may close it.
type Conn struct{ ws *websocket.Conn }

// A Handshake sends a GET request with the given header. It returns the header of the server's
// response, which must have the status 101, and the upgraded connection.
type Handshake func(ctx context.Context, header http.Header) (http.Header, io.ReadWriteCloser, error)

// Dial opens a connection with one call of handshake.
func Dial(ctx context.Context, handshake Handshake) (*Conn, error) {
	options := &websocket.DialOptions{HTTPClient: &http.Client{Transport: handshake}}
	// websocket.Dial needs a URL, but the handshake ignores it.
	ws, _, err := websocket.Dial(ctx, "ws://node.invalid", options) //nolint:bodyclose // The body is the connection.
	if err != nil {
		return nil, err
	}
	ws.SetReadLimit(messageBytesMax)
	return &Conn{ws: ws}, nil
}

// RoundTrip lets package websocket use h as its HTTP transport.
func (h Handshake) RoundTrip(req *http.Request) (*http.Response, error) {
	header, stream, err := h(req.Context(), req.Header)
	if err != nil {
		return nil, err
	}
	return &http.Response{StatusCode: http.StatusSwitchingProtocols, Header: header, Body: newIdleTimeoutStream(stream)}, nil
}

// Write sends a text message.
func (c *Conn) Write(ctx context.Context, text []byte) error {
	return c.ws.Write(ctx, websocket.MessageText, text)
}

// Read returns the next message, and responds to pings while it waits. The error is a *ClosedError
// if the server closed the WebSocket, and io.ErrUnexpectedEOF if the connection ended without a
// close frame.
func (c *Conn) Read(ctx context.Context) ([]byte, error) {
	_, text, err := c.ws.Read(ctx)
	if closed, ok := errors.AsType[websocket.CloseError](err); ok {
		return nil, &ClosedError{code: closed.Code, reason: closed.Reason}
	}
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return nil, io.ErrUnexpectedEOF
	}
	return text, err
}

// Close drops the connection without a closing handshake. A blocked read returns.
func (c *Conn) Close() {
	_ = c.ws.CloseNow() // The connection is not used again, whatever the result.
}

// ClosedError reports that the server closed a WebSocket.
type ClosedError struct {
	code   websocket.StatusCode
	reason string
}

func (e *ClosedError) Error() string {
	return fmt.Sprintf("closed by the server: %d %s", e.code, e.reason)
}

// IsPolicyViolation reports whether the server rejected the client's request, for example because
// of too many watches. A new connection would be rejected as well.
func (e *ClosedError) IsPolicyViolation() bool {
	return e.code == websocket.StatusPolicyViolation
}

// idleTimeoutStream closes a stream from which nothing has been read for idleTimeout.
type idleTimeoutStream struct {
	io.ReadWriteCloser
	timer *time.Timer
}

func newIdleTimeoutStream(stream io.ReadWriteCloser) *idleTimeoutStream {
	timer := time.AfterFunc(idleTimeout, func() { _ = stream.Close() })
	return &idleTimeoutStream{ReadWriteCloser: stream, timer: timer}
}

func (s *idleTimeoutStream) Read(p []byte) (int, error) {
	n, err := s.ReadWriteCloser.Read(p)
	if n > 0 {
		s.timer.Reset(idleTimeout)
	}
	return n, err
}

func (s *idleTimeoutStream) Close() error {
	s.timer.Stop()
	return s.ReadWriteCloser.Close()
}
