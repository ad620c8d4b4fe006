package api

import (
	"net/http"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/openapi"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// probeRoutes returns the routes for orchestrators and load balancers.
func (h *Handler) probeRoutes() []web.Route {
	return web.InGroup("Node and cluster", []web.Route{
		{
			Method: "GET", Path: "/livez", Permission: access.Anyone,
			Handler:   getLiveness,
			Summary:   "Succeeds while the server responds, regardless of its disk, cluster and databases.",
			Responses: []string{"200 text/plain string"},
		},
		{
			Method: "GET", Path: "/setup/alive", Permission: access.Anyone,
			Handler:   getLiveness,
			Summary:   "Is RavenDB's name for /livez.",
			Responses: []string{"200 text/plain string"},
		},
		{
			Method: "GET", Path: "/readyz", Permission: access.Anyone,
			Handler: h.getReadiness,
			Summary: "Reports whether the node should receive requests, and lists the checks that fail.",
			Query: []openapi.Param{
				{"verbose", "string", "if present, list all checks"},
				{"exclude", "string[]", "checks to skip; repeat it, or separate the names with commas"},
			},
			Responses: []string{"200 text/plain string", "503 text/plain string"},
		},
	})
}

func setProbeHeaders(r *web.Request) {
	r.ContentType = "text/plain; charset=utf-8"
	r.SetHeader("Cache-Control", "no-store")
}

func getLiveness(r *web.Request) error {
	setProbeHeaders(r)
	r.Str("ok\n")
	return nil
}

// getReadiness reveals only the names of checks, because its callers are anonymous.
func (h *Handler) getReadiness(r *web.Request) error {
	exclude := strings.FieldsFunc(strings.Join(r.Params.All("exclude"), ","), func(c rune) bool { return c == ',' })
	results, err := h.server.Readiness().Check(r.HTTP.Context(), exclude)
	if err != nil {
		return err
	}
	setProbeHeaders(r)
	summary := "ok\n"
	for _, result := range results {
		switch {
		case result.Failed:
			r.Status = http.StatusServiceUnavailable
			summary = "not ready\n"
			r.Str("[-]" + result.Name + " failed\n")
		case !r.Params.Has("verbose"):
		case result.Excluded:
			r.Str("[+]" + result.Name + " excluded\n")
		default:
			r.Str("[+]" + result.Name + " ok\n")
		}
	}
	r.Str(summary)
	return nil
}

// checkJoined fails the health checks of a secured node that waits to join a cluster.
//
// A node with seeds also rejects changes, because a new database would keep it from joining, and the
// requests of client libraries. It may have the URL of a member that has lost its volume, and does
// not know that member's users. The check precedes authentication, so that those users fail over.
func (h *Handler) checkJoined(r *web.Request, database string) error {
	if sec := h.server.Security(); sec == nil || !h.joinsCluster || !sec.NeedsToJoin() && !sec.AwaitsSecondNode() {
		return nil
	}
	needsCluster := database != "" || r.Route.Method != http.MethodGet || strings.HasSuffix(r.Route.Path, "/topology")
	if isHealthCheck(r) || needsCluster && len(h.server.Config().Cluster.Seeds) > 0 {
		return fault.Errorf(fault.Unavailable, "this node has not joined its cluster: use another node, and see this node's log")
	}
	return nil
}
