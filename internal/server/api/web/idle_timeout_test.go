package web_test

import (
	"bufio"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/server/api/web"
)

// singleConnListener is a listener that accepts a single connection.
type singleConnListener struct {
	conn   chan net.Conn
	closed chan struct{}
	close  func()
}

func (l *singleConnListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conn:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *singleConnListener) Close() error {
	l.close()
	return nil
}

func (l *singleConnListener) Addr() net.Addr { return &net.UnixAddr{} }

// runWithIdleTimeout calls client with a connection to a server that has an idle timeout of two
// minutes, in a synctest bubble. The channel served receives the result of serve.
func runWithIdleTimeout(t *testing.T, serve func(w io.Writer, body io.Reader) error, client func(conn net.Conn, served <-chan error)) {
	t.Helper()
	synctest.Test(t, func(*testing.T) {
		clientConn, serverConn := net.Pipe()
		l := &singleConnListener{conn: make(chan net.Conn, 1), closed: make(chan struct{})}
		l.close = sync.OnceFunc(func() { close(l.closed) })
		l.conn <- serverConn
		served := make(chan error, 1)
		server := &http.Server{Handler: web.ServeWithIdleTimeout(2*time.Minute, func(w io.Writer, body io.Reader) { served <- serve(w, body) })} //nolint:gosec // only the test connects
		go func() { _ = server.Serve(l) }()
		defer func() {
			_ = clientConn.Close()
			_ = server.Close()
			synctest.Sleep(time.Second) // The server lingers before it closes a connection with an unread body.
		}()
		client(clientConn, served)
	})
}

// A client that reads a little from time to time receives all of a large response. A client that
// stops reading is disconnected. The client's read buffer has only 16 bytes, so that it does not
// read ahead of the test.
func TestIdleTimeout_AllowsSlowReaderButNotStalled(t *testing.T) {
	t.Parallel()
	const size = 100_000
	serve := func(w io.Writer, _ io.Reader) error {
		_, err := w.Write(make([]byte, size))
		return err
	}
	get := func(conn net.Conn) io.Reader {
		if _, err := io.WriteString(conn, "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n"); err != nil {
			t.Error(err)
		}
		resp, err := http.ReadResponse(bufio.NewReaderSize(conn, 16), nil) //nolint:bodyclose // ends with conn
		if err != nil {
			t.Fatal(err)
		}
		return resp.Body
	}
	runWithIdleTimeout(t, serve, func(conn net.Conn, served <-chan error) {
		body, got := get(conn), 0
		for buf := make([]byte, 10_000); got < size; {
			time.Sleep(50 * time.Second) //nolint:forbidigo // virtual time
			n, err := io.ReadFull(body, buf)
			if got += n; err != nil {
				t.Fatalf("after %d bytes: %v", got, err)
			}
		}
		if err := <-served; err != nil {
			t.Error(err)
		}
	})
	runWithIdleTimeout(t, serve, func(conn net.Conn, served <-chan error) {
		get(conn)
		start := time.Now()
		if err := <-served; err == nil || !strings.Contains(err.Error(), "Http.StalledClientTimeoutInSec") || time.Since(start) != 2*time.Minute {
			t.Errorf("after %v: %v, want a stalled client to be disconnected after 2m", time.Since(start), err)
		}
	})
}

// A client that sends its body slowly is served. A client that stops sending gets an error. The
// request announces a body of 10 bytes, and send sends n of them, one per minute.
func TestIdleTimeout_AllowsSlowSenderButNotStalled(t *testing.T) {
	t.Parallel()
	serve := func(_ io.Writer, body io.Reader) error {
		text, err := io.ReadAll(body)
		if err == nil && len(text) != 10 {
			err = errors.New("the body is incomplete")
		}
		return err
	}
	send := func(conn net.Conn, n int) {
		text := "POST / HTTP/1.1\r\nHost: localhost\r\nContent-Length: 10\r\n\r\n"
		for range n {
			if _, err := io.WriteString(conn, text+"x"); err != nil {
				t.Fatal(err)
			}
			text = ""
			time.Sleep(time.Minute) //nolint:forbidigo // virtual time
		}
	}
	runWithIdleTimeout(t, serve, func(conn net.Conn, served <-chan error) {
		go func() { _, _ = io.Copy(io.Discard, conn) }()
		send(conn, 10)
		if err := <-served; err != nil {
			t.Error(err)
		}
	})
	runWithIdleTimeout(t, serve, func(conn net.Conn, served <-chan error) {
		go func() { _, _ = io.Copy(io.Discard, conn) }()
		send(conn, 9)
		if err := <-served; err == nil || !strings.Contains(err.Error(), "Http.StalledClientTimeoutInSec") {
			t.Errorf("got %v, want a stalled client error", err)
		}
	})
}
