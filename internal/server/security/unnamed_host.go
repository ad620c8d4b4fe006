package security

import (
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/url"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/server/config"
)

// extensionSCT is the TLS extension that requests signed certificate timestamps (RFC 6962).
const extensionSCT = 18

// suitsUnnamedHost reports whether to present c to a client that sends no server name, although c
// is not valid for the local address of the connection.
//
// The server has to guess which host the client will verify. Java omits names without a dot,
// Node.js workers omit all names, and every client omits an IP address, which NAT may have
// translated. But the client may also have dialed the local address, for which only the node
// certificate is valid. See ADR 0120.
func suitsUnnamedHost(c *x509.Certificate, hello *tls.ClientHelloInfo, settings *config.Config) bool {
	covers := func(host string) bool { return c.VerifyHostname(host) == nil }
	var publicHost string
	if u, err := url.Parse(settings.PublicURL); err == nil {
		publicHost = u.Hostname()
	}
	switch {
	case sendsAllNames(hello):
		return net.ParseIP(publicHost) != nil && covers(publicHost) && !arrivedOnLoopback(hello)
	case publicHost != "": // The topology directs clients to this host.
		return covers(publicHost)
	}
	return len(c.IPAddresses) > 0 ||
		slices.ContainsFunc(c.DNSNames, func(name string) bool { return !strings.Contains(name, ".") }) ||
		slices.ContainsFunc(settings.ServerURLs, func(e config.Endpoint) bool { return covers(e.Host) })
}

// sendsAllNames reports whether the client omits the server name only for IP addresses. HTTP/2
// requires that (RFC 9113, 9.2), which covers curl and browsers. Go's crypto/tls, which Rookery's
// commands, client and replication use, does so too. Unlike Java and OpenSSL, it always requests
// signed certificate timestamps.
func sendsAllNames(hello *tls.ClientHelloInfo) bool {
	return slices.Contains(hello.SupportedProtos, "h2") || slices.Contains(hello.Extensions, extensionSCT)
}

func arrivedOnLoopback(hello *tls.ClientHelloInfo) bool {
	if hello.Conn == nil {
		return false
	}
	host, _, err := net.SplitHostPort(hello.Conn.LocalAddr().String())
	return err == nil && IsLoopback(host)
}
