package monitorapi

import (
	"github.com/rookerydb/rookery/internal/server/access"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/export/prometheus"
)

type exportHandler struct {
	env *web.Env
}

// exportRoutes returns the routes for monitoring systems.
func exportRoutes(env *web.Env, _ Options) []web.Route {
	h := &exportHandler{env: env}
	return web.InGroup("Node and cluster", []web.Route{
		{
			Method: "GET", Path: "/metrics", Permission: access.Operate,
			Handler:   h.getMetrics,
			Summary:   "Returns the metrics of this node for Prometheus.",
			Responses: []string{"200 text/plain string", "200 application/vnd.google.protobuf"},
		},
	})
}

func (h *exportHandler) getMetrics(r *web.Request) error {
	format := prometheus.Negotiate(r.Header)
	r.ContentType = string(format)
	latest := h.env.Monitor.Metrics().Latest()
	return prometheus.Write(web.BodyWriter{Response: r.Response}, format, latest, h.env.Server.Config().Export.SeriesMax)
}
