package tlsport

import (
	"crypto/tls"
	"io"
	"net"
)

// peeked is a connection whose first byte was read already.
type peeked struct {
	net.Conn
	first []byte
}

func peek(conn net.Conn) (*peeked, error) {
	c := &peeked{Conn: conn, first: make([]byte, 1)}
	_, err := io.ReadFull(conn, c.first)
	return c, err
}

func (c *peeked) isJSON() bool { return c.first[0] == '{' }

func (c *peeked) Read(b []byte) (int, error) {
	if len(c.first) == 0 {
		return c.Conn.Read(b)
	}
	n := copy(b, c.first)
	c.first = c.first[n:]
	return n, nil
}

// NetConn returns the connection below, as tls.Conn does.
func (c *peeked) NetConn() net.Conn { return c.Conn }

// peekedTLS has the methods that net/http looks for in a connection that is no *tls.Conn.
type peekedTLS struct {
	*peeked
	secured *tls.Conn
}

func (c peekedTLS) ConnectionState() tls.ConnectionState { return c.secured.ConnectionState() }

func (c peekedTLS) CloseWrite() error { return c.secured.CloseWrite() }
