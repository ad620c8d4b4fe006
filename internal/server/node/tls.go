package node

import (
	"errors"
	"net"

	"github.com/rookerydb/rookery/internal/server/tlsport"
)

// openPorts puts TLS on the listeners of https addresses, and returns all listeners for HTTP.
func (n *Node) openPorts(o Options) []net.Listener {
	listeners := make([]net.Listener, len(o.Listeners))
	for i, l := range o.Listeners {
		if listeners[i] = l; !o.Config.ServerURLs[i].IsTLS() {
			continue
		}
		sec := n.Server.Security()
		port := tlsport.New(l, tlsport.Options{Certificate: sec.ServerCertificate, Issuers: sec.Issuers, NoRedirect: o.Config.Security.NoRedirect, Logger: o.Logger})
		n.ports, listeners[i] = append(n.ports, port), port.Listener(tlsport.HTTP)
	}
	return listeners
}

func (n *Node) closePorts() (err error) {
	for _, port := range n.ports {
		err = errors.Join(err, port.Close())
	}
	return err
}
