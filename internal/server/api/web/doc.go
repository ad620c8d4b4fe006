// Package web defines the types that the handlers of the HTTP API work with: Route, Request,
// Response and Env. It reads parameters and bodies, authenticates callers, enforces memory budgets
// and idle timeouts, and serves WebSockets.
//
// Start at Route and Request. A handler decodes its Request, calls the database or a service, and
// appends the result to the Response. It returns errors without choosing their HTTP status; package
// api maps errors to statuses.
//
// Each WebSocket has one goroutine that reads from it, and Env.ServeWebSocket waits for that
// goroutine. While a write to a client is blocked, a timer extends the write's deadline for as long
// as the client makes progress. No mutex of this package is held while another is taken. The lock
// of Env.LockConfiguration is held across a cluster command.
package web
