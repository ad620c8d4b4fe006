package api

import (
	"encoding/base64"
	"net"
	"net/http"
	"strings"

	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/mistake"
	"github.com/rookerydb/rookery/internal/server/security"
)

// getInfoTCP tells workers and other nodes where to connect to this node. Clients also use it as a health check.
func (h *handler) getInfoTCP(r *request) error {
	h.tellPort(r, h.server.OwnWorkerPort(r.localAddr()))
	return nil
}

// getRemoteTaskTCP tells a worker where the owner of its subscription is, so that it needs no redirect. What is wrong with the subscription, it is told over TCP.
func (h *handler) getRemoteTaskTCP(r *request) error {
	database := r.params.get("database")
	if database == "" {
		return &invalidError{what: "parameter database", want: "the database's name"}
	}
	if err := r.caller.Check(mayWrite, database); err != nil {
		return err
	}
	if h.server.Security() != nil && r.http.TLS == nil {
		return mistake.WorkerWithoutCertificate.Errorf("this server accepts TCP workers only with TLS")
	}
	owner, err := h.server.SubscriptionOwner(r.http.Context(), database, r.params.get("remote-task"))
	if err != nil {
		return err
	}
	port := h.server.WorkerPortOf(r.http.Context(), owner, r.localAddr())
	if port.Address == "" {
		return &unsupportedError{what: "a TCP worker on a node without a TCP port, such as an embedded one,", hint: "use HTTP streaming (POST /databases/{db}/subscriptions/stream)"}
	}
	h.tellPort(r, port)
	return nil
}

// tellPort leaves Urls empty: clients try those first, and hide their errors.
func (h *handler) tellPort(r *request, p server.WorkerPort) {
	r.str(`{"Url":`)
	if p.Address == "" {
		r.str(`null`)
	} else {
		r.quote("tcp://" + h.addressFor(r, p))
	}
	r.str(`,"Urls":[],"Certificate":`)
	if p.Certificate == nil {
		r.str(`null`)
	} else {
		r.quote(base64.StdEncoding.EncodeToString(p.Certificate))
	}
	r.str(`,"NodeAddress":`)
	r.quote(p.Address)
	r.str(`,"NodeTag":`)
	r.quote(p.NodeTag)
	r.str(`,"ServerId":`)
	r.quote(p.ServerID)
	r.str(`}`)
}

// addressFor returns the address of a port as this client reaches it. Without public addresses, a node does not know its name in a container or behind NAT,
// but the request does.
func (h *handler) addressFor(r *request, p server.WorkerPort) string {
	settings := h.server.Config()
	if p.NodeTag != h.server.NodeTag() || settings.PublicURL != "" || settings.PublicTCPURL != "" || r.http.Host == "" {
		return p.Address
	}
	if settings.SharesTLSPort() && r.http.TLS != nil {
		if address, err := server.TLSAddressOf("https://" + r.http.Host); err == nil {
			return address
		}
	}
	host, port, _ := net.SplitHostPort(p.Address)
	if asked := hostOf(r.http.Host); security.IsLoopback(host) && !security.IsLoopback(asked) && !strings.HasSuffix(asked, ".localhost") {
		return net.JoinHostPort(asked, port)
	}
	return p.Address
}

// localAddr is this node's end of the connection; nil for a request that came by none.
func (r *request) localAddr() net.Addr {
	local, _ := r.http.Context().Value(http.LocalAddrContextKey).(net.Addr)
	return local
}
