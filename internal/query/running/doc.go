// Package running tracks the queries that are currently running, so that operators can list and
// kill them.
//
// Start at Registry.Begin (registry.go). The code that runs a query calls it first, and calls
// Query.End when the query finishes. Registry.Kill cancels the context that Begin returned, and
// Query.End replaces the resulting error with a *KilledError.
//
// Every query is registered, so registration must be cheap: the registry is only a slice and one
// briefly held mutex. The package starts no goroutines and does not know how queries are executed.
package running
