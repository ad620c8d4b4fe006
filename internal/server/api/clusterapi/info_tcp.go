package clusterapi

import (
	"encoding/base64"
	"net"
	"net/http"
	"strings"

	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/membership"
	"github.com/rookerydb/rookery/internal/server/security"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/server/subscriptions"
)

// getInfoTCP returns the TCP address at which subscription workers and other nodes can reach this
// node. Clients also use it as a health check.
func (h *handler) getInfoTCP(r *web.Request) error {
	h.writeWorkerPort(r, h.subscriptions.OwnWorkerPort(localAddr(r)))
	return nil
}

// getRemoteTaskTCP returns the TCP address of the node that owns a subscription, so that the worker
// needs no redirect. Problems with the subscription itself are reported later, over the TCP
// connection.
func (h *handler) getRemoteTaskTCP(r *web.Request) error {
	database := r.Params.Get("database")
	if database == "" {
		return &web.InvalidError{What: "parameter database", Want: "the database's name"}
	}
	if err := r.Caller.Check(access.WriteDatabase, database); err != nil {
		return err
	}
	if h.server.Security() != nil && r.HTTP.TLS == nil {
		return errcode.WorkerWithoutCertificate.Errorf("this server accepts TCP workers only with TLS")
	}
	owner, err := h.subscriptions.Owner(r.HTTP.Context(), database, r.Params.Get("remote-task"))
	if err != nil {
		return err
	}
	if h.server.Config().PublicURL != "" && h.proxyAddress(r) != "" {
		// Each node has its own proxy, and only the owner learns the certificate of the owner's
		// proxy. The worker therefore connects to this node, which redirects it.
		owner = h.server.NodeTag()
	}
	port := h.subscriptions.FindWorkerPort(r.HTTP.Context(), owner, localAddr(r))
	if port.Address == "" {
		return &web.UnsupportedError{
			What: "a TCP worker on a node without a TCP port, such as an embedded one,",
			Hint: "use HTTP streaming (POST /databases/{db}/subscriptions/stream)",
		}
	}
	h.writeWorkerPort(r, port)
	return nil
}

// writeWorkerPort writes the connection details of p. It leaves Urls empty, because clients try
// those addresses first and swallow their errors. There is no Port, because clients take it from
// Url, and the official Go client does not accept a non-zero one.
func (h *handler) writeWorkerPort(r *web.Request, p subscriptions.WorkerPort) {
	r.Str(`{"Url":`)
	switch proxy := h.proxyAddress(r); {
	case p.Address == "":
		r.Str(`null`)
	case proxy != "" && p.NodeTag == h.server.NodeTag():
		r.Quote("tcp://" + proxy)
		p.Certificate = r.Proxy().ServerCertificate // workers accept no other certificate
	default:
		r.Quote("tcp://" + h.clientFacingAddress(r, p))
	}
	r.Str(`,"Urls":[],"Certificate":`)
	if p.Certificate == nil {
		r.Str(`null`)
	} else {
		r.Quote(base64.StdEncoding.EncodeToString(p.Certificate))
	}
	r.Str(`,"NodeAddress":`)
	r.Quote(p.Address)
	r.Str(`,"NodeTag":`)
	r.Quote(p.NodeTag)
	r.Str(`,"ServerId":`)
	r.Quote(p.ServerID)
	r.Str(`}`)
}

// proxyAddress returns the address of the proxy that has terminated TLS for r. It returns "" if
// there is no such proxy, or if the node has a different public URL, as it does behind a balancer.
func (h *handler) proxyAddress(r *web.Request) string {
	if len(r.Proxy().ServerCertificate) == 0 {
		return ""
	}
	// An invalid URL yields an empty address.
	requested, _ := membership.TLSAddress("https://" + r.HTTP.Host)
	public, _ := membership.TLSAddress(h.env.BaseURL(r))
	if !strings.EqualFold(requested, public) {
		return ""
	}
	return public
}

// clientFacingAddress returns the address at which this client can reach p. That is p.Address,
// unless p is on this node and the settings have no public URL. A node in a container or behind NAT
// then does not know its external name, so the Host header of the request is used in two cases:
//   - If workers share the TLS port, the header gives both the host and the port.
//   - If p.Address is a loopback address but the client used another host, the header gives the
//     host.
func (h *handler) clientFacingAddress(r *web.Request, p subscriptions.WorkerPort) string {
	settings := h.server.Config()
	if p.NodeTag != h.server.NodeTag() || settings.PublicURL != "" || settings.PublicTCPURL != "" || r.HTTP.Host == "" {
		return p.Address
	}
	if settings.SharesTLSPort() && r.HTTP.TLS != nil {
		if address, err := membership.TLSAddress("https://" + r.HTTP.Host); err == nil {
			return address
		}
	}
	host, port, _ := net.SplitHostPort(p.Address)
	if requestHost := web.HostWithoutPort(r.HTTP.Host); security.IsLoopback(host) && !security.IsLoopback(requestHost) &&
		!strings.HasSuffix(requestHost, ".localhost") {
		return net.JoinHostPort(requestHost, port)
	}
	return p.Address
}

// localAddr returns the local address of the request's connection, or nil if the request did not
// arrive over a connection.
func localAddr(r *web.Request) net.Addr {
	local, _ := r.HTTP.Context().Value(http.LocalAddrContextKey).(net.Addr)
	return local
}
