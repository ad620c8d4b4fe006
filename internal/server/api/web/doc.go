// Package web has the types that the handlers of the HTTP API work with: Route, Request, Response
// and Env. It reads parameters and bodies, authenticates callers, enforces memory budgets and idle
// timeouts, and serves WebSockets.
//
// Start at Route and Request. A handler decodes its Request, calls one operation, and appends to
// the Response. It returns errors rather than choosing their status.
//
// Each WebSocket has one goroutine that reads from it, which Env.ServeWebSocket waits for. A
// blocked write has a timer that extends its deadline while the client makes progress. No mutex of
// this package is held while another is taken. Env.LockConfiguration is held across a cluster
// command.
package web
