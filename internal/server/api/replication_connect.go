package api

import (
	"context"
	"net/http"

	"github.com/coder/websocket"

	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/access"
	"github.com/rookerydb/rookery/internal/server/audit"
	"github.com/rookerydb/rookery/internal/tasks/replication/definition"
	"github.com/rookerydb/rookery/internal/tasks/replication/dial"
)

// connectReplication becomes the connection of another cluster's external replication or sink. The table of routes asks for no permission, since the certificate of a sink
// has none: Server.Admit decides, now and for as long as the connection lasts.
func (h *handler) connectReplication(r *request) error {
	if err := checkSocketRequest(r); err != nil {
		return err
	}
	applicant, err := h.applicantOf(r)
	if err != nil {
		return err
	}
	admission, err := h.server.Admit(r.http.Context(), applicant)
	if err != nil {
		return err
	}
	r.caller = admission.Caller
	if answer := admission.Answer; answer.Why != "" {
		r.status = http.StatusMisdirectedRequest
		r.set(dial.AnswerHeader, answer.Header())
		return r.json(map[string]any{"Message": answer.Why, "Urls": answer.URLs})
	}
	r.w.Header().Set(dial.AnswerHeader, admission.Answer.Header())
	r.taken = true // Accept answers a handshake that it refuses
	socket, err := websocket.Accept(r.w, r.http, &websocket.AcceptOptions{CompressionMode: websocket.CompressionDisabled})
	if err != nil {
		return nil
	}
	if h.server.AuditLog() != nil { // data leaves or comes in bulk
		e := r.auditEntry()
		e.Outcome, e.Status = audit.Succeeded, http.StatusSwitchingProtocols
		h.server.Audit(e)
	}
	ctx, cancel := context.WithCancel(r.http.Context())
	defer cancel()
	admission.Serve(ctx, dial.Stream(ctx, socket))
	return nil
}

func (h *handler) applicantOf(r *request) (a server.Applicant, err error) {
	a = server.Applicant{Database: r.params.get("database"), DatabaseID: r.params.get("databaseId"), Hub: r.params.get("hub"), Address: r.clientIP(), TLS: r.http.TLS != nil}
	if a.Database == "" {
		return a, &invalidError{what: "parameter database", want: "the database's name"}
	}
	if a.Here, err = r.boolParam("here"); err != nil {
		return a, err
	}
	if a.Hub != "" {
		if a.Mode, err = definition.ParseMode(r.params.get("mode")); err != nil {
			return a, err
		}
	}
	if a.TLS {
		a.Chain = r.http.TLS.PeerCertificates
	}
	a.Caller = h.callerOfStream(r)
	return a, nil
}

// callerOfStream returns a function that tells who sends r, as their credentials stand then.
func (h *handler) callerOfStream(r *request) func() (access.Caller, error) {
	asked := r.http
	if h.isUnsecured(asked) {
		return func() (access.Caller, error) { return access.Unsecured(), nil }
	}
	via, id := access.ViaCertificate, ""
	if _, hasToken := bearerToken(asked); hasToken || asked.TLS == nil {
		caller, err := h.identify(asked, mayRead)
		if err != nil {
			return func() (access.Caller, error) { return caller, err }
		}
		r.caller, via, id = caller, caller.Via, caller.ID
	}
	return func() (access.Caller, error) { return h.identifyAgain(asked, via, id) }
}
