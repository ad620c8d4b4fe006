package openapi

// Spec is the complete description of an HTTP API.
type Spec struct {
	Title, Version, Summary string

	Types   []Type
	Headers []Param // the request headers that Route.Headers can refer to
	Groups  []Group
	Failure string // type of every response with status 400 or above that a route does not list
}

// Type defines a named type.
type Type struct {
	Name, Definition string
	Description      string // one sentence; may be empty
}

// Group is a set of routes about one topic, which forms a chapter of the documentation.
type Group struct {
	Name   string
	Routes []Route
}

// Route describes one method on one path.
type Route struct {
	Pattern    string   // method and path, such as "GET /databases/{db}/docs"
	Summary    string   // one sentence
	Permission string   // permission that the caller needs
	IsPublic   bool     // the caller needs no credentials
	Query      []Param  // query string parameters
	Headers    []string // request headers besides the ones that every route accepts, by their names in Spec.Headers
	// request bodies: a type for JSON, a media type and a type ("text/plain string"), or only a
	// media type
	Bodies    []string
	Responses []string // a status, optionally followed by a body as in Bodies: "200 Results", "204"
}

// Param describes a parameter by its name, type and description. A name that ends with "!" marks a
// required parameter. The type may end with a default, as in "int = 25".
type Param [3]string
