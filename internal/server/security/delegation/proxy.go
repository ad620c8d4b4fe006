package delegation

import "net"

// Proxy describes the trusted proxy through which a client is connected.
type Proxy struct {
	Thumbprint        string // identifies the certificate that the proxy presents to nodes
	ServerCertificate []byte // see Client.ServerCertificate
}

// ProxyOf returns the proxy of conn, or of a connection that conn wraps. It returns false for a
// direct connection.
func ProxyOf(conn net.Conn) (Proxy, bool) {
	switch c := conn.(type) {
	case interface{ Proxy() Proxy }:
		return c.Proxy(), true
	case interface{ NetConn() net.Conn }:
		return ProxyOf(c.NetConn())
	}
	return Proxy{}, false
}
