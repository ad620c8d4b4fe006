package taskapi

import (
	"context"
	"net/http"
	"net/url"

	"github.com/coder/websocket"

	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/ongoing"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/server/security/audit"
	"github.com/rookerydb/rookery/internal/tasks/replication/dial"
	"github.com/rookerydb/rookery/internal/tasks/replication/repldef"
)

// connectReplication accepts a connection from another cluster, which is either an external
// replication or a sink, and upgrades it to a WebSocket. If this node does not serve the
// connection, it responds with status 421 and the URLs of the nodes that do.
//
// The route requires no permission, because a sink's certificate has no permissions. Instead,
// ongoing.Service.Admit authorizes the peer, at the start and for as long as the connection lasts.
func (h *handler) connectReplication(r *web.Request) error {
	if err := web.CheckSocketRequest(r); err != nil {
		return err
	}
	peer, err := h.readInboundPeer(r)
	if err != nil {
		return err
	}
	admission, err := h.ongoing.Admit(r.HTTP.Context(), peer)
	if err != nil {
		return err
	}
	r.Caller = admission.Caller
	if handshake := admission.Response; handshake.Why != "" {
		r.Status = http.StatusMisdirectedRequest
		r.SetHeader(dial.ResponseHeader, handshake.Header())
		return r.JSON(map[string]any{"Message": handshake.Why, "Urls": handshake.URLs})
	}
	r.Writer.Header().Set(dial.ResponseHeader, admission.Response.Header())
	r.Hijacked = true // From here on, websocket.Accept writes the response, also if it rejects the handshake.
	socket, err := websocket.Accept(r.Writer, r.HTTP, &websocket.AcceptOptions{CompressionMode: websocket.CompressionDisabled})
	if err != nil {
		return nil
	}
	if h.server.AuditLog() != nil { // audited because the connection moves data in bulk
		e := r.AuditEntry()
		e.Outcome, e.Status = audit.Succeeded, http.StatusSwitchingProtocols
		h.server.Audit(e)
	}
	ctx, cancel := context.WithCancel(r.HTTP.Context())
	defer cancel()
	admission.Serve(ctx, dial.Stream(ctx, socket))
	return nil
}

// readInboundPeer describes the connecting cluster from the parameters and the credentials of r. A
// sink sets the parameter "here" if it cannot reach the hub's preferred node, and wants this node
// to serve it instead.
func (h *handler) readInboundPeer(r *web.Request) (peer ongoing.InboundPeer, err error) {
	peer = ongoing.InboundPeer{
		Database: r.Params.Get("database"), DatabaseID: r.Params.Get("databaseId"), Hub: r.Params.Get("hub"),
		Address: r.ClientIP(), URL: reportedURL(r.Params.Get("url")), TLS: r.HTTP.TLS != nil,
	}
	if peer.Database == "" {
		return peer, &web.InvalidError{What: "parameter database", Want: "the database's name"}
	}
	if peer.IgnorePreferred, err = r.BoolParam("here"); err != nil {
		return peer, err
	}
	if peer.Hub != "" {
		if peer.Mode, err = repldef.ParseMode(r.Params.Get("mode")); err != nil {
			return peer, err
		}
	}
	if peer.TLS {
		peer.Chain = r.HTTP.TLS.PeerCertificates
	}
	peer.Caller = h.streamAuthenticator(r)
	return peer, nil
}

// reportedURL returns the scheme and host of the URL that a sink reports for itself, or "" if text
// is not the URL of a server. The result is only displayed; the hub never connects to it.
func reportedURL(text string) string {
	u, err := url.Parse(text)
	if err != nil || len(text) > reportedURLBytesMax || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		return ""
	}
	return u.Scheme + "://" + u.Host
}

// streamAuthenticator returns a function that authenticates the sender of r, for repeated use while
// the connection lasts. Each call checks the credentials against their current state, so it fails
// once they are revoked.
//
// If r needs no credentials (web.Env.IsUnsecured), the function always succeeds. Otherwise, if r
// has a bearer token or did not arrive over TLS, the sender is identified at once and stored in
// r.Caller, and the function rechecks that credential. In the remaining case, the function checks
// the client certificate.
func (h *handler) streamAuthenticator(r *web.Request) func() (access.Caller, error) {
	req := r.HTTP
	if h.env.IsUnsecured(req) {
		return func() (access.Caller, error) { return access.UnsecuredCaller(), nil }
	}
	via, id := access.ViaCertificate, ""
	if _, hasToken := web.BearerToken(req); hasToken || req.TLS == nil {
		caller, err := h.env.Identify(req, access.ReadDatabase)
		if err != nil {
			return func() (access.Caller, error) { return caller, err }
		}
		r.Caller, via, id = caller, caller.Via, caller.ID
	}
	return func() (access.Caller, error) { return h.env.Reidentify(req, via, id) }
}
