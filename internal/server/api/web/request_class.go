package web

import (
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/server/security/access"
)

// RequestClass groups routes for metrics. The zero value marks a request that is not counted,
// because it is part of another request.
type RequestClass uint8

// The classes of requests.
const (
	ClassRead RequestClass = iota + 1
	ClassWrite
	ClassQuery
	ClassBulk
	ClassStream
	ClassCluster
	ClassAdmin
	ClassOther

	// ClassPending marks a request whose route is not known yet.
	ClassPending
)

func (c RequestClass) String() string {
	return [...]string{"", "read", "write", "query", "bulk", "stream", "cluster", "admin", "other", "pending"}[c]
}

// Classify returns the class of the requests of a route.
func Classify(rt *Route) RequestClass {
	path, inDatabase := strings.CutPrefix(rt.Path, "/databases/{db}")
	path, isAdmin := strings.CutPrefix(path, "/admin")
	segment, _, _ := strings.Cut(strings.TrimPrefix(path, "/"), "/")
	switch {
	case segment == "streams" || slices.Contains(rt.Responses, "101"),
		path == "/subscriptions/stream" || path == "/subscriptions/next":
		return ClassStream
	case slices.Contains([]string{"bulk_insert", "smuggler", "import", "export"}, segment):
		return ClassBulk
	case segment == "queries":
		return ClassQuery
	case slices.Contains([]string{"cluster", "topology", "cmpxchg", "identity"}, segment):
		return ClassCluster
	case isAdmin || rt.Permission == access.AdminDatabase || rt.Permission >= access.Operate:
		return ClassAdmin
	case !inDatabase:
		return ClassOther
	case rt.Permission == access.WriteDatabase:
		return ClassWrite
	}
	return ClassRead
}
