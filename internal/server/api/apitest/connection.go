package apitest

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"
)

// SendChunk writes text as one chunk of a chunked body.
func (c *RawConn) SendChunk(text string) {
	c.t.Helper()
	c.Send(fmt.Sprintf("%x\r\n%s\r\n", len(text), text))
}

// RawConn is a TCP connection to a node, for requests that http.Client would not send.
type RawConn struct {
	t      *testing.T
	Conn   net.Conn
	Reader *bufio.Reader
}

// Dial opens a RawConn, which closes when the test ends.
func (n *Node) Dial(t *testing.T) *RawConn {
	t.Helper()
	conn, err := (&net.Dialer{}).DialContext(t.Context(), "tcp", strings.TrimPrefix(n.URL, "http://"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	if err := conn.SetDeadline(time.Now().Add(20 * time.Second)); err != nil { // so that a bug cannot hang the test
		t.Fatal(err)
	}
	return &RawConn{t, conn, bufio.NewReader(conn)}
}

// Send writes text.
func (c *RawConn) Send(text string) {
	c.t.Helper()
	if _, err := io.WriteString(c.Conn, text); err != nil {
		c.t.Fatal(err)
	}
}

// Receive reads the next response, skipping a "100 Continue". The request's method determines
// whether the response has a body.
func (c *RawConn) Receive(method string) Response {
	c.t.Helper()
	resp, err := http.ReadResponse(c.Reader, &http.Request{Method: method})
	if err == nil && resp.StatusCode == http.StatusContinue {
		resp, err = http.ReadResponse(c.Reader, &http.Request{Method: method})
	}
	if err != nil {
		c.t.Fatal(err)
	}
	defer func() { _ = resp.Body.Close() }()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		c.t.Fatal(err)
	}
	return Response{resp.StatusCode, resp.Header, string(text)}
}

// Want is like Receive, but fails the test unless the response has this status.
func (c *RawConn) Want(status int, method string) Response {
	c.t.Helper()
	resp := c.Receive(method)
	if resp.Status != status {
		c.t.Fatalf("status %d, want %d: %s", resp.Status, status, resp.Body)
	}
	return resp
}
