package web

import (
	"net/http"
	"strings"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

const databasePrefix = "/databases/"

// Router finds the route for a method and a path.
type Router struct {
	serverRoutes   map[string]*Route // routes without a database, by method + lower-case path
	databaseRoutes map[string]*Route // by method + lower-case path after /databases/{db}
	// methods maps each lower-case path that has a route to its comma-separated methods. The keys
	// of database routes start with "{db}".
	methods map[string]string
}

// NewRouter returns a router for list. It panics if a route declares no permission.
func NewRouter(list []Route) *Router {
	r := &Router{serverRoutes: map[string]*Route{}, databaseRoutes: map[string]*Route{}, methods: map[string]string{}}
	for i := range list {
		route := &list[i]
		if route.Permission == 0 {
			panic("BUG: " + route.Method + " " + route.Path + " declares no permission")
		}
		if rest, ok := strings.CutPrefix(route.Path, databasePrefix+"{db}"); ok {
			r.databaseRoutes[route.Method+rest] = route
			r.addMethod("{db}"+rest, route.Method)
		} else {
			r.serverRoutes[route.Method+route.Path] = route
			r.addMethod(route.Path, route.Method)
		}
	}
	return r
}

func (r *Router) addMethod(path, method string) {
	if known := r.methods[path]; known != "" {
		method = known + ", " + method
	}
	r.methods[path] = method
}

// Find returns the route, and the database name if the path has one. If there is no route, allowed
// lists the methods that the path supports. A HEAD request falls back to the GET route.
func (r *Router) Find(method, path string) (route *Route, database, allowed string) {
	if len(path) > 1 {
		path = strings.TrimRight(path, "/")
	}
	if name, rest, ok := SplitDatabase(path); ok {
		route, allowed = r.lookup(r.databaseRoutes, "{db}", method, rest)
		return route, name, allowed
	}
	if path == "" {
		path = "/"
	}
	route, allowed = r.lookup(r.serverRoutes, "", method, path)
	return route, "", allowed
}

// lookup returns the route for method and path in routes or, if there is none, the methods that
// path supports. prefix precedes path in the keys of r.methods: "{db}" for database routes, and
// otherwise "".
func (r *Router) lookup(routes map[string]*Route, prefix, method, path string) (route *Route, allowed string) {
	if route, ok := routes[method+path]; ok {
		return route, ""
	}
	path = unicode15.ToLower(path)
	route, ok := routes[method+path]
	if !ok && method == http.MethodHead {
		route, ok = routes[http.MethodGet+path]
	}
	if ok {
		return route, ""
	}
	return nil, r.methods[prefix+path]
}

// SplitDatabase splits "/databases/NAME/rest" into NAME and "/rest".
func SplitDatabase(path string) (name, rest string, ok bool) {
	if len(path) <= len(databasePrefix) || !strings.EqualFold(path[:len(databasePrefix)], databasePrefix) {
		return "", "", false
	}
	name = path[len(databasePrefix):]
	i := strings.IndexByte(name, '/')
	if i <= 0 {
		return "", "", false
	}
	return name[:i], name[i:], true
}
