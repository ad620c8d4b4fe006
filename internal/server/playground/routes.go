package playground

import (
	"slices"
	"strings"
)

// CheckRoute returns an error unless visitors may use a route. path is the pattern of the route.
func CheckRoute(method, path string) error {
	methods := serverRoutes[path]
	if rest, ok := strings.CutPrefix(path, "/databases/{db}"); ok {
		methods = databaseRoutes[rest]
	}
	if !slices.Contains(strings.Fields(methods), method) {
		return Deny(method + " " + path)
	}
	return nil
}

// IsWebSocket reports whether the allowed route with the given pattern is a WebSocket.
func IsWebSocket(path string) bool {
	return strings.HasSuffix(path, "/live") || strings.HasSuffix(path, "/changes")
}

// serverRoutes maps paths to their allowed methods. A route belongs here only if it opens no
// connection or file of the visitor's choice, runs no program, changes nothing that outlives a
// reset, and shows neither the machine nor the addresses of other visitors.
var serverRoutes = map[string]string{
	"/":                     "GET",
	"/build/version":        "GET",
	"/debug/routes":         "GET",
	"/openapi.json":         "GET",
	"/info/tcp":             "GET", // for health checks; a playground has no TCP address
	"/livez":                "GET",
	"/readyz":               "GET",
	"/setup/alive":          "GET",
	"/certificates/whoami":  "GET",
	"/topology":             "GET",
	"/cluster/topology":     "GET",
	"/configuration/client": "GET",
	"/rachis/waitfor":       "GET",
	"/databases":            "GET",
	"/admin/databases":      "GET PUT DELETE",
}

// databaseRoutes is like serverRoutes for the paths below /databases/{db}.
var databaseRoutes = map[string]string{
	"/docs":                  "GET HEAD POST PUT PATCH DELETE",
	"/json-patch":            "PATCH",
	"/bulk_docs":             "POST",
	"/bulk_insert":           "POST",
	"/multi_get":             "POST",
	"/streams/docs":          "GET",
	"/snapshots":             "POST PUT DELETE",
	"/changes":               "GET",
	"/hilo/next":             "GET",
	"/hilo/return":           "PUT",
	"/identity/next":         "POST",
	"/identity/seed":         "POST",
	"/debug/identities":      "GET",
	"/cmpxchg":               "GET PUT DELETE",
	"/replication/conflicts": "GET",

	"/attachments":                 "GET POST PUT DELETE",
	"/attachments/bulk":            "POST DELETE",
	"/counters":                    "GET POST",
	"/revisions":                   "GET",
	"/revisions/bin":               "GET",
	"/revisions/count":             "GET",
	"/revisions/collections/stats": "GET",
	"/revisions/revert":            "POST",
	"/revisions/revert/docs":       "POST",
	"/admin/revisions":             "DELETE",
	"/timeseries":                  "GET POST",
	"/timeseries/ranges":           "GET",
	"/timeseries/stats":            "GET",
	"/streams/timeseries":          "GET",

	"/configuration/client":             "GET",
	"/revisions/config":                 "GET",
	"/revisions/conflicts/config":       "GET",
	"/expiration/config":                "GET",
	"/refresh/config":                   "GET",
	"/data-archival/config":             "GET",
	"/timeseries/config":                "GET",
	"/timeseries/names/config":          "POST",
	"/admin/revisions/config":           "POST",
	"/admin/revisions/config/enforce":   "POST",
	"/admin/revisions/conflicts/config": "POST",
	"/admin/expiration/config":          "POST",
	"/admin/refresh/config":             "POST",
	"/admin/data-archival/config":       "POST",
	"/admin/timeseries/config":          "POST",
	"/admin/timeseries/policy":          "PUT DELETE",

	"/queries":                  "GET POST PATCH DELETE",
	"/queries/test":             "PATCH DELETE",
	"/streams/queries":          "GET POST",
	"/indexes":                  "GET PUT DELETE RESET",
	"/indexes/has-changed":      "POST",
	"/indexes/test":             "POST",
	"/indexes/set-lock":         "POST",
	"/indexes/set-priority":     "POST",
	"/indexes/status":           "GET",
	"/indexes/stats":            "GET",
	"/indexes/errors":           "GET DELETE",
	"/indexes/performance":      "GET",
	"/indexes/performance/live": "GET",
	"/indexes/map-reduce":       "GET",
	"/indexes/terms":            "GET",
	"/admin/indexes":            "PUT",
	"/admin/indexes/stop":       "POST",
	"/admin/indexes/start":      "POST",
	"/admin/indexes/disable":    "POST",
	"/admin/indexes/enable":     "POST",
	"/analyzers":                "GET",
	"/analyzers/test":           "POST",
	"/admin/analyzers":          "PUT DELETE",
	"/sorters":                  "GET",
	"/admin/sorters":            "PUT DELETE",

	"/smuggler/export":              "GET POST",
	"/smuggler/import":              "POST",
	"/studio/sample-data":           "POST",
	"/operations":                   "GET",
	"/operations/state":             "GET",
	"/operations/next-operation-id": "GET",
	"/operations/kill":              "POST",

	"/healthcheck":                "GET",
	"/stats":                      "GET",
	"/stats/essential":            "GET",
	"/stats/detailed":             "GET",
	"/stats/live":                 "GET",
	"/stats/history":              "GET",
	"/collections/stats":          "GET",
	"/collections/stats/detailed": "GET",
	"/collections/schema":         "GET",
	"/studio/collections/preview": "GET",
	"/studio/collections/fields":  "GET",
	"/debug/change-feed":          "GET",
}
