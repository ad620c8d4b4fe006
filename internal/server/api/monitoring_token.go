package api

import (
	"net/http"

	"github.com/rookerydb/rookery/internal/server/api/web"
)

// hasMonitoringToken reports whether r has a bearer token from Monitoring.TokenFile, and such a
// token gives access to the route. Otherwise the token is treated like any other bearer token, so
// a wrong one is refused, throttled and audited.
func (h *Handler) hasMonitoringToken(r *http.Request, rt *web.Route) bool {
	if h.monitoringTokens == nil || !acceptsMonitoringToken(rt) {
		return false
	}
	token, ok := web.BearerToken(r)
	return ok && h.env.CheckKeysAllowed(r) == nil && h.monitoringTokens.Contains(token)
}

// acceptsMonitoringToken reports whether a monitoring token gives access to the route. None of
// these routes streams, so a running request need not be watched for the revocation of its token.
func acceptsMonitoringToken(rt *web.Route) bool {
	switch rt.Path {
	case "/metrics", "/admin/metrics/history", "/admin/health",
		"/admin/monitoring/v1/prometheus", "/admin/monitoring/v1/server", "/admin/monitoring/v1/databases",
		"/admin/monitoring/v1/indexes", "/admin/monitoring/v1/collections":
		return rt.Method == http.MethodGet
	}
	return false
}
