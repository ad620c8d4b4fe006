package web

import (
	"github.com/rookerydb/rookery/internal/server/openapi"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// Route is one endpoint of the API: what it matches, the permission that it requires, its handler
// and its description. The descriptions generate /openapi.json and parts of
// docs/reference/http, and tests check every request and response against them. Package
// openapi defines the notation of types.
type Route struct {
	Method     string
	Path       string // in lower case, and matched case-insensitively; {db} matches one path segment
	Permission access.Permission
	Handler    func(*Request) error
	Name       string       // the method and the path; set by package api
	Class      RequestClass // set by package api, with Classify
	Needs      Needs        // set by package api
	// IsCompressible is set by package api; see Request.AllowCompression.
	IsCompressible bool

	Group   string          // the OpenAPI tag; see InGroup
	Summary string          // one sentence
	Query   []openapi.Param // parameters of the query string
	Headers []string        // request headers in addition to the ones that every route accepts
	// the accepted bodies. Each is the type of a JSON body, a media type followed by a type
	// ("text/plain string"), or a media type alone.
	Bodies    []string
	Responses []string // a status, then the body if there is one: "200 Results", "204"
}

// Needs lists the bottlenecks that a request waits for before it starts. The zero value exempts a
// route from admission control.
type Needs struct {
	Processor bool
	Scripts   bool // the request may run a script
	Writer    bool // the request writes to its database
}

// InGroup sets the Group of each route and returns routes.
func InGroup(group string, routes []Route) []Route {
	for i := range routes {
		routes[i].Group = group
	}
	return routes
}
