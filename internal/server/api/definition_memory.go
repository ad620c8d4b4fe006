package api

import (
	"net/http"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/server/api/web"
)

// definitionPathEnds holds the ends of the paths that return definitions, other than those of configurations.
var definitionPathEnds = []string{
	"/databases", "/record", "/indexes", "/task", "/tasks", "/subscriptions", "/connection-strings", "/analyzers", "/sorters",
}

// reserveDefinitions reserves the memory for a response that is built from the cluster's state, if that is large.
func (h *Handler) reserveDefinitions(r *web.Request, rt *web.Route) error {
	isEnd := func(end string) bool { return strings.HasSuffix(rt.Path, end) }
	if rt.Method != http.MethodGet || !(strings.Contains(rt.Path, "/config") || slices.ContainsFunc(definitionPathEnds, isEnd)) {
		return nil
	}
	if bytes := h.server.Cluster().StateBytes(); bytes >= h.server.Memory().LimitBytes()/largeStateShare {
		return r.ReserveEstimate(0, definitionCopies*bytes)
	}
	return nil
}

const (
	// From 1/largeStateShare of the node's memory on, a request reserves definitionCopies times the state.
	largeStateShare  = 256
	definitionCopies = 5
)
