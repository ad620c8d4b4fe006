package api

import (
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// checkExclusion rejects a request that should go to another node because this node is excluded:
// the other nodes refuse it, for example because it was removed from the cluster. excluded is the
// result of cluster.Cluster.ExclusionError, and database is the name in the request's path.
//
// The database and the cluster reject writes by themselves, but a stream or an operation would have
// started with status 200 by then, and its client would not fail over. Reads from client libraries,
// which send Raven-Client-Version, are rejected too, because the replica gets no more updates.
// Other callers may read, so that an operator can export the writes that only this node has. Health
// checks fail as well, but do not reveal the reason to anonymous callers.
func checkExclusion(r *web.Request, excluded error, database string) error {
	if excluded == nil {
		return nil
	}
	if isHealthCheck(r) {
		if r.IsAnonymous() {
			return &cluster.ExcludedError{Reason: "see its log"}
		}
		return excluded
	}
	if database != "" && (changesData(r) || r.Client().IsLibrary()) {
		return excluded
	}
	return nil
}

// isHealthCheck reports whether the request is a health check of the node or of a database. Apart
// from the dedicated route, clients use ordinary routes for that, and mark the request with a query
// parameter.
func isHealthCheck(r *web.Request) bool {
	switch r.Route.Path {
	case "/databases/{db}/healthcheck":
		return true
	case "/databases/{db}/stats":
		return r.Params.Get("failure") == "check"
	case "/info/tcp", "/databases/{db}/info/tcp":
		return r.Params.Get("tcp") == "health-check"
	case "/build/version":
		return r.Params.Get("health") == "check"
	}
	return false
}

// changesData reports whether the route writes documents or their attachments, counters, time
// series or revisions. In general, those are the routes that require the write permission. An
// import requires the admin permission, but counts. Killing an operation or a query requires the
// write permission, but does not count, because it must remain possible on an excluded node.
func changesData(r *web.Request) bool {
	switch r.Route.Path {
	case "/databases/{db}/operations/kill", "/databases/{db}/debug/queries/kill":
		return false
	case "/databases/{db}/smuggler/import":
		return true
	}
	return r.Route.Permission == access.WriteDatabase
}
