package tlsport

import (
	"crypto/tls"
	"net"

	"github.com/rookerydb/rookery/internal/server/security/cert"
	"github.com/rookerydb/rookery/internal/server/security/delegation"
)

// proxiedConn is a connection from a trusted proxy. It reports the address and the certificates of
// the proxy's client, so that no later code can mistake the proxy for the caller.
type proxiedConn struct {
	*tls.Conn
	client delegation.Client
	done   func() // from Options.AdmitProxy
}

// acceptProxied reads the header of a connection that has selected delegation.Protocol.
func (p *Port) acceptProxied(conn *tls.Conn) (*proxiedConn, error) {
	proxied := &proxiedConn{Conn: conn}
	err := delegation.Receive(conn, func(client delegation.Client) (err error) {
		proxied.client = client
		proxied.done, err = p.opts.AdmitProxy(conn.NetConn(), conn.ConnectionState().PeerCertificates, client.Chain)
		return err
	})
	if err != nil {
		if proxied.done != nil {
			proxied.done()
		}
		return nil, err
	}
	return proxied, nil
}

func (c *proxiedConn) ConnectionState() tls.ConnectionState {
	state := c.Conn.ConnectionState()
	state.PeerCertificates = c.client.Chain
	// The proxy chose these two values, so they say nothing about the client.
	state.NegotiatedProtocol = ""
	state.ServerName = ""
	return state
}

// Proxy is called by delegation.ProxyOf.
func (c *proxiedConn) Proxy() delegation.Proxy {
	return delegation.Proxy{
		Thumbprint:        cert.Thumbprint(c.Conn.ConnectionState().PeerCertificates[0]),
		ServerCertificate: c.client.ServerCertificate,
	}
}

func (c *proxiedConn) RemoteAddr() net.Addr { return net.TCPAddrFromAddrPort(c.client.Address) }

func (c *proxiedConn) Close() error {
	c.done()
	return c.Conn.Close()
}
