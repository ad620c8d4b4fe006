package api

import (
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"os"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/config"
)

// hostGuard knows by which names the node may be addressed. Nothing authenticates callers, so a browser on this machine, or in its network, must not
// speak for a web page: the page of another origin is refused by crossOrigin, and here one whose own name was made to resolve to this node (DNS
// rebinding), for which the browser sees a single origin. Such a request names the page's host.
type hostGuard struct {
	names    map[string]bool // in lower case
	all      bool
	embedded bool
}

func newHostGuard(c config.Config) *hostGuard {
	g := &hostGuard{names: map[string]bool{"localhost": true}, embedded: c.Embedded}
	for _, name := range c.HostNames() {
		g.names[canonicalHost(name)] = true
	}
	g.all = g.names["*"]
	if name, err := os.Hostname(); err == nil {
		name = canonicalHost(name)
		short, _, _ := strings.Cut(name, ".")
		g.names[name], g.names[short], g.names[short+".local"] = true, true, true // the last by multicast DNS (RFC 6762)
	}
	return g
}

// check refuses a request for a host that is not this node.
func (g *hostGuard) check(r *http.Request) error {
	if g.all || r.Host == "" || r.TLS != nil && !g.embedded { // no browser leaves it out, or takes the certificate for another name
		return nil
	}
	host := web.HostOf(r.Host)
	if g.names[host] { // as most write it
		return nil
	}
	if _, err := netip.ParseAddr(host); err == nil {
		return nil // no name, so nobody can have it resolve to something else
	}
	if name := canonicalHost(host); g.names[name] || strings.HasSuffix(name, ".localhost") || g.isElsewhere(r, name) {
		return nil
	}
	return &hostError{host: host}
}

// isElsewhere tells of names that cannot be judged here, and need not be: a connection that came to another address than loopback may name a host
// without a dot, such as a container's, as no page of the internet has such a name; and where the program around the node listens, only that program
// knows its names. What came by no socket is from this process.
func (g *hostGuard) isElsewhere(r *http.Request, name string) bool {
	local, ok := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr)
	return !ok || !local.IP.IsLoopback() && (g.embedded || !strings.Contains(name, "."))
}

func canonicalHost(name string) string { return strings.TrimSuffix(strings.ToLower(name), ".") }

// hostError reports a request that names a host by which this node is not known.
type hostError struct{ host string }

func (e *hostError) Kind() fault.Kind { return fault.Forbidden }

func (e *hostError) Error() string {
	return fmt.Sprintf("this server does not answer to the host name %q: to allow it, for example for a proxy, a container or a DNS name, "+
		"add it to the setting Security.AllowedHosts (ROOKERY_Security_AllowedHosts=%s), or use an IP address", e.host, e.host)
}
