// Package running tracks the queries that are currently running, so that operators can list and
// kill them.
//
// Start at Registry.Begin (registry.go). The code that runs a query calls it first, and calls
// Query.End when the query finishes. Registry.Kill cancels the context that Begin returned, and
// Query.End then returns a *KilledError.
//
// Every query passes through this package, so it is only a slice and one briefly held mutex. It
// starts no goroutines and does not know how queries are executed.
package running
