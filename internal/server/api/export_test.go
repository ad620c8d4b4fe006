package api

import (
	"maps"
	"slices"

	"github.com/rookerydb/rookery/internal/server/admission"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// MultiGetCountMax is the largest number of requests in a multi_get.
const MultiGetCountMax = multiGetCountMax

// OwnRoutes returns the routes whose handlers are in this package.
func OwnRoutes() []web.Route {
	h := new(Handler)
	return slices.Concat(h.documentRoutes(), h.nodeRoutes())
}

// NewWithNoopHandlers is like New, but every route responds with 204 and does nothing.
func NewWithNoopHandlers(o Options) *Handler {
	h := New(o)
	for i := range h.routeTable { // the router points into this slice
		h.routeTable[i].Handler = func(r *web.Request) error { r.NoContent(); return nil }
	}
	return h
}

// NewWithInjectedError is like New, but every route fails with err for official clients.
func NewWithInjectedError(o Options, err error) *Handler {
	h := New(o)
	for i := range h.routeTable {
		handler := h.routeTable[i].Handler
		h.routeTable[i].Handler = func(r *web.Request) error {
			if r.FromOfficialClient() {
				return err
			}
			return handler(r)
		}
	}
	return h
}

// NewWithFailingRoutes is like New, but adds GET /defect and GET /databases/{db}/defect. Their
// handler sets the header X-Half, writes part of a body, and then calls fail.
func NewWithFailingRoutes(o Options, fail func()) *Handler {
	failingHandler := func(r *web.Request) error {
		r.SetHeader("X-Half", "done")
		r.Str(`{"half":`)
		fail()
		return nil
	}
	h := New(o)
	h.router = web.NewRouter(append(h.routeTable,
		web.Route{Method: "GET", Path: "/defect", Permission: access.Anyone, Handler: failingHandler},
		web.Route{Method: "GET", Path: "/databases/{db}/defect", Permission: access.ReadDatabase, Handler: failingHandler},
	))
	return h
}

// StatusFor returns the status code and the exception type that report err.
func StatusFor(err error) (code int, exception string) {
	status := statusFor(err)
	return status.Code, status.Type
}

// MissingFeaturePaths returns the paths of the features that this version does not have.
func MissingFeaturePaths() []string { return slices.Collect(maps.Keys(missingFeatures)) }

// NewWithOneQueuedRequest is like New, but admission control has memory for one queued request, in
// addition to one request at the front of each queue.
func NewWithOneQueuedRequest(o Options) *Handler {
	return newHandler(o, admission.Options{Burst: 1, Processors: 1, MemoryBytes: 1})
}

// RouteTable returns the routes of h.
func RouteTable(h *Handler) []web.Route { return h.routeTable }
