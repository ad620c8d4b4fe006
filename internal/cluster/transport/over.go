package transport

import (
	"bufio"
	"net"
	"sync"
	"time"
)

// Over has the messages and signs of life of a Conn on a connection that somebody else has made, to no node of this cluster. It ends when nothing moves for the time of silence.
func Over(conn net.Conn, silence time.Duration) *Conn {
	c := &Conn{conn: &lively{Conn: conn, silence: silence}, closed: make(chan struct{})}
	c.r, c.w = bufio.NewReaderSize(c.conn, bufferBytes), bufio.NewWriterSize(c.conn, bufferBytes)
	c.close = sync.OnceValue(func() error {
		close(c.closed)
		return conn.Close()
	})
	go c.keepAlive()
	return c
}
