package api

import (
	"net"
	"net/http"
	"net/netip"
	"os"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/config"
)

// hostGuard protects against DNS rebinding by checking the Host header against the names of this
// node.
//
// An unsecured node does not authenticate callers, so a web page must not be able to use it through
// a browser on the same machine or network. crossOrigin rejects pages of other origins. It cannot
// detect a page whose own host name was made to resolve to this node, because the browser then sees
// a single origin. Such a request still carries the page's name in its Host header.
type hostGuard struct {
	names map[string]bool // allowed host names, in lower case
	// allowAll is true if the allowed names include "*", which turns the check off.
	allowAll bool
	// embedded is true if the node runs inside another program.
	embedded bool
}

func newHostGuard(c config.Config) *hostGuard {
	g := &hostGuard{names: map[string]bool{"localhost": true}, embedded: c.Embedded}
	for _, name := range c.HostNames() {
		g.names[canonicalHost(name)] = true
	}
	g.allowAll = g.names["*"]
	if name, err := os.Hostname(); err == nil {
		name = canonicalHost(name)
		short, _, _ := strings.Cut(name, ".")
		// ".local" is the multicast DNS name (RFC 6762)
		g.names[name], g.names[short], g.names[short+".local"] = true, true, true
	}
	return g
}

// check returns an error of kind fault.Forbidden if the Host header of r does not name this node.
func (g *hostGuard) check(r *http.Request) error {
	// A request without Host does not come from a browser. A request over TLS cannot come from a
	// rebound page either, because the browser would reject the node's certificate, which was
	// issued for another name. An embedded node does not make this exception for TLS, and checks
	// such requests too.
	if g.allowAll || r.Host == "" || r.TLS != nil && !g.embedded {
		return nil
	}
	host := web.HostWithoutPort(r.Host)
	if g.names[host] { // fast path: already in canonical form
		return nil
	}
	if _, err := netip.ParseAddr(host); err == nil {
		return nil // an IP address cannot be rebound
	}
	if name := canonicalHost(host); g.names[name] || strings.HasSuffix(name, ".localhost") || g.allowsUnlisted(r, name) {
		return nil
	}
	return fault.Errorf(fault.Forbidden,
		"this server does not answer to the host name %q: to allow it, for example for a proxy, a "+
			"container or a DNS name, add it to the setting Security.AllowedHosts "+
			"(ROOKERY_Security_AllowedHosts=%s), or use an IP address",
		host, host)
}

// allowsUnlisted reports whether to accept a host name that is not in the list. It does so in three
// cases:
//   - The request did not arrive over TCP, so it comes from this process.
//   - It arrived on a non-loopback address and the name has no dot, like a container name. No page
//     on the internet has such a name.
//   - It arrived on a non-loopback address of an embedded node. Only the embedding program knows
//     the names under which it listens.
func (g *hostGuard) allowsUnlisted(r *http.Request, name string) bool {
	local, ok := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr)
	return !ok || !local.IP.IsLoopback() && (g.embedded || !strings.Contains(name, "."))
}

func canonicalHost(name string) string { return strings.TrimSuffix(unicode15.ToLower(name), ".") }
