package api

import (
	"context"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/server/admission"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// routeNeeds returns the bottlenecks that the requests of rt wait for.
//
// Only routes that read, write or query documents have any. All others must work on an overloaded
// node: they serve other nodes, probes and operators, release resources (acknowledgments, snapshots,
// locks), or slow down their client by themselves (bulk inserts, imports).
func routeNeeds(rt *web.Route) web.Needs {
	path, inDatabase := strings.CutPrefix(rt.Path, "/databases/{db}/")
	if !inDatabase || rt.Class == web.ClassAdmin || strings.HasSuffix(path, "/config") {
		return web.Needs{}
	}
	needs := web.Needs{Processor: true, Writer: rt.Permission == access.WriteDatabase}
	switch segment, _, _ := strings.Cut(path, "/"); segment {
	case "bulk_docs", "queries", "multi_get", "streams":
		needs.Scripts = true
	case "docs", "attachments", "counters", "timeseries", "revisions":
		needs.Scripts = rt.Method == http.MethodPatch
	default:
		return web.Needs{}
	}
	return needs
}

// handleWithAdmission runs the handler of rt once the node has the capacity for it.
func (h *Handler) handleWithAdmission(r *web.Request, rt *web.Route) error {
	// A request without a class is part of another request, which must not fail halfway.
	if !rt.Needs.Processor || r.Class == 0 {
		return h.handleWithWriteConcern(r, rt)
	}
	resources := make([]admission.Resource, 0, 2)
	if scripts, _ := r.DB.Scripts(); rt.Needs.Scripts && scripts != nil {
		resources = append(resources, scripts)
	}
	if rt.Needs.Writer {
		resources = append(resources, r.DB)
	}
	if err := h.admission.Admit(r.HTTP.Context(), resources...); err != nil {
		return err
	}
	r.Admitted = true // ServeHTTP calls Done, after the response
	r.AcquireBuffer()
	if isAbandoned(r) {
		return context.Canceled
	}
	return h.handleWithWriteConcern(r, rt)
}

// isAbandoned reports whether the client has disconnected while r waited. The context does not show
// this for a request with a body, because net/http watches the connection only after the body.
func isAbandoned(r *web.Request) bool {
	if r.ContentLength == 0 || time.Since(r.StartedAt) < abandonCheckAfter {
		return false
	}
	conn, _ := r.HTTP.Context().Value(web.ConnKey{}).(net.Conn)
	return web.PeerClosed(conn)
}

// drainRefusedBody sends the response to a refused request with a large body, and discards the body.
// net/http would close the connection instead, and the client could not know that nothing was
// written.
func drainRefusedBody(r *web.Request) {
	isLarge := r.ContentLength < 0 || r.ContentLength >= autoDrainBytes
	// A client that expects 100 Continue does not send the body.
	if isLarge && r.Header["Expect"] == nil {
		r.RespondEarly()
		r.DrainBody()
	}
}

func (h *Handler) readAdmissionMetrics(out *metrics.Snapshot) {
	stats := h.admission.Stats()
	out.AddValue(metrics.RequestsQueued, metrics.Labels{}, float64(stats.Queued))
	out.AddValue(metrics.RequestsRefusedTotal, metrics.Labels{}, float64(stats.Refused))
}
