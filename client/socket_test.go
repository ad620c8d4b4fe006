package client_test

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coder/websocket"

	"github.com/rookerydb/rookery/client"
)

// pipeListener is a net.Listener whose connections are in memory.
type pipeListener struct {
	conns  chan net.Conn
	closed chan struct{}
	once   sync.Once
}

func (l *pipeListener) dial(ctx context.Context, _, _ string) (net.Conn, error) {
	clientConn, serverConn := net.Pipe()
	select {
	case l.conns <- serverConn:
		return clientConn, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (l *pipeListener) Accept() (net.Conn, error) {
	select {
	case conn := <-l.conns:
		return conn, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *pipeListener) Close() error {
	l.once.Do(func() { close(l.closed) })
	return nil
}

func (*pipeListener) Addr() net.Addr { return &net.TCPAddr{} }

// firstChange returns the first result of Store.Changes from a mock server. The server accepts the
// WebSocket, reads the client's first message, which names the documents to watch, and then calls
// serve.
func firstChange(t *testing.T, serve func(ctx context.Context, conn *websocket.Conn)) (client.Change, error) {
	t.Helper()
	listener := &pipeListener{conns: make(chan net.Conn), closed: make(chan struct{})}
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/topology" {
			_, _ = io.WriteString(w, `{"Etag":1,"Nodes":[{"Url":"http://node.invalid","ClusterTag":"A","Database":"db"}]}`)
			return
		}
		conn, err := websocket.Accept(w, r, nil)
		if err != nil {
			t.Error(err)
			return
		}
		defer conn.CloseNow() //nolint:errcheck // The test is over.
		if _, _, err := conn.Read(t.Context()); err == nil {
			serve(conn.CloseRead(t.Context()), conn)
		}
	})}
	go func() { _ = server.Serve(listener) }()
	defer server.Close()

	store, err := client.Open(t.Context(), client.Config{
		URLs:       []string{"http://node.invalid"},
		Database:   "db",
		HTTPClient: &http.Client{Transport: &http.Transport{DialContext: listener.dial}},
	})
	must(t, err)
	defer func() { must(t, store.Close(t.Context())) }()
	for change, err := range store.Changes(t.Context(), client.Documents("")) {
		return change, err
	}
	return client.Change{}, errors.New("no result")
}

func TestChanges_ReportsCloseReason(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, err := firstChange(t, func(_ context.Context, conn *websocket.Conn) {
			_ = conn.Close(websocket.StatusPolicyViolation, "too many watches")
		})
		if want := "closed by the server: 1008 too many watches"; err == nil || err.Error() != want {
			t.Errorf("got %v, want %s", err, want)
		}
	})
}

func TestChanges_ReportsDroppedConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, err := firstChange(t, func(context.Context, *websocket.Conn) {})
		if !errors.Is(err, io.ErrUnexpectedEOF) {
			t.Errorf("got %v, want %v", err, io.ErrUnexpectedEOF)
		}
	})
}

// If the server sends nothing, not even pings, the client gives up after the idle timeout of
// package socket, which is 20 seconds.
func TestChanges_ClosesIdleConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		_, err := firstChange(t, func(ctx context.Context, _ *websocket.Conn) { <-ctx.Done() })
		if got, want := time.Since(start), 20*time.Second; err == nil || got != want {
			t.Errorf("got %v after %v, want an error after %v", err, got, want)
		}
	})
}

// Pings keep the connection alive. The server then confirms the client's request to watch
// documents, which Store.Changes reports as a change of type Watching. That message is padded to
// over 1 MiB, far above the default limit of package websocket.
func TestChanges_AcceptsPingsAndLargeMessages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		change, err := firstChange(t, func(ctx context.Context, conn *websocket.Conn) {
			for range 10 { // The pings span more than the idle timeout.
				<-time.After(5 * time.Second)
				if err := conn.Ping(ctx); err != nil {
					return
				}
			}
			_ = conn.Write(ctx, websocket.MessageText, []byte(`[{"Type":"Confirm"}]`+strings.Repeat(" ", 1<<20)))
			<-ctx.Done()
		})
		if err != nil || change.Type != client.Watching {
			t.Errorf("got %+v, %v, want %v", change, err, client.Watching)
		}
	})
}
