package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/coder/websocket"
)

// socket is a WebSocket connection to a node. One goroutine reads and writes; any may close it.
//
// The connection closes itself if no bytes arrive for silenceMax. Servers send pings more often
// than that.
type socket struct {
	conn *websocket.Conn
	url  string
}

// dialSocket opens a WebSocket to a path of the database. The handshake goes through Store.do, so
// it gets the same node selection, transport, credentials and typed errors as any other request.
func (s *Store) dialSocket(ctx context.Context, path string) (*socket, error) {
	h := &handshake{store: s, path: path}
	options := &websocket.DialOptions{HTTPClient: &http.Client{Transport: h}}
	// Dial needs a URL, but the handshake ignores it.
	conn, _, err := websocket.Dial(ctx, "ws://node.invalid", options) //nolint:bodyclose // The body is the connection.
	if h.err != nil {
		return nil, h.err
	}
	if err != nil {
		return nil, &AnswerError{h.url, err}
	}
	conn.SetReadLimit(socketMessageBytesMax)
	return &socket{conn: conn, url: h.url}, nil
}

// write sends a text message.
func (s *socket) write(ctx context.Context, text []byte) error {
	return s.conn.Write(ctx, websocket.MessageText, text)
}

// read returns the next message, and answers pings while it waits. The error is a
// *socketClosedError if the server closed the WebSocket, and io.ErrUnexpectedEOF if the connection
// ended without that.
func (s *socket) read(ctx context.Context) ([]byte, error) {
	_, text, err := s.conn.Read(ctx)
	if closed, ok := errors.AsType[websocket.CloseError](err); ok {
		return nil, &socketClosedError{code: closed.Code, reason: closed.Reason}
	}
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return nil, io.ErrUnexpectedEOF
	}
	return text, err
}

// close drops the connection without a closing handshake. A blocked read returns.
func (s *socket) close() {
	_ = s.conn.CloseNow() // The connection is not used again, whatever the result.
}

// socketClosedError reports that the server closed a WebSocket.
type socketClosedError struct {
	code   websocket.StatusCode
	reason string
}

func (e *socketClosedError) Error() string {
	return fmt.Sprintf("closed by the server: %d %s", e.code, e.reason)
}

// isPolicyViolation reports whether the server refused what the client asked for, such as too many
// watches. A new connection would be refused as well.
func (e *socketClosedError) isPolicyViolation() bool {
	return e.code == websocket.StatusPolicyViolation
}

// handshake is an http.RoundTripper that sends the request of websocket.Dial through a Store.
type handshake struct {
	store *Store
	path  string

	// RoundTrip sets the remaining fields.
	url string
	err error // as the Store returned it, without the wrapping that Dial adds
}

func (h *handshake) RoundTrip(req *http.Request) (*http.Response, error) {
	c := &call{method: http.MethodGet, path: h.path, effect: readOnly, stream: true, header: req.Header}
	a, err := h.store.do(req.Context(), c)
	if err != nil {
		h.err = err
		return nil, err
	}
	h.url = a.url
	stream, ok := a.stream.(io.ReadWriteCloser)
	if !ok || a.status != http.StatusSwitchingProtocols {
		_ = a.stream.Close()
		h.err = &AnswerError{a.url, fmt.Errorf("status %d instead of a WebSocket", a.status)}
		return nil, h.err
	}
	return &http.Response{StatusCode: a.status, Header: a.header, Body: newIdleTimeoutStream(stream)}, nil
}

// idleTimeoutStream closes a stream from which nothing has been read for silenceMax.
type idleTimeoutStream struct {
	io.ReadWriteCloser
	timer *time.Timer
}

func newIdleTimeoutStream(stream io.ReadWriteCloser) *idleTimeoutStream {
	timer := time.AfterFunc(silenceMax, func() { _ = stream.Close() })
	return &idleTimeoutStream{ReadWriteCloser: stream, timer: timer}
}

func (s *idleTimeoutStream) Read(p []byte) (int, error) {
	n, err := s.ReadWriteCloser.Read(p)
	if n > 0 {
		s.timer.Reset(silenceMax)
	}
	return n, err
}

func (s *idleTimeoutStream) Close() error {
	s.timer.Stop()
	return s.ReadWriteCloser.Close()
}
