package api

import (
	"net/http"
	"strings"

	"github.com/rookerydb/rookery/internal/server/api/web"
)

// syncStrictRead makes a request to a strict database see every write that was acknowledged before
// it, unless the client has opted in to a stale read.
func (h *Handler) syncStrictRead(r *web.Request, rt *web.Route) error {
	switch value := web.FirstValue(r.Header[web.ConsistencyHeader]); {
	case strings.EqualFold(value, "stale"):
		return nil
	case value != "":
		return &web.InvalidError{What: "header " + web.ConsistencyHeader, Value: web.Truncate(value), Want: `"stale"`}
	}
	// A request without a class is part of another request, and a snapshot does not change.
	if !r.DB.IsStrict() || r.Class == 0 || r.SnapshotToken != "" || !readsBeforeWriter(rt) {
		return nil
	}
	return h.server.SyncStrict(r.HTTP.Context(), r.DBName)
}

// readsBeforeWriter reports whether a route reads documents outside a write transaction. The log
// validates what a write transaction reads, so a plain write needs no barrier.
func readsBeforeWriter(rt *web.Route) bool {
	switch rt.Method + " " + strings.TrimPrefix(rt.Path, "/databases/{db}") {
	case "PUT /docs", "DELETE /docs", "POST /bulk_docs":
		return false
	case "GET /unique-constraints", "POST /snapshots", "GET /smuggler/export", "POST /smuggler/export", "POST /revisions/revert",
		"GET /studio/collections/preview", "GET /studio/collections/fields", "GET /collections/schema", "GET /healthcheck":
		return true
	}
	return rt.Needs.Processor || rt.Method == http.MethodPost && strings.Contains(rt.Path, "/dead-letters/")
}
