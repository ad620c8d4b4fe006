// Package api serves the HTTP API of a node. It joins the routes of the subject packages (docapi,
// queryapi, taskapi, clusterapi, monitorapi and securityapi), and does what every route needs.
// Package web has the types that handlers work with.
//
// Start at Handler.dispatch: it checks the host and the origin, finds the route, authorizes the
// caller, writes the audit log, opens the database and calls the route's handler. statusFor turns
// the handler's error into a status. multi_get is here because it dispatches other routes.
//
// One request is one transaction or one snapshot. A response is buffered until it is complete or
// large, so an early error replaces it.
//
// A Handler keeps memory budgets and traffic statistics between requests. The package starts no
// goroutines and has no locks.
package api
