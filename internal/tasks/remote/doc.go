// Package remote sends HTTP requests to another cluster, as configured by a connection string for a
// database server (connection.RavenSettings). Start at New.
//
// The package decides which servers to trust, and authenticates with a client certificate, an API
// key or the node's own certificate. It knows only the login routes.
//
// An origin in this package is the scheme, host and port of a URL, as on the web.
package remote
