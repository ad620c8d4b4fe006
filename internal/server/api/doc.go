// Package api serves the HTTP API of a node. It combines the routes of the feature packages
// (docapi, queryapi, taskapi, clusterapi, monitorapi and securityapi), and implements the
// middleware that they share. Package web defines the types that handlers work with.
//
// Start at Handler.dispatch: it checks the Host header, finds the route, rejects cross-origin
// requests from browsers, authorizes the caller, writes the audit log, opens the database and calls
// the route's handler. statusFor maps the handler's error to an HTTP status. The route multi_get,
// which runs several requests in one, is in this package because it dispatches to other routes.
//
// One request is one transaction or one snapshot. A response is buffered until it is complete or
// large, so an early error can replace it.
//
// A Handler keeps memory budgets and traffic statistics between requests. The package starts no
// goroutines and has no locks.
package api
