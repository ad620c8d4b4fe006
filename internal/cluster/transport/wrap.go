package transport

import (
	"bufio"
	"net"
	"sync"
	"time"
)

// Wrap adds the framing and keepalives of a Conn to a connection that the caller has established
// with a peer outside this cluster. There is no handshake. The connection fails if it is silent for
// idleTimeout.
func Wrap(conn net.Conn, idleTimeout time.Duration) *Conn {
	c := &Conn{conn: &idleTimeoutConn{Conn: conn, timeout: idleTimeout}, closed: make(chan struct{})}
	c.r, c.w = bufio.NewReaderSize(c.conn, bufferBytes), bufio.NewWriterSize(c.conn, bufferBytes)
	c.closeOnce = sync.OnceValue(func() error {
		close(c.closed)
		return conn.Close()
	})
	go c.keepAlive()
	return c
}
