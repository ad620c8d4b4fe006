package monitorapi

import (
	"slices"

	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/openapi"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

func (h *handler) alertRoutes() []web.Route {
	health := web.Route{
		Method: "GET", Path: "/admin/health", Permission: access.Operate,
		Handler:   h.getClusterHealth,
		Summary:   "Returns the health of the cluster, with the alerts that determine it.",
		Responses: []string{"200 {Status: 'Ok' | 'Warning' | 'Critical', Alerts: Alert[]}"},
	}
	return web.InGroup("Alerts", slices.Concat(
		[]web.Route{health},
		h.scopedAlertRoutes("/admin", "the cluster", access.Operate, access.Operate),
		h.scopedAlertRoutes("/databases/{db}", "a database", access.ReadDatabase, access.AdminDatabase),
	))
}

// scopedAlertRoutes returns the routes that exist both for the cluster and for each database.
func (h *handler) scopedAlertRoutes(prefix, scope string, read, silence access.Permission) []web.Route {
	const idDoc = "the Id of the alert; required"
	return []web.Route{
		{
			Method: "GET", Path: prefix + "/alerts", Permission: read,
			Handler:   h.getAlerts,
			Summary:   "Lists the alerts and hints of " + scope + ", each cause before its effects.",
			Responses: []string{"200 {Results: Alert[], Omitted?: int}"},
		},
		{
			Method: "GET", Path: prefix + "/alerts/live", Permission: read,
			Handler:   h.getLiveAlerts,
			Summary:   "Sends the list of alerts of " + scope + " over a WebSocket, at once and after each change.",
			Responses: []string{"101", "400 text/plain string"},
		},
		{
			Method: "POST", Path: prefix + "/alerts/dismiss", Permission: silence,
			Handler: h.dismissAlert,
			Summary: "Dismisses an alert of " + scope + " until it clears.",
			Query: []openapi.Param{
				{"id", "string", idDoc},
				{"forever", "bool", "also dismiss it whenever it returns"},
				web.RequestIDParam,
			},
			Responses: []string{"204"},
		},
		{
			Method: "POST", Path: prefix + "/alerts/postpone", Permission: silence,
			Handler: h.postponeAlert,
			Summary: "Postpones an alert of " + scope + ".",
			Query: []openapi.Param{
				{"id", "string", idDoc},
				{"seconds", "int", "for how long, up to a year; 0 ends a dismissal or postponement; required"},
				web.RequestIDParam,
			},
			Responses: []string{"204"},
		},
	}
}
