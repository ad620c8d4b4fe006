package tlsport

import (
	"crypto/tls"
	"io"
	"net"
)

// peekedConn is a connection whose first byte has already been read. Read returns that byte again.
type peekedConn struct {
	net.Conn
	first []byte
}

func peek(conn net.Conn) (*peekedConn, error) {
	c := &peekedConn{Conn: conn, first: make([]byte, 1)}
	_, err := io.ReadFull(conn, c.first)
	return c, err
}

// isJSON reports whether the first byte starts a JSON object. It must be called before the first
// Read.
func (c *peekedConn) isJSON() bool { return c.first[0] == '{' }

func (c *peekedConn) Read(b []byte) (int, error) {
	if len(c.first) == 0 {
		return c.Conn.Read(b)
	}
	n := copy(b, c.first)
	c.first = c.first[n:]
	return n, nil
}

// NetConn returns the underlying connection, like tls.Conn.NetConn.
func (c *peekedConn) NetConn() net.Conn { return c.Conn }

// secureConn is a *tls.Conn or a *proxiedConn.
type secureConn interface {
	net.Conn
	ConnectionState() tls.ConnectionState
	CloseWrite() error
}

// peekedTLSConn is a peekedConn on top of TLS. It adds the methods that net/http looks for on a
// connection that is not a *tls.Conn.
type peekedTLSConn struct {
	*peekedConn
	tlsConn secureConn
}

func (t peekedTLSConn) ConnectionState() tls.ConnectionState { return t.tlsConn.ConnectionState() }

func (t peekedTLSConn) CloseWrite() error { return t.tlsConn.CloseWrite() }
