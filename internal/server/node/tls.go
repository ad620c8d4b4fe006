package node

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"

	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/security"
	"github.com/rookerydb/rookery/internal/server/security/audit"
	"github.com/rookerydb/rookery/internal/server/security/cert"
	"github.com/rookerydb/rookery/internal/server/security/join"
	"github.com/rookerydb/rookery/internal/server/security/tlsport"
	"github.com/rookerydb/rookery/internal/server/seed"
)

// openPorts wraps the listeners of https addresses in TLS, and returns the listeners on which to
// serve HTTP, one for each address.
func (n *Node) openPorts(o Options) []net.Listener {
	listeners := make([]net.Listener, len(o.Listeners))
	for i, l := range o.Listeners {
		switch {
		case !o.Config.ServerURLs[i].IsTLS():
			listeners[i] = n.limiter.HTTPListener(l)
		case o.ListenNodes != nil && o.Config.SharesTLSPort():
			// Other nodes must not wait behind clients, so the limit applies once the protocol is
			// known.
			clients := n.openPort(n.limiter.NodeListener(l), o, n.Server.Security().ServerCertificate)
			listeners[i] = n.limiter.SharedHTTPListener(clients)
		default:
			listeners[i] = n.openPort(n.limiter.HTTPListener(l), o, n.Server.Security().ServerCertificate)
		}
	}
	return listeners
}

// openPort wraps l in TLS, and returns the listener for its HTTP connections. Unless o.ListenNodes
// is nil, it also starts serving other nodes, nodes that join, and TCP workers on l.
func (n *Node) openPort(l net.Listener, o Options, certificate func(*tls.ClientHelloInfo) (*tls.Certificate, error)) net.Listener {
	sec := n.Server.Security()
	options := tlsport.Options{
		Certificate: certificate, Issuers: sec.Issuers, CipherSuites: o.Config.Certificates.CipherSuites,
		NoRedirect: o.Config.Security.NoRedirect, TrackHandshake: n.limiter.TrackHandshake, Logger: o.Logger,
	}
	if len(o.Config.Certificates.ProxyThumbprints) > 0 {
		options.AdmitProxy = n.admitProxy
	}
	if o.ListenNodes != nil {
		options.Protocols, options.Workers = []string{security.NodeProtocol, join.Protocol, seed.Protocol}, true
	}
	port := tlsport.New(l, options)
	n.ports = append(n.ports, port)
	if o.ListenNodes != nil {
		go n.acceptNodes(security.NodeListener(port.Listener(security.NodeProtocol)))
		n.acceptors.Go(func() { n.Server.Membership().ServeJoins(port.Listener(join.Protocol)) })
		n.acceptors.Go(func() { n.Server.Membership().ServeJoins(port.Listener(seed.Protocol)) })
		n.acceptors.Go(func() { n.workers.Serve(port.Listener(tlsport.Workers)) })
	}
	return port.Listener(tlsport.HTTP)
}

// admitProxy calls security.Service.AdmitProxy, and records a refusal in the audit log.
func (n *Node) admitProxy(conn net.Conn, proxy, client []*x509.Certificate) (done func(), err error) {
	done, err = n.Server.Security().AdmitProxy(conn, proxy, client)
	if err == nil {
		return done, nil
	}
	e := audit.Entry{Action: "act as a proxy", Outcome: audit.Refused, Reason: err.Error()}
	e.From, _, _ = net.SplitHostPort(conn.RemoteAddr().String()) // the address in the header is untrusted
	if len(proxy) > 0 {
		e.Proxy = cert.Thumbprint(proxy[0])
	}
	if len(client) > 0 {
		e.Target = "thumbprint=" + cert.Thumbprint(client[0])
	}
	if coded, ok := errors.AsType[*errcode.Error](err); ok {
		e.Reason = coded.Descriptor.Code + ": " + coded.What
	}
	n.Server.Audit(e)
	return nil, err
}

// closePorts closes the ports and the connections of TCP workers, and waits for the goroutines in
// n.acceptors.
func (n *Node) closePorts() (err error) {
	if n.snmp != nil {
		err = n.snmp.Close()
	}
	for _, port := range n.ports {
		err = errors.Join(err, port.Close())
	}
	n.workers.Close()
	n.acceptors.Wait()
	return err
}
