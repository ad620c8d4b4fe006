package tlsport

import (
	"io"
	"log/slog"
	"net"
	"testing"
)

func TestPort_TracksConnectionUntilItsProtocolIsKnown(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	sockets, finished := make(chan net.Conn, 1), make(chan struct{}, 1)
	port := WithoutTLS(l, Options{Logger: slog.New(slog.DiscardHandler), TrackHandshake: func(socket net.Conn) func() {
		sockets <- socket
		return func() { finished <- struct{}{} }
	}})
	defer port.Close()
	connect := func() net.Conn {
		conn, err := net.Dial("tcp", l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { conn.Close() })
		return conn
	}

	connect()
	(<-sockets).Close()
	<-finished

	if _, err := io.WriteString(connect(), "{"); err != nil {
		t.Fatal(err)
	}
	worker, err := port.Listener(Workers).Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer worker.Close()
	if len(sockets) != 1 || len(finished) != 1 {
		t.Errorf("%d handshakes began and %d ended, want 1 and 1", len(sockets), len(finished))
	}
}
