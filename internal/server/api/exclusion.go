package api

import "github.com/rookerydb/rookery/internal/cluster"

// checkExclusion refuses a request that should go to another node because the cluster refuses this
// one. excluded is the result of Cluster.Excluded, and database is the name in the request's path.
//
// The database and the cluster refuse writes by themselves, but a stream or an operation would have
// started with status 200 by then, and its client would not fail over. Client libraries are refused
// reads too, because the replica gets no more updates. Other callers may read, so that an operator
// can export the writes that only this node has.
func (r *request) checkExclusion(excluded error, database string) error {
	if excluded == nil {
		return nil
	}
	if r.asksForHealth() {
		if r.isStranger() {
			return &cluster.ExcludedError{Reason: "see its log"}
		}
		return excluded
	}
	if database != "" && (r.changesData() || r.header["Raven-Client-Version"] != nil) {
		return excluded
	}
	return nil
}

// asksForHealth reports whether the request is a health check of the node or of a database.
func (r *request) asksForHealth() bool {
	switch r.route.path {
	case "/databases/{db}/healthcheck":
		return true
	case "/databases/{db}/stats":
		return r.params.get("failure") == "check"
	case "/info/tcp", "/databases/{db}/info/tcp":
		return r.params.get("tcp") == "health-check"
	case "/build/version":
		return r.params.get("health") == "check"
	}
	return false
}

// changesData reports whether the route writes documents or their extensions. Killing an operation
// or a query needs the same permission, but must remain possible.
func (r *request) changesData() bool {
	switch r.route.path {
	case "/databases/{db}/operations/kill", "/databases/{db}/debug/queries/kill":
		return false
	case "/databases/{db}/smuggler/import":
		return true
	}
	return r.route.needs == mayWrite
}
