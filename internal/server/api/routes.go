package api

import (
	"slices"

	"github.com/rookerydb/rookery/internal/server/api/clusterapi"
	"github.com/rookerydb/rookery/internal/server/api/docapi"
	"github.com/rookerydb/rookery/internal/server/api/monitorapi"
	"github.com/rookerydb/rookery/internal/server/api/queryapi"
	"github.com/rookerydb/rookery/internal/server/api/securityapi"
	"github.com/rookerydb/rookery/internal/server/api/taskapi"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/openapi"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// routes returns every route of the API. The order of routes with the same path is the order of the
// methods in the Allow header. stop is Options.Stop.
func (h *Handler) routes(stop func(), monitor monitorapi.Options) []web.Route {
	return slices.Concat(
		docapi.Routes(h.env),
		h.documentRoutes(),
		queryapi.Routes(h.env),
		taskapi.Routes(h.env),
		monitorapi.Routes(h.env, monitor),
		clusterapi.Routes(h.env, stop),
		h.nodeRoutes(),
		h.probeRoutes(),
		securityapi.Routes(h.env),
	)
}

// Routes returns every route of the API, for inspection. The handlers belong to no node and must
// not be called.
func Routes() []web.Route {
	h := &Handler{env: new(web.Env)}
	return h.routes(nil, monitorapi.Options{})
}

// getRoutes lists every route with the permission that it requires.
func (h *Handler) getRoutes(r *web.Request) error {
	r.Str(`{"Routes":[`)
	for i, rt := range h.routeTable {
		if i > 0 {
			r.Str(`,`)
		}
		r.Str(`{"Method":`)
		r.Quote(rt.Method)
		r.Str(`,"Path":`)
		r.Quote(rt.Path)
		r.Str(`,"Needs":`)
		r.Quote(rt.Permission.String())
		r.Str(`}`)
	}
	r.Str(`]}`)
	return nil
}

// nodeRoutes returns the two routes that describe the API itself. They are listed together with the
// other node routes, which are in package clusterapi.
func (h *Handler) nodeRoutes() []web.Route {
	return web.InGroup("Node and cluster", []web.Route{
		{
			Method: "GET", Path: "/debug/routes", Permission: access.Anyone,
			Handler:   h.getRoutes,
			Summary:   "Lists all routes and the access level they require.",
			Responses: []string{"200 {Routes: {Method: string, Path: string, Needs: string}[]}"},
		},
		{
			Method: "GET", Path: "/openapi.json", Permission: access.Anyone,
			Handler:   h.getOpenAPI,
			Summary:   "Returns this API description as OpenAPI 3.1.",
			Headers:   []string{"If-None-Match"},
			Responses: []string{"200 object", "304"},
		},
		{
			Method: "GET", Path: "/definition-schema", Permission: access.Anyone,
			Handler:   getDefinitionSchema,
			Summary:   "Returns the JSON Schema of one kind of definition file.",
			Query:     []openapi.Param{{"kind!", "string", "a folder, such as indexes, or a setting, such as expiration"}},
			Responses: []string{"200 object"},
		},
	})
}

// documentRoutes returns the route of multi_get. It is listed together with the other document
// routes, which are in package docapi.
func (h *Handler) documentRoutes() []web.Route {
	return web.InGroup("Documents", []web.Route{
		{
			Method: "POST", Path: "/databases/{db}/multi_get", Permission: access.ReadDatabase,
			Handler: h.postMultiGet,
			Summary: "Runs several read requests on one snapshot.",
			Headers: []string{"Rookery-Snapshot"},
			Bodies: []string{
				"{Requests: ({Url: string, Query?: string | null, Method?: string | null, Headers?: object | null, Content?: any} | null)[]}",
			},
			Responses: []string{"200 {Results: {Result: any, StatusCode: int, Headers: {[name]: string}}[]}"},
		},
	})
}
