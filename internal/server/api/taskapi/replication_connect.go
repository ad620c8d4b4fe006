package taskapi

import (
	"context"
	"net/http"

	"github.com/coder/websocket"

	"github.com/rookerydb/rookery/internal/server/access"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/audit"
	"github.com/rookerydb/rookery/internal/server/ongoing"
	"github.com/rookerydb/rookery/internal/tasks/replication/definition"
	"github.com/rookerydb/rookery/internal/tasks/replication/dial"
)

// connectReplication upgrades the request to the WebSocket of another cluster's external
// replication or sink. The route requires no permission, because a sink's certificate has none.
// Instead, ongoing.Service.Admit authorizes the peer, at the start and for as long as the
// connection lasts.
func (h *handler) connectReplication(r *web.Request) error {
	if err := web.CheckSocketRequest(r); err != nil {
		return err
	}
	applicant, err := h.applicantOf(r)
	if err != nil {
		return err
	}
	admission, err := h.ongoing.Admit(r.HTTP.Context(), applicant)
	if err != nil {
		return err
	}
	r.Caller = admission.Caller
	if answer := admission.Answer; answer.Why != "" {
		r.Status = http.StatusMisdirectedRequest
		r.SetHeader(dial.AnswerHeader, answer.Header())
		return r.JSON(map[string]any{"Message": answer.Why, "Urls": answer.URLs})
	}
	r.Writer.Header().Set(dial.AnswerHeader, admission.Answer.Header())
	r.Hijacked = true // Accept writes the response if it rejects the handshake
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

func (h *handler) applicantOf(r *web.Request) (a ongoing.InboundPeer, err error) {
	a = ongoing.InboundPeer{Database: r.Params.Get("database"), DatabaseID: r.Params.Get("databaseId"), Hub: r.Params.Get("hub"), Address: r.ClientIP(), TLS: r.HTTP.TLS != nil}
	if a.Database == "" {
		return a, &web.InvalidError{What: "parameter database", Want: "the database's name"}
	}
	if a.Here, err = r.BoolParam("here"); err != nil {
		return a, err
	}
	if a.Hub != "" {
		if a.Mode, err = definition.ParseMode(r.Params.Get("mode")); err != nil {
			return a, err
		}
	}
	if a.TLS {
		a.Chain = r.HTTP.TLS.PeerCertificates
	}
	a.Caller = h.callerOfStream(r)
	return a, nil
}

// streamAuthenticator returns a function that authenticates the sender of r. Each call checks the
// credentials against their current state.
func (h *handler) callerOfStream(r *web.Request) func() (access.Caller, error) {
	asked := r.HTTP
	if h.env.IsUnsecured(asked) {
		return func() (access.Caller, error) { return access.Unsecured(), nil }
	}
	via, id := access.ViaCertificate, ""
	if _, hasToken := web.BearerToken(asked); hasToken || asked.TLS == nil {
		caller, err := h.env.Identify(asked, access.ReadDatabase)
		if err != nil {
			return func() (access.Caller, error) { return caller, err }
		}
		r.Caller, via, id = caller, caller.Via, caller.ID
	}
	return func() (access.Caller, error) { return h.env.Reidentify(asked, via, id) }
}
