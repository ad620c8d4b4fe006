// Package remote sends HTTP requests to another cluster, as configured by a connection string of
// type Raven. Start at New.
//
// The package decides which servers to trust, and authenticates with a client certificate, an API
// key or the node's own certificate. The only routes that it knows are those for logging in.
package remote
